package io.leasefs.tools.torture;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.OptionalLong;

/**
 * A mount or S3 gateway that can be killed, frozen and restarted. One thread injects the faults,
 * and any thread may use it.
 */
public final class Frontend {
  private static final Duration START_LIMIT = Duration.ofMinutes(2);

  /** Starts a process. */
  interface Launcher {
    GuardedProcess launch() throws IOException;
  }

  private final String name;
  private final Launcher launcher;
  private volatile GuardedProcess process;
  private volatile boolean frozen;
  private volatile OptionalLong restartedAt = OptionalLong.empty();
  private final ServingClock clock = new ServingClock(System::nanoTime, START_LIMIT);

  /** Starts the first process without waiting for it. */
  Frontend(String name, Launcher launcher) throws IOException {
    this.name = name;
    this.launcher = launcher;
    this.process = launcher.launch();
  }

  public String name() {
    return name;
  }

  /** Empty unless it is ready. It may be frozen. */
  OptionalLong pid() {
    GuardedProcess current = process;
    return current.isReady() ? current.pid() : OptionalLong.empty();
  }

  /** Whether it is ready and not frozen. */
  public boolean isServing() {
    return latest().isReady() && !frozen;
  }

  /** For how long a restarted process has been starting; 0 if it is ready or overdue. */
  public long startingNanos() {
    long now = System.nanoTime();
    long nanos = latest().isReady() ? 0 : now - restartedAt.orElse(now);
    return nanos < START_LIMIT.toNanos() ? nanos : 0;
  }

  /** A clock that stops while it is frozen, or has been killed and is not ready again. */
  long servingNanos() {
    return clock.nanos();
  }

  /** Sends SIGKILL, and removes the mount if it is one. */
  public synchronized void kill() {
    clock.pause();
    restartedAt = OptionalLong.empty();
    process.kill();
  }

  /** Starts a new process without waiting for it. */
  public synchronized void restart() {
    try {
      process = launcher.launch();
      restartedAt = OptionalLong.of(System.nanoTime());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Sends SIGSTOP. */
  public void freeze() {
    frozen = true;
    clock.pause();
    process.freeze();
  }

  /** Sends SIGCONT. */
  public void thaw() {
    process.thaw();
    frozen = false;
  }

  /** Throws a {@link Violation} if it has ended by itself. */
  void checkAlive() {
    process.checkAlive();
  }

  /** Waits for a process that is ready. It may be frozen. */
  GuardedProcess awaitProcess() {
    try {
      if (Waiting.until(START_LIMIT, this::isReady)) {
        return process;
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    throw new LeaseFsException(ErrorCode.BUSY, name + " has not started in time");
  }

  private boolean isReady() {
    GuardedProcess latest = latest();
    latest.checkAlive();
    return latest.isReady();
  }

  /** Repeats a start that a fault of the cluster has prevented. */
  private synchronized GuardedProcess latest() {
    if (process.hasTimedOut()) {
      restart();
    }
    if (process.isReady() && !frozen) {
      clock.resume();
    }
    return process;
  }
}
