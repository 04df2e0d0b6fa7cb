package io.leasefs.simulator.storm;

import io.leasefs.client.edge.Futures;
import io.leasefs.client.meta.MasterRouter;
import io.leasefs.common.api.AdminApi;
import io.leasefs.common.api.DiskChange;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.Rebalance;
import io.leasefs.common.api.SnapshotApi;
import io.leasefs.common.model.ErasurePolicy;
import io.leasefs.common.model.FilePath;
import io.leasefs.simulator.runtime.SecondDisk;
import io.leasefs.simulator.workload.Driver;
import io.leasefs.simulator.workload.PlainClient;
import io.leasefs.simulator.world.ChunkNode;
import io.leasefs.simulator.world.SimulatedWorld;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** What an operator does during a storm. Each command returns whether it was possible. */
final class Commands {
  private static final List<String> DISKS = List.of(ChunkNode.FIRST_DISK, SecondDisk.PATH);
  private static final int MAX_REPLICATION = 4;
  private static final int MAX_SNAPSHOTS = 2;
  private static final int MIN_FILES = 2;
  private static final int PAGE = 100;

  private final Driver driver;
  private final SimulatedWorld world;
  private final StormPlan plan;
  private final Timers timers;
  private final StormFiles files;
  private final PlainClient operator;
  private final List<FilePath> snapshots = new ArrayList<>();
  private int snapshotsRequested;
  private boolean coding;

  Commands(Driver driver, StormPlan plan, Timers timers, StormFiles files) {
    this.driver = driver;
    this.world = driver.world;
    this.plan = plan;
    this.timers = timers;
    this.files = files;
    this.operator = new PlainClient(world, driver.newProcess(Driver.User.OPERATOR));
  }

  boolean drain(ChunkNode node) {
    world.masters().drain(node, /* undo= */ false);
    timers.undoLater(() -> world.masters().drain(node, /* undo= */ true));
    return true;
  }

  boolean drainDisk(ChunkNode node) {
    return drainDisk(node, driver.pick(DISKS));
  }

  boolean drainDisk(ChunkNode node, String path) {
    Futures.ignore(world.disks().change(node, DiskChange.DRAIN, path));
    timers.undoLater(() -> Futures.ignore(world.disks().change(node, DiskChange.UNDRAIN, path)));
    return true;
  }

  void undrainDisks(ChunkNode node) {
    DISKS.forEach(path -> Futures.ignore(world.disks().change(node, DiskChange.UNDRAIN, path)));
  }

  boolean rebalance() {
    var request = new Rebalance.Request(Rebalance.Action.START, /* thresholdPercent= */ 1, 0);
    Futures.ignore(router().askAdmin("rebalance", 0, admin -> admin.rebalance(request)));
    return true;
  }

  boolean togglePolicy() {
    if (plan.scheme().isEmpty()) {
      return false;
    }
    Futures.ignore(setCoding(!coding));
    return true;
  }

  CompletableFuture<?> setCoding(boolean on) {
    coding = on;
    var policy = plan.scheme().filter(_ -> on).map(scheme -> new ErasurePolicy(scheme, 0, 1));
    return router()
        .askAdmin("policy", 0, admin -> admin.setErasurePolicy(StormFiles.CODED, policy));
  }

  /** Never asks for one replica, because a fault may destroy one. */
  boolean changeReplication() {
    int replication = driver.random.nextInt(2, MAX_REPLICATION + 1);
    Futures.ignore(setReplication(driver.pick(files.live()), replication));
    return true;
  }

  CompletableFuture<?> setReplication(StormFile file, int replication) {
    return operator.change(
        file.path(),
        new PathChange.SetAttributes(Optional.of(replication), Optional.empty(), Optional.empty()));
  }

  boolean toggleSnapshot() {
    if (snapshots.size() < MAX_SNAPSHOTS) {
      Futures.ignore(takeSnapshot());
    } else {
      delete(snapshots.removeFirst());
    }
    return true;
  }

  CompletableFuture<?> takeSnapshot() {
    FilePath directory = driver.pick(files.live()).path().parent();
    String name = "s" + snapshotsRequested++;
    FilePath snapshot = SnapshotApi.path(directory, name);
    var request =
        router().change("snapshot", (master, id) -> master.createSnapshot(id, directory, name));
    return files.addSnapshot(snapshot, request).thenRun(() -> snapshots.add(snapshot));
  }

  boolean deleteFile() {
    if (files.live().size() <= MIN_FILES || driver.random.nextInt(3) > 0) {
      return false;
    }
    delete(driver.pick(files.live()).path());
    return true;
  }

  boolean clearQuarantine() {
    Futures.ignore(
        router()
            .askAdmin("quarantine", 0, admin -> admin.quarantined(Optional.empty(), PAGE))
            .thenAccept(found -> found.forEach(this::deleteIfUnknown)));
    return true;
  }

  private void deleteIfUnknown(AdminApi.QuarantinedCopy copy) {
    if (copy.reason() == AdminApi.QuarantineReason.UNKNOWN) {
      Futures.ignore(
          router()
              .askAdmin(
                  "delete", 0, admin -> admin.deleteQuarantined(copy.name(), copy.replica())));
    }
  }

  void delete(FilePath path) {
    files.forget(path);
    Futures.ignore(operator.deleteTree(path));
  }

  private MasterRouter router() {
    return operator.stack.router;
  }
}
