package io.leasefs.cli.admin;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.output.Json;
import io.leasefs.cli.output.Printable;
import io.leasefs.cli.output.Quantities;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.MastersApi;
import io.leasefs.common.api.MastersApi.Backup;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.Objects;
import java.util.zip.CRC32C;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "backup",
    description = "Save the metadata of a running cluster to a local file.",
    footer =
        """
          The backup has the namespace and the chunk table, but no file data.
          Restore it with 'leasefs master --data EMPTY_DIR --restore FILE'.

          Examples:
            leasefs masters backup metadata.backup
            leasefs masters backup -f metadata.backup --json
          """)
final class MastersBackupCommand extends BaseCommand {
  @Parameters(paramLabel = "FILE", description = "The local file to write.")
  private String file = "";

  @Option(
      names = {"-f", "--force"},
      description = "Replace an existing file.")
  private boolean force;

  @Override
  protected boolean handlesSignals() {
    return true;
  }

  @Override
  protected int run() throws IOException {
    Path target = localPath(file).toAbsolutePath();
    if (Files.exists(target) && !(force && Files.isRegularFile(target))) {
      throw new LeaseFsException(
          ErrorCode.ALREADY_EXISTS,
          file + ": already exists",
          "choose another name, or replace a regular file with --force");
    }
    Path directory = Objects.requireNonNull(target.getParent()).toRealPath();
    Path partial = Files.createTempFile(directory, ".leasefs-backup", ".part");
    try {
      Backup backup = download(client().admin().masters(), partial);
      Files.move(partial, target, StandardCopyOption.ATOMIC_MOVE);
      try (FileChannel names = FileChannel.open(directory)) {
        names.force(true);
      }
      long bytes = Files.size(target);
      out()
          .answer(
              Json.object("file", file, "bytes", bytes, "logIndex", backup.index()),
              "saved the metadata up to log entry "
                  + backup.index()
                  + " to "
                  + Printable.of(file)
                  + " ("
                  + Quantities.human(bytes)
                  + ")");
      return ExitCode.DONE;
    } finally {
      Files.deleteIfExists(partial);
    }
  }

  private Backup download(MastersApi masters, Path to) throws IOException {
    Backup backup = LeaseFs.join(masters.createBackup());
    Files.write(to, backup.header());
    CRC32C crc = new CRC32C();
    long offset = 0;
    try (FileChannel out = FileChannel.open(to, StandardOpenOption.APPEND)) {
      for (ByteBuffer page = await(masters.readBackup(backup, 0));
          page.hasRemaining();
          page = await(masters.readBackup(backup, offset))) {
        crc.update(page.duplicate());
        while (page.hasRemaining()) {
          offset += out.write(page);
        }
      }
      out.force(true);
    }
    if (offset != backup.length() || (int) crc.getValue() != backup.crc32c()) {
      throw new LeaseFsException(
          ErrorCode.CORRUPT, "the backup arrived with a wrong checksum", "run the command again");
    }
    return backup;
  }
}
