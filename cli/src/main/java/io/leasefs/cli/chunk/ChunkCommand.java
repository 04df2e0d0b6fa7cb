package io.leasefs.cli.chunk;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.CommandGroup;
import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.output.HumanValues;
import io.leasefs.cli.output.Json;
import io.leasefs.cli.output.Listing;
import io.leasefs.cli.output.Quantities;
import io.leasefs.cli.output.SizeOption;
import io.leasefs.common.api.AdminApi.ChunkStatus;
import io.leasefs.common.api.AdminApi.KnownReplica;
import io.leasefs.common.api.AdminApi.LeaseStatus;
import io.leasefs.common.api.ChunkApi.ReplicaStatus;
import io.leasefs.common.config.DurationText;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.FileLayout;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.Location;
import io.leasefs.common.model.Member;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code leasefs chunk ls|get|verify}. */
@Command(
    description = "Inspect and verify the chunks of a file.",
    subcommands = {ChunkCommand.Ls.class, ChunkCommand.Get.class, ChunkCommand.Verify.class},
    footer =
        """

        Files are stored in chunks, like blocks in HDFS. Name a chunk by its handle, such as
        0x51c, or as PATH#INDEX. A sealed chunk is complete and has no writer.

        Examples:
          echo hello | leasefs put -f - /hello.txt
          leasefs chunk ls /hello.txt
        """)
final class ChunkCommand extends CommandGroup {
  static Map<String, Object> json(ChunkStatus status) {
    ChunkLayout layout = status.layout();
    return Json.object(
        "chunk",
        layout.handle().toString(),
        "file",
        status.file().toString(),
        "path",
        status.path().map(FilePath::text).orElse(null),
        "index",
        layout.index(),
        "fileOffset",
        layout.fileOffset(),
        "version",
        layout.configuration().version(),
        "lastVersion",
        status.lastVersion(),
        "goal",
        status.goal(),
        "scheme",
        status.scheme().map(Object::toString).orElse(null),
        "primary",
        layout.configuration().primary().map(Object::toString).orElse(null),
        "members",
        layout.configuration().members().stream().map(m -> m.server().name()).toList(),
        "sealed",
        layout.seal().isPresent(),
        "lengthBytes",
        layout.seal().map(ChunkSeal::lengthBytes).orElse(null),
        "checksum",
        layout.seal().map(s -> String.format("%08x", s.checksum())).orElse(null),
        "lease",
        status.lease().map(LeaseCommand::json).orElse(null),
        "pending",
        status
            .pending()
            .map(p ->
                Json.object(
                    "version", p.version(),
                    "step", p.step(),
                    "reason", p.reason(),
                    "seed", p.seed().map(Object::toString).orElse(null),
                    "forNanos", p.forNanos()))
            .orElse(null),
        "replicas",
        status.replicas().stream()
            .map(r ->
                Json.object(
                    "node", r.server().name(),
                    "replica", r.replica().toString(),
                    "member", r.member(),
                    "state", r.state().name().toLowerCase(Locale.ROOT),
                    "version", r.version(),
                    "lengthBytes", r.lengthBytes()))
            .toList());
  }

  @Command(
      name = "ls",
      description = "List the chunks of a file and their replicas.",
      footer =
          """

          For a file that 'put' is still uploading, only the chunks being written are shown.

          Examples:
            echo hello | leasefs put -f - /hello.txt
            leasefs chunk ls -h /hello.txt
          """)
  static final class Ls extends BaseCommand {
    @Mixin private SizeOption sizes = new SizeOption();

    @Parameters(paramLabel = "PATH", description = "A file.")
    private String path = "";

    @Override
    protected int run() {
      Listing listing =
          out().listing(">#", "CHUNK", ">VERSION", ">SIZE", "PRIMARY", ">LEASE LEFT", "REPLICAS");
      FileLayout file = ChunkNames.layout(client(), path);
      for (ChunkLayout position : file.storedChunks()) {
        ChunkStatus status = at(file, position, await(client().admin().chunk(position.handle())));
        ChunkLayout layout = status.layout();
        String primary = primary(status);
        listing.add(
            layout.handle().toString(),
            json(status),
            Integer.toString(layout.index()),
            layout.handle().toString(),
            Long.toString(status.layout().configuration().version()),
            status.layout().seal().map(s -> sizes.format(s.lengthBytes())).orElse("open"),
            primary,
            status
                .lease()
                .map(LeaseStatus::grantorLeftNanos)
                .map(DurationText::approximate)
                .orElse("-"),
            status.layout().configuration().members().stream()
                    .map(m -> m.server().name() + (m.server().name().equals(primary) ? "*" : ""))
                    .collect(Collectors.joining(" "))
                + status.scheme().map(scheme -> " (" + scheme + ")").orElse(""));
      }
      listing.finish();
      return ExitCode.DONE;
    }

    /**
     * The master describes a shared chunk at one of its positions, which may be in another file.
     */
    private static ChunkStatus at(FileLayout file, ChunkLayout position, ChunkStatus status) {
      return new ChunkStatus(
          status.layout().atPositionOf(position),
          file.file(),
          Optional.of(file.status().path()),
          status.lastVersion(),
          status.goal(),
          status.pending(),
          status.lease(),
          status.replicas(),
          status.scheme());
    }

    /**
     * The holder of a lease is not the primary if the lease is revoked or it is no longer a member.
     * The chunk then has no primary until the lease expires.
     */
    static String primary(ChunkStatus status) {
      if (status.lease().isEmpty()) {
        return "-";
      }
      LeaseStatus lease = status.lease().get();
      boolean leads =
          !lease.revoked()
              && status.layout().configuration().members().stream()
                  .anyMatch(member -> member.server().equals(lease.holder()));
      return leads ? lease.holder().name() : "- (" + lease.holder() + " running out)";
    }
  }

  @Command(
      name = "get",
      description = "Show the state of one chunk.",
      footer =
          """

          Examples:
            echo hello | leasefs put -f - /hello.txt
            leasefs chunk get /hello.txt#0
          """)
  static final class Get extends BaseCommand {
    @Parameters(paramLabel = "CHUNK", description = "Handle, or PATH#INDEX.")
    private String chunk = "";

    @Override
    protected int run() {
      ChunkStatus status = await(client().admin().chunk(ChunkNames.one(client(), chunk)));
      Map<String, Object> first = json(status);
      first.remove("replicas");
      StringBuilder text = new StringBuilder(HumanValues.lines(first));
      for (KnownReplica replica : status.replicas()) {
        text.append(
            String.format(
                "%nreplica %s %s%s version %d, %s",
                replica.server(),
                replica.state().name().toLowerCase(Locale.ROOT),
                replica.member() ? ", member," : ", not a member,",
                replica.version(),
                Quantities.count(replica.lengthBytes(), "byte", "bytes")));
      }
      return done(json(status), text.toString());
    }
  }

  @Command(
      name = "verify",
      description = "Read every replica from disk and verify its checksums.",
      footer =
          """

          Examples:
            echo hello | leasefs put -f - /hello.txt
            leasefs chunk verify /hello.txt
          """)
  static final class Verify extends BaseCommand {
    @Option(
        names = "--replica",
        paramLabel = "NODE",
        description = "Only the replica on this node.")
    private @Nullable String replica;

    @Parameters(paramLabel = "CHUNK", description = "Handle, PATH#INDEX, or PATH for all chunks.")
    private String chunk = "";

    @Override
    protected int run() {
      Listing listing = out().listing("CHUNK", "NODE", ">BYTES", "CHECKSUM", "RESULT");
      boolean good = true;
      for (ChunkHandle handle : ChunkNames.all(client(), chunk)) {
        good &= verify(handle, listing);
      }
      listing.finish();
      return good ? ExitCode.DONE : ExitCode.DAMAGED;
    }

    private boolean verify(ChunkHandle handle, Listing listing) {
      ChunkLayout layout = await(client().admin().chunk(handle)).layout();
      boolean good = true;
      Set<String> contents = new HashSet<>();
      Set<String> reached = new HashSet<>();
      for (Location location : layout.locations()) {
        String node = location.member().server().name();
        if (replica != null && !replica.equals(node)) {
          continue;
        }
        reached.add(node);
        String bytes = "-";
        Long length = null;
        String checksum = "-";
        String result;
        List<Long> bad = new ArrayList<>();
        try {
          ReplicaStatus found = SettledReplica.read(this, layout, location);
          length = found.report().lengthBytes();
          bytes = Long.toString(found.report().lengthBytes());
          checksum = String.format("%08x", found.checksum());
          bad.addAll(found.badBlocks());
          boolean sealDiffers =
              layout.seal().isPresent()
                  && (layout.seal().get().checksum() != found.checksum()
                      || layout.seal().get().lengthBytes() != found.report().lengthBytes());
          result =
              !bad.isEmpty() ? "bad blocks " + bad : sealDiffers ? "differs from its seal" : "good";
          contents.add(bytes + " " + checksum);
        } catch (LeaseFsException e) {
          result = Objects.requireNonNull(e.getMessage());
        }
        good &= result.equals("good");
        listing.add(
            handle + " " + node,
            Json.object(
                "chunk", handle.toString(),
                "node", node,
                "lengthBytes", length,
                "checksum", checksum.equals("-") ? null : checksum,
                "badBlocks", bad,
                "result", result),
            handle.toString(),
            node,
            bytes,
            checksum,
            result);
      }
      for (Member member : layout.configuration().members()) {
        String node = member.server().name();
        if (!reached.contains(node) && (replica == null || replica.equals(node))) {
          good = false;
          listing.add(
              handle + " " + node,
              Json.object("chunk", handle.toString(), "node", node, "result", "unreachable"),
              handle.toString(),
              node,
              "-",
              "-",
              "unreachable");
        }
      }
      if (contents.size() > 1 && layout.seal().isPresent()) {
        warn("the replicas of " + handle + " differ");
        good = false;
      }
      return good;
    }
  }
}
