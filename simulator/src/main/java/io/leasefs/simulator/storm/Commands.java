package io.leasefs.simulator.storm;

import io.leasefs.client.edge.Futures;
import io.leasefs.common.api.AdminApi;
import io.leasefs.common.api.DiskChange;
import io.leasefs.common.api.Heartbeat.Certainty;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.Rebalance;
import io.leasefs.common.api.SnapshotApi;
import io.leasefs.common.error.ErrorCode;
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
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/** What an operator does during a storm. Each command returns whether it was possible. */
final class Commands {
  private static final List<String> DISKS = List.of(ChunkNode.FIRST_DISK, SecondDisk.PATH);
  private static final int MAX_REPLICATION = 4;
  private static final int MAX_SNAPSHOTS = 2;
  private static final int MIN_FILES = 2;
  private static final int MAX_CLONES = 6;
  private static final int PAGE = 100;
  private static final long COPY_BYTES_PER_SECOND = 1 << 20;

  private final Driver driver;
  private final SimulatedWorld world;
  private final StormPlan plan;
  private final Timers timers;
  private final StormFiles files;
  private final PlainClient operator;
  private final List<FilePath> snapshots = new ArrayList<>();
  private int snapshotsRequested;
  private int clonesRequested;
  private boolean coding;

  Commands(Driver driver, StormPlan plan, Timers timers, StormFiles files) {
    this.driver = driver;
    this.world = driver.world;
    this.plan = plan;
    this.timers = timers;
    this.files = files;
    this.operator = new PlainClient(world, driver.newProcess(Driver.User.OPERATOR));
  }

  /** The command asks before it gives up writes, and this operator says no. */
  boolean drain(ChunkNode node) {
    if (mayBeAwaited(node)) {
      return false;
    }
    world.masters().drain(node, /* undo= */ false);
    timers.undoLater(() -> world.masters().drain(node, /* undo= */ true));
    return true;
  }

  /** Whether a change of a chunk may need this member, because another has had a power cut. */
  private boolean mayBeAwaited(ChunkNode node) {
    return world.chunks().stream()
        .filter(chunk -> chunk.pending().isPresent())
        .filter(chunk -> chunk.active().memberAt(node.id()).isPresent())
        .anyMatch(chunk ->
            world.chunkServers().nodes().stream()
                .filter(other -> other != node)
                .flatMap(other -> other.copyOf(chunk.handle()).stream())
                .anyMatch(copy -> copy.core().certainty() == Certainty.UNCERTAIN));
  }

  boolean drainDisk(ChunkNode node) {
    return node.isRunning() && node.stores().size() > 1 && drainDisk(node, driver.pick(DISKS));
  }

  boolean drainDisk(ChunkNode node, String path) {
    // A server calls it invalid to drain a disk while it has no other one in service.
    Futures.ignore(
        world.disks().change(node, DiskChange.DRAIN, path).thenRun(() -> succeeded("disk drain")));
    timers.undoLater(() -> Futures.ignore(world.disks().change(node, DiskChange.UNDRAIN, path)));
    return true;
  }

  void undrainDisks(ChunkNode node) {
    DISKS.forEach(path -> Futures.ignore(world.disks().change(node, DiskChange.UNDRAIN, path)));
  }

  boolean rebalance() {
    var request =
        new Rebalance.Request(
            Rebalance.Action.START, /* thresholdPercent= */ 1, COPY_BYTES_PER_SECOND);
    administer("rebalance", admin -> admin.rebalance(request));
    return true;
  }

  boolean beginMaintenance(ChunkNode node) {
    long millis = driver.random.nextInt(1, 5_000);
    administer("maintenance", admin -> admin.setMaintenance(List.of(node.id()), millis));
    return true;
  }

  boolean limitCopyRate() {
    administer("copy rate", admin -> admin.setCopyRate(Optional.of(COPY_BYTES_PER_SECOND)));
    return true;
  }

  boolean togglePolicy() {
    if (plan.scheme().isEmpty()) {
      return false;
    }
    // A scheme is invalid while drains leave too few servers for it.
    Futures.ignore(setCoding(!coding).thenRun(() -> succeeded("policy")));
    return true;
  }

  CompletableFuture<?> setCoding(boolean on) {
    coding = on;
    var policy = plan.scheme().filter(_ -> on).map(scheme -> new ErasurePolicy(scheme, 0, 1));
    return operator.setErasurePolicy(StormFiles.CODED, policy);
  }

  /** Never asks for one replica, because a fault may destroy one. */
  boolean changeReplication() {
    int replication = driver.random.nextInt(2, MAX_REPLICATION + 1);
    send("replication", setReplication(driver.pick(files.live()), replication));
    return true;
  }

  CompletableFuture<?> setReplication(StormFile file, int replication) {
    return operator.change(
        file.path(),
        new PathChange.SetAttributes(Optional.of(replication), Optional.empty(), Optional.empty()));
  }

  boolean toggleSnapshot() {
    if (snapshots.size() < MAX_SNAPSHOTS) {
      send("snapshot", takeSnapshot());
    } else {
      delete(snapshots.removeFirst());
    }
    return true;
  }

  CompletableFuture<?> takeSnapshot() {
    FilePath directory = driver.pick(files.live()).path().parent();
    String name = "s" + snapshotsRequested++;
    FilePath snapshot = SnapshotApi.path(directory, name);
    var request = operator.createSnapshot(directory, name);
    return files.addSnapshot(snapshot, request).thenRun(() -> snapshots.add(snapshot));
  }

  /** Passes the source or the clone on, once they share their chunks. */
  boolean cloneFile(Consumer<StormFile> then) {
    if (clonesRequested >= MAX_CLONES) {
      return false;
    }
    StormFile source = driver.pick(files.live());
    send(
        "clone",
        cloneOf(source)
            .thenAccept(clone -> then.accept(driver.random.nextBoolean() ? source : clone)));
    return true;
  }

  CompletableFuture<StormFile> cloneOf(StormFile source) {
    FilePath target = driver.pick(files.live()).path().parent().child("c" + clonesRequested++);
    Supplier<StormFile> copy = source.beginCopy(target, /* toSnapshot= */ false);
    return operator
        .cloneTree(source.path(), target, SnapshotApi.CloneMode.CREATE)
        .thenApply(_ -> {
          StormFile clone = copy.get();
          files.add(clone);
          return clone;
        });
  }

  boolean deleteFile() {
    return driver.random.nextBoolean() && deleteFile(driver.pick(files.live()));
  }

  boolean deleteFile(StormFile file) {
    if (files.live().size() <= MIN_FILES) {
      return false;
    }
    if (driver.random.nextInt(4) > 0) {
      delete(file.path());
    } else {
      files.forget(file.path());
      var request =
          operator.router.change(
              "trash",
              (master, id) ->
                  master.delete(id, file.path(), /* recursive= */ false, /* skipTrash= */ false));
      send("trash", request.thenRun(() -> files.addToTrash(file)));
    }
    return true;
  }

  boolean clearQuarantine() {
    send(
        "quarantine",
        operator
            .router
            .askAdmin("quarantine", 0, admin -> admin.quarantined(Optional.empty(), PAGE))
            .thenAccept(found -> found.forEach(this::deleteIfUnknown)));
    return true;
  }

  private void deleteIfUnknown(AdminApi.QuarantinedCopy copy) {
    if (copy.reason() == AdminApi.QuarantineReason.UNKNOWN) {
      administer("delete replica", admin -> admin.deleteQuarantined(copy.name(), copy.replica()));
    }
  }

  void delete(FilePath path) {
    files.forget(path);
    send("delete", operator.deleteTree(path));
  }

  private <T> void administer(String command, Function<AdminApi, CompletableFuture<T>> call) {
    send(command, operator.router.askAdmin(command, 0, call));
  }

  /** A fault may make a command fail. One that is invalid would never have an effect. */
  private void send(String command, CompletableFuture<?> request) {
    Futures.onDone(
        request,
        _ -> succeeded(command),
        failure -> {
          if (failure.code() == ErrorCode.INVALID_ARGUMENT) {
            driver.loop.violated("COMMAND", command + " is rejected: " + failure.getMessage());
          }
        });
  }

  private void succeeded(String command) {
    driver.loop.reached("COMMAND " + command);
  }
}
