package io.leasefs.fuse.fs;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileId;
import io.leasefs.fuse.kernel.Errno;
import io.leasefs.fuse.kernel.ErrnoException;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** The files that the kernel has open, and the timer that flushes them. Thread-safe. */
final class OpenFileTable implements AutoCloseable {
  private static final long MAINTENANCE_MILLIS = 250;

  private final LeaseFs fs;
  private final Lookups lookups;
  private final Map<FileId, OpenFile> files = new ConcurrentHashMap<>();
  private final Map<Long, FileHandle> handles = new ConcurrentHashMap<>();
  private final AtomicLong numbers = new AtomicLong();
  private final Semaphore buffers = new Semaphore(WriteBuffer.MAX_BUFFERS);
  private final ScheduledExecutorService timer =
      Executors.newSingleThreadScheduledExecutor(
          Thread.ofPlatform().daemon().name("fuse-flush").factory());

  OpenFileTable(LeaseFs fs, Lookups lookups) {
    this.fs = fs;
    this.lookups = lookups;
    var _ =
        timer.scheduleWithFixedDelay(
            this::maintain, MAINTENANCE_MILLIS, MAINTENANCE_MILLIS, TimeUnit.MILLISECONDS);
  }

  FileHandle open(Inode inode, @Nullable ContentStamp stamp) {
    OpenFile file;
    synchronized (this) {
      file =
          files.computeIfAbsent(
              inode.id, _ -> new OpenFile(inode, new FileWrites(fs, inode, buffers)));
      file.handles++;
    }
    FileHandle handle = new FileHandle(numbers.incrementAndGet(), file, lookups, stamp);
    handles.put(handle.number, handle);
    return handle;
  }

  FileHandle get(long number) {
    FileHandle handle = handles.get(number);
    if (handle == null) {
      throw Errno.EBADF.exception();
    }
    return handle;
  }

  Optional<OpenFile> find(FileId id) {
    return Optional.ofNullable(files.get(id));
  }

  void release(FileHandle handle) {
    handles.remove(handle.number);
    handle.closeReader();
    leave(handle.file);
  }

  /** Runs a change that removes a file's name. If the file is open, it stays usable. */
  void unlink(FileId id, Runnable removal) {
    OpenFile file;
    synchronized (this) {
      file = files.get(id);
      if (file != null) {
        file.handles++;
      }
    }
    if (file == null) {
      removal.run();
      return;
    }
    try {
      file.held = true;
      fs.hold(id);
      removal.run();
    } finally {
      leave(file);
    }
  }

  /** The last user closes the file's writers. The file stays listed until they are closed. */
  private void leave(OpenFile file) {
    while (true) {
      synchronized (this) {
        if (file.handles > 1) {
          file.handles--;
          return;
        }
        if (!file.isWriting()) {
          files.remove(file.inode.id);
          break;
        }
      }
      file.runRecordingFailure(FileWrites::close);
    }
    if (file.held) {
      fs.release(file.inode.id);
    }
  }

  private void maintain() {
    for (OpenFile file : files.values()) {
      if (file.needsMaintenance()) {
        Thread.ofVirtual().start(file::maintain);
      }
    }
  }

  /** Flushes all files. Fails if bytes were lost. */
  @Override
  public void close() {
    timer.shutdown();
    int failed = 0;
    for (OpenFile file : files.values()) {
      try {
        file.run(FileWrites::close);
      } catch (ErrnoException logged) {
        failed++;
      }
    }
    if (failed > 0) {
      throw new LeaseFsException(
          ErrorCode.INTERNAL, "could not flush " + failed + " of the open files; see the log");
    }
  }
}
