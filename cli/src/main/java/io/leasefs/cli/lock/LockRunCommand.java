package io.leasefs.cli.lock;

import io.leasefs.client.FencedLock;
import io.leasefs.client.LockOptions;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code leasefs lock run}. */
@Command(
    name = "run",
    description = "Run a command while holding a lock.",
    footer =
        """

        The command gets the lock's token in LEASEFS_FENCING_TOKEN, and its exit code is returned.
        If the lock is lost, the command and its descendants get SIGTERM, then SIGKILL after a
        twentieth of the TTL, and the exit code is 8.

        Examples:
          leasefs lock run backup -- sleep 1
          leasefs lock run backup --wait 0 -- sh -c 'echo $LEASEFS_FENCING_TOKEN > token'
        """)
final class LockRunCommand extends AcquiringCommand {
  /** How long an interrupted command may take to end while the lock is still held. */
  private static final long INTERRUPT_GRACE_SECONDS = 3;

  @Parameters(
      index = "1..*",
      arity = "1..*",
      paramLabel = "COMMAND",
      description = "The command and its arguments, after '--'.")
  private List<String> command = new ArrayList<>();

  @Override
  int run(LockOptions options) throws Exception {
    return holding(options, lock -> supervise(lock, options.ttl().dividedBy(20)));
  }

  private int supervise(FencedLock lock, Duration grace)
      throws InterruptedException, ExecutionException {
    Process process = start(lock);
    try {
      CompletableFuture.anyOf(process.onExit(), lock.whenLost()).get();
      if (!lock.isHeld()) {
        throw awaitLoss(lock);
      }
      return process.exitValue();
    } finally {
      stop(process, lock, grace);
    }
  }

  private Process start(FencedLock lock) {
    ProcessBuilder builder =
        new ProcessBuilder(command)
            .directory(streams().directory().toAbsolutePath().toFile())
            .inheritIO();
    restoreCallerEnvironment(builder.environment());
    builder.environment().put("LEASEFS_FENCING_TOKEN", Long.toString(lock.token()));
    try {
      return builder.start();
    } catch (IOException e) {
      throw new LeaseFsException(
          ErrorCode.INVALID_ARGUMENT,
          "cannot run '" + command.getFirst() + "'",
          "check that it exists and is executable",
          e);
    }
  }

  /** Undoes what the launcher script has set for this process. */
  private static void restoreCallerEnvironment(Map<String, String> environment) {
    environment.remove("LEASEFS_TERMINAL");
    for (String variable : List.of("LC_ALL", "LANGUAGE")) {
      String original = environment.remove("LEASEFS_CALLER_" + variable);
      if (original != null) {
        environment.compute(variable, (_, _) -> original.isEmpty() ? null : original);
      }
    }
  }

  private static void stop(Process process, FencedLock lock, Duration grace) {
    if (!process.isAlive()) {
      return;
    }
    List<ProcessHandle> tree = withDescendants(process.toHandle()).toList();
    tree.forEach(ProcessHandle::destroy);
    CompletableFuture<?> exited =
        CompletableFuture.allOf(
            tree.stream().map(ProcessHandle::onExit).toArray(CompletableFuture<?>[]::new));
    boolean held = lock.isHeld();
    CompletableFuture<Object> end =
        held ? CompletableFuture.anyOf(exited, lock.whenLost()) : CompletableFuture.anyOf(exited);
    end.completeOnTimeout(
            false,
            held ? TimeUnit.SECONDS.toNanos(INTERRUPT_GRACE_SECONDS) : grace.toNanos(),
            TimeUnit.NANOSECONDS)
        .join();
    tree.stream()
        .filter(ProcessHandle::isAlive)
        .flatMap(LockRunCommand::withDescendants)
        .toList()
        .forEach(ProcessHandle::destroyForcibly);
    process.onExit().join();
  }

  private static Stream<ProcessHandle> withDescendants(ProcessHandle process) {
    return Stream.concat(Stream.of(process), process.descendants());
  }
}
