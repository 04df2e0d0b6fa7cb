package io.leasefs.cli.admin;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.output.Json;
import io.leasefs.cli.output.Quantities;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.MastersApi;
import io.leasefs.common.api.MastersApi.Backup;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.text.Printable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.Objects;
import java.util.ServiceLoader;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "backup",
    description = "Save the metadata of a cluster or a stopped master to a local file.",
    footer =
        """
        The backup has the namespace and the chunk table, but no file data.
        Restore it with 'leasefs master --data EMPTY_DIR --restore FILE'.

        If a majority of the masters is lost for good, you need no backup: a surviving master
        can restore from its own log (docs/operating/backup.md). To restore on another host,
        stop the survivor and pass its data directory to --from. Of several such backups,
        restore the one with the highest term or, for equal terms, the highest entry.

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

  @Option(
      names = "--from",
      paramLabel = "DATA_DIR",
      description = "Read the local directory of a stopped master, without changing it.")
  private @Nullable String from;

  @Option(
      names = "--salvage",
      description = "With --from: if the log is damaged, save what precedes the damage.")
  private boolean salvage;

  @Override
  protected boolean handlesSignals() {
    return true;
  }

  @Override
  protected int run() throws IOException {
    if (salvage && from == null) {
      throw usageError("--salvage needs --from");
    }
    Path target = localPath(file).toAbsolutePath();
    if (Files.exists(target) && !(force && Files.isRegularFile(target))) {
      throw new LeaseFsException(
          ErrorCode.ALREADY_EXISTS,
          file + ": already exists",
          "choose another name, or replace a regular file with --force");
    }
    Path directory = Objects.requireNonNull(target.getParent()).toRealPath();
    if (from != null && directory.startsWith(localPath(from).toRealPath())) {
      throw LeaseFsException.invalid(
          file + ": is inside the master's data directory", "write the backup somewhere else");
    }
    Path partial = Files.createTempFile(directory, ".leasefs-backup", ".part");
    try {
      Backup backup =
          from == null ? download(client().admin().masters(), partial) : replay(from, partial);
      Files.move(partial, target, StandardCopyOption.ATOMIC_MOVE);
      try (FileChannel names = FileChannel.open(directory)) {
        names.force(/* metaData= */ true);
      }
      long bytes = Files.size(target);
      return done(
          Json.object(
              "file", file, "bytes", bytes, "logIndex", backup.index(), "term", backup.term()),
          "saved the metadata up to log entry "
              + backup.index()
              + " of term "
              + backup.term()
              + " to "
              + Printable.of(file)
              + " ("
              + Quantities.human(bytes)
              + ")");
    } finally {
      Files.deleteIfExists(partial);
    }
  }

  private Backup replay(String data, Path to) throws IOException {
    OfflineBackup.Result result =
        ServiceLoader.load(OfflineBackup.class)
            .findFirst()
            .orElseThrow(() -> usageError("--from needs the whole LeaseFS distribution"))
            .write(localPath(data), to, salvage);
    result.damage().ifPresent(why -> warn(why + "; the backup lacks all later changes"));
    note(data + " belongs to cluster " + result.cluster());
    return result.backup();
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
      out.force(/* metaData= */ true);
    }
    if (offset != backup.length() || (int) crc.getValue() != backup.crc32c()) {
      throw new LeaseFsException(
          ErrorCode.CORRUPT, "the backup arrived with a wrong checksum", "run the command again");
    }
    return backup;
  }
}
