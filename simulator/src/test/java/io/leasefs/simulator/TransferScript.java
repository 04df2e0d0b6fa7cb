package io.leasefs.simulator;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.reflect.Reflection;
import io.leasefs.client.meta.MasterRouter;
import io.leasefs.common.model.FilePath;
import io.leasefs.mirror.tree.ClusterFiles;
import io.leasefs.mirror.tree.TreeComparison;
import io.leasefs.mirror.tree.TreeTransfer;
import io.leasefs.simulator.runtime.SimulatedProcess;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.LongStream;

/** Runs transfers from one simulated cluster to another, each run in a process of its own. */
final class TransferScript implements AutoCloseable {
  final TwoSiteScript sites;
  final ScriptedTree source;
  final ScriptedTree standby;

  /** The newest snapshot of the source that has been copied. */
  Optional<String> base = Optional.empty();

  /** The standby's snapshot of its copy of {@link #base}. */
  Optional<String> copyOfBase = Optional.empty();

  /** The files that the next round must send again. */
  List<String> again = List.of();

  /** The standby's snapshot of a round that was abandoned. */
  Optional<String> earlier = Optional.empty();

  TreeTransfer.Phase firstPhase = TreeTransfer.Phase.DETACH_BY_PATH;
  long bytesPerSecond;

  /** Called after each entry of the standby's log while a transfer runs. */
  Runnable afterEachChange = () -> {};

  private long lastApplied;

  TransferScript(long seed) {
    sites = new TwoSiteScript(seed);
    source = new ScriptedTree(sites, sites.main);
    standby = new ScriptedTree(sites, sites.dr);
  }

  /** The job that copies the source as it is now. */
  Job nextRound() {
    Optional<String> from = base;
    base = Optional.of(source.snapshot());
    return new Job(from, base.get(), false);
  }

  /** The job that takes the standby back to one of its snapshots. */
  Job rollbackTo(String snapshot) {
    return new Job(Optional.of(standby.snapshot()), snapshot, true);
  }

  /** Runs a whole round, and checks its result. */
  Run round() {
    Run run = nextRound().finish();
    assertEqual();
    return run;
  }

  void assertEqual() {
    assertThat(standby.describe()).containsExactlyElementsOf(source.describe());
    assertThat(mismatches(false)).isEmpty();
    assertThat(standby.ask(master -> master.listTrash(0)).entries()).isEmpty();
  }

  List<String> mismatches(boolean readData) {
    List<String> found = new ArrayList<>();
    sites.await(
        new TreeComparison(
                source.files,
                standby.files,
                readData,
                new TreeComparison.Unreadable(Set.of(), Set.of()),
                mismatch -> found.add(mismatch.path() + " " + mismatch.kind()))
            .run(ScriptedTree.ROOT, ScriptedTree.ROOT));
    return found;
  }

  @Override
  public void close() {
    sites.close();
  }

  private void observe() {
    long applied = sites.dr.world.state().read(view -> view.lastApplied());
    if (applied != lastApplied) {
      lastApplied = applied;
      afterEachChange.run();
    }
  }

  /** A job with its saved phase. */
  final class Job {
    private final Optional<String> from;
    private final String to;
    private final boolean local;
    private final List<Run> runs = new ArrayList<>();
    private TreeTransfer.Phase phase = firstPhase;

    private Job(Optional<String> from, String to, boolean local) {
      this.from = from;
      this.to = to;
      this.local = local;
    }

    /** As in a mirror, each run gets the present list of files to send again. */
    private TreeTransfer.Job forNextRun() {
      FilePath root = ScriptedTree.ROOT;
      Optional<TreeTransfer.Base> shared =
          from.flatMap(original ->
              copyOfBase.map(copy -> new TreeTransfer.Base(original, copy, Set.copyOf(again))));
      return local
          ? new TreeTransfer.Job(root, from, to, root)
          : new TreeTransfer.Job(root, from, to, root, again, earlier, shared, Set.of());
    }

    /** What each run has sent. */
    LongStream bytesSent() {
      return runs.stream().mapToLong(Run::bytesSent);
    }

    Run start() {
      runs.add(new Run(this));
      return runs.getLast();
    }

    Run finish() {
      Run run = start();
      run.runUntil(() -> false);
      run.loggedRequests =
          sites.await(
              run.router.change("count", (_, next) -> completedFuture(next.sequence() - 1)));
      sites.sites.kill(run.process.host());
      if (!local) {
        copyOfBase = Optional.of(standby.snapshot());
        again = run.transfer.skipped();
        earlier = Optional.empty();
      }
      return run;
    }
  }

  /** One run of a job. */
  final class Run {
    final SimulatedProcess process = sites.sharedProcess();
    final TreeTransfer transfer;
    final CompletableFuture<Void> result;

    /** The calls to both clusters, before batching. */
    int calls;

    /** The requests that the standby's master has logged, once the run has finished. */
    long loggedRequests;

    /** The most calls that have waited for their answers at once. */
    int mostPendingCalls;

    private int pendingCalls;
    private final MasterRouter router;

    private Run(Job of) {
      ClusterFiles target = files(sites.dr);
      router = target.router();
      transfer =
          of.local
              ? TreeTransfer.within(target, of.forNextRun())
              : TreeTransfer.between(files(sites.main), target, of.forNextRun(), bytesPerSecond);
      result =
          transfer.run(
              of.phase,
              phase -> {
                of.phase = phase;
                return completedFuture(true);
              });
    }

    private ClusterFiles files(Script site) {
      ClusterFiles files = sites.client(site, process).newClusterFiles();
      return Reflection.newProxy(
          ClusterFiles.class,
          (_, method, arguments) -> {
            calls++;
            Object returned = method.invoke(files, arguments);
            if (returned instanceof CompletableFuture<?> answer) {
              mostPendingCalls = Math.max(mostPendingCalls, ++pendingCalls);
              return answer.whenComplete((_, _) -> pendingCalls--);
            }
            return returned;
          });
    }

    long bytesSent() {
      return transfer.totals().bytesSent();
    }

    void runUntil(BooleanSupplier condition) {
      sites.main.until(
          120 * Script.SECOND,
          "progress",
          () -> {
            observe();
            return result.isDone() || condition.getAsBoolean();
          });
      if (result.isDone()) {
        result.join();
      }
    }

    /** Also lets its last requests arrive, which a mirror would fence off. */
    void kill() {
      sites.sites.kill(process.host());
      sites.main.pass(50 * Script.MILLI);
    }

    void cancel() {
      transfer.cancel();
      Optional<Throwable> failure =
          sites.await(result.handle((_, why) -> Optional.ofNullable(why)));
      failure.ifPresent(why -> assertThat(why).hasMessageContaining("cancelled"));
      kill();
    }
  }
}
