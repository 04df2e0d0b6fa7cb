package io.leasefs.fuse.kernel;

import static io.leasefs.common.error.LeaseFsException.invalid;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import com.google.common.base.Suppliers;
import com.google.common.util.concurrent.Uninterruptibles;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/**
 * One mount and the threads that serve it. Whatever calls libfuse holds a reference, and the last
 * one frees the native memory and closes the connection to the kernel.
 */
public final class FuseSession implements KernelCache, AutoCloseable {
  private static final long HEAP_BYTES_PER_THREAD = 12L << 20;
  private static final Semaphore SHARED_THREADS =
      new Semaphore((int) (Runtime.getRuntime().maxMemory() / HEAP_BYTES_PER_THREAD));
  private static final long KILLED_CHECK_MILLIS = 500;
  private static final long WAITS_CHECK_MILLIS = 1_000;
  private static final long SURPLUS_CHECK_MILLIS = 5_000;
  private static final Duration BLOCKED_CHECK = Duration.ofMillis(20);
  private static final long STOP_CHECK_MILLIS = 20;
  private static final long STOP_WAIT_SECONDS = 5;
  private static final int BUFFER_STRUCT_BYTES = 64;
  private static final int BUFFER_MEMORY = 16;
  private static final int HEADER_OPCODE = 4;
  private static final int HEADER_THREAD = 32;
  private static final int HEADER_BYTES = 40;
  private static final int SETATTR_KILL_SUIDGID = 1 << 11;
  private static final int SETXATTR_FLAGS = HEADER_BYTES + 4;
  private static final int SETXATTR_EXTENSION = HEADER_BYTES + 8;
  private static final int SETXATTR_NAME = HEADER_BYTES + 16;
  private static final int SETXATTR_KILL_SGID = 1;
  private static final int OPCODE_FORGET = 2;
  private static final int OPCODE_SETATTR = 4;
  private static final int OPCODE_RELEASE = 18;
  private static final int OPCODE_SETXATTR = 21;
  private static final int OPCODE_INIT = 26;
  private static final int OPCODE_RELEASEDIR = 29;
  private static final int OPCODE_CREATE = 35;
  private static final int OPCODE_BATCH_FORGET = 42;
  private static final int OPCODE_TMPFILE = 51;
  private static final int OPCODE_STATX = 52;
  private static final int OPCODE_UNKNOWN = 0x7fff;
  private static final int NOTIFY_STORE = 4;
  private static final int STORE_HEADER_BYTES = 40;
  private static final int NOTIFY_PRUNE = 9;
  private static final int PRUNE_HEADER_BYTES = 32;
  private static final Path DEVICE = Path.of("/dev/fuse");
  private static final String INSTALL =
      "install the package fuse3, for example with 'apt-get install fuse3' or 'dnf install fuse3'";

  private final ThreadPolicy policy = new ThreadPolicy(SHARED_THREADS);
  private final OverflowThreads overflow = new OverflowThreads();
  private final ReceiverGate gate = new ReceiverGate(BLOCKED_CHECK);
  private final RunningRequests running = new RunningRequests();
  private final Arena memory = Arena.ofShared();
  private final AtomicInteger references = new AtomicInteger(1);
  private final AtomicInteger notifications = new AtomicInteger();
  private final AtomicBoolean closed = new AtomicBoolean();
  private final CountDownLatch ended = new CountDownLatch(1);
  private final CountDownLatch freed = new CountDownLatch(1);
  private final ScheduledExecutorService timer =
      Executors.newSingleThreadScheduledExecutor(
          Thread.ofPlatform().daemon().name("fuse-timer").factory());

  /** Guarded by this. */
  private final Set<Thread> threads = new HashSet<>();

  /** Those that wait for a request. None of them can end while this is locked. */
  private final Set<NativeThread> receiving = ConcurrentHashMap.newKeySet();

  /** The address of the {@code fuse_session}; 0 until it is mounted. */
  private volatile long session;

  private volatile boolean stopping;
  private volatile boolean mapsDirectOpenings;
  private volatile boolean checksAccess;
  private volatile boolean hasLongSetxattr;

  /** Whether the kernel has ended the connection. */
  private volatile boolean disconnected;

  private FuseSession() {}

  /** Returns a cache that has nothing to correct. It needs neither libfuse nor any privilege. */
  public static KernelCache neverMounted() {
    return new FuseSession();
  }

  /** Returns a session that is not mounted yet, or fails with what this machine lacks. */
  public static FuseSession prepare() {
    String system = System.getProperty("os.name") + " on " + System.getProperty("os.arch");
    if (!List.of("Linux on amd64", "Linux on aarch64").contains(system)) {
      throw invalid("cannot mount under " + system, "use Linux on x86-64 or AArch64");
    }
    if (!Libfuse.Library.isInstalled()) {
      throw invalid("libfuse 3 is not installed", INSTALL);
    }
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
    return new FuseSession();
  }

  /** Mounts the file system with these options of mount.fuse3, and starts to serve it. */
  public void mount(Path mountPoint, List<String> options, Operations fs) {
    checksAccess = options.contains("default_permissions");
    List<String> words = List.of("leasefs", "-o", String.join(",", options));
    MemorySegment vector = memory.allocate(JAVA_LONG, words.size() + 1L);
    for (int i = 0; i < words.size(); i++) {
      vector.setAtIndex(JAVA_LONG, i, memory.allocateFrom(words.get(i)).address());
    }
    MemorySegment arguments = memory.allocateFrom(JAVA_LONG, words.size(), vector.address(), 0);
    var waiting = new WaitingRequests(running, fs, this::startWaiting, this::withReference);
    long table = Dispatcher.tableOf(fs, memory, running, waiting);
    long created = Libfuse.NEW_SESSION.call(arguments.address(), table, Dispatcher.TABLE_BYTES, 0);
    long path = memory.allocateFrom(mountPoint.toString()).address();
    if (created == 0 || Libfuse.MOUNT.callForInt(created, path) != 0) {
      if (created != 0) {
        Libfuse.DESTROY.call(created);
      }
      throw invalid(
          mountPoint + ": libfuse could not mount it, for the reason above",
          "a user needs fusermount3 from the package fuse3, and write access to the mount point");
    }
    session = created;
    addThreadIfNeeded();
    every(KILLED_CHECK_MILLIS, running::failKilled);
    every(KILLED_CHECK_MILLIS, this::checkProgress);
    every(SURPLUS_CHECK_MILLIS, this::retireSurplus);
  }

  /** Tells the listener regularly which request has waited longest. Call it after mounting. */
  public void watchWaits(Consumer<Optional<WaitingCall>> listener) {
    every(WAITS_CHECK_MILLIS, () -> listener.accept(running.oldest()));
  }

  /** Waits until the file system has been unmounted. */
  public void awaitUnmount() throws InterruptedException {
    ended.await();
  }

  /** How many requests of each kind, such as LOOKUP, the file system has received. */
  public Map<String, Long> requestCounts() {
    return running.counts();
  }

  public boolean hasEnded() {
    return ended.getCount() == 0;
  }

  /** Fails the running requests and all later ones with ENOTCONN. */
  public void refuseRequests() {
    withReference(running::refuseAll);
  }

  /** Ends the threads and the connection. The caller detaches the mount first. */
  @Override
  public void close() {
    if (!closed.getAndSet(true)) {
      refuseRequests();
      every(STOP_CHECK_MILLIS, this::stopThreads);
      release();
      ended.countDown();
      // A thread that takes longer frees the session when it ends.
      var _ = Uninterruptibles.awaitUninterruptibly(freed, STOP_WAIT_SECONDS, TimeUnit.SECONDS);
    }
  }

  @Override
  public boolean mapsDirectOpenings() {
    return mapsDirectOpenings;
  }

  @Override
  public void invalidateAttributes(long inode) {
    notifyKernel(() -> Libfuse.INVALIDATE_INODE.call(session, inode, -1, 0));
  }

  @Override
  public void invalidateContent(long inode, long from, long end) {
    long bytes = end == END ? 0 : end - from;
    notifyKernel(() -> Libfuse.INVALIDATE_INODE.call(session, inode, from, bytes));
  }

  /**
   * The only notification that sets a length is the one that stores bytes, and a stored byte could
   * replace one that a program is writing. So this announces the file's last byte in a {@code
   * fuse_notify_store_out}, but does not supply it. The kernel raises the length before it copies.
   */
  @Override
  public void raiseLength(long inode, long length) {
    ByteBuffer fields = notification(NOTIFY_STORE, STORE_HEADER_BYTES + 1);
    fields.putLong(inode).putLong(length - 1).putInt(1).putInt(0).flip();
    notifyKernel(
        () -> Libc.writeWithUnreadableByte(Libfuse.DESCRIPTOR.callForInt(session), fields));
  }

  /** Writes {@code fuse_out_header} and {@code fuse_notify_prune_out}, which libfuse 3.14 lacks. */
  @Override
  public boolean prune(List<Long> inodes) {
    ByteBuffer fields = notification(NOTIFY_PRUNE, PRUNE_HEADER_BYTES + Long.BYTES * inodes.size());
    fields.putInt(inodes.size()).position(PRUNE_HEADER_BYTES);
    inodes.forEach(fields::putLong);
    return send(fields);
  }

  private static ByteBuffer notification(int code, int bytes) {
    ByteBuffer fields = ByteBuffer.allocate(bytes).order(ByteOrder.nativeOrder());
    return fields.putInt(bytes).putInt(code).putLong(0);
  }

  /** Returns false if the kernel refuses the notification. */
  private boolean send(ByteBuffer notification) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment message = arena.allocate(notification.capacity(), Long.BYTES);
      message.asByteBuffer().put(notification.clear());
      AtomicBoolean supported = new AtomicBoolean(true);
      notifyKernel(
          () -> supported.set(Libc.write(Libfuse.DESCRIPTOR.callForInt(session), message)));
      return supported.get();
    }
  }

  @Override
  public void invalidateEntry(long directory, String name) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment text = arena.allocateFrom(name);
      notifyKernel(() ->
          Libfuse.INVALIDATE_ENTRY.call(session, directory, text.address(), text.byteSize() - 1));
    }
  }

  private void notifyKernel(Runnable call) {
    notifications.incrementAndGet();
    try {
      if (session != 0 && !closed.get()) {
        withReference(call);
      }
    } finally {
      notifications.decrementAndGet();
    }
  }

  private void every(long millis, Runnable task) {
    PeriodicTask.start(timer, millis, () -> withReference(task));
  }

  /** Does nothing once the session has been freed. */
  private void withReference(Runnable task) {
    if (references.getAndUpdate(count -> count == 0 ? 0 : count + 1) > 0) {
      try {
        task.run();
      } finally {
        release();
      }
    }
  }

  private void release() {
    if (references.decrementAndGet() == 0) {
      timer.shutdown();
      if (disconnected) {
        // This only frees the path. With a connection, it would unmount whatever is there now.
        Libfuse.UNMOUNT.call(session);
      }
      if (session != 0) {
        Libfuse.DESTROY.call(session);
      }
      memory.close();
      freed.countDown();
    }
  }

  private synchronized void retireSurplus() {
    if (policy.hasHadSurplus()) {
      receiving.forEach(NativeThread::wake);
    }
  }

  /** A notification may be waiting for a request, so the threads stay to refuse that. */
  private synchronized void stopThreads() {
    if (notifications.get() == 0) {
      stopping = true;
      threads.forEach(Thread::interrupt);
      receiving.forEach(NativeThread::wake);
    }
  }

  private void addThreadIfNeeded() {
    if (policy.tryAdd()) {
      start(Thread.ofPlatform().daemon().name("fuse-request"), () -> serve(this::receive));
    }
  }

  private void checkProgress() {
    policy.checkProgress();
    addOverflowThreadIfNeeded();
  }

  private void addOverflowThreadIfNeeded() {
    if (policy.isStalled() && !stopping && overflow.tryAdd()) {
      start(
          Thread.ofPlatform().daemon().name("fuse-overflow"),
          () -> overflow.run(() -> serve(this::receiveOne)));
    }
  }

  /** Once the session has been freed, the task's request has been refused already. */
  private void startWaiting(Runnable task) {
    withReference(() -> start(Thread.ofVirtual().name("fuse-waiting"), task));
  }

  /** The caller holds a reference. */
  private void start(Thread.Builder thread, Runnable task) {
    references.incrementAndGet();
    var _ = thread.start(() -> run(task));
  }

  private void run(Runnable task) {
    synchronized (this) {
      threads.add(Thread.currentThread());
    }
    try {
      task.run();
    } finally {
      synchronized (this) {
        threads.remove(Thread.currentThread());
      }
      release();
    }
  }

  private void serve(LongConsumer receiver) {
    try (Arena arena = Arena.ofConfined()) {
      long buffer = arena.allocate(BUFFER_STRUCT_BYTES, Long.BYTES).address();
      ScopedValue.where(Dispatcher.REPLY_BUFFER, Suppliers.memoize(() -> replyBuffer(arena)))
          .run(() -> receiver.accept(buffer));
      Libc.free(NativeMemory.getLong(buffer + BUFFER_MEMORY));
    }
  }

  /** The client and its libraries need a buffer that is not tied to an arena. */
  private static MemorySegment replyBuffer(Arena arena) {
    MemorySegment owned = arena.allocate(Dispatcher.MAX_IO_BYTES, 4096);
    return NativeMemory.slice(owned.address(), owned.byteSize());
  }

  private void receive(long buffer) {
    NativeThread self = NativeThread.current();
    while (!stopping) {
      int received = next(self, buffer);
      if (received > 0) {
        policy.requestBegan();
        addThreadIfNeeded();
        process(buffer);
        policy.requestEnded();
      } else if (received != -Errno.EINTR.number) {
        disconnected = received == 0;
        break;
      } else if (policy.tryRemove()) {
        return;
      }
    }
    policy.remove();
    ended.countDown();
  }

  /** The ordinary threads notice the end of the connection. */
  private void receiveOne(long buffer) {
    int received = next(NativeThread.current(), buffer);
    overflow.received();
    if (received > 0) {
      addOverflowThreadIfNeeded();
      process(buffer);
    }
  }

  /** Waits for a request. Returns its size, 0 if the connection has ended, or a negated errno. */
  private int next(NativeThread self, long buffer) {
    gate.enter();
    receiving.add(self);
    int received = Libfuse.RECEIVE.callForInt(session, buffer);
    receiving.remove(self);
    leaveGate(buffer, received > 0);
    return received;
  }

  private void leaveGate(long buffer, boolean hasRequest) {
    if (!hasRequest) {
      gate.received(0);
      return;
    }
    long header = NativeMemory.getLong(buffer + BUFFER_MEMORY);
    switch (NativeMemory.getInt(header + HEADER_OPCODE)) {
      case OPCODE_FORGET, OPCODE_BATCH_FORGET, OPCODE_RELEASE, OPCODE_RELEASEDIR ->
          gate.receivedCleanUp();
      default -> gate.received(NativeMemory.getInt(header + HEADER_THREAD));
    }
  }

  private void process(long buffer) {
    long header = NativeMemory.getLong(buffer + BUFFER_MEMORY);
    if (NativeMemory.getInt(header + HEADER_OPCODE) == OPCODE_INIT) {
      mapsDirectOpenings = Handshake.offersDirectMappings(header);
      hasLongSetxattr = Handshake.offersLongSetxattr(header);
      ByteBuffer reply = Handshake.takeOver(header, checksAccess);
      Libfuse.PROCESS.call(session, buffer);
      var _ = send(reply);
      return;
    }
    adaptToLibfuse(header);
    Libfuse.PROCESS.call(session, buffer);
  }

  private void adaptToLibfuse(long header) {
    switch (NativeMemory.getInt(header + HEADER_OPCODE)) {
      // A libfuse 3.18 that was built without statx never answers that request. Every version
      // answers an unknown one with ENOSYS, after which the kernel uses getattr.
      case OPCODE_STATX -> NativeMemory.putInt(header + HEADER_OPCODE, OPCODE_UNKNOWN);
      // libfuse 3.14 does not know this request, which has the same arguments and reply as a
      // create.
      case OPCODE_TMPFILE -> NativeMemory.putInt(header + HEADER_OPCODE, OPCODE_CREATE);
      case OPCODE_SETATTR -> passRemovalOfPrivileges(header);
      case OPCODE_SETXATTR -> shortenSetxattr(header);
      default -> {}
    }
  }

  /**
   * Older versions of libfuse drop this bit. So it is passed as FATTR_CTIME, which the kernel sets
   * only with its write-back cache.
   */
  private static void passRemovalOfPrivileges(long header) {
    int bits = NativeMemory.getInt(header + HEADER_BYTES) & ~Dispatcher.REMOVES_PRIVILEGES;
    int mark = (bits & SETATTR_KILL_SUIDGID) == 0 ? 0 : Dispatcher.REMOVES_PRIVILEGES;
    NativeMemory.putInt(header + HEADER_BYTES, bits | mark);
  }

  /**
   * libfuse expects the short {@code fuse_setxattr_in}. So the name and the value move forward, and
   * the long form's only flag joins the others.
   */
  private void shortenSetxattr(long header) {
    if (hasLongSetxattr) {
      if ((NativeMemory.getInt(header + SETXATTR_EXTENSION) & SETXATTR_KILL_SGID) != 0) {
        NativeMemory.putInt(header + SETXATTR_FLAGS, Dispatcher.XATTR_CLEARS_SETGID);
      }
      MemorySegment request = NativeMemory.slice(header, NativeMemory.getInt(header));
      request.asSlice(SETXATTR_EXTENSION).copyFrom(request.asSlice(SETXATTR_NAME));
    }
  }
}
