package io.leasefs.fuse.fs;

import io.leasefs.client.FileReader;
import io.leasefs.fuse.kernel.ErrnoException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** One opening of a file by the kernel, with its reader. Thread-safe. */
final class FileHandle {
  final long number;
  final OpenFile file;
  private final Lookups lookups;

  /** The content at the time of opening. */
  private final @Nullable ContentStamp stamp;

  /** The result of the last {@code copy_file_range} into this handle, if that was a clone. */
  volatile FileClones.@Nullable Prefix cloned;

  private volatile boolean written;

  // Guarded by this.
  private @Nullable FileReader reader;
  private long readerGeneration;
  private long nextOffset;
  private OpenFile.@Nullable Failure reported;

  FileHandle(long number, OpenFile file, Lookups lookups, @Nullable ContentStamp stamp) {
    this.number = number;
    this.file = file;
    this.lookups = lookups;
    this.stamp = stamp;
    this.reported = file.failure();
  }

  void read(long offset, ByteBuffer target) {
    confirmPages();
    if (file.isWriting() || file.locks.areLost()) {
      file.run(FileWrites::flush);
    }
    FileReader current;
    synchronized (this) {
      current = currentReader();
      boolean sequential = offset == nextOffset;
      nextOffset = offset + target.remaining();
      if (sequential) {
        current.seek(offset);
        while (target.hasRemaining() && current.read(target) >= 0) {}
        return;
      }
    }
    current.read(offset, target);
  }

  /** Runs a step that changes the content, unless an earlier failure is still to be reported. */
  void change(OpenFile.Step step) {
    reportFailure();
    written = true;
    reporting(() -> file.change(step));
  }

  /**
   * Closes the writers if this handle has written, so that the file's time and length are final.
   */
  void flush() {
    if (written) {
      written = false;
      reporting(() -> file.run(FileWrites::close));
      reportFailure();
    }
  }

  void sync() {
    reporting(() -> file.run(writes -> writes.sync(() -> lookups.reader(file.inode))));
    reportFailure();
  }

  /** Notes that the kernel has dropped any pages that are older than this handle. */
  void confirmPages() {
    file.inode.pages = stamp;
  }

  synchronized void closeReader() {
    if (reader != null) {
      // Unlike close, this does not disturb positional reads that are under way.
      reader.unbuffer();
      reader = null;
    }
  }

  private FileReader currentReader() {
    long generation = file.generation();
    if (reader == null || readerGeneration != generation) {
      closeReader();
      reader = lookups.reader(file.inode);
      readerGeneration = generation;
    }
    return reader;
  }

  private void reporting(Runnable action) {
    try {
      action.run();
    } catch (ErrnoException failure) {
      reportFailure();
      throw failure;
    }
  }

  private synchronized void reportFailure() {
    OpenFile.Failure failure = file.failure();
    if (failure != null && !failure.equals(reported)) {
      reported = failure;
      throw failure.errno.exception();
    }
  }
}
