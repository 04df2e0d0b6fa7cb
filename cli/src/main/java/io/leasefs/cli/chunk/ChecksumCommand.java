package io.leasefs.cli.chunk;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.command.FileArguments;
import io.leasefs.cli.command.ReadOnlyCommand;
import io.leasefs.cli.output.Json;
import io.leasefs.cli.output.Listing;
import io.leasefs.common.api.ChunkApi.ReplicaStatus;
import io.leasefs.common.checksum.Crc32c;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.FileLayout;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.Location;
import io.leasefs.common.model.ServerId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    description = "Print the stored CRC32C of files without reading them.",
    footer =
        """

        Examples:
          echo hello | leasefs put -f - /hello.txt
          leasefs checksum /hello.txt
          leasefs checksum --replicas /hello.txt
        """)
final class ChecksumCommand extends BaseCommand implements ReadOnlyCommand {
  @Option(names = "--replicas", description = "Also read and verify every replica.")
  private boolean replicas;

  @Mixin private FileArguments arguments = new FileArguments();

  private boolean damaged;

  @Override
  protected int run() throws Exception {
    Listing listing = out().listing("", ">", "").withoutHeader();
    int exit =
        each(
            arguments.expand(this),
            path -> {
              FileLayout layout = settled(path);
              int crc = 0;
              long length = 0;
              List<Replica> inspected = new ArrayList<>();
              for (ChunkLayout chunk : layout.chunks()) {
                ChunkSeal seal =
                    chunk
                        .seal()
                        .orElseThrow(() ->
                            new LeaseFsException(
                                ErrorCode.BUSY,
                                path + ": is being written, so it has no checksum yet",
                                "try again when it is closed"));
                crc = Crc32c.combine(crc, seal.checksum(), seal.lengthBytes());
                length += seal.lengthBytes();
                if (replicas) {
                  inspected.addAll(read(path, chunk, seal));
                }
              }
              String text = String.format("%08x", crc);
              listing.add(
                  text,
                  json(path, text, length, inspected),
                  text,
                  Long.toString(length),
                  path.text());
              if (out().isTable()) {
                inspected.forEach(replica -> listing.add("", Map.of(), replica.cells()));
              }
            });
    listing.finish();
    return damaged ? ExitCode.DAMAGED : exit;
  }

  /** Waits for the seal of a closed file's last chunk, which follows shortly after the close. */
  private FileLayout settled(FilePath path) {
    FileLayout layout = client().layout(path.text());
    return isSealed(layout) || client().stat(path.text()).openWriters() > 0
        ? layout
        : waiting(path + " to be sealed")
            .poll(() -> client().layout(path.text()), ChecksumCommand::isSealed);
  }

  private static boolean isSealed(FileLayout layout) {
    return layout.chunks().stream().allMatch(chunk -> chunk.seal().isPresent());
  }

  /** A replica, as read from its disk. */
  record Replica(ChunkHandle chunk, ServerId server, ReplicaStatus status, ChunkSeal seal) {
    /**
     * The checksum is derived from the stored block checksums, so it can match with corrupt blocks.
     */
    boolean isGood() {
      return found() == seal.checksum() && status.badBlocks().isEmpty();
    }

    int found() {
      return status.checksum();
    }

    String[] cells() {
      String what = "  chunk " + chunk + " on " + server + (isGood() ? "" : "  DAMAGED");
      return new String[] {String.format("%08x", found()), Long.toString(seal.lengthBytes()), what};
    }

    Map<String, Object> json() {
      return Json.object(
          "chunk", chunk.toString(),
          "server", server.name(),
          "crc32c", String.format("%08x", found()),
          "badBlocks", status.badBlocks(),
          "good", isGood());
    }
  }

  private Map<String, Object> json(
      FilePath path, String crc, long length, List<Replica> inspected) {
    return Json.object(
        "path",
        path.text(),
        "crc32c",
        crc,
        "lengthBytes",
        length,
        "replicas",
        replicas ? inspected.stream().map(Replica::json).toList() : null);
  }

  private List<Replica> read(FilePath path, ChunkLayout chunk, ChunkSeal seal) {
    List<Replica> inspected = new ArrayList<>();
    for (Location location : chunk.locations()) {
      ServerId server = location.member().server();
      if (chunk.configuration().memberAt(server).isEmpty()) {
        continue; // It can only reconstruct the chunk.
      }
      ReplicaStatus status = SettledReplica.read(this, chunk, location);
      Replica replica = new Replica(chunk.handle(), server, status, seal);
      inspected.add(replica);
      if (!status.badBlocks().isEmpty()) {
        damaged = true;
        warn(
            String.format(
                "%s: chunk %s on %s has blocks of 64 KiB that do not match: %s",
                path, chunk.handle(), server, status.badBlocks()));
      } else if (!replica.isGood()) {
        damaged = true;
        warn(
            String.format(
                "%s: chunk %s on %s has %08x, not %08x",
                path, chunk.handle(), server, replica.found(), seal.checksum()));
      }
    }
    return inspected;
  }
}
