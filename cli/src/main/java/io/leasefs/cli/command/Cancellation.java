package io.leasefs.cli.command;

import com.google.common.util.concurrent.Uninterruptibles;
import io.leasefs.common.config.DurationText;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;

/** Interrupts the thread of a command when its deadline passes or the process gets a signal. */
final class Cancellation implements AutoCloseable {
  private final Thread runner = Thread.currentThread();
  private final CountDownLatch closed = new CountDownLatch(1);
  private final Thread hook = new Thread(this::onSignal, "signal");
  private final Duration cleanUpLimit;
  private volatile boolean signalled;
  private boolean finishing;
  private @Nullable LeaseFsException reason;

  Cancellation(Duration cleanUpLimit) {
    this.cleanUpLimit = cleanUpLimit;
  }

  void onSignals() {
    Runtime.getRuntime().addShutdownHook(hook);
  }

  void after(long nanos) {
    Thread.ofPlatform()
        .daemon()
        .name("deadline")
        .start(() -> {
          if (!Uninterruptibles.awaitUninterruptibly(closed, Duration.ofNanos(nanos))) {
            cancel(
                new LeaseFsException(
                    ErrorCode.TIMED_OUT,
                    "the --deadline of " + DurationText.approximate(nanos) + " has passed",
                    "pass a longer --deadline"));
          }
        });
  }

  private void onSignal() {
    signalled = true;
    cancel(new LeaseFsException(ErrorCode.INTERNAL, "interrupted"));
    boolean _ = Uninterruptibles.awaitUninterruptibly(closed, cleanUpLimit);
  }

  private synchronized void cancel(LeaseFsException why) {
    if (closed.getCount() > 0 && !finishing) {
      reason = why;
      runner.interrupt();
    }
  }

  /** Called by the command's thread, which is not interrupted from now on. */
  synchronized void finishUninterrupted() {
    finishing = true;
    reason = null;
    boolean _ = Thread.interrupted();
  }

  synchronized Optional<LeaseFsException> reason() {
    return Optional.ofNullable(reason);
  }

  /** Whether the process exits as soon as this is closed. */
  boolean isSignalled() {
    return signalled;
  }

  @Override
  public synchronized void close() {
    closed.countDown();
    boolean _ = Thread.interrupted();
    try {
      Runtime.getRuntime().removeShutdownHook(hook);
    } catch (IllegalStateException e) {
      // The process is already shutting down.
    }
  }
}
