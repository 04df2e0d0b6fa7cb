package io.leasefs.master.log.ratis;

import io.leasefs.common.error.LeaseFsException;
import io.leasefs.master.replicated.ReplicatedState;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.function.LongPredicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;
import java.util.zip.CheckedOutputStream;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.SnapshotRetentionPolicy;
import org.apache.ratis.statemachine.StateMachineStorage;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The checkpoint files of a log. Checkpoints carry their own checksums, so the {@code .md5} files
 * that Ratis and earlier versions write are never read. Thread-safe, with one writer at a time.
 */
final class CheckpointStore implements StateMachineStorage {
  /** The groups are the term and the index. */
  static final Pattern NAME = Pattern.compile("snapshot\\.(\\d{1,18})_(\\d{1,18})");

  private static final Logger logger = LoggerFactory.getLogger(CheckpointStore.class);
  private static final Pattern WITH_SUFFIX = Pattern.compile(NAME + "(?:\\.md5)?(\\.tmp)?");
  private static final int BUFFER_BYTES = 256 << 10;
  private static final int SYNC_BYTES = 8 << 20;

  private volatile @Nullable Path directory;
  private volatile @Nullable CheckpointFile latest;

  @Override
  public void init(RaftStorage storage) {
    directory = storage.getStorageDir().getStateMachineDir().toPath();
  }

  @Override
  public @Nullable CheckpointFile getLatestSnapshot() {
    return latest;
  }

  /** A new directory needs no files. */
  @Override
  public void format() {}

  /** {@link #write} deletes old checkpoints. */
  @Override
  public void cleanupOldSnapshots(SnapshotRetentionPolicy policy) {}

  /** The log index of the latest checkpoint, or -1. */
  long latestIndex() {
    CheckpointFile info = latest;
    return info == null ? -1 : info.getIndex();
  }

  long latestBytes() {
    CheckpointFile info = latest;
    return info == null ? 0 : info.bytes();
  }

  /** The index after which the log must be kept, in case the latest checkpoint becomes corrupt. */
  long oldestIndex() throws IOException {
    return positions().stream().mapToLong(TermIndex::getIndex).min().orElse(-1);
  }

  /**
   * Replaces the state by the newest checkpoint on disk; returns its position, if there is one. If
   * it is unreadable, the one before it is loaded, provided that the log has the entries in
   * between.
   */
  @Nullable TermIndex load(ReplicatedState state, LongPredicate logContinuesFrom)
      throws IOException {
    List<TermIndex> positions = positions();
    if (positions.isEmpty()) {
      return null;
    }
    try {
      return read(state, positions.getFirst());
    } catch (IOException | LeaseFsException e) {
      if (positions.size() < 2 || !logContinuesFrom.test(positions.get(1).getIndex())) {
        throw e;
      }
      Path corrupt = file(positions.getFirst());
      logger.error(
          "cannot load a checkpoint; using the previous one; check this master's disk file={} reason=\"{}\"",
          corrupt,
          e.getMessage());
      TermIndex previous = read(state, positions.get(1));
      Files.move(corrupt, corrupt.resolveSibling("corrupt"), StandardCopyOption.ATOMIC_MOVE);
      return previous;
    }
  }

  private List<TermIndex> positions() throws IOException {
    // Some backup tools leave out empty directories.
    return positions(Files.createDirectories(directory()));
  }

  /** The positions of the checkpoints in a directory, newest first. */
  static List<TermIndex> positions(Path directory) throws IOException {
    return files(directory).stream()
        .map(file -> NAME.matcher(String.valueOf(file.getFileName())))
        .filter(Matcher::matches)
        .map(
            name -> TermIndex.valueOf(Long.parseLong(name.group(1)), Long.parseLong(name.group(2))))
        .sorted(Comparator.comparingLong(TermIndex::getIndex).reversed())
        .toList();
  }

  private TermIndex read(ReplicatedState state, TermIndex position) throws IOException {
    long started = System.nanoTime();
    Path file = file(position);
    logger.info(
        "loading a checkpoint index={} bytes={} file={}",
        position.getIndex(),
        Files.size(file),
        file);
    // Ratis does not sync the directories when it installs a checkpoint from the leader.
    force(file);
    force(directory());
    force(directory().resolveSibling("."));
    CRC32C crc = new CRC32C();
    try (InputStream in = new CheckedInputStream(Files.newInputStream(file), crc)) {
      InputStream buffered = new BufferedInputStream(in, BUFFER_BYTES);
      state.readCheckpoint(buffered);
      buffered.transferTo(OutputStream.nullOutputStream());
    }
    offer(new CheckpointFile(file, position, crc));
    logger.info(
        "checkpoint loaded index={} bytes={} millis={} file={}",
        position.getIndex(),
        latestBytes(),
        millisSince(started),
        file);
    return position;
  }

  /**
   * Writes a checkpoint durably, replacing any at the same position. Only the one before it is
   * kept.
   */
  CheckpointFile write(ReplicatedState.Snapshot snapshot, TermIndex position) throws IOException {
    long started = System.nanoTime();
    if (position.getIndex() > latestIndex()) {
      deleteObsolete();
    }
    Path file = file(position);
    Path temporary = file.resolveSibling(file.getFileName() + ".tmp");
    CRC32C crc = new CRC32C();
    try {
      try (SyncingOutput out = new SyncingOutput(temporary)) {
        snapshot.writeTo(new BufferedOutputStream(new CheckedOutputStream(out, crc), BUFFER_BYTES));
        out.getFD().sync();
      }
      Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
    } finally {
      Files.deleteIfExists(temporary);
    }
    force(directory());
    CheckpointFile written = new CheckpointFile(file, position, crc);
    offer(written);
    logger.info(
        "checkpoint written index={} bytes={} millis={}",
        position.getIndex(),
        written.bytes(),
        millisSince(started));
    return written;
  }

  Path file(TermIndex position) {
    return directory().resolve(name(position));
  }

  static String name(TermIndex position) {
    return "snapshot." + position.getTerm() + "_" + position.getIndex();
  }

  static void force(Path path) throws IOException {
    try (FileChannel channel = FileChannel.open(path, StandardOpenOption.READ)) {
      channel.force(/* metaData= */ true);
    }
  }

  static void forceTree(Path root) throws IOException {
    try (Stream<Path> paths = Files.walk(root)) {
      for (Path path : paths.toList()) {
        force(path);
      }
    }
  }

  private synchronized void offer(CheckpointFile checkpoint) {
    if (checkpoint.getIndex() >= latestIndex()) {
      latest = checkpoint;
    }
  }

  private void deleteObsolete() throws IOException {
    for (Path file : files(Files.createDirectories(directory()))) {
      Matcher name = WITH_SUFFIX.matcher(String.valueOf(file.getFileName()));
      if (name.matches()
          && (name.group(3) != null || Long.parseLong(name.group(2)) < latestIndex())) {
        Files.deleteIfExists(file);
      }
    }
  }

  private static List<Path> files(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.toList();
    }
  }

  private Path directory() {
    return Objects.requireNonNull(directory);
  }

  private static long millisSince(long startedNanos) {
    return (System.nanoTime() - startedNanos) / 1_000_000;
  }

  /** Syncs as it writes, so that the log's fsyncs never queue behind a whole checkpoint. */
  private static final class SyncingOutput extends FileOutputStream {
    private long unsynced;

    SyncingOutput(Path file) throws IOException {
      super(file.toFile());
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
      super.write(bytes, offset, length);
      unsynced += length;
      if (unsynced >= SYNC_BYTES) {
        getFD().sync();
        unsynced = 0;
      }
    }
  }
}
