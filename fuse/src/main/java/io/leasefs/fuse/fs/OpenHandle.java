package io.leasefs.fuse.fs;

import io.leasefs.client.FileHandle;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.DataRange;
import io.leasefs.fuse.kernel.CallingThread;
import io.leasefs.fuse.kernel.Errno;
import io.leasefs.fuse.kernel.Operations;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** One opening of a file by the kernel. It keeps the kernel's pages true to the client's handle. */
final class OpenHandle {
  final long number;
  final OpenInode file;
  final FileHandle data;

  /** Whether reads and writes bypass the kernel's pages. */
  final boolean direct;

  /** The result of the last {@code copy_file_range} into this handle, if that was a clone. */
  volatile FileClones.@Nullable Prefix cloned;

  private final PageInvalidator pages;
  private final SplitAppends appends;
  private final ShortWrites shortWrites = new ShortWrites(CallingThread::writeBytes);
  private final long writesAtOpen;

  /** The content at the time of opening. */
  private final @Nullable ContentStamp stamp;

  OpenHandle(long number, OpenInode file, FileHandle data, boolean direct, PageInvalidator pages) {
    this.number = number;
    this.file = file;
    this.data = data;
    this.direct = direct;
    this.pages = pages;
    this.appends = new SplitAppends(direct, CallingThread::writeBytes);
    this.writesAtOpen = file.writes();
    this.stamp = ContentStamp.of(data.status());
  }

  /** Whether the kernel's pages have the content that this handle found. */
  boolean mayKeepPages() {
    return stamp != null && stamp.equals(file.inode.pages);
  }

  /**
   * The kernel drops older pages before the first read, so the pages then belong to this handle.
   */
  void read(long offset, ByteBuffer target) {
    checkLocks();
    if (!direct) {
      file.confirmPages(stamp, writesAtOpen);
    }
    file.cache.read(offset, target, () -> data.read(offset, target));
  }

  void write(long offset, ByteBuffer source, Operations.WriteCall call) {
    checkLocks();
    file.noteWrite();
    shortWrites.run(offset, source.remaining(), call, () -> writeOrAppend(offset, source, call));
  }

  private void writeOrAppend(long offset, ByteBuffer source, Operations.WriteCall call) {
    if (call.append()) {
      file.cache.change(() -> append(offset, source, call.thread()));
    } else {
      endSplitAppend();
      overwrite(offset, source);
    }
    // The kernel follows a write with an fsync only if it went through the pages.
    if (call.sync() && direct) {
      data.sync();
    }
  }

  private void overwrite(long offset, ByteBuffer source) {
    ByteBuffer bytes = source.slice();
    try {
      data.write(offset, source);
    } catch (RuntimeException failure) {
      file.cache.clear();
      throw failure;
    }
    if (direct) {
      file.cache.clear(); // The kernel's pages lack these bytes.
    } else {
      file.cache.written(offset, bytes);
    }
  }

  private void append(long offset, ByteBuffer source, int thread) {
    if (!direct) {
      // The kernel has put the bytes where it believes the file to end.
      pages.invalidateLater(file.inode);
    }
    appends.takeUnlessContinued(thread, offset, source.remaining()).ifPresent(this::appendJoined);
    if (appends.add(thread, offset, source)) {
      appends.takeComplete().ifPresent(this::appendJoined);
    } else {
      data.writeThrough(FileHandle.APPEND, source);
    }
  }

  /** The first parts have been reported as written, so a failure must count as a loss. */
  private void appendJoined(ByteBuffer record) {
    data.write(FileHandle.APPEND, record);
    data.flush();
  }

  private void endSplitAppend() {
    appends
        .take()
        .ifPresent(record -> file.cache.change(() -> data.write(FileHandle.APPEND, record)));
  }

  void punchHole(long offset, long bytes) {
    checkLocks();
    file.noteWrite();
    file.cache.change(() -> hidingLostBytes(() -> data.punchHole(offset, bytes)));
  }

  /** The end of the file counts as a hole. */
  long seek(long offset, boolean toHole, BooleanSupplier sparse) {
    checkLocks();
    long length = data.length();
    if (offset < 0 || offset >= length) {
      throw Errno.ENXIO.exception();
    }
    if (!sparse.getAsBoolean()) {
      return toHole ? length : offset;
    }
    if (file.mappable) {
      pages.invalidate(file.inode); // The kernel writes them first.
    }
    Optional<DataRange> next = data.findData(offset);
    if (!toHole) {
      return next.orElseThrow(Errno.ENXIO::exception).start();
    }
    long at = offset;
    while (next.isPresent() && next.get().start() == at) {
      at = next.get().end();
      next = data.findData(at);
    }
    return at;
  }

  /** Serves one {@code close}. */
  void flush() {
    hidingLostBytes(data::closeDuplicate);
  }

  void sync() {
    hidingLostBytes(data::sync);
  }

  /** A program that is told of a loss must not read the lost bytes afterwards. */
  private void hidingLostBytes(Runnable call) {
    try {
      endSplitAppend();
      call.run();
    } catch (LeaseFsException failure) {
      file.cache.clear();
      pages.invalidate(file.inode);
      throw failure;
    }
  }

  /** The kernel ignores the result, and losses are logged when they happen. */
  void close() {
    try (data) {
      endSplitAppend();
    } catch (LeaseFsException logged) {
      // Nobody is left to be told.
    }
  }

  /** Waits while a lock on the file is in doubt, and fails while a process holds a lost one. */
  void checkLocks() {
    if (file.hasLostLocks()) {
      throw Errno.EIO.exception();
    }
  }
}
