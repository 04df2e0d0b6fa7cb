package io.leasefs.fuse;

import com.google.common.io.Closer;
import io.leasefs.client.CacheOptions;
import io.leasefs.client.InternalAccess;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsConfig;
import io.leasefs.client.Program;
import io.leasefs.client.buffer.SharedMemory;
import io.leasefs.client.delegation.DelegationClient;
import io.leasefs.client.meta.MasterRouter;
import io.leasefs.client.meta.Patience;
import io.leasefs.common.api.Caching;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.rpc.channel.LocalHost;
import io.leasefs.common.security.Identity;
import io.leasefs.fuse.fs.ClusterFileSystem;
import io.leasefs.fuse.kernel.FuseSession;
import io.leasefs.fuse.kernel.KernelVersion;
import io.leasefs.fuse.kernel.ReadAhead;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.slf4j.LoggerFactory;

/**
 * A directory of a cluster that this process serves to the kernel, with a client of its own. All
 * mounts of a process share its memory. Thread-safe.
 */
public final class Mount implements AutoCloseable {
  /** About half of the leases that a master grants in all. */
  private static final int CACHED_PATHS = 30_000;

  private static final Duration SLOW_START = Duration.ofSeconds(20);
  private static final SharedMemory MEMORY = new SharedMemory(Runtime.getRuntime().maxMemory());

  /** How a mount waits until a master first answers. */
  public record Start(Duration timeout, Patience patience) {}

  private final MountPoint point;
  private final FilePath root;
  private final FuseSession session;
  private final ClusterFileSystem served;

  /** Tells this mount from a later one at the same place. */
  private final Optional<String> device;

  /** Closes the parts, the last one first. Guarded by this. */
  private final Closer parts;

  private final CompletableFuture<Void> unusable;
  private volatile boolean detached;

  private Mount(
      LeaseFsConfig config, MountPoint point, MountOptions options, Start start, Closer parts)
      throws IOException {
    this.point = point;
    this.parts = parts;
    this.session = FuseSession.prepare();
    parts.register(session::close);
    MEMORY.addClient();
    parts.register(MEMORY::removeClient);
    String name = sessionName();
    String program = config.program().map(Program::name).orElse("mount");
    WaitLog waits = new WaitLog(point.path(), start.patience());
    LeaseFs fs =
        InternalAccess.connect(
            config
                .withShortLived(false)
                .withProgram(new Program(program, point.path().toString()))
                .withCache(new CacheOptions(name, CACHED_PATHS)),
            waits,
            MEMORY);
    parts.register(fs::close);
    InternalAccess.files(fs).router().limitFirstContact(start.timeout());
    connect(fs);
    this.unusable = InternalAccess.unusable(fs).thenAccept(waits::unusable);
    FileStatus directory = rootDirectory(fs, options.root());
    this.root = directory.path();
    Optional<Identity> identity = LeaseFs.join(fs.admin().identities().whoAmI());
    DelegationClient delegations = InternalAccess.delegate(fs, name, options.writeBack());
    InternalAccess.namespace(fs).setSkipTrash(options.skipTrash());
    this.served =
        new ClusterFileSystem(
            fs,
            delegations,
            directory,
            identity,
            options.owner(),
            MEMORY::heapBytesPerClient,
            session);
    parts.register(served::close);
    // Until now, a dead mount has kept programs from writing to the local directory below it.
    point.detachDead();
    session.mount(point.path(), options.forKernel(identity.isPresent()), served);
    parts.register(session::refuseRequests);
    session.watchWaits(oldest -> waits.check(oldest, served::lastPathOf));
    this.device = point.device();
    parts.register(this::unmount);
    ReadAhead.tryRaise(point.path());
  }

  /** Names the process as the holders of locks are named. */
  private static String sessionName() {
    String name = "mount " + ProcessHandle.current().pid() + "@" + LocalHost.name();
    return name.substring(0, Math.min(name.length(), Caching.MAX_NAME_CHARS));
  }

  /** Mounts, in place of a mount whose process has ended. A live one is ALREADY_EXISTS. */
  public static Mount open(LeaseFsConfig config, Path mountPoint, MountOptions options)
      throws IOException {
    KernelVersion.warning().ifPresent(LoggerFactory.getLogger(Mount.class)::warn);
    return open(
        config,
        MountPoint.check(mountPoint.toString(), mountPoint),
        options,
        new Start(config.timeout(), Patience.UNTIL_THE_LIMIT));
  }

  public static Mount open(
      LeaseFsConfig config, MountPoint point, MountOptions options, Start start)
      throws IOException {
    Closer parts = Closer.create();
    try {
      return new Mount(config, point, options, start, parts);
    } catch (IOException | RuntimeException failure) {
      try (parts) {
        throw failure;
      }
    }
  }

  public FilePath root() {
    return root;
  }

  /** Sends all buffered writes and delayed changes. Fails if any were lost since the last call. */
  public void flush() {
    served.flushAll();
  }

  /** How many requests of each kind, such as LOOKUP, the kernel has sent. */
  public Map<String, Long> requestCounts() {
    return session.requestCounts();
  }

  /** Whether its client has been evicted or has met another cluster, which is final. */
  public boolean isUnusable() {
    return unusable.isDone();
  }

  public boolean isMounted() {
    return !detached && !session.hasEnded() && device.isPresent() && device.equals(point.device());
  }

  /**
   * Detaches the mount without waiting for the cluster. Its open files and bind mounts work until
   * {@link #close}.
   */
  public void unmount() {
    if (isMounted()) {
      point.detach();
      detached = true;
    }
  }

  /** Waits until the mount is closed, or unmounted and no longer in use. */
  public void awaitUnmount() throws InterruptedException {
    session.awaitUnmount();
  }

  /**
   * Unmounts, flushes, and frees the threads and memory. Fails if the flush does, which in an
   * outage takes the client's timeout. Remaining users get ENOTCONN.
   */
  @Override
  public synchronized void close() {
    try {
      parts.close();
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  /**
   * The first request also loads the network and TLS classes. On a busy machine that can use up a
   * short timeout that is enough for all later requests, so it is repeated once.
   */
  private static void connect(LeaseFs fs) {
    long begun = System.nanoTime();
    try {
      var _ = fs.greeting();
    } catch (LeaseFsException e) {
      if (!MasterRouter.isUnanswered(e) || System.nanoTime() - begun > SLOW_START.toNanos()) {
        throw e;
      }
      var _ = fs.greeting();
    }
  }

  private static FileStatus rootDirectory(LeaseFs fs, String root) {

    FileStatus directory = fs.stat(root);
    if (!directory.isDirectory()) {
      throw new LeaseFsException(
          ErrorCode.NOT_A_DIRECTORY, root + ": is not a directory", "pass a directory to --root");
    }
    return directory;
  }
}
