package io.leasefs.cli.command;

import static io.leasefs.common.error.LeaseFsException.invalid;
import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.util.concurrent.TimeUnit.SECONDS;

import com.google.common.base.Throwables;
import io.leasefs.client.disk.DiskCache;
import io.leasefs.common.config.PrivateDirectories;
import io.leasefs.common.edge.Disk;
import io.leasefs.common.edge.NanoTimeClock;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.server.disk.Errno;
import io.leasefs.server.disk.LocalDisk;
import io.leasefs.server.threads.ThreadPool;
import io.leasefs.server.threads.TimerThread;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;

/** Runs a {@link DiskCache} in a local directory that only this process and its user can use. */
public final class CacheDirectory implements AutoCloseable {
  private static final int O_CLOEXEC = 02000000;
  private static final int LOCK_EX = 2;
  private static final int LOCK_UN = 8;
  private static final int THREADS = 8;
  private static final int WAIT_SECONDS = 3;
  private static final String HINT = "pass another --cache-dir";

  /** What the options ask for. */
  public record Wanted(Path directory, long bytes) {}

  private final ThreadPool pool = new ThreadPool("disk-cache", THREADS);
  private final TimerThread timer = new TimerThread("disk-cache-timer");
  private final CompletableFuture<Disk> disk = new CompletableFuture<>();
  private final CompletableFuture<Void> closed = new CompletableFuture<>();
  private final Optional<DiskCache> cache;

  /** Fails if the user has chosen a wrong directory. A failing, slow or busy one is a warning. */
  public CacheDirectory(Optional<Wanted> wanted, Consumer<String> warnings)
      throws InterruptedException {
    long heap = Runtime.getRuntime().maxMemory();
    cache = wanted.map(it -> new DiskCache(disk, it.bytes, heap, pool, new NanoTimeClock(), timer));
    if (cache.isEmpty()) {
      return;
    }
    Path directory = wanted.orElseThrow().directory();
    Thread.ofPlatform().daemon().name("disk-cache-lock").start(() -> take(directory));
    try {
      cache.get().flush().get(WAIT_SECONDS, SECONDS);
    } catch (TimeoutException late) {
      warnings.accept(directory + ": is slow, or another mount has it; it is used once it is free");
    } catch (ExecutionException failed) {
      Throwable cause = Throwables.getRootCause(failed);
      if (cause instanceof LeaseFsException refusal) {
        throw refusal;
      } else if (cause instanceof FileAlreadyExistsException
          || cause instanceof AccessDeniedException
          || Errno.ENOTDIR.caused(cause)) {
        throw invalid(directory + ": is not a directory that you may write or create", HINT);
      }
      warnings.accept("continuing without a disk cache: " + cause.getMessage());
    }
  }

  public Optional<DiskCache> cache() {
    return cache;
  }

  /**
   * Reaches all files through one descriptor, so nobody who can rename a directory above them can
   * put another in its place. It is never closed, because a call that hangs may still use it.
   */
  private void take(Path parent) {
    try {
      int user = (int) NativeCalls.call("geteuid");
      Path own = parent.resolve("leasefs-" + Integer.toUnsignedString(user));
      PrivateDirectories.create(own);
      Map<String, Object> found = Files.readAttributes(own, "unix:dev,ino,uid", NOFOLLOW_LINKS);
      boolean owned = found.get("uid") instanceof Integer owner && owner == user;
      int descriptor = owned ? NativeCalls.onPath("open", own.resolve("."), O_CLOEXEC) : -1;
      Path opened = Path.of("/proc/self/fd/" + descriptor);
      if (!owned || !found.equals(Files.readAttributes(opened, "unix:dev,ino,uid"))) {
        throw invalid(own + ": is a link, or belongs to another user", HINT);
      }
      PrivateDirectories.narrow(opened);
      if (((int) Files.getAttribute(opened, "unix:mode") & 077) != 0) {
        throw invalid(own + ": its file system cannot keep other users out", HINT);
      }
      if ((int) NativeCalls.call("flock", descriptor, LOCK_EX) != 0) {
        throw new IOException(own + ": cannot be locked");
      }
      var _ = closed.thenRun(() -> NativeCalls.call("flock", descriptor, LOCK_UN));
      LocalDisk local = LocalDisk.unresolved(opened);
      local.release();
      disk.complete(local);
    } catch (IOException | RuntimeException failure) {
      disk.completeExceptionally(failure);
    }
  }

  /** Call it once nothing reads any more. It does not wait long for a disk that hangs. */
  @Override
  public void close() {
    if (disk.isDone()) {
      var written = cache.orElseThrow().flush().exceptionally(_ -> null);
      written.completeOnTimeout(null, WAIT_SECONDS, SECONDS).join();
    }
    timer.close();
    pool.close();
    closed.complete(null);
  }
}
