package io.leasefs.cli.lock;

import static java.util.Objects.requireNonNull;

import com.google.common.util.concurrent.Uninterruptibles;
import io.leasefs.cli.output.Quantities;
import io.leasefs.client.FencedLock;
import io.leasefs.client.LockOptions;
import io.leasefs.common.config.DurationText;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import java.io.IOException;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "run",
    description = "Run a command while holding a lock.",
    footer =
        """

        The command gets the lock's token in LEASEFS_FENCING_TOKEN, and its exit code is returned.
        The lock is held until the command and its descendants have ended. If the lock is lost,
        they get SIGTERM, then SIGKILL within a twentieth of the TTL, and the exit code is 8.

        Examples:
          leasefs lock run backup -- sleep 1
          leasefs lock run backup --wait 0 -- sh -c 'echo $LEASEFS_FENCING_TOKEN > token'
        """)
final class LockRunCommand extends AcquiringCommand {
  /** The exit codes after Ctrl-C and Ctrl-\, which a script's background processes ignore. */
  private static final Set<Integer> KEYBOARD_EXIT_CODES = Set.of(130, 131);

  private static final Duration KILL_INTERVAL = Duration.ofMillis(20);

  @Parameters(
      index = "1..*",
      arity = "1..*",
      paramLabel = "COMMAND",
      description = "The command and its arguments, after '--'.")
  private List<String> command = new ArrayList<>();

  @Option(
      names = "--grace",
      paramLabel = "DURATION",
      description = "Time from SIGTERM to SIGKILL when the command is stopped. Default: 30s.")
  private String grace = "30s";

  @Override
  int run(LockOptions options) throws Exception {
    List<String> all = requireNonNull(spec).root().commandLine().getParseResult().originalArgs();
    for (String option : MisplacedOptions.check(all, command)) {
      warn("'" + option + "' is read by lock run; put '--' before the command to pass it on");
    }
    long graceNanos = Quantities.parseDuration(grace);
    // The next holder can start a tenth of the TTL after the loss.
    long lossGraceNanos = options.ttl().dividedBy(20).toNanos();
    return holding(
        options,
        lock -> {
          Job job = start(lock.token());
          try {
            return supervise(job, lock);
          } finally {
            stop(job, lock, graceNanos, lossGraceNanos);
          }
        });
  }

  /** This process must outlive its job. */
  @Override
  protected Duration cleanUpLimit() {
    return ChronoUnit.FOREVER.getDuration();
  }

  private Job start(long token) {
    String descriptors = streams().environment().get(Invocation.CALLER_DESCRIPTORS);
    try {
      return descriptors == null
          ? new PortableJob(command, streams().directory(), token)
          : new LinuxJob(Invocation.of(command, descriptors, token));
    } catch (IOException e) {
      throw new LeaseFsException(
          ErrorCode.INVALID_ARGUMENT,
          "cannot run '" + command.getFirst() + "'",
          "check that it exists and is executable",
          e);
    }
  }

  private int supervise(Job job, FencedLock lock) throws InterruptedException, ExecutionException {
    awaitWhileHeld(job.exitCode, lock);
    int exitCode = job.exitCode.get();
    if (!KEYBOARD_EXIT_CODES.contains(exitCode)) {
      if (streams().errIsTerminal() && !job.processes().isEmpty()) {
        note("leasefs: the command has ended; holding " + name + " until its descendants end");
      }
      awaitWhileHeld(job.ended, lock);
    }
    return exitCode;
  }

  private static void awaitWhileHeld(CompletableFuture<?> event, FencedLock lock)
      throws InterruptedException, ExecutionException {
    CompletableFuture.anyOf(event, lock.whenLost()).get();
    if (!lock.isHeld()) {
      throw awaitLoss(lock);
    }
  }

  /** Returns when the job has ended. Not interruptible. */
  private void stop(Job job, FencedLock lock, long graceNanos, long lossGraceNanos) {
    if (job.ended.isDone()) {
      return;
    }
    job.processes().forEach(ProcessHandle::destroy);
    CompletableFuture<Void> lossGraceOver =
        lock.whenLost()
            .thenRunAsync(
                () -> {}, CompletableFuture.delayedExecutor(lossGraceNanos, TimeUnit.NANOSECONDS));
    CompletableFuture.anyOf(job.ended, lossGraceOver)
        .completeOnTimeout(false, graceNanos, TimeUnit.NANOSECONDS)
        .join();
    boolean overran = !job.ended.isDone() && lock.isHeld();
    // A process can start another between being listed and being killed.
    while (!job.ended.isDone()) {
      job.processes().forEach(ProcessHandle::destroyForcibly);
      Uninterruptibles.sleepUninterruptibly(KILL_INTERVAL);
    }
    if (overran) {
      warn("killed the command after the --grace of " + DurationText.approximate(graceNanos));
    }
  }
}
