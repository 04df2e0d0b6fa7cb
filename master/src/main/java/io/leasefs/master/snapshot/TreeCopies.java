package io.leasefs.master.snapshot;

import io.leasefs.common.edge.Clock;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.EventKind;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.RequestId;
import io.leasefs.common.security.Identity;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.Operation.ClientCall;
import io.leasefs.master.log.Operation.CopyTree;
import io.leasefs.master.log.Operation.DropStagedCopy;
import io.leasefs.master.log.Operation.StageCopy;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.reconfig.ChunkCloser;
import io.leasefs.master.reconfig.ChunkWaiters;
import io.leasefs.master.replication.ReplicationMonitor;
import io.leasefs.master.restore.RestoredChunks;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.term.ControlSettings;
import io.leasefs.master.term.HeapGuard;
import io.leasefs.master.term.LeaderCheck;
import io.leasefs.master.term.LongRequest;
import io.leasefs.master.term.Proposer;
import io.leasefs.master.term.StateReads;
import io.leasefs.master.term.Term;
import io.leasefs.master.term.TermContext;
import io.leasefs.master.term.TermTasks;
import io.leasefs.master.term.WritePauses;
import io.leasefs.server.events.EventSink;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Runs the requests for snapshots, restores and clones (protocol, section 13): pauses the source's
 * writers, has its chunks sealed, and logs the copy, in slices if it is large. A new leader drops
 * an unfinished copy, and the client's retry starts it again. Control loop only.
 */
public final class TreeCopies {
  /** Logs a client's request exactly once. */
  public interface Mutations {
    void mutate(
        RequestId id,
        Optional<Identity> caller,
        Function<ClientCall, Operation> operation,
        CompletableFuture<OperationResult> result);
  }

  private static final int MAX_JOBS = 1024;
  private static final long RETRY_NANOS = 10_000_000;
  private static final long RESEAL_NANOS = 100_000_000;

  /** Added to the time for a failed primary's lease to end. */
  private static final long SEAL_NANOS = 2_000_000_000L;

  /** What a client asks for. All attempts of a request share one job. */
  public record Request(
      RequestId id,
      Optional<Identity> caller,
      CopyTree.Kind kind,
      FilePath source,
      FilePath target) {}

  private record Key(ClientId client, long sequence, Optional<Identity> caller) {
    Key(Request request) {
      this(request.id.client(), request.id.sequence(), request.caller);
    }
  }

  private static final class Job {
    final Request request;
    final LongRequest<OperationResult> result;
    final long begunNanos;

    /** The time limit starts again with the pause, so that waiting for it leaves time to seal. */
    long timedFromNanos;

    @Nullable FileId paused;
    boolean announced;

    /** The fewest chunks that it has found unsealed. Each decrease restarts the time limit. */
    int unsettled = Integer.MAX_VALUE;

    /** The user whose share the snapshot will use. */
    Optional<String> owner = Optional.empty();

    Job(Request request, Clock clock) {
      this.request = request;
      this.result = new LongRequest<>(clock, "the copy of " + request.source);
      this.begunNanos = clock.nanos();
      this.timedFromNanos = begunNanos;
    }
  }

  private final Map<Key, Job> jobs = new LinkedHashMap<>();
  private final ControlSettings settings;
  private final Clock clock;
  private final Term term;
  private final StateReads metadata;
  private final Proposer log;
  private final LeaderCheck leaderCheck;
  private final TermTasks tasks;
  private final EventSink events;
  private final HeapGuard heap;
  private final WritePauses writePauses;
  private final ChunkCloser closer;
  private final Mutations mutations;
  private final ReplicationMonitor replication;
  private final RestoredChunks restored;
  private final ChunkWaiters waiters;

  /** The job that may copy in slices. The log has room for one. */
  private @Nullable Job staging;

  private boolean reconciled;

  public TreeCopies(
      TermContext context,
      Proposer log,
      LeaderCheck leaderCheck,
      HeapGuard heap,
      WritePauses writePauses,
      ChunkCloser closer,
      Mutations mutations,
      ReplicationMonitor replication,
      RestoredChunks restored,
      ChunkWaiters waiters) {
    this.waiters = waiters;
    this.restored = restored;
    this.settings = context.settings();
    this.clock = context.clock();
    this.term = context.term();
    this.metadata = context.metadata();
    this.log = log;
    this.leaderCheck = leaderCheck;
    this.tasks = context.tasks();
    this.events = context.events();
    this.heap = heap;
    this.writePauses = writePauses;
    this.closer = closer;
    this.mutations = mutations;
    this.replication = replication;
  }

  /** Like {@link #copy}, for one attempt of a client, which may instead be told of progress. */
  public CompletableFuture<OperationResult> attempt(Request request) {
    CompletableFuture<OperationResult> reply = new CompletableFuture<>();
    copy(request).answer(reply);
    return reply;
  }

  /** Returns the result of the logged copy, or fails if none was logged. */
  public LongRequest<OperationResult> copy(Request request) {
    Job job = jobs.get(new Key(request));
    if (job != null) {
      return job.result;
    }
    job = new Job(request, clock);
    if (metadata.read(view -> view.result(request.id)).isPresent()) {
      commit(job);
      return job.result;
    }
    if (jobs.size() >= MAX_JOBS) {
      throw new LeaseFsException(
          ErrorCode.BUSY, "too many snapshots and clones are in progress", "try again");
    }
    checkReconciled(request.source);
    if (request.kind.isSnapshot()) {
      admitSnapshot(job);
    }
    jobs.put(new Key(request), job);
    begin(job);
    return job.result;
  }

  private void begin(Job job) {
    try {
      heap.requireRoom();
    } catch (LeaseFsException noRoom) {
      failOrWait(job, noRoom, () -> begin(job));
      return;
    }
    step(job);
  }

  private void failOrWait(Job job, Throwable failure, Runnable again) {
    if (HeapGuard.asksToWait(failure)) {
      job.result.advanced();
      job.timedFromNanos = clock.nanos();
      tasks.after(RETRY_NANOS, again);
    } else {
      fail(job, failure);
    }
  }

  /** Drops a staged copy that no job continues. Called as the term begins, and once a second. */
  public void tick() {
    if (staging == null && metadata.read(view -> view.snapshots().hasStagedCopy())) {
      dropStaged();
    }
  }

  public void close() {
    List<Job> unfinished = List.copyOf(jobs.values());
    jobs.clear();
    unfinished.forEach(job -> job.result.completeExceptionally(term.notServing()));
  }

  /** The limits follow this leader's heap, so the log cannot check them. Other jobs count too. */
  private void admitSnapshot(Job job) {
    Request request = job.request;
    if (metadata.read(view -> view.mirrors().isPromoting(call(job)))) {
      return;
    }
    boolean scheduled = request.kind == CopyTree.Kind.SCHEDULED_SNAPSHOT;
    job.owner =
        scheduled
            ? metadata.read(view -> view.snapshots().scheduleOwner(request.source))
            : request.caller.filter(caller -> !caller.isSuperuser()).map(Identity::name);
    long total = metadata.read(view -> view.snapshots().count());
    long owned = metadata.read(view -> job.owner.map(view.snapshots()::countOf).orElse(0L));
    for (Job other : jobs.values()) {
      if (other.request.kind.isSnapshot()) {
        total++;
        owned += other.owner.equals(job.owner) ? 1 : 0;
      }
    }
    settings.limits().snapshots().checkSnapshot(request.source, total, job.owner, owned, scheduled);
  }

  /** After a restore from a backup, replicas may be newer than the records that a copy shares. */
  public void checkReconciled(FilePath source) {
    reconciled =
        reconciled
            || !metadata.read(view -> view.restores().hasResumed())
            || (restored.hasReports() && replication.hasCheckedAll());
    if (!reconciled) {
      throw new LeaseFsException(
          ErrorCode.STARTING,
          source + ": was restored from a backup, and its replicas have not been checked yet",
          "start all chunkservers and try again");
    }
  }

  private void step(Job job) {
    record Source(FileId tree, boolean large, List<ChunkEntry> unsettled) {}
    Source source;
    try {
      source =
          metadata.read(view -> {
            CopyTree copy = operation(job, call(job));
            FileId tree = view.snapshots().checkCopy(copy, view.access(job.request.caller));
            return new Source(
                tree, view.snapshots().isLarge(copy), view.snapshots().unsettledChunks(tree));
          });
    } catch (LeaseFsException refused) {
      // No writer is disturbed, and the log stores the refusal for retries.
      commit(job);
      return;
    }
    boolean large = source.large();
    if (large && staging != null && staging != job) {
      resume(job);
      retry(job, waitsFor(job, "another large snapshot or clone"));
      return;
    }
    if (!pause(job, source.tree())) {
      endStaging(job);
      retry(job, waitsFor(job, "the writers that an earlier snapshot or clone has delayed"));
      return;
    }
    if (large) {
      staging = job;
    }
    if (!job.announced
        && (large
            || !source.unsettled().isEmpty()
            || job.request.kind.isSnapshot()
            || job.request.kind == CopyTree.Kind.RESTORE)) {
      announce(job, source.unsettled());
    }
    if (!source.unsettled().isEmpty()) {
      seal(job, source.unsettled());
    } else if (large) {
      stage(job);
    } else {
      commit(job);
    }
  }

  private boolean pause(Job job, FileId tree) {
    if (!tree.equals(job.paused)) {
      resume(job);
      if (writePauses.tryPause(tree)) {
        job.paused = tree;
        job.timedFromNanos = clock.nanos();
      }
    }
    return job.paused != null;
  }

  private static LeaseFsException waitsFor(Job job, String what) {
    return LeaseFsException.at(job.request.source.text(), ErrorCode.TIMED_OUT, "waits for " + what);
  }

  private void seal(Job job, List<ChunkEntry> unsettled) {
    ChunkHandle last = unsettled.getLast().handle();
    if (unsettled.size() < job.unsettled) {
      job.unsettled = unsettled.size();
      job.timedFromNanos = clock.nanos();
      job.result.advanced();
    }
    if (isLate(job)) {
      fail(
          job,
          new LeaseFsException(
              ErrorCode.TOO_FEW_SERVERS,
              job.request.source + ": chunk " + last + " cannot be sealed",
              "see 'leasefs fsck' for the replicas that it lacks"));
      return;
    }
    for (ChunkEntry chunk : unsettled) {
      if (chunk.pending().isEmpty()) {
        closer.sealUnused(chunk, Operation.ReconfigurationReason.CLOSE);
      }
    }
    waiters.await(
        last,
        ChunkEntry::isShareable,
        clock.nanos() + RESEAL_NANOS,
        done -> {
          if (done) {
            tasks.background(() -> step(job));
          } else {
            tasks.after(RETRY_NANOS, () -> step(job));
          }
        });
  }

  /** Whatever ends the slices, the last operation finds it again and has the log store it. */
  private void stage(Job job) {
    Operation slice;
    try {
      slice = heap.admit(new StageCopy(operation(job, call(job))));
    } catch (LeaseFsException noRoom) {
      failOrWait(job, noRoom, () -> stage(job));
      return;
    }
    log.propose(
        slice,
        (committed, _) -> {
          if (committed != null
              && committed.result()
                  instanceof OperationResult.Applied(OperationResult.Counted(long copied))
              && copied > 0) {
            job.result.advanced();
            tasks.background(() -> stage(job));
          } else {
            commit(job);
          }
        });
  }

  private void commit(Job job) {
    CompletableFuture<OperationResult> logged = new CompletableFuture<>();
    var _ =
        logged.whenComplete((result, failure) -> {
          if (failure != null) {
            failOrWait(job, failure, () -> commit(job));
          } else if (result instanceof OperationResult.Rejected rejected
              && rejected.code() == ErrorCode.BUSY) {
            // A change that was already on its way has opened a chunk or added entries.
            endStaging(job);
            retry(job, new LeaseFsException(ErrorCode.TIMED_OUT, rejected.message()));
          } else {
            end(
                job,
                result instanceof OperationResult.Rejected refusal ? refusal.code().name() : "OK");
            job.result.complete(result);
          }
        });
    try {
      mutations.mutate(job.request.id, job.request.caller, call -> operation(job, call), logged);
    } catch (LeaseFsException e) {
      leaderCheck.refuse(logged, e);
    }
  }

  private void retry(Job job, LeaseFsException ifLate) {
    if (isLate(job)) {
      fail(job, ifLate);
    } else {
      tasks.after(RETRY_NANOS, () -> step(job));
    }
  }

  private boolean isLate(Job job) {
    return clock.nanos() - job.timedFromNanos
        > settings.terms().grantorValidityNanos() + SEAL_NANOS;
  }

  private void fail(Job job, Throwable failure) {
    end(
        job,
        failure instanceof LeaseFsException known
            ? known.code().name()
            : ErrorCode.INTERNAL.name());
    job.result.completeExceptionally(failure);
  }

  private void end(Job job, String result) {
    if (!term.serving()) {
      return;
    }
    jobs.remove(new Key(job.request), job);
    endStaging(job);
    resume(job);
    if (job.announced) {
      event(
          EventKind.SNAPSHOT_DONE,
          job,
          Map.of("result", result, "tookNanos", Long.toString(clock.nanos() - job.begunNanos)));
    }
  }

  private void endStaging(Job job) {
    if (staging == job) {
      staging = null;
      tick();
    }
  }

  private void dropStaged() {
    log.propose(new DropStagedCopy(), (_, _) -> {});
  }

  private void resume(Job job) {
    FileId tree = job.paused;
    if (tree != null) {
      job.paused = null;
      writePauses.resume(tree);
    }
  }

  private ClientCall call(Job job) {
    return new ClientCall(
        job.request.id,
        settings.clientTtlNanos(),
        term.number(),
        job.request.caller,
        /* onlyInTerm= */ true,
        /* upgradesRules= */ false);
  }

  private CopyTree operation(Job job, ClientCall call) {
    Request request = job.request;
    return new CopyTree(
        call,
        request.kind,
        request.source,
        request.target,
        settings.limits().copySlice(),
        clock.wallMillis());
  }

  private void announce(Job job, List<ChunkEntry> unsettled) {
    job.announced = true;
    event(EventKind.SNAPSHOT_BEGUN, job, Map.of("openChunks", Integer.toString(unsettled.size())));
    for (ChunkEntry chunk : unsettled) {
      events.record(
          EventKind.SNAPSHOT_SEALING,
          chunk.active().primary(),
          Optional.of(chunk.handle()),
          chunk.active().version(),
          Map.of("path", job.request.target.text()));
    }
  }

  private void event(EventKind kind, Job job, Map<String, String> more) {
    Map<String, String> fields = new TreeMap<>(more);
    fields.put("path", job.request.target.text());
    fields.put(
        "operation",
        switch (job.request.kind) {
          case SNAPSHOT, SCHEDULED_SNAPSHOT -> "snapshot";
          case RESTORE -> "restore";
          case CLONE, CLONE_REPLACING, CLONE_INTO_EMPTY, CLONE_PRESERVING -> "clone";
        });
    events.record(kind, Optional.empty(), Optional.empty(), 0, fields);
  }
}
