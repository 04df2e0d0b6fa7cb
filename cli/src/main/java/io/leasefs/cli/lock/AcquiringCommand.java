package io.leasefs.cli.lock;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.output.Json;
import io.leasefs.cli.output.Quantities;
import io.leasefs.client.FencedLock;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.LockOptions;
import io.leasefs.common.api.LockApi.LockStatus;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.lease.LockLimits;
import io.leasefs.common.text.Printable;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** A command that waits for a lock, and gives up its claim however it ends. */
abstract class AcquiringCommand extends BaseCommand {
  @Parameters(index = "0", paramLabel = "NAME", description = "Name of the lock or election.")
  String name = "";

  @Option(
      names = "--ttl",
      paramLabel = "DURATION",
      description = "How long the lock lasts without a renewal, 1s to 1h. Default: 10s.")
  private String ttl = "10s";

  @Option(
      names = "--wait",
      paramLabel = "DURATION",
      description = "Exit with 10 if the lock is still taken after this time. Default: no limit.")
  private @Nullable String wait;

  @Option(
      names = "--owner",
      paramLabel = "TEXT",
      description = "Holder shown in listings. Default: PID@HOST.")
  private String owner = "";

  interface Work {
    int run(FencedLock lock) throws Exception;
  }

  abstract int run(LockOptions options) throws Exception;

  @Override
  protected final int run() throws Exception {
    LockLimits.checkName(name);
    LockOptions options =
        new LockOptions(Duration.ofNanos(Quantities.parseDuration(ttl)), owner, "");
    LeaseFs client = client();
    try {
      return run(options);
    } finally {
      // After a signal, the next waiter should not have to wait for the TTL.
      boolean _ = Thread.interrupted();
      client.close();
    }
  }

  @Override
  protected final boolean handlesSignals() {
    return true;
  }

  /** Runs the work under the lock, which closing the client releases. */
  final int holding(LockOptions options, Work work) throws Exception {
    Optional<FencedLock> lock = client().locks().tryAcquire(name, options, announceWait());
    return lock.isPresent() ? work.run(lock.get()) : notAcquired();
  }

  /** Acquires the lock, prints this text for its token, and holds the lock until it is lost. */
  final int holdUntilLost(LockOptions options, LongFunction<String> text) throws Exception {
    return holding(
        options,
        lock -> {
          printAcquired(lock.token(), text.apply(lock.token()));
          throw awaitLoss(lock);
        });
  }

  /** Prints the current holder, and returns the time to wait. */
  final Duration announceWait() {
    long nanos = wait == null ? Long.MAX_VALUE : Quantities.parseDuration(wait);
    Optional<LockStatus> holder = client().locks().get(name);
    if (nanos > 0 && holder.isPresent()) {
      note("leasefs: waiting for " + name + ", held by " + holder.get().owner());
    }
    return Duration.ofNanos(nanos);
  }

  final int notAcquired() {
    if (out().isJson()) {
      out().event(Json.object("name", name, "acquired", false), "");
    } else {
      warn(
          name
              + " is held by someone else; see 'leasefs lock get "
              + Printable.shellWord(name)
              + "'");
    }
    return ExitCode.CHECK_FAILED;
  }

  final void printAcquired(long token, String text) {
    out().event(Json.object("name", name, "acquired", true, "token", token), text);
  }

  /** Waits until the lock is lost and returns the error to report. */
  static LeaseFsException awaitLoss(FencedLock lock)
      throws InterruptedException, ExecutionException {
    return new LeaseFsException(
        ErrorCode.FENCED,
        "lost the lock " + lock.name() + ": " + lock.whenLost().get(),
        "see 'leasefs lock ls'; a longer --ttl survives longer pauses and outages");
  }
}
