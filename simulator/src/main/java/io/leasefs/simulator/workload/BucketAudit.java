package io.leasefs.simulator.workload;

import static io.leasefs.client.edge.Futures.forAll;

import io.leasefs.client.edge.Futures;
import io.leasefs.common.api.KeyVersions;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.model.Feature;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.ObjectVersion;
import io.leasefs.common.model.Quota;
import io.leasefs.common.model.RetentionMode;
import io.leasefs.common.model.VersionId;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.Swarm;
import io.leasefs.simulator.world.SimulatedMasters;
import io.leasefs.simulator.world.SimulatedWorld;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Checks and empties the versioned buckets after the faults and the other work have ended. */
public final class BucketAudit {
  private static final long MILLI = 1_000_000;

  /** For the readings of the logged clock that start and end a lock. */
  private static final long SLACK_MILLIS = 3_000;

  private final SimulatedWorld world;
  private final EventLoop loop;
  private final ClientStack client;
  private final BucketClient requests;

  public BucketAudit(SimulatedWorld world, ClientStack client) {
    this.world = world;
    this.loop = client.loop;
    this.client = client;
    this.requests = new BucketClient(client);
  }

  /** Empties the trash, and then reads every version and locked file, until that succeeds. */
  public void read(Buckets buckets, Runnable done) {
    retry(
        () ->
            client
                .router
                .change("empty the trash", (master, id) -> master.emptyTrash(id, 0))
                .thenCompose(_ ->
                    CompletableFuture.allOf(
                        forAll(
                            buckets.modeled,
                            bucket ->
                                bucket
                                    .check(requests, KeyVersions.MAX_PAGE, true)
                                    .thenCompose(_ -> bucket.checkObjects(requests))),
                        forAll(
                            buckets.locks.inForce(),
                            lock -> ObjectLockWorkload.read(requests, lock)))),
        done);
  }

  /** Deletes all versions in the buckets with object lock, whose retentions must end in time. */
  public void deleteLocked(Buckets buckets, Runnable done) {
    buckets.locks.inForce().stream()
        .filter(lock -> !lock.mode.equals(Optional.of(RetentionMode.COMPLIANCE)))
        .forEach(ObjectLockRules.Lock::mayEnd);
    retry(() -> purge(ObjectLockWorkload.BUCKETS), done);
  }

  private void retry(Supplier<CompletableFuture<?>> work, Runnable done) {
    Futures.onDone(
        work.get(),
        _ -> done.run(),
        failure -> {
          if (failure.code().reaction() == ErrorCode.Reaction.TELL) {
            loop.violated(ModeledBucket.NAME, "the audit fails: " + failure);
          } else {
            var _ = client.process.after(100 * MILLI, () -> retry(work, done));
          }
        });
  }

  /** Deletes all files, versions and markers of all buckets. */
  CompletableFuture<?> purgeAll() {
    return purge(
        world.read(view -> view.list(FilePath.ROOT, "", Integer.MAX_VALUE)).stream()
            .map(FileStatus::path)
            .filter(Buckets::contain)
            .toList());
  }

  private CompletableFuture<?> purge(List<FilePath> buckets) {
    long deadline = loop.now() + longestLockMillis() * MILLI;
    return forAll(
        buckets.stream().filter(bucket -> world.read(view -> view.exists(bucket))).toList(),
        bucket ->
            requests
                .change(bucket, new PathChange.SetQuota(Quota.NONE))
                .thenCompose(_ -> releaseAfterRestore(bucket))
                .thenCompose(_ -> forAll(liveFiles(bucket), client::deleteTree))
                .thenCompose(_ -> requests.listOld(bucket, KeyVersions.MAX_PAGE))
                .thenCompose(versions -> deleteAll(versions, deadline)));
  }

  private CompletableFuture<?> releaseAfterRestore(FilePath bucket) {
    boolean held =
        world.read(view ->
            view.restores().hasResumed()
                && view.featureLevel().has(Feature.HOLDS_AFTER_RESTORE)
                && view.stat(bucket).versioning().objectLock());
    return held
        ? requests.change(bucket, new PathChange.SetLegalHold(Optional.empty(), false))
        : CompletableFuture.completedFuture(null);
  }

  /** A wall clock that is behind lengthens a lock, and so does a monotonic clock that is slow. */
  private long longestLockMillis() {
    long millis =
        client.swarm.faults().contains(Swarm.Fault.WALL_STEP)
            ? SimulatedMasters.MAX_OBJECT_LOCK.toMillis()
            : ObjectLockWorkload.MAX_LOCK_MILLIS;
    return SLACK_MILLIS + (client.swarm.clocksInBound() ? millis : millis * 3 / 2);
  }

  private List<FilePath> liveFiles(FilePath bucket) {
    return world.read(view -> Trees.below(view, bucket)).stream()
        .filter(Trees::isFile)
        .map(FileStatus::path)
        .toList();
  }

  /** The markers go last, so that no file becomes live again. */
  private CompletableFuture<?> deleteAll(List<ObjectVersion> versions, long deadline) {
    List<ObjectVersion> files = versions.stream().filter(one -> !one.marker()).toList();
    List<ObjectVersion> markers =
        versions.stream().filter(one -> one.marker() && !one.id().isImplied()).toList();
    return forAll(files, file -> unlock(file).thenCompose(_ -> delete(file, deadline)))
        .thenCompose(_ -> forAll(markers, marker -> delete(marker, deadline)));
  }

  /** Ends a legal hold and a retention in governance mode, also for the file's other names. */
  private CompletableFuture<?> unlock(ObjectVersion version) {
    FilePath path = version.status().path();
    if (!ObjectLockWorkload.BUCKETS.contains(path.parent())) {
      return Futures.done();
    }
    Optional<VersionId> id = Optional.of(version.id());
    return forAll(
        List.of(
            new PathChange.SetLegalHold(id, false),
            new PathChange.SetRetention(id, Optional.empty(), client.process.wallMillis(), true)),
        change ->
            Futures.ignoreErrors(
                requests.change(path, change), ErrorCode.PERMISSION, ErrorCode.FILE_IN_USE));
  }

  private CompletableFuture<Void> delete(ObjectVersion version, long deadline) {
    FilePath path = version.status().path();
    boolean late = loop.now() > deadline;
    return Copies.unlessRefused(
            requests.delete(path, version.lastingId(), false), ErrorReason.OBJECT_LOCKED)
        .thenCompose(deleted -> {
          if (!deleted && late) {
            loop.violated(ObjectLockRules.NAME, path + " is locked long after its deadline");
          }
          return deleted || late
              ? Futures.done()
              : Copies.pollPause(client).thenCompose(_ -> delete(version, deadline));
        });
  }
}
