package io.leasefs.master.service;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.common.api.Delegating;
import io.leasefs.common.api.DirectoryComparison;
import io.leasefs.common.api.SnapshotApi;
import io.leasefs.common.config.DurationText;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.RequestId;
import io.leasefs.common.model.SnapshotSchedule;
import io.leasefs.common.model.SnapshotTiers;
import io.leasefs.common.security.Caller;
import io.leasefs.common.security.Identity;
import io.leasefs.master.cache.lease.CacheLeaseTable.Scope;
import io.leasefs.master.leader.ControlLoop;
import io.leasefs.master.leader.LeaderState;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.Operation.ChangeSchedule;
import io.leasefs.master.log.Operation.CopyTree;
import io.leasefs.master.log.Operation.DeleteSnapshot;
import io.leasefs.master.log.Operation.RenameSnapshot;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.snapshot.TreeCopies;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Serves the requests of {@link SnapshotApi}. Thread-safe and non-blocking. */
final class SnapshotService implements SnapshotApi {
  private static final int MAX_PAGE = 1000;

  private final ControlLoop loop;
  private final Requests requests;

  SnapshotService(ControlLoop loop, Requests requests) {
    this.loop = loop;
    this.requests = requests;
  }

  @Override
  public CompletableFuture<FileStatus> createSnapshot(
      RequestId id, FilePath directory, String name) {
    return copy(
        id, CopyTree.Kind.SNAPSHOT, () -> directory, () -> SnapshotApi.path(directory, name));
  }

  @Override
  public CompletableFuture<FileStatus> restoreSnapshot(
      RequestId id, FilePath directory, String name) {
    return copy(
        id, CopyTree.Kind.RESTORE, () -> SnapshotApi.path(directory, name), () -> directory);
  }

  @Override
  public CompletableFuture<FileStatus> cloneTree(
      RequestId id, FilePath source, FilePath target, CloneMode mode) {
    CopyTree.Kind kind =
        switch (mode) {
          case CREATE -> CopyTree.Kind.CLONE;
          case REPLACE -> CopyTree.Kind.CLONE_REPLACING;
          case INTO_EMPTY -> CopyTree.Kind.CLONE_INTO_EMPTY;
          case PRESERVE -> CopyTree.Kind.CLONE_PRESERVING;
        };
    return copy(id, kind, () -> source, () -> target);
  }

  @Override
  public CompletableFuture<Void> deleteSnapshot(RequestId id, FilePath directory, String name) {
    return loop.mutate(
            id,
            (leader, call) ->
                new DeleteSnapshot(
                    call, SnapshotApi.path(directory, name), leader.clock.wallMillis()),
            (_, value) -> value)
        .thenAccept(_ -> {});
  }

  @Override
  public CompletableFuture<FileStatus> renameSnapshot(
      RequestId id, FilePath directory, String from, String to) {
    return requests.mutateFile(
        id,
        (leader, call) ->
            new RenameSnapshot(
                call,
                SnapshotApi.path(directory, from),
                SnapshotApi.path(directory, to).name(),
                leader.clock.wallMillis()));
  }

  @Override
  public CompletableFuture<List<SnapshotStatus>> listSnapshots(
      FilePath directory, boolean recursive, String after, int limit) {
    return requests.lookUpAsCaller(
        new Scope(directory, recursive),
        (view, access) ->
            view.snapshots()
                .list(access, directory, recursive, after, Math.clamp(limit, 1, MAX_PAGE)));
  }

  @Override
  public CompletableFuture<DiffPage> diffSnapshots(
      FilePath directory, String from, Optional<String> to, Optional<String> cursor) {
    return requests.lookUpAsCaller(
        Scope.ofSubtree(directory),
        (view, access) -> view.snapshots().diff(access, directory, from, to, cursor));
  }

  @Override
  public CompletableFuture<DirectoryComparison> compareDirectories(
      FilePath directory, String from, Optional<String> to, String path, String after) {
    // The changes that a delegation's holder has not sent cannot concern two snapshots.
    return requests.lookUpAsCaller(
        new Scope(directory, to.isEmpty()),
        (view, access) -> view.snapshots().compare(access, directory, from, to, path, after));
  }

  @Override
  public CompletableFuture<DirectoryComparison> matchDirectories(MatchQuery request) {
    return requests.lookUpAsCaller(
        Scope.ofPath(request.directory()),
        (view, access) -> view.snapshots().match(access, request));
  }

  @Override
  public CompletableFuture<SharerPage> findSharers(SharerQuery request) {
    return requests.lookUp(
        Scope.ofPath(request.directory()), view -> view.snapshots().sharers(request));
  }

  @Override
  public CompletableFuture<FileStatus> setSnapshotSchedule(
      RequestId id, FilePath directory, Optional<SnapshotSchedule> schedule) {
    return requests.mutateFile(
        id,
        (leader, call) ->
            schedule.isPresent()
                ? oneTier(leader, call, directory, schedule.get(), OptionalLong.empty())
                : new Operation.SetSnapshotSchedule(call, directory, schedule));
  }

  @Override
  public CompletableFuture<List<ScheduleStatus>> listSnapshotSchedules(FilePath directory) {
    return requests.lookUpAsCaller(
        Scope.ofSubtree(directory),
        (view, access) -> view.snapshots().scheduleReads().list(access, directory));
  }

  @Override
  public CompletableFuture<FileStatus> lockSnapshot(
      RequestId id, FilePath directory, String name, long millis) {
    return requests.mutateFile(
        id,
        (leader, call) -> {
          checkLock(leader, directory, millis);
          return new Operation.LockSnapshot(call, SnapshotApi.path(directory, name), millis);
        });
  }

  @Override
  public CompletableFuture<FileStatus> lockSnapshotSchedule(
      RequestId id, FilePath directory, SnapshotSchedule schedule, long millis) {
    return requests.mutateFile(
        id,
        (leader, call) -> {
          checkLock(leader, directory, millis);
          return oneTier(leader, call, directory, schedule, OptionalLong.of(millis));
        });
  }

  @Override
  public CompletableFuture<FileStatus> changeSchedule(ScheduleChange request) {
    return requests.mutateFile(
        request.id(),
        (leader, call) -> {
          request.lockMillis().ifPresent(millis -> checkLock(leader, request.directory(), millis));
          return new ChangeSchedule(
              call,
              request.directory(),
              request.tiers(),
              request.lockMillis(),
              request.shorten() ? ChangeSchedule.Mode.SHORTEN : ChangeSchedule.Mode.REPLACE,
              leader.settings.limits().snapshots().maxSnapshots());
        });
  }

  @Override
  public CompletableFuture<FileStatus> acknowledgeScheduleMove(ScheduleMove request) {
    return requests.mutateFile(
        request.id(),
        (_, call) -> new Operation.AcknowledgeScheduleMove(call, request.directory()));
  }

  @Override
  public CompletableFuture<SchedulePage> listSchedules(ScheduleQuery request) {
    return requests.lookUpAsCaller(
        new Scope(request.directory(), request.recursive()),
        (view, access) -> view.snapshots().scheduleReads().page(access, request));
  }

  /** The operation for a request that predates tiers, so that it too gets this leader's limits. */
  private static Operation oneTier(
      LeaderState leader,
      Operation.ClientCall call,
      FilePath directory,
      SnapshotSchedule schedule,
      OptionalLong lockMillis) {
    return new ChangeSchedule(
        call,
        directory,
        SnapshotTiers.of(schedule),
        lockMillis,
        ChangeSchedule.Mode.UNAWARE_OF_TIERS,
        leader.settings.limits().snapshots().maxSnapshots());
  }

  private static void checkLock(LeaderState leader, FilePath directory, long millis) {
    Duration limit = leader.settings.retention().maxSnapshotLock();
    if (millis > limit.toMillis()) {
      throw invalid(
          "%s: a lock can last at most %s; check the duration, or raise the masters' snapshot.max-lock"
              .formatted(directory, DurationText.print(limit)));
    }
  }

  /** The paths are built on the control loop, so that an invalid name fails the reply. */
  private CompletableFuture<FileStatus> copy(
      RequestId id, CopyTree.Kind kind, Supplier<FilePath> source, Supplier<FilePath> target) {
    Optional<Identity> caller = Caller.current();
    return loop.later((leader, reply) -> {
      var request = new TreeCopies.Request(id, caller, kind, source.get(), target.get());
      // The pause of the source could keep a holder of either tree from sending its changes.
      leader
          .caches
          .gate()
          .afterRecall(
              _ -> List.of(Scope.ofSubtree(request.source()), Scope.ofSubtree(request.target())),
              Optional.empty(),
              Delegating.Demand.RETURN,
              reply,
              answer -> forward(id, leader.copies.attempt(request), answer));
    });
  }

  private static void forward(
      RequestId id, CompletableFuture<OperationResult> copy, CompletableFuture<FileStatus> reply) {
    var _ =
        copy.whenComplete((result, failure) -> {
          switch (result) {
            case null -> reply.completeExceptionally(failure);
            case OperationResult.Rejected rejected ->
                reply.completeExceptionally(rejected.toException());
            case OperationResult.Applied(OperationResult.Touched touched)
                when touched.status().isPresent() ->
                reply.complete(touched.status().get());
            case OperationResult.Applied _ ->
                reply.completeExceptionally(
                    invalid("request " + id + " was first used for another change"));
          }
        });
  }
}
