package io.leasefs.simulator.workload;

import io.leasefs.client.edge.Futures;
import io.leasefs.common.api.SnapshotApi;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.SnapshotSchedule;
import io.leasefs.common.model.SnapshotTiers;
import io.leasefs.master.state.StateView;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** One client's requests for snapshots and clones, each reported to the {@link SnapshotRules}. */
final class Copies {
  private static final long LOCK_POLL_NANOS = 500_000_000;

  private final ClientStack client;
  private final SnapshotRules rules;
  private int clones;

  Copies(ClientStack client, SnapshotRules rules) {
    this.client = client;
    this.rules = rules;
  }

  CompletableFuture<SnapshotRules.Copy> snapshot(FilePath directory, String name) {
    SnapshotRules.Copy copy = rules.expect(directory, SnapshotApi.path(directory, name));
    return client
        .router
        .change(
            "snapshot " + copy.target, (master, id) -> master.createSnapshot(id, directory, name))
        .thenApply(_ -> copy);
  }

  /** Schedules snapshots of the root. The master refuses until the upgrade is finalized. */
  static CompletableFuture<?> schedule(ClientStack client, Optional<SnapshotSchedule> schedule) {
    return Futures.ignoreErrors(
        client.router.change(
            "schedule", (master, id) -> master.setSnapshotSchedule(id, FilePath.ROOT, schedule)),
        ErrorCode.INVALID_ARGUMENT);
  }

  /** Removes the schedule of the root, after any lock on it has ended. */
  static CompletableFuture<?> unschedule(ClientStack client) {
    return whenUnlocked(client, () -> schedule(client, Optional.empty()));
  }

  /** Locks a snapshot of the root. The master refuses until the upgrade is finalized. */
  CompletableFuture<?> lock(SnapshotRules.Copy snapshot, long millis) {
    String name = snapshot.target.name();
    return Futures.ignoreErrors(
        client.router.change(
            "lock " + name, (master, id) -> master.lockSnapshot(id, FilePath.ROOT, name, millis)),
        ErrorCode.INVALID_ARGUMENT);
  }

  /** Like {@link #schedule}, with a lock. */
  CompletableFuture<?> lock(SnapshotSchedule schedule, long millis) {
    return Futures.ignoreErrors(
        client.router.change(
            "lock the schedule",
            (master, id) -> master.lockSnapshotSchedule(id, FilePath.ROOT, schedule, millis)),
        ErrorCode.INVALID_ARGUMENT);
  }

  /** Like {@link #schedule}, with tiers and perhaps a lock. */
  CompletableFuture<?> schedule(SnapshotTiers tiers, OptionalLong lockMillis) {
    return Futures.ignoreErrors(
        client.router.change(
            "schedule tiers",
            (master, id) ->
                master.changeSchedule(
                    new SnapshotApi.ScheduleChange(
                        id, FilePath.ROOT, tiers, lockMillis, /* shorten= */ false))),
        ErrorCode.INVALID_ARGUMENT);
  }

  /** Completes with false if a lock refuses the request. */
  static CompletableFuture<Boolean> unlessLocked(CompletableFuture<?> request) {
    return unlessRefused(request, ErrorReason.SNAPSHOT_LOCKED);
  }

  /** Completes with false if the request fails for this reason. */
  static CompletableFuture<Boolean> unlessRefused(
      CompletableFuture<?> request, ErrorReason reason) {
    return request
        .thenApply(_ -> true)
        .exceptionallyCompose(failure ->
            Futures.failureOf(failure).reason() == reason
                ? CompletableFuture.completedFuture(false)
                : CompletableFuture.failedFuture(failure));
  }

  /** Repeats a request while a lock refuses it. */
  static CompletableFuture<Boolean> whenUnlocked(
      ClientStack client, Supplier<CompletableFuture<?>> request) {
    return unlessLocked(request.get())
        .thenCompose(done ->
            done
                ? CompletableFuture.completedFuture(true)
                : pollPause(client).thenCompose(_ -> whenUnlocked(client, request)));
  }

  /** Waits before the next request that a lock may refuse. */
  static CompletableFuture<?> pollPause(ClientStack client) {
    return client.process.sleep(LOCK_POLL_NANOS);
  }

  static boolean hasSchedule(StateView view) {
    return !view.snapshots().schedules().directories().isEmpty();
  }

  /** Makes a clone that will not be written. Every other one keeps its times. */
  CompletableFuture<SnapshotRules.Copy> clone(FilePath source, FilePath target) {
    SnapshotRules.Copy copy = rules.expect(source, target);
    var mode = clones++ % 2 == 0 ? SnapshotApi.CloneMode.PRESERVE : SnapshotApi.CloneMode.CREATE;
    return request(source, target, mode).thenApply(_ -> copy);
  }

  CompletableFuture<FileStatus> writableClone(FilePath source, FilePath target) {
    return request(source, target, SnapshotApi.CloneMode.CREATE);
  }

  private CompletableFuture<FileStatus> request(
      FilePath source, FilePath target, SnapshotApi.CloneMode mode) {
    return client.router.change(
        "clone " + source, (master, id) -> master.cloneTree(id, source, target, mode));
  }

  CompletableFuture<?> delete(SnapshotRules.Copy copy) {
    copy.mayBeDeleted();
    return client.deleteTree(copy.target);
  }

  /** Reads and checks files of copies, one after another. */
  CompletableFuture<?> read(List<FileStatus> files) {
    return Futures.forEach(
        files,
        file ->
            client
                .readAll(file.id(), file.path())
                .thenAccept(content -> rules.read(file, content)));
  }

  /** Reads and checks a file of a {@link CloneWorkload}. */
  CompletableFuture<?> readWritable(FileStatus file) {
    long start = client.loop.now();
    return client
        .readAll(file.id(), file.path())
        .thenAccept(content -> rules.readWritable(file, content, start));
  }
}
