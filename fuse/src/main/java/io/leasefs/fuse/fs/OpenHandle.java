package io.leasefs.fuse.fs;

import io.leasefs.client.FileHandle;
import io.leasefs.client.InternalAccess;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.DataRange;
import io.leasefs.common.model.FileStatus;
import io.leasefs.fuse.kernel.CallingThread;
import io.leasefs.fuse.kernel.Errno;
import io.leasefs.fuse.kernel.FileLock;
import io.leasefs.fuse.kernel.FileOperations;
import io.leasefs.fuse.kernel.KernelCache;
import io.leasefs.fuse.kernel.Operations;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * One opening of a file by the kernel. It turns requests into calls of the client's handle, and
 * reports them to the file's {@link PageCache}.
 */
final class OpenHandle implements FileOperations {
  final long number;
  final OpenInode file;
  final FileHandle data;
  final PageCache.Opening opening;

  /** The result of the last {@code copy_file_range} into this handle, if that was a clone. */
  volatile FileClones.@Nullable Prefix cloned;

  private final Lookups lookups;
  private final DirectReader direct;
  private volatile boolean knownSparse;
  private final SplitAppends appends = new SplitAppends(CallingThread::writeBytes);
  private final ShortWrites shortWrites = new ShortWrites(CallingThread::writeBytes);

  OpenHandle(
      long number, OpenInode file, FileHandle data, PageCache.Opening opening, Lookups lookups) {
    this.number = number;
    this.file = file;
    this.data = data;
    this.opening = opening;
    this.lookups = lookups;
    this.direct = new DirectReader(file.inode, data, lookups);
    this.knownSparse = data.status().isSparse();
  }

  @Override
  public void read(long offset, ByteBuffer target, Operations.Route route) {
    checkLocks();
    file.pages.used(opening);
    if (route.paged()) {
      file.pages.readIntoPages(offset, target, () -> fill(target, () -> data.read(offset, target)));
    } else if (route.direct()) {
      fill(target, () -> direct.read(offset, target));
    } else {
      fill(target, () -> data.read(offset, target));
    }
  }

  private void fill(ByteBuffer target, Runnable read) {
    int start = target.position();
    lookups.reclaiming(
        file.inode,
        () -> {
          target.position(start);
          read.run();
        });
  }

  void write(long offset, ByteBuffer source, Operations.WriteCall call) {
    Inode inode = file.inode;
    long end = offset + source.remaining();
    try {
      checkLocks();
      file.pages.used(opening);
      if (call.mapped()) {
        // It can arrive between the parts of a system call, and must not end that call.
        file.pages.overwriteThroughPages(offset, source.slice(), () -> data.write(offset, source));
      } else {
        shortWrites.run(
            offset, source.remaining(), call, () -> writeOrAppend(offset, source, call));
      }
    } catch (RuntimeException failure) {
      inode.failedToGrowDirectly =
          call.route().direct() && !call.route().paged() && end > inode.shownLength;
      throw failure;
    }
    inode.grownTo(end);
  }

  private void writeOrAppend(long offset, ByteBuffer source, Operations.WriteCall call) {
    PageCache pages = file.pages;
    int bytes = source.remaining();
    if (call.append() && call.route().paged()) {
      pages.appendThroughPages(
          offset, bytes, () -> !append(offset, source, call) || endsAt(offset + bytes));
    } else if (call.append()) {
      pages.appendPastPages(offset, () -> append(offset, source, call));
    } else {
      endSplitAppend();
      Runnable write = () -> overwrite(offset, source, call);
      if (call.route().paged()) {
        pages.overwriteThroughPages(offset, source.slice(), write);
      } else {
        boolean extendsFile = offset + bytes > file.inode.shownLength;
        pages.overwritePastPages(opening, offset, bytes, extendsFile, write);
      }
    }
    // For the other openings, the kernel follows the write with an fsync.
    if (call.sync() && opening.bypassesPages) {
      data.sync();
    }
  }

  private void overwrite(long offset, ByteBuffer source, Operations.WriteCall call) {
    if (call.route().direct()) {
      data.writeThrough(offset, source);
      sendDelayedChanges();
    } else {
      data.write(offset, source);
    }
  }

  /** Returns false if it has only kept the bytes, because the rest of their call will follow. */
  private boolean append(long offset, ByteBuffer source, Operations.WriteCall call) {
    int thread = call.thread();
    appends.takeUnlessContinued(thread, offset, source.remaining()).ifPresent(this::appendJoined);
    if (appends.add(thread, offset, source, call.route().paged())) {
      Optional<ByteBuffer> record = appends.takeComplete();
      if (record.isEmpty()) {
        return false;
      }
      appendJoined(record.get());
    } else {
      data.writeThrough(FileHandle.APPEND, source);
    }
    if (call.route().direct()) {
      sendDelayedChanges();
    }
    return true;
  }

  /** With {@code --write-back}, a small new file would otherwise stay in the mount's memory. */
  private void sendDelayedChanges() {
    file.sendDelayedChanges();
    data.flush(); // Reports their loss.
  }

  /** The append has succeeded, so this must not fail. */
  private boolean endsAt(long length) {
    try {
      return data.length() == length;
    } catch (LeaseFsException unknown) {
      return false;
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
        .ifPresent(record -> {
          try {
            data.write(FileHandle.APPEND, record);
          } finally {
            file.pages.discard();
          }
        });
  }

  @Override
  public void allocate(long length) {
    file.pages.change(() -> data.extend(length));
    file.inode.grownTo(length);
  }

  @Override
  public void punchHole(long offset, long bytes) {
    checkLocks();
    file.pages.change(() -> hidingLostBytes(() -> data.punchHole(offset, bytes)));
  }

  /** A file that has once had a hole stays sparse. */
  private boolean isSparse() {
    if (!knownSparse && lookups.status(file.inode).isSparse()) {
      knownSparse = true;
    }
    return knownSparse;
  }

  /** The end of the file counts as a hole. */
  @Override
  public long seek(long offset, boolean toHole) {
    checkLocks();
    long length = data.length();
    if (offset < 0 || offset >= length) {
      throw Errno.ENXIO.exception();
    }
    if (!isSparse()) {
      return toHole ? length : offset;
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

  @Override
  public CompletableFuture<Void> beforeBypassing(long offset, long bytes) {
    return file.pages.beforeBypassing(opening, offset, bytes);
  }

  @Override
  public CompletableFuture<Void> beforeOpened() {
    return file.pages.beforeOpened(opening);
  }

  /** A file that is not sparse has no holes that a mapping could have filled. */
  @Override
  public CompletableFuture<Void> beforeSeek() {
    return writeBackIf(file.pages.mayBeMapped() && isSparse());
  }

  /** The next holder must find what a mapping has changed. */
  @Override
  public CompletableFuture<Void> beforeLock(FileLock lock) {
    return writeBackIf(file.locks.mayBeGivenUpBy(lock));
  }

  private CompletableFuture<Void> writeBackIf(boolean needed) {
    return needed ? file.pages.writeBack(0, KernelCache.END) : PageInvalidator.DONE;
  }

  /** A reader must find the end that the file had when it was opened. */
  void checkLength(FileStatus status) {
    file.pages.checkLength(
        opening, status.lengthBytes(), status.lengthIncomplete(), data::invalidateReads);
  }

  /** The holder must see all that earlier holders wrote. */
  void lockGranted() {
    file.pages.used(opening);
    file.pages.lockGranted(data::invalidateReads);
  }

  /** Serves one {@code close}. */
  CompletableFuture<Void> flush() {
    endSplitAppend();
    return InternalAccess.closeDuplicate(data)
        .whenComplete((_, failure) -> {
          if (failure != null) {
            file.pages.discard();
          }
        });
  }

  @Override
  public void sync() {
    hidingLostBytes(data::sync);
  }

  /** A program that is told of a loss must not read the lost bytes afterwards. */
  private void hidingLostBytes(Runnable call) {
    try {
      endSplitAppend();
      call.run();
    } catch (LeaseFsException failure) {
      file.pages.discard();
      throw failure;
    }
  }

  /** The kernel ignores the result, and losses are logged when they happen. */
  void close() {
    try (data) {
      endSplitAppend();
    } catch (LeaseFsException logged) {
      // Nobody is left to be told.
    } finally {
      file.pages.released(opening);
    }
  }

  /** Waits while a lock on the file is in doubt, and fails while a process holds a lost one. */
  void checkLocks() {
    file.whenLocksAreCertain().join();
    if (file.locks.areLost()) {
      throw Errno.EIO.exception();
    }
  }
}
