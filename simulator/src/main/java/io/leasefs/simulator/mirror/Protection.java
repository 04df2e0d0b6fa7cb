package io.leasefs.simulator.mirror;

import static io.leasefs.simulator.mirror.MirrorPlan.SECOND;

import io.leasefs.client.edge.Futures;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.Quota;
import io.leasefs.common.model.SnapshotSchedule;
import io.leasefs.master.state.StateView;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.SimulatedProcess;
import io.leasefs.simulator.workload.PlainClient;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Gives the first standby quotas and locked schedules, on its root and on a directory that the
 * source restores but never deletes, and checks that they stay.
 */
final class Protection {
  static final String PROTECTION = "MIRROR.protection";

  private static final Quota AMPLE = new Quota(1L << 30, 1_000_000);
  private static final SnapshotSchedule SCHEDULE = new SnapshotSchedule(3_000, 6_000);
  private static final long LOCK_MILLIS = 86_400_000;

  private final EventLoop loop;
  private final Epoch first;
  private final SimulatedProcess process;
  private final PlainClient client;
  private final Random random;
  private final List<FilePath> protectedDirectories = new ArrayList<>();

  Protection(Epoch first, SimulatedProcess process, PlainClient client, Random random) {
    this.loop = process.host().loop();
    this.first = first;
    this.process = process;
    this.client = client;
    this.random = random;
  }

  /** While {@code faulty} holds, the root's quota is now and then full, which blocks a round. */
  void start(BooleanSupplier faulty) {
    FilePath root = first.standby.path();
    if (first.copy.find(RestoreChurn.KEPT).isEmpty()) {
      var _ = process.after(SECOND / 4, () -> start(faulty));
      return;
    }
    first.standby.world().checks().observe((_, _, view) -> check(view));
    protect(first.standby.resolve(RestoreChurn.KEPT), () -> protect(root, () -> fillLater(faulty)));
  }

  /** Whether the directory has a quota that may keep a file out. */
  static boolean isFull(StateView view, FilePath directory) {
    long limit = view.quota(directory).quota().maxBytes();
    return limit != Quota.UNLIMITED && limit < AMPLE.maxBytes();
  }

  private void protect(FilePath directory, Runnable then) {
    persist(
        () ->
            client
                .router
                .change(
                    "lock the schedule",
                    (master, id) ->
                        master.lockSnapshotSchedule(id, directory, SCHEDULE, LOCK_MILLIS))
                .thenCompose(_ -> setQuota(directory, AMPLE)),
        () -> {
          protectedDirectories.add(directory);
          then.run();
        });
  }

  private void fillLater(BooleanSupplier faulty) {
    var _ = process.after(random.nextLong(20 * SECOND), () -> fill(faulty));
  }

  private void fill(BooleanSupplier faulty) {
    FilePath root = first.standby.path();
    if (!faulty.getAsBoolean() || first.endNanos != Epoch.NEVER) {
      return;
    }
    long used =
        first.standby.world().read(view -> view.exists(root) ? view.quota(root).usedBytes() : 0);
    Quota full = new Quota(used + random.nextInt(PlainClient.CHUNK_BYTES / 2), AMPLE.maxFiles());
    loop.note("MIRROR QUOTA " + full);
    Runnable lift = () -> persist(() -> setQuota(root, AMPLE), () -> fillLater(faulty));
    persist(
        () -> setQuota(root, full),
        () -> {
          var _ = process.after(random.nextLong(8 * SECOND), lift);
        });
  }

  private CompletableFuture<?> setQuota(FilePath directory, Quota quota) {
    return client.change(directory, new PathChange.SetQuota(quota));
  }

  private void persist(Supplier<CompletableFuture<?>> request, Runnable then) {
    Futures.onDone(
        request.get(),
        _ -> then.run(),
        _ -> {
          var _ = process.after(SECOND / 4, () -> persist(request, then));
        });
  }

  private void check(StateView view) {
    for (FilePath directory : protectedDirectories) {
      loop.evaluated(PROTECTION);
      if (!view.exists(directory) || view.quota(directory).quota().equals(Quota.NONE)) {
        loop.violated(PROTECTION, directory + " has lost its quota");
      } else if (view
          .snapshots()
          .scheduleReads()
          .list(view.access(Optional.empty()), directory)
          .stream()
          .noneMatch(one -> one.directory().equals(directory) && one.lockedMillis() > 0)) {
        loop.violated(PROTECTION, directory + " has lost its locked schedule");
      }
    }
  }
}
