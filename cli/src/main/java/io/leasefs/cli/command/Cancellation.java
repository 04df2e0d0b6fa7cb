package io.leasefs.cli.command;

import com.google.common.util.concurrent.Uninterruptibles;
import io.leasefs.common.config.DurationText;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;

/** Interrupts the thread of a command when its deadline passes or the process gets a signal. */
final class Cancellation implements AutoCloseable {
  private final Thread runner = Thread.currentThread();
  private final CountDownLatch closed = new CountDownLatch(1);
  private final Thread hook = new Thread(this::onSignal, "signal");
  private final Duration cleanUpLimit;
  private final Deque<Runnable> restorations = new ArrayDeque<>();
  private volatile boolean signalled;
  private boolean finishing;
  private @Nullable LeaseFsException reason;

  /** Fails the command even if it takes the interruption for a regular end, as a service does. */
  private volatile @Nullable LeaseFsException fault;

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

  /** Fails the command with this fault, or when an {@link Error} ends any thread. */
  void onFault(CompletableFuture<LeaseFsException> coming) {
    var _ = coming.thenAccept(this::fail);
    Thread.UncaughtExceptionHandler printer = Thread.getDefaultUncaughtExceptionHandler();
    restorations.push(() -> Thread.setDefaultUncaughtExceptionHandler(printer));
    Thread.setDefaultUncaughtExceptionHandler((thread, thrown) -> {
      if (printer != null) {
        printer.uncaughtException(thread, thrown);
      }
      if (thrown instanceof Error) {
        fail(
            new LeaseFsException(
                ErrorCode.INTERNAL, "thread " + thread.getName() + " died: " + thrown));
      }
    });
  }

  /** Interrupts the command once, unless it is already stopping. */
  private synchronized void fail(LeaseFsException why) {
    if (reason == null && !finishing) {
      fault = why;
      cancel(why);
    }
  }

  void checkNoFault() {
    LeaseFsException found = fault;
    if (found != null) {
      throw found;
    }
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
    restorations.forEach(Runnable::run);
    boolean _ = Thread.interrupted();
    try {
      Runtime.getRuntime().removeShutdownHook(hook);
    } catch (IllegalStateException e) {
      // The process is already shutting down.
    }
  }
}
