package io.leasefs.cli.command;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;
import static java.util.concurrent.TimeUnit.SECONDS;

import com.google.common.io.Closer;
import io.leasefs.client.disk.DiskCache;
import io.leasefs.common.edge.NanoTimeClock;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.server.disk.Errno;
import io.leasefs.server.disk.LocalDisk;
import io.leasefs.server.threads.ThreadPool;
import io.leasefs.server.threads.TimerThread;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/** Runs a {@link DiskCache} in a local directory that only this process and its user can use. */
public final class CacheDirectory implements AutoCloseable {
  private static final Set<PosixFilePermission> PRIVATE =
      PosixFilePermissions.fromString("rwx------");
  private static final int STICKY = 01000;
  private static final int OTHERS_WRITE = 02;
  private static final int THREADS = 8;

  /**
   * The process of a mount ends a moment after it is unmounted, and the next one waits for that.
   */
  private static final int LOCK_ATTEMPTS = 50;

  private static final Duration LOCK_PAUSE = Duration.ofMillis(100);
  private static final int FLUSH_SECONDS = 3;

  /** What the options ask for. */
  public record Wanted(Path directory, long bytes) {}

  private final Closer parts = Closer.create();
  private Optional<DiskCache> cache = Optional.empty();

  private CacheDirectory() {}

  /** A directory that the user has chosen wrongly is an error. A failing disk is only a warning. */
  public static CacheDirectory open(Optional<Wanted> wanted, Consumer<String> warnings)
      throws IOException, InterruptedException {
    CacheDirectory opened = new CacheDirectory();
    try {
      if (wanted.isPresent()) {
        opened.start(wanted.get());
      }
    } catch (IOException failure) {
      // After an error, Linux may make a file system read-only.
      if (!Errno.isDiskFull(failure)
          && !Errno.EIO.caused(failure)
          && !Errno.EROFS.caused(failure)) {
        throw refusal(
            ErrorCode.INVALID_ARGUMENT,
            wanted.orElseThrow().directory(),
            "is not a directory that you may write, and cannot be made one");
      }
      warnings.accept("continuing without a disk cache: " + failure.getMessage());
    } finally {
      if (opened.cache.isEmpty()) {
        opened.close();
      }
    }
    return opened;
  }

  public Optional<DiskCache> cache() {
    return cache;
  }

  private void start(Wanted wanted) throws IOException, InterruptedException {
    int user = (int) NativeCalls.call("geteuid");
    Path parent = Files.createDirectories(wanted.directory());
    int owner = (int) Files.getAttribute(parent, "unix:uid");
    int mode = (int) Files.getAttribute(parent, "unix:mode");
    if ((owner != user && owner != 0) || (mode & (STICKY | OTHERS_WRITE)) == OTHERS_WRITE) {
      throw refusal(
          ErrorCode.INVALID_ARGUMENT,
          parent,
          "belongs to another user, or everybody may replace its entries");
    }
    Path own = parent.resolve("leasefs-" + Integer.toUnsignedString(user));
    Files.createDirectories(own, PosixFilePermissions.asFileAttribute(PRIVATE));
    if (Files.isSymbolicLink(own) || user != (int) Files.getAttribute(own, "unix:uid")) {
      throw refusal(ErrorCode.INVALID_ARGUMENT, own, "is a link, or belongs to another user");
    }
    Files.setPosixFilePermissions(own, PRIVATE);
    if (!Files.getPosixFilePermissions(own).equals(PRIVATE)) {
      throw refusal(ErrorCode.INVALID_ARGUMENT, own, "its file system cannot keep other users out");
    }
    LocalDisk disk = new LocalDisk(own);
    parts.register(disk::release);
    FileChannel lock =
        parts.register(FileChannel.open(own.resolve("lock"), CREATE, WRITE, NOFOLLOW_LINKS));
    for (int attempt = 0; lock.tryLock() == null; attempt++) {
      if (attempt == LOCK_ATTEMPTS) {
        throw refusal(
            ErrorCode.ALREADY_EXISTS, wanted.directory(), "is the cache of another mount");
      }
      Thread.sleep(LOCK_PAUSE);
    }
    ThreadPool pool = new ThreadPool("disk-cache", THREADS);
    parts.register(pool::close);
    TimerThread timer = new TimerThread("disk-cache-timer");
    parts.register(timer::close);
    long heapBytes = Runtime.getRuntime().maxMemory();
    cache =
        Optional.of(
            new DiskCache(disk, wanted.bytes(), heapBytes, pool, new NanoTimeClock(), timer));
    flush(); // The first reads should find the index loaded.
  }

  private static LeaseFsException refusal(ErrorCode code, Path path, String problem) {
    return new LeaseFsException(code, path + ": " + problem, "pass another --cache-dir");
  }

  private void flush() {
    cache.ifPresent(
        open -> open.flush().copy().completeOnTimeout(null, FLUSH_SECONDS, SECONDS).join());
  }

  /** Call it once nothing reads any more. It does not wait long for a disk that hangs. */
  @Override
  public void close() throws IOException {
    try (parts) {
      flush();
    }
  }
}
