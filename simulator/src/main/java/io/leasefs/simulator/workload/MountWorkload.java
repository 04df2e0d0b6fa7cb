package io.leasefs.simulator.workload;

import io.leasefs.client.edge.Futures;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.FileStatus;
import io.leasefs.simulator.runtime.Exemption;
import io.leasefs.simulator.world.SimulatedWorld;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Function;

/**
 * A mount that changes a tree of its own. What it sees, and then what another client sees, must
 * equal the subclass's model.
 */
abstract class MountWorkload extends SteppedWorkload {
  private static final int CHANGES = 10;

  /** A file or directory with the settings that it should have. */
  static final class Entry<T> {
    final FileStatus status;
    T expected;

    Entry(FileStatus status, T expected) {
      this.status = status;
      this.expected = expected;
    }
  }

  protected final DelegatingClient mount;
  private final boolean leasesHold;
  private final Exemption exemption;

  /** Whether a change has failed or was lost, so that the next step needs a new tree. */
  protected boolean uncertain = true;

  MountWorkload(
      String name,
      SimulatedWorld world,
      ClientStack client,
      DelegationRules rules,
      Random random,
      int steps,
      Set<ErrorCode> expected,
      Exemption exemption) {
    super(name, client, random, steps, expected);
    ClientStack own = ClientStack.withHostClock(world, client.process);
    this.mount =
        new DelegatingClient(
            own, pick(List.of(DelegationWorkload.Mode.values())), _ -> uncertain = true);
    this.leasesHold = rules.leasesHold;
    this.exemption = exemption;
  }

  /** Makes one change, in the tree and in the model. */
  protected abstract CompletableFuture<?> change();

  /** Syncs the tree, and compares what another client sees with the model. */
  protected abstract CompletableFuture<?> syncAndObserve();

  @Override
  protected CompletableFuture<?> end() {
    return mount.close();
  }

  protected final CompletableFuture<?> prepareIfUncertain() {
    return uncertain ? prepare() : Futures.done();
  }

  /** Syncs the first entry, and checks the status that another client then sees of each. */
  protected final <T> CompletableFuture<?> syncAndStat(
      List<Entry<T>> entries, BiConsumer<Entry<T>, FileStatus> check) {
    Function<Entry<T>, CompletableFuture<?>> stat =
        entry ->
            client
                .router
                .ask("stat", master -> master.stat(entry.status.path()))
                .thenAccept(seen -> check.accept(entry, seen));
    return mount.sync(entries.getFirst().status).thenCompose(_ -> Futures.forAll(entries, stat));
  }

  /** Makes the changes of one step once the tree is ready, and checks the result. */
  protected final CompletableFuture<Void> changeAndObserve(CompletableFuture<?> ready) {
    CompletableFuture<?> done = ready;
    for (int i = 0; i < CHANGES; i++) {
      done = done.thenCompose(_ -> changeIfCertain());
    }
    return done.thenCompose(_ -> syncAndObserve())
        .thenRun(() -> {})
        .exceptionallyCompose(this::abandon);
  }

  private CompletableFuture<?> changeIfCertain() {
    return uncertain || isFinishing() ? Futures.done() : change();
  }

  /**
   * After a loss, or a lookup under a lease that the clocks have broken, any refusal is possible.
   */
  private CompletableFuture<Void> abandon(Throwable failure) {
    boolean excused = isExempt();
    uncertain = true;
    return excused ? Futures.done() : CompletableFuture.failedFuture(failure);
  }

  protected final boolean modelHolds() {
    return !uncertain && leasesHold;
  }

  protected final boolean isExempt() {
    return loop.exempts(exemption, !modelHolds());
  }
}
