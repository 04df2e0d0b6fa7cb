package io.leasefs.fuse.kernel;

import static io.leasefs.common.error.LeaseFsException.invalid;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * One mount and the threads that serve it. Its native memory is never freed, because a thread may
 * be blocked in libfuse until the process ends.
 */
public final class FuseSession implements KernelCache {
  private static final int MAX_THREADS = 64;
  private static final int BUFFER_STRUCT_BYTES = 64;
  private static final int BUFFER_MEMORY = 16;
  private static final int HEADER_OPCODE = 4;
  private static final int OPCODE_CREATE = 35;
  private static final int OPCODE_TMPFILE = 51;
  private static final int OPCODE_STATX = 52;
  private static final int OPCODE_UNKNOWN = 0x7fff;
  private static final int NOTIFY_PRUNE = 9;
  private static final int PRUNE_HEADER_BYTES = 32;
  private static final Path DEVICE = Path.of("/dev/fuse");
  private static final String INSTALL =
      "install the package fuse3, for example with 'apt-get install fuse3' or 'dnf install fuse3'";

  private final Libfuse fuse;
  private final AtomicInteger threads = new AtomicInteger();
  private final AtomicInteger idleThreads = new AtomicInteger();
  private final CountDownLatch ended = new CountDownLatch(1);

  /** The address of the {@code fuse_session} while it is mounted; otherwise 0. */
  private volatile long session;

  private FuseSession(Libfuse fuse) {
    this.fuse = fuse;
  }

  /** Returns a session that is not mounted yet, or fails with what this machine lacks. */
  public static FuseSession prepare() {
    String system = System.getProperty("os.name") + " on " + System.getProperty("os.arch");
    if (!List.of("Linux on amd64", "Linux on aarch64").contains(system)) {
      throw invalid("cannot mount under " + system, "use Linux on x86-64 or AArch64");
    }
    Libfuse fuse = Libfuse.load().orElseThrow(() -> invalid("libfuse 3 is not installed", INSTALL));
    if (!Files.exists(DEVICE)) {
      throw invalid(
          DEVICE + " does not exist",
          "run 'modprobe fuse', or start the container with --device /dev/fuse --cap-add SYS_ADMIN");
    }
    if (!Files.isWritable(DEVICE)) {
      throw new LeaseFsException(
          ErrorCode.PERMISSION,
          DEVICE + ": permission denied",
          "ask an administrator to give it its usual mode, 666");
    }
    return new FuseSession(fuse);
  }

  /** Mounts the file system with these options of mount.fuse3, and starts to serve it. */
  public void mount(Path mountPoint, List<String> options, Operations fs) {
    Arena arena = Arena.global();
    List<String> words = List.of("leasefs", "-o", String.join(",", options));
    MemorySegment vector = arena.allocate(JAVA_LONG, words.size() + 1L);
    for (int i = 0; i < words.size(); i++) {
      vector.setAtIndex(JAVA_LONG, i, arena.allocateFrom(words.get(i)).address());
    }
    MemorySegment arguments = arena.allocateFrom(JAVA_LONG, words.size(), vector.address(), 0);
    long created =
        fuse.newSession.call(
            arguments.address(), Dispatcher.tableOf(fuse, fs), Dispatcher.TABLE_BYTES, 0);
    long path = arena.allocateFrom(mountPoint.toString()).address();
    if (created == 0 || fuse.mount.callForInt(created, path) != 0) {
      throw invalid(
          mountPoint + ": libfuse could not mount it, for the reason above",
          "a user needs fusermount3 from the package fuse3, and write access to the mount point");
    }
    session = created;
    addThread(created);
  }

  /** Waits until the file system has been unmounted. */
  public void awaitUnmount() throws InterruptedException {
    ended.await();
  }

  /** Detaches the mount, even if it is in use. Does nothing if it is not mounted. */
  public synchronized void unmount() {
    long mounted = session;
    if (mounted != 0) {
      session = 0;
      fuse.exit.call(mounted);
      fuse.unmount.call(mounted);
    }
  }

  @Override
  public void invalidateAttributes(long inode) {
    invalidate(inode, -1);
  }

  @Override
  public void invalidateContent(long inode) {
    invalidate(inode, 0);
  }

  /** Writes {@code fuse_out_header} and {@code fuse_notify_prune_out}, which libfuse 3.14 lacks. */
  @Override
  public synchronized boolean prune(List<Long> inodes) {
    try (Arena arena = Arena.ofConfined()) {
      int bytes = PRUNE_HEADER_BYTES + Long.BYTES * inodes.size();
      MemorySegment message = arena.allocate(bytes, Long.BYTES);
      ByteBuffer fields = message.asByteBuffer().order(ByteOrder.nativeOrder());
      fields.putInt(bytes).putInt(NOTIFY_PRUNE).putLong(0).putInt(inodes.size());
      fields.position(PRUNE_HEADER_BYTES);
      inodes.forEach(fields::putLong);
      return session == 0 || Libc.write(fuse.descriptor.callForInt(session), message);
    }
  }

  @Override
  public void invalidateEntry(long directory, String name) {
    long mounted = session;
    if (mounted != 0) {
      try (Arena arena = Arena.ofConfined()) {
        MemorySegment text = arena.allocateFrom(name);
        fuse.invalidateEntry.call(mounted, directory, text.address(), text.byteSize() - 1);
      }
    }
  }

  private void invalidate(long inode, long fromOffset) {
    long mounted = session;
    if (mounted != 0) {
      fuse.invalidateInode.call(mounted, inode, fromOffset, 0);
    }
  }

  private void addThread(long mounted) {
    int number = threads.updateAndGet(count -> Math.min(count + 1, MAX_THREADS + 1));
    if (number <= MAX_THREADS) {
      idleThreads.incrementAndGet();
      Thread.ofPlatform().daemon().name("fuse-" + number).start(() -> serve(mounted));
    }
  }

  private void serve(long mounted) {
    long buffer = Arena.global().allocate(BUFFER_STRUCT_BYTES, Long.BYTES).address();
    while (fuse.exited.callForInt(mounted) == 0) {
      int received = fuse.receive.callForInt(mounted, buffer);
      if (received > 0) {
        if (idleThreads.decrementAndGet() == 0) {
          addThread(mounted);
        }
        long header = NativeMemory.getLong(buffer + BUFFER_MEMORY);
        refuseStatx(header);
        passTmpfileAsCreate(header);
        fuse.process.call(mounted, buffer);
        idleThreads.incrementAndGet();
      } else if (received != -Errno.EINTR.number) {
        break;
      }
    }
    ended.countDown();
  }

  /**
   * A libfuse 3.18 that was built without statx never answers that request. Every version answers
   * an unknown one with ENOSYS, after which the kernel uses getattr.
   */
  private static void refuseStatx(long header) {
    if (NativeMemory.getInt(header + HEADER_OPCODE) == OPCODE_STATX) {
      NativeMemory.putInt(header + HEADER_OPCODE, OPCODE_UNKNOWN);
    }
  }

  /**
   * libfuse 3.14 does not know this request, which has the same arguments and reply as a create.
   */
  private static void passTmpfileAsCreate(long header) {
    if (NativeMemory.getInt(header + HEADER_OPCODE) == OPCODE_TMPFILE) {
      NativeMemory.putInt(header + HEADER_OPCODE, OPCODE_CREATE);
    }
  }
}
