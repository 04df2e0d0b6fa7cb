package io.leasefs.simulator.mirror;

import io.leasefs.client.edge.Futures;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.mirror.MirrorEvent;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.Host;
import io.leasefs.simulator.runtime.SimulatedProcess;
import io.leasefs.simulator.world.Sites;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** A host that runs one mirror command at a time, and starts it again until it has succeeded. */
final class MirrorProcess {
  private static final long MAX_RESTART_NANOS = MirrorPlan.SECOND;

  /** Starts a procedure of the mirror in a new process. */
  interface Command {
    CompletableFuture<?> start(Consumer<MirrorEvent> events, SimulatedProcess process);
  }

  private record Job(Command command, CompletableFuture<Boolean> done) {}

  final Host host;
  private final EventLoop loop;
  private final Sites sites;
  private Optional<Job> job = Optional.empty();
  private Runnable onRoundStart = () -> {};
  private String lastProblem = "none";
  private int attempts;

  MirrorProcess(Sites sites, String name) {
    this.host = sites.addSharedHost(name);
    this.loop = host.loop();
    this.sites = sites;
  }

  /** Replaces the present command, whose future then never completes. */
  CompletableFuture<Boolean> run(Command command) {
    stop();
    Job next = new Job(command, new CompletableFuture<>());
    job = Optional.of(next);
    start(next);
    return next.done;
  }

  void stop() {
    job = Optional.empty();
    sites.kill(host);
  }

  /** Kills the process, and repeats its command a little later. */
  void kill() {
    sites.kill(host);
    loop.post(
        loop.random().nextLong(MAX_RESTART_NANOS),
        "mirror starts again",
        () -> job.ifPresent(this::start));
  }

  /** Sets what runs whenever this host begins to send a round. */
  void onRoundStart(Runnable listener) {
    onRoundStart = listener;
  }

  /** How often this host has begun or resumed to send a round. */
  int attempts() {
    return attempts;
  }

  @Override
  public String toString() {
    return host + ", whose last problem was " + lastProblem;
  }

  private void start(Job started) {
    if (host.process() != null) {
      return;
    }
    SimulatedProcess process = host.begin();
    Futures.onDone(
        started.command.start(this::told, process),
        _ ->
            exit(
                process,
                () -> {
                  stop();
                  started.done.complete(true);
                }),
        failure -> {
          failed(failure);
          exit(process, this::kill);
        });
  }

  private void exit(SimulatedProcess process, Runnable then) {
    var _ = process.after(0, then);
  }

  private void told(MirrorEvent event) {
    loop.remember(() -> "MIRROR " + host + " " + event);
    if (event instanceof MirrorEvent.Retrying retrying) {
      failed(retrying.failure());
    } else if (event instanceof MirrorEvent.RoundStarted) {
      attempts++;
      onRoundStart.run();
    }
  }

  private void failed(LeaseFsException failure) {
    lastProblem = failure.code() + ": " + failure.getMessage();
    loop.note("MIRROR " + host + " fails with " + lastProblem);
    if (failure.code() == ErrorCode.INTERNAL) {
      loop.violated("BUG", toString());
    }
  }
}
