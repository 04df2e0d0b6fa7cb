package io.leasefs.common.rpc.tls;

import io.netty.util.concurrent.DefaultThreadFactory;
import java.lang.ref.WeakReference;
import java.util.Optional;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Has credentials read again once a second, and logs each new reason why they cannot be used. Its
 * owner must keep a reference to it, because polling ends when it is garbage collected.
 * Thread-safe.
 */
public final class Reloader implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(Reloader.class);
  private static final long POLL_SECONDS = 1;

  /** Handshakes run on event loops, which must not wait for a disk. */
  private static final ScheduledThreadPoolExecutor POLLER =
      new ScheduledThreadPoolExecutor(1, new DefaultThreadFactory("leasefs-tls-reload", true));

  static {
    POLLER.setKeepAliveTime(2 * POLL_SECONDS, TimeUnit.SECONDS);
    POLLER.allowCoreThreadTimeOut(true);
  }

  private final String what;
  private final Runnable read;
  private volatile @Nullable String lastProblem;
  private volatile boolean closed;

  /**
   * @param what the files' name in the log
   * @param read applies any change. If the files are unusable, as they are while being replaced, it
   *     keeps the present version and throws.
   */
  public Reloader(String what, Runnable read) {
    this.what = what;
    this.read = read;
  }

  public void start() {
    poll(new WeakReference<>(this));
  }

  private static void poll(WeakReference<Reloader> reference) {
    Runnable task =
        () -> {
          Reloader reloader = reference.get();
          if (reloader != null && !reloader.closed) {
            poll(reference);
            reloader.reload();
          }
        };
    var unused = POLLER.schedule(task, POLL_SECONDS, TimeUnit.SECONDS);
  }

  /** Reads the files now. */
  public synchronized void reload() {
    try {
      read.run();
      lastProblem = null;
    } catch (RuntimeException e) {
      String problem = String.valueOf(e.getMessage());
      if (!problem.equals(lastProblem)) {
        lastProblem = problem;
        log.warn("{} not reloaded reason=\"{}\"", what, problem);
      }
    }
  }

  /** Why the files could not be used when they were last read. */
  public Optional<String> problem() {
    return Optional.ofNullable(lastProblem);
  }

  @Override
  public void close() {
    closed = true;
  }
}
