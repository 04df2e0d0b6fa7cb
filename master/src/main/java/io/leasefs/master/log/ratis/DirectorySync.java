package io.leasefs.master.log.ratis;

import java.io.IOException;
import java.nio.channels.AsynchronousFileChannel;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SecureDirectoryStream;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributeView;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Iterator;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Syncs the directory in which Ratis renames its vote and creates its segments. Ratis syncs only
 * the files, so a power failure could undo a vote or lose a whole segment. Thread-safe.
 */
final class DirectorySync implements AutoCloseable {
  /**
   * The file is kept open, so that a new segment of the same name cannot get the same key. The view
   * shows whichever file has that name.
   */
  private record Segment(
      Path path, FileChannel file, BasicFileAttributeView view, @Nullable Object key) {}

  /** The segment that Ratis is writing, with its present size in bytes. */
  record OpenSegment(Path path, long size) {}

  private final Path directory;
  private final AtomicLong count = new AtomicLong();

  // Guarded by this.
  private @Nullable Segment synced;
  private @Nullable DirectoryStream<Path> listing;

  DirectorySync(Path directory) {
    this.directory = directory;
  }

  void sync() throws IOException {
    // Unlike a FileChannel, this does not fail if Ratis interrupts the thread.
    try (var channel = AsynchronousFileChannel.open(directory, StandardOpenOption.READ)) {
      channel.force(/* metaData= */ true);
    }
    count.incrementAndGet();
  }

  /**
   * Syncs once for each open segment, and returns that segment if there is one. Only the thread
   * that writes the segments may call it.
   */
  @SuppressWarnings("StreamResourceLeak") // close() closes the listing
  synchronized @Nullable OpenSegment syncIfSegmentIsNew() throws IOException {
    Segment known = synced;
    if (known != null && known.key() != null) {
      BasicFileAttributes now = attributes(known);
      if (now != null && known.key().equals(now.fileKey())) {
        return new OpenSegment(known.path(), now.size());
      }
    }
    close();
    sync();
    DirectoryStream<Path> files = Files.newDirectoryStream(directory, LogDirectory::isOpenSegment);
    listing = files;
    Iterator<Path> segments = files.iterator();
    if (!segments.hasNext()) {
      return null;
    }
    Path open = segments.next();
    BasicFileAttributeView view = view(files, open);
    BasicFileAttributes found = view.readAttributes();
    synced = new Segment(open, FileChannel.open(open), view, found.fileKey());
    return new OpenSegment(open, found.size());
  }

  /** Every fsync reads this view, so it starts at the open directory instead of the root. */
  private static BasicFileAttributeView view(DirectoryStream<Path> parent, Path file) {
    return Objects.requireNonNull(
        parent instanceof SecureDirectoryStream<Path> open
            ? open.getFileAttributeView(
                Objects.requireNonNull(file.getFileName()), BasicFileAttributeView.class)
            : Files.getFileAttributeView(file, BasicFileAttributeView.class));
  }

  /** The number of syncs so far. */
  long count() {
    return count.get();
  }

  @Override
  public synchronized void close() throws IOException {
    Segment known = synced;
    synced = null;
    if (known != null) {
      known.file().close();
    }
    DirectoryStream<Path> files = listing;
    listing = null;
    if (files != null) {
      files.close();
    }
  }

  private static @Nullable BasicFileAttributes attributes(Segment segment) throws IOException {
    try {
      return segment.view().readAttributes();
    } catch (NoSuchFileException e) {
      return null;
    }
  }
}
