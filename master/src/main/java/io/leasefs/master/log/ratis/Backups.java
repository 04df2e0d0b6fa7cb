package io.leasefs.master.log.ratis;

import static io.leasefs.common.error.LeaseFsException.invalid;

import com.google.common.primitives.Bytes;
import io.leasefs.common.api.MastersApi.Backup;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.log.Operation.MarkRestored;
import io.leasefs.master.replicated.ReplicatedState;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;
import java.util.zip.CheckedOutputStream;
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

  /** Beside a restored log: the header of its backup, followed by that file's path. */
  private static final String ORIGIN = "restored-from";

  /** For hints. */
  static final String FROM_DIRECTORY = "'leasefs masters backup --from DATA_DIR FILE'";

  private static final String CONVERSION_HINT =
      FROM_DIRECTORY + " turns the data directory of a stopped master into a backup";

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

  /** Durably writes a state that has applied the log up to this position as a backup file. */
  static void write(ReplicatedState state, TermIndex position, Path file) throws IOException {
    try (FileChannel channel =
        FileChannel.open(
            file,
            StandardOpenOption.CREATE,
            StandardOpenOption.TRUNCATE_EXISTING,
            StandardOpenOption.WRITE)) {
      OutputStream out = Channels.newOutputStream(channel.position(Backup.HEADER_BYTES));
      CRC32C crc = new CRC32C();
      state.writeCheckpoint(
          new BufferedOutputStream(new CheckedOutputStream(out, crc), PAGE_BYTES));
      long length = channel.position() - Backup.HEADER_BYTES;
      channel.position(0);
      out.write(
          new Backup(position.getTerm(), position.getIndex(), length, (int) crc.getValue())
              .header());
      channel.force(/* metaData= */ true);
    }
  }

  /**
   * Creates the log of a single master. The log appears only once it is complete. Does nothing if
   * the log was created from this backup, because a supervisor repeats the command line.
   */
  public static void restore(Path file, ServerId self, Path logDirectory) throws IOException {
    if (Files.isDirectory(file)) {
      throw invalid("--restore: " + file + " is a directory, not a backup", CONVERSION_HINT);
    }
    if (LogDirectory.hasLog(logDirectory)) {
      if (!isRestoredFrom(file, logDirectory)) {
        throw invalid(
            "--restore: " + logDirectory + " already exists and holds a log",
            "restore into an empty data directory, or start without --restore; " + CONVERSION_HINT);
      }
      logger.warn(
          "the backup was restored earlier and is not loaded again; remove the setting 'restore' file={}",
          file);
      return;
    }
    if (!Files.isReadable(file)) {
      throw invalid(
          "--restore: cannot read " + file, "name a file written by 'leasefs masters backup'");
    }
    logger.info("restoring a backup file={}", file);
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
      log.onRole(role -> {
        if (role.ready()) {
          led.complete(true);
        }
      });
      led.orTimeout(RESTORE_MINUTES, TimeUnit.MINUTES).join();
      log.append(new MarkRestored()).orTimeout(RESTORE_MINUTES, TimeUnit.MINUTES).join();
    }
    CheckpointStore.forceTree(staging);
    Files.move(
        LogDirectory.group(staging),
        LogDirectory.group(logDirectory),
        StandardCopyOption.ATOMIC_MOVE);
    Files.delete(staging);
    CheckpointStore.force(logDirectory);
    CheckpointStore.force(logDirectory.toAbsolutePath().resolveSibling("."));
  }

  /** Recognizes the backup by its header or, once it has been deleted, by its path. */
  static boolean isRestoredFrom(Path file, Path logDirectory) throws IOException {
    Path record = LogDirectory.group(logDirectory).resolve(ORIGIN);
    if (!Files.exists(record)) {
      return false;
    }
    byte[] origin = Files.readAllBytes(record);
    byte[] header = Arrays.copyOf(origin, Backup.HEADER_BYTES);
    if (!Files.isReadable(file)) {
      return Arrays.equals(origin, origin(header, file));
    }
    try (InputStream in = Files.newInputStream(file)) {
      return Arrays.equals(header, in.readNBytes(Backup.HEADER_BYTES));
    }
  }

  private static byte[] origin(byte[] header, Path file) {
    return Bytes.concat(header, file.toAbsolutePath().toString().getBytes(StandardCharsets.UTF_8));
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
        "term=" + FormerMasters.termAfterRestore(backup.term(), Instant.now()) + "\nvotedFor=\n");
    Files.write(LogDirectory.group(folder).resolve(ORIGIN), origin(backup.header(), file));
  }

  private static LeaseFsException corrupt(Path file) {
    return new LeaseFsException(
        ErrorCode.CORRUPT,
        file + " is corrupt or is not a LeaseFS backup",
        "use another backup; " + CONVERSION_HINT);
  }
}
