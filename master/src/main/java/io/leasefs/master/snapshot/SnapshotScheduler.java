package io.leasefs.master.snapshot;

import com.google.common.base.Throwables;
import io.leasefs.common.api.Delegating;
import io.leasefs.common.api.Problem;
import io.leasefs.common.api.SnapshotApi;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.edge.RandomSource;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.RequestId;
import io.leasefs.master.cache.CacheGate;
import io.leasefs.master.cache.lease.CacheLeaseTable.Scope;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.Operation.CopyTree;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.snapshot.table.ScheduleTable;
import io.leasefs.master.term.ElapsedTimer;
import io.leasefs.master.term.ExpiryClock;
import io.leasefs.master.term.Proposer;
import io.leasefs.master.term.StateReads;
import io.leasefs.master.term.Term;
import io.leasefs.master.term.TermContext;
import io.leasefs.master.term.TermTasks;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes and expires scheduled snapshots, one at a time. It acts as a client with an id of its own,
 * and the log checks each step against the schedule again. Control loop only.
 */
public final class SnapshotScheduler {
  private static final Logger logger = LoggerFactory.getLogger(SnapshotScheduler.class);
  private static final long MAX_RETRY_MILLIS = 60_000;
  private static final DateTimeFormatter NAME =
      DateTimeFormatter.ofPattern("'auto-'uuuuMMdd'T'HHmmss'Z'").withZone(ZoneOffset.UTC);

  /** The most directories that a round visits for each cause. A round begins once a second. */
  private static final int ROUND_LIMIT = 256;

  /** The most warnings of each sort in the status. */
  private static final int MAX_PROBLEMS = 32;

  /** A failed snapshot, and when it is tried again. Each attempt can pause writers. */
  private record Failure(Problem problem, long retryNanos) {}

  /** The directories that the current round has yet to visit. */
  private final SequencedSet<FileId> round = new LinkedHashSet<>();

  /** The schedules whose last snapshot failed, the least recent failure first. */
  private final Map<FileId, Failure> failures = new LinkedHashMap<>();

  private final ScheduleTable.Cursor cursor = new ScheduleTable.Cursor();
  private final MovedSchedules moved;
  private final WaitingSchedules waits;
  private final Term term;
  private final long clientTtlNanos;
  private final Clock clock;
  private final ExpiryClock expiry;
  private final ElapsedTimer elapsed;
  private final StateReads metadata;
  private final Proposer log;
  private final TermTasks tasks;
  private final CacheGate gate;
  private final TreeCopies copies;
  private final RandomSource random;
  private @Nullable ClientId client;
  private long sequence;
  private boolean busy;
  private CompletableFuture<Void> roundEnded = new CompletableFuture<>();

  public SnapshotScheduler(
      TermContext context,
      ExpiryClock expiry,
      ElapsedTimer elapsed,
      Proposer log,
      CacheGate gate,
      TreeCopies copies,
      RandomSource random) {
    this.clock = context.clock();
    this.expiry = expiry;
    this.elapsed = elapsed;
    this.metadata = context.metadata();
    this.log = log;
    this.tasks = context.tasks();
    this.gate = gate;
    this.copies = copies;
    this.random = random;
    this.moved = new MovedSchedules(metadata);
    this.waits = new WaitingSchedules(clock, metadata);
    this.term = context.term();
    this.clientTtlNanos = context.settings().clientTtlNanos();
  }

  /** Called once a second. */
  public void tick() {
    moved.tick();
    if (!busy) {
      round.addAll(nextDue(cursor, ROUND_LIMIT));
      advance();
    }
  }

  /**
   * Completes when the snapshots that are due in a tree have been tried. A standby's mirror waits
   * for that before it writes again, because it might otherwise never leave time for them.
   */
  public CompletableFuture<Void> takeDueWithin(FilePath tree) {
    long wallMillis = clock.wallMillis();
    List<FileId> awaited =
        nextDue(new ScheduleTable.Cursor(), Integer.MAX_VALUE).stream()
            .flatMap(directory -> due(directory, wallMillis).stream())
            .filter(due -> due.directory().isWithin(tree) && mayTake(due))
            .map(ScheduleTable.Due::id)
            .toList();
    if (awaited.isEmpty()) {
      return CompletableFuture.completedFuture(null);
    }
    CompletableFuture<Void> ended = roundEnded;
    round.addAll(awaited);
    if (!busy) {
      advance();
    }
    return ended;
  }

  /** Releases the waiting mirrors at the end of the term. */
  public void close() {
    roundEnded.complete(null);
  }

  public List<Problem> problems() {
    List<Problem> problems = new ArrayList<>();
    long wallMillis = clock.wallMillis();
    var all = failures.entrySet().iterator();
    while (all.hasNext() && problems.size() < MAX_PROBLEMS) {
      Map.Entry<FileId, Failure> failure = all.next();
      if (due(failure.getKey(), wallMillis).isPresent()) {
        problems.add(failure.getValue().problem());
      } else {
        all.remove();
      }
    }
    if (all.hasNext()) {
      problems.add(
          new Problem(
              Problem.Kind.SNAPSHOTS_FAILING,
              "",
              "further scheduled snapshots have failed, and the leader's log names them",
              "leasefs snapshot schedules /"));
    }
    problems.addAll(waits.problems(MAX_PROBLEMS));
    problems.addAll(moved.problems(MAX_PROBLEMS));
    return problems;
  }

  private List<FileId> nextDue(ScheduleTable.Cursor position, int limit) {
    long wallMillis = clock.wallMillis();
    return metadata.read(view -> view.snapshots().schedules().nextDue(position, wallMillis, limit));
  }

  private void advance() {
    busy = false;
    while (!busy && !round.isEmpty()) {
      FileId directory = round.removeFirst();
      long wallMillis = clock.wallMillis();
      due(directory, wallMillis)
          .ifPresentOrElse(due -> start(due, wallMillis), () -> failures.remove(directory));
    }
    if (!busy) {
      CompletableFuture<Void> ended = roundEnded;
      roundEnded = new CompletableFuture<>();
      ended.complete(null);
    }
  }

  private boolean mayTake(ScheduleTable.Due due) {
    Failure failure = failures.get(due.id());
    return due.snapshot()
        && (failure == null || clock.nanos() >= failure.retryNanos())
        && !awaitsMirror(due);
  }

  private boolean awaitsMirror(ScheduleTable.Due due) {
    return metadata.read(view -> view.mirrors().isMidRound(due.directory()));
  }

  /** A directory that a mirror has put aside is empty, so its schedule pauses. */
  private Optional<ScheduleTable.Due> due(FileId directory, long wallMillis) {
    return metadata
        .read(view -> view.snapshots().schedules().due(directory, wallMillis))
        .filter(due -> !due.directory().isWithin(FilePath.PUT_ASIDE));
  }

  /** Expiry comes first, because it may make room within a quota. */
  private void start(ScheduleTable.Due due, long wallMillis) {
    Optional<ScheduleTable.Expired> expired =
        metadata.read(view ->
            view.snapshots()
                .schedules()
                .expired(
                    due.id(), expiry::millis, kept -> elapsed.lastOrdinalOlderThan(view, kept)));
    if (expired.isPresent()) {
      busy = true;
      log.propose(
          new Operation.ExpireSnapshot(expired.get().snapshot(), expired.get().wallMillis()),
          (committed, _) -> {
            if (committed != null && committed.result().isApplied()) {
              round.addLast(due.id());
            }
            tasks.background(this::advance);
          });
    } else if (due.snapshot() && awaitsMirror(due)) {
      waits.waiting(due, wallMillis).ifPresent(lock -> lockRound(due.id(), lock, wallMillis));
    } else if (mayTake(due)) {
      waits.forget(due.id());
      busy = true;
      var _ =
          take(due.directory(), wallMillis)
              .thenApply(OperationResult::valueOrThrow)
              .whenComplete((_, failure) -> tasks.background(() -> ended(due, failure)));
    }
  }

  private void lockRound(FileId directory, WaitingSchedules.Lock lock, long wallMillis) {
    busy = true;
    var call =
        new Operation.ClientCall(
            nextId(),
            clientTtlNanos,
            term.number(),
            Optional.empty(),
            /* onlyInTerm= */ true,
            /* upgradesRules= */ false);
    log.propose(
        new Operation.LockSnapshot(call, lock.snapshot(), lock.millis()),
        (committed, _) -> {
          if (committed != null && committed.result().isApplied()) {
            waits.locked(directory, wallMillis);
          }
          tasks.background(this::advance);
        });
  }

  private CompletableFuture<OperationResult> take(FilePath directory, long wallMillis) {
    CompletableFuture<OperationResult> result = new CompletableFuture<>();
    gate.afterRecall(
        _ -> List.of(Scope.ofSubtree(directory)),
        Optional.empty(),
        Delegating.Demand.RETURN,
        result,
        answer -> {
          FilePath target =
              SnapshotApi.path(directory, NAME.format(Instant.ofEpochMilli(wallMillis)));
          var request =
              new TreeCopies.Request(
                  nextId(), Optional.empty(), CopyTree.Kind.SCHEDULED_SNAPSHOT, directory, target);
          var _ =
              copies
                  .copy(request)
                  .thenApply(answer::complete)
                  .exceptionally(answer::completeExceptionally);
        });
    return result;
  }

  private RequestId nextId() {
    if (client == null) {
      client = new ClientId(random.nextLong(), random.nextLong());
    }
    sequence++;
    return new RequestId(client, sequence, sequence, metadata.read(StateView::lastApplied));
  }

  /** Every user may read the status, so this has no path. */
  private static Problem problem(FileId directory, Throwable failure) {
    ErrorCode code =
        Throwables.getRootCause(failure) instanceof LeaseFsException known
            ? known.code()
            : ErrorCode.INTERNAL;
    return new Problem(
        Problem.Kind.SNAPSHOTS_FAILING,
        directory.toString(),
        "the scheduled snapshot of directory %s failed with %s".formatted(directory, code),
        "leasefs snapshot schedules /");
  }

  private void ended(ScheduleTable.Due due, @Nullable Throwable failure) {
    failures.remove(due.id());
    if (failure != null && !awaitsMirror(due)) {
      long pauseMillis =
          Math.min(MAX_RETRY_MILLIS, due.tiers().tiers().getFirst().intervalMillis());
      failures.put(
          due.id(),
          new Failure(problem(due.id(), failure), clock.nanos() + pauseMillis * 1_000_000));
      logger.warn(
          "scheduled snapshot failed directory={} reason=\"{}\"",
          due.directory().text().replace('"', '\''),
          String.valueOf(Throwables.getRootCause(failure).getMessage()).replace('"', '\''));
    }
    advance();
  }
}
