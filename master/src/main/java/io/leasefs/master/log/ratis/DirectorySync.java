package io.leasefs.master.log.ratis;

import java.io.IOException;
import java.nio.channels.AsynchronousFileChannel;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Syncs the directory in which Ratis renames its vote and creates its segments. Ratis syncs only
 * the files, so a power failure could undo a vote or lose a whole segment. Thread-safe.
 */
final class DirectorySync implements AutoCloseable {
  /** The file is kept open, so that a new segment of the same name cannot get the same key. */
  private record Segment(Path path, FileChannel file, @Nullable Object key) {}

  /** The segment that Ratis is writing, with its present size in bytes. */
  record OpenSegment(Path path, long size) {}

  private final Path directory;
  private final AtomicLong count = new AtomicLong();
  private volatile @Nullable Segment synced;

  DirectorySync(Path directory) {
    this.directory = directory;
  }

  void sync() throws IOException {
    // Unlike a FileChannel, this does not fail if Ratis interrupts the thread.
    try (var channel = AsynchronousFileChannel.open(directory, StandardOpenOption.READ)) {
      channel.force(true);
    }
    count.incrementAndGet();
  }

  /**
   * Syncs once for each open segment, and returns that segment if there is one. Only the thread
   * that writes the segments may call it.
   */
  @Nullable OpenSegment syncIfSegmentIsNew() throws IOException {
    Segment known = synced;
    if (known != null && known.key() != null) {
      BasicFileAttributes now = attributes(known);
      if (now != null && known.key().equals(now.fileKey())) {
        return new OpenSegment(known.path(), now.size());
      }
    }
    close();
    sync();
    try (Stream<Path> files = Files.list(directory)) {
      Path open = files.filter(LogDirectory::isOpenSegment).findFirst().orElse(null);
      if (open == null) {
        return null;
      }
      BasicFileAttributes found = Files.readAttributes(open, BasicFileAttributes.class);
      synced = new Segment(open, FileChannel.open(open), found.fileKey());
      return new OpenSegment(open, found.size());
    }
  }

  /** The number of syncs so far. */
  long count() {
    return count.get();
  }

  @Override
  public void close() throws IOException {
    Segment known = synced;
    synced = null;
    if (known != null) {
      known.file().close();
    }
  }

  private static @Nullable BasicFileAttributes attributes(Segment segment) throws IOException {
    try {
      return Files.readAttributes(segment.path(), BasicFileAttributes.class);
    } catch (NoSuchFileException e) {
      return null;
    }
  }
}
