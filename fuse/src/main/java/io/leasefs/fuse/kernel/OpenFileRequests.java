package io.leasefs.fuse.kernel;

import static io.leasefs.fuse.kernel.Dispatcher.REPLY_BUFFER;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;

/**
 * Decodes and answers the requests for the data and the locks of an open file. These are the ones
 * that may have to wait for the kernel's pages; see {@link PageWaits}.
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
  private final PageWaits pages;
  private final WaitingRequests waiting;

  OpenFileRequests(Operations fs, WaitingRequests waiting) {
    this.fs = fs;
    this.pages = fs.pageWaits();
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
        pages.beforeBypassing(handle, request.longAt(3), bytes),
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
    fs.read(handle, request.longAt(3), target, route);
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
            : pages.beforeBypassing(handle, offset, bytes.byteSize());
    ByteBuffer source =
        ready.isDone()
            ? bytes.asByteBuffer()
            : ByteBuffer.wrap(bytes.toArray(ValueLayout.JAVA_BYTE));
    waiting.after(
        ready,
        request,
        () -> {
          if (succeeds(request, () -> fs.write(handle, offset, source, call))) {
            afterInvalidations(request, reply);
          }
        });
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
    if (succeeds(request, () -> fs.sync(request.handleAt(3)))) {
      request.succeed();
    }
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
            fs.punchHole(request.handleAt(5), request.longAt(3), request.longAt(4));
          }
          if ((mode & FALLOC_KEEP_SIZE) == 0) {
            fs.allocate(request.handleAt(5), request.longAt(3) + request.longAt(4));
          }
        };
    if (succeeds(request, change)) {
      request.succeed();
    }
  }

  void seek(Request request) {
    long handle = request.handleAt(4);
    waiting.after(
        pages.beforeSeek(handle),
        request,
        () ->
            request.replyOffset(fs.seek(handle, request.longAt(2), request.intAt(3) == SEEK_HOLE)));
  }

  void testRangeLock(Request request) {
    request.replyConflict(fs.testLock(request.handleAt(2), rangeLock(request)));
  }

  void setRangeLock(Request request) {
    lock(request, rangeLock(request), request.intAt(4) != 0);
  }

  void setWholeFileLock(Request request) {
    FileLock.Type type =
        switch (request.intAt(3) & ~LOCK_NB) {
          case LOCK_SH -> FileLock.Type.SHARED;
          case LOCK_EX -> FileLock.Type.EXCLUSIVE;
          default -> FileLock.Type.UNLOCKED;
        };
    long owner = Structs.getLockOwner(request.longAt(2));
    lock(
        request,
        new FileLock(FileLock.Family.FLOCK, owner, type, 0, Long.MAX_VALUE, 0),
        (request.intAt(3) & LOCK_NB) == 0);
  }

  private static FileLock rangeLock(Request request) {
    return Structs.getLock(request.longAt(3), Structs.getLockOwner(request.longAt(2)));
  }

  private void lock(Request request, FileLock lock, boolean wait) {
    long handle = request.handleAt(2);
    waiting.after(
        pages.beforeLock(handle, lock),
        request,
        () -> {
          if (lock.type() == FileLock.Type.UNLOCKED) {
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
  private boolean succeeds(Request request, Runnable call) {
    try {
      call.run();
      return true;
    } catch (RuntimeException failure) {
      Errno errno = fs.errnoOf(failure);
      afterInvalidations(request, () -> request.fail(errno));
      return false;
    }
  }

  private void afterInvalidations(Request request, Runnable reply) {
    waiting.after(pages.invalidations(request.inode()), request, reply);
  }
}
