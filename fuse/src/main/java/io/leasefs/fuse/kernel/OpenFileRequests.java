package io.leasefs.fuse.kernel;

import static io.leasefs.fuse.kernel.Dispatcher.REPLY_BUFFER;

import io.leasefs.common.model.LockRange;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;

/**
 * Decodes and answers the requests for the data and the locks of an open file. These are the ones
 * that may have to wait for the kernel's pages; see {@link FileOperations}.
 */
final class OpenFileRequests {
  private static final int LOCK_SH = 1;
  private static final int LOCK_EX = 2;
  private static final int LOCK_NB = 4;
  private static final int SEEK_HOLE = 4;
  private static final int FALLOC_KEEP_SIZE = 1;
  private static final int FALLOC_PUNCH_HOLE = 2;
  private static final int FALLOC_ZERO_RANGE = 16;

  private final Operations fs;
  private final WaitingRequests waiting;

  OpenFileRequests(Operations fs, WaitingRequests waiting) {
    this.fs = fs;
    this.waiting = waiting;
  }

  void read(Request request) {
    long handle = request.handleAt(4);
    long bytes = request.longAt(2);
    Operations.Route route = Structs.getRoute(request.longAt(4));
    if (route.paged()) {
      read(request, handle, route, REPLY_BUFFER.get().get());
      return;
    }
    waiting.after(
        fs.file(handle).beforeBypassing(request.longAt(3), bytes),
        request,
        () -> {
          if (REPLY_BUFFER.isBound()) {
            read(request, handle, route, REPLY_BUFFER.get().get());
            return;
          }
          try (Arena arena = Arena.ofConfined()) {
            read(
                request, handle, route, NativeMemory.slice(arena.allocate(bytes).address(), bytes));
          }
        });
  }

  private void read(Request request, long handle, Operations.Route route, MemorySegment buffer) {
    ByteBuffer target = buffer.asSlice(0, request.longAt(2)).asByteBuffer();
    fs.file(handle).read(request.longAt(3), target, route);
    request.replyBytes(buffer, target.position());
  }

  void write(Request request) {
    long handle = request.handleAt(5);
    long offset = request.longAt(4);
    MemorySegment bytes = request.bytesAt(2);
    Operations.WriteCall call =
        Structs.getWriteCall(request.longAt(5), bytes.address(), request.thread());
    Runnable reply = () -> request.replyWritten(request.longAt(3));
    if (call.route().paged()) {
      fs.write(handle, offset, bytes.asByteBuffer(), call);
      reply.run();
      return;
    }
    CompletableFuture<Void> ready =
        call.append()
            ? CompletableFuture.completedFuture(null)
            : fs.file(handle).beforeBypassing(offset, bytes.byteSize());
    ByteBuffer source =
        ready.isDone()
            ? bytes.asByteBuffer()
            : ByteBuffer.wrap(bytes.toArray(ValueLayout.JAVA_BYTE));
    Runnable write = () -> fs.write(handle, offset, source, call);
    waiting.after(
        ready, request, () -> change(request, write, () -> afterInvalidations(request, reply)));
  }

  void flush(Request request) {
    long file = request.longAt(2);
    CompletableFuture<?> closed;
    try {
      closed = fs.flush(Structs.getHandle(file), Structs.getLockOwner(file));
    } catch (RuntimeException failure) {
      closed = CompletableFuture.failedFuture(failure);
    }
    waiting.replyAfter(
        closed, request, errno -> afterInvalidations(request, () -> request.fail(errno)));
  }

  void sync(Request request) {
    change(request, () -> fs.file(request.handleAt(3)).sync(), request::succeed);
  }

  void allocate(Request request) {
    int mode = request.intAt(2);
    int action = mode & ~FALLOC_KEEP_SIZE;
    boolean zeroes = action == FALLOC_PUNCH_HOLE || action == FALLOC_ZERO_RANGE;
    if (!zeroes && mode != 0) {
      throw Errno.EOPNOTSUPP.exception();
    }
    Runnable change =
        () -> {
          if (zeroes) {
            fs.file(request.handleAt(5)).punchHole(request.longAt(3), request.longAt(4));
          }
          if ((mode & FALLOC_KEEP_SIZE) == 0) {
            fs.file(request.handleAt(5)).allocate(request.longAt(3) + request.longAt(4));
          }
        };
    change(request, change, request::succeed);
  }

  void seek(Request request) {
    long handle = request.handleAt(4);
    waiting.after(
        fs.file(handle).beforeSeek(),
        request,
        () ->
            request.replyOffset(
                fs.file(handle).seek(request.longAt(2), request.intAt(3) == SEEK_HOLE)));
  }

  void testRangeLock(Request request) {
    request.replyConflict(fs.testLock(request.handleAt(2), rangeLock(request)));
  }

  void setRangeLock(Request request) {
    lock(request, rangeLock(request), request.intAt(4) != 0);
  }

  void setWholeFileLock(Request request) {
    LockRange.Mode mode =
        switch (request.intAt(3) & ~LOCK_NB) {
          case LOCK_SH -> LockRange.Mode.SHARED;
          case LOCK_EX -> LockRange.Mode.EXCLUSIVE;
          default -> LockRange.Mode.UNLOCKED;
        };
    long owner = Structs.getLockOwner(request.longAt(2));
    lock(
        request,
        FileLock.ofWholeFile(FileLock.Family.FLOCK, owner, mode),
        (request.intAt(3) & LOCK_NB) == 0);
  }

  private static FileLock rangeLock(Request request) {
    return Structs.getLock(request.longAt(3), Structs.getLockOwner(request.longAt(2)));
  }

  private void lock(Request request, FileLock lock, boolean wait) {
    long handle = request.handleAt(2);
    waiting.after(
        fs.file(handle).beforeLock(lock),
        request,
        () -> {
          if (lock.unlocks()) {
            fs.setLock(handle, lock, request);
            request.succeed();
          } else if (wait) {
            waiting.awaitLock(
                request,
                () -> {
                  fs.awaitLock(handle, lock, request);
                  afterInvalidations(request, request::succeed);
                });
          } else {
            fs.setLock(handle, lock, request);
            afterInvalidations(request, request::succeed);
          }
        });
  }

  /** Runs a call. If it fails, the process is told only once it cannot read the lost bytes. */
  private void change(Request request, Runnable call, Runnable onSuccess) {
    try {
      call.run();
    } catch (RuntimeException failure) {
      Errno errno = fs.errnoOf(failure);
      afterInvalidations(request, () -> request.fail(errno));
      return;
    }
    onSuccess.run();
  }

  private void afterInvalidations(Request request, Runnable reply) {
    waiting.after(fs.invalidations(request.inode()), request, reply);
  }
}
