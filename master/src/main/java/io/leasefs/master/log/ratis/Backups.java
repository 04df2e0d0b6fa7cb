package io.leasefs.master.log.ratis;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.common.api.MastersApi.Backup;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.log.Operation.MarkRestored;
import io.leasefs.master.replicated.ReplicatedState;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.util.FileUtils;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Serves checkpoints as backups, and creates a log from a backup file. All methods block. */
public final class Backups {
  private static final Logger logger = LoggerFactory.getLogger(Backups.class);
  private static final int WRITE_ATTEMPTS = 2;
  private static final int PAGE_BYTES = 1 << 20;
  private static final long RESTORE_MINUTES = 10;

  private Backups() {}

  /** Writes and verifies a checkpoint. The client verifies its copy against the same checksum. */
  static Backup create(Supplier<CompletableFuture<CheckpointFile>> writer) {
    for (int attempt = 1; ; attempt++) {
      CheckpointFile file = writer.get().join();
      try {
        file.verify();
        return new Backup(file.getTerm(), file.getIndex(), file.bytes(), file.crc32c());
      } catch (IOException e) {
        if (attempt == WRITE_ATTEMPTS) {
          throw unreadable(e);
        }
        logger.error(
            "cannot back up a checkpoint; writing a new one file={} reason=\"{}\"",
            file.path(),
            e.getMessage());
      }
    }
  }

  static ByteBuffer read(CheckpointStore store, Backup backup, long offset) {
    if (offset < 0) {
      throw invalid("negative offset " + offset);
    }
    try (FileChannel file =
        FileChannel.open(store.file(TermIndex.valueOf(backup.term(), backup.index())))) {
      ByteBuffer page = ByteBuffer.allocate(PAGE_BYTES);
      file.read(page, offset);
      return page.flip();
    } catch (IOException e) {
      throw unreadable(e);
    }
  }

  private static LeaseFsException unreadable(IOException cause) {
    return cause instanceof NoSuchFileException
        ? new LeaseFsException(
            ErrorCode.NOT_FOUND,
            "the master no longer has the checkpoint",
            "run the backup again",
            cause)
        : new LeaseFsException(
            ErrorCode.INTERNAL, "cannot read the checkpoint: " + cause, null, cause);
  }

  /** Creates the log of a single master. The log appears only once it is complete. */
  public static void restore(Path file, ServerId self, Path logDirectory) throws IOException {
    if (LogDirectory.hasLog(logDirectory)) {
      throw invalid(
          "--restore: " + logDirectory + " already exists and holds a log",
          "restore into an empty data directory, or start without --restore");
    }
    if (!Files.isReadable(file) || Files.isDirectory(file)) {
      throw invalid(
          "--restore: cannot read " + file, "name a file written by 'leasefs masters backup'");
    }
    // Inside the log directory, which may be on another file system than its parent.
    Path staging = Files.createDirectories(logDirectory).toAbsolutePath().resolve("restoring");
    FileUtils.deleteFully(staging);
    unpack(file, staging);
    // Leading one term proves that the checkpoint loads, and logs the group of one.
    CompletableFuture<Boolean> led = new CompletableFuture<>();
    try (RatisOperationLog log =
        RatisOperationLog.open(
            RatisSettings.alone(self, staging),
            new ReplicatedState(),
            (_, cause) -> led.completeExceptionally(cause))) {
      log.onRole(
          role -> {
            if (role.ready()) {
              led.complete(true);
            }
          });
      led.orTimeout(RESTORE_MINUTES, TimeUnit.MINUTES).join();
      log.append(new MarkRestored()).orTimeout(RESTORE_MINUTES, TimeUnit.MINUTES).join();
    }
    try (Stream<Path> paths = Files.walk(staging)) {
      for (Path path : paths.toList()) {
        CheckpointStore.force(path);
      }
    }
    Files.move(
        LogDirectory.group(staging),
        LogDirectory.group(logDirectory),
        StandardCopyOption.ATOMIC_MOVE);
    Files.delete(staging);
    CheckpointStore.force(logDirectory);
    CheckpointStore.force(logDirectory.toAbsolutePath().resolveSibling("."));
  }

  /** Copies the checkpoint out of a backup file. Throws CORRUPT unless it matches the header. */
  static Backup extract(Path file, OutputStream out) throws IOException {
    try (InputStream in = Files.newInputStream(file)) {
      Backup backup =
          Backup.fromHeader(in.readNBytes(Backup.HEADER_BYTES)).orElseThrow(() -> corrupt(file));
      CRC32C crc = new CRC32C();
      if (new CheckedInputStream(in, crc).transferTo(out) != backup.length()
          || (int) crc.getValue() != backup.crc32c()) {
        throw corrupt(file);
      }
      return backup;
    }
  }

  private static void unpack(Path file, Path folder) throws IOException {
    Path checkpoint = Files.createDirectories(LogDirectory.checkpoints(folder)).resolve("backup");
    Backup backup;
    try (OutputStream out = Files.newOutputStream(checkpoint)) {
      backup = extract(file, out);
    }
    String name = CheckpointStore.name(TermIndex.valueOf(backup.term(), backup.index()));
    Files.move(checkpoint, checkpoint.resolveSibling(name));
    // Ratis' record of term and vote; terms must continue above the checkpoint's.
    Files.writeString(
        Files.createDirectories(LogDirectory.current(folder)).resolve("raft-meta"),
        "term=" + backup.term() + "\nvotedFor=\n");
  }

  private static LeaseFsException corrupt(Path file) {
    return new LeaseFsException(
        ErrorCode.CORRUPT, file + " is corrupt or is not a LeaseFS backup", "use another backup");
  }
}
