package io.leasefs.master.gc;

import com.google.common.base.Ascii;
import io.leasefs.common.api.Problem;
import io.leasefs.common.edge.Clock;
import io.leasefs.master.log.Operation.EvictVersions;
import io.leasefs.master.log.OperationResult.Applied;
import io.leasefs.master.log.OperationResult.Counted;
import io.leasefs.master.state.removal.Evictions;
import io.leasefs.master.term.Heap;
import io.leasefs.master.term.Proposer;
import io.leasefs.master.term.StateReads;
import io.leasefs.master.term.TermContext;
import io.leasefs.master.term.TermTasks;
import java.time.Instant;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Removes expendable versions from the trash when they exceed a quota, or when the cluster is low
 * on space or the master on heap. Control loop only.
 */
final class VersionEvictor {
  private static final Logger logger = LoggerFactory.getLogger(VersionEvictor.class);
  private static final int BATCH = 1_000;

  /** A full cluster evicts many times a second, so a line of the log sums up at least this long. */
  private static final long LOG_NANOS = 60_000_000_000L;

  /** The versions that one search for temporary names visits. */
  private static final int NAME_SEARCH = 4 * BATCH;

  /** Why versions are evicted, in the words of the status, and what keeps more of them. */
  private enum Reason {
    QUOTA("to stay within a quota; raise its --bytes or --retained limit to keep more"),
    SPACE("because disk space was short; add disks or delete files to keep more"),
    HEAP("because the master's heap was short; raise its -Xmx to keep more"),
    /** The file has another name, so the status does not count it. */
    NAME("");

    final String text;

    Reason(String text) {
      this.text = text;
    }
  }

  private final Clock clock;
  private final StateReads metadata;
  private final Proposer log;
  private final TermTasks tasks;
  private final Heap heap;
  private final SpaceEvictor space;
  private final Runnable purge;
  private final Map<Reason, Long> unlogged = new EnumMap<>(Reason.class);
  private long loggedNanos;
  private boolean inFlight;
  private long lastNameSeen;

  /** The log has no reasons, so a new leader can only name the possible ones. */
  private String lastReason = "for lack of quota, disk space or master heap; add some to keep more";

  /** Runs {@code purge} after each eviction. */
  VersionEvictor(TermContext context, Proposer log, Heap heap, SpaceEvictor space, Runnable purge) {
    this.clock = context.clock();
    this.metadata = context.metadata();
    this.log = log;
    this.tasks = context.tasks();
    this.purge = purge;
    this.heap = heap;
    this.space = space;
    this.loggedNanos = clock.nanos() - LOG_NANOS;
  }

  /** Called once a second. */
  void tick() {
    space.tick(clock.nanos());
    evictBatch();
    logEvictions();
  }

  private void logEvictions() {
    if (!unlogged.isEmpty() && clock.nanos() - loggedNanos >= LOG_NANOS) {
      loggedNanos = clock.nanos();
      unlogged.forEach((reason, count) ->
          logger.info(
              "versions evicted from the trash count={} reason={}",
              count,
              Ascii.toLowerCase(reason.name())));
      unlogged.clear();
    }
  }

  /** A warning, if versions that were removed within this period have been evicted. */
  Optional<Problem> problem(long keptMillis) {
    long removedAfterMillis = clock.wallMillis() - keptMillis;
    Evictions.Total total =
        metadata.read(view -> view.evictions().evictedOfRemovalsAfter(removedAfterMillis));
    if (total.count() == 0) {
      return Optional.empty();
    }
    String cause =
        "%s removed up to %s %s evicted from the trash early, %s"
            .formatted(
                total.count() == 1 ? "1 entry" : total.count() + " entries",
                Instant.ofEpochSecond(Math.ceilDiv(total.lastRemovedMillis(), 1000)),
                total.count() == 1 ? "was" : "were",
                lastReason);
    return Optional.of(new Problem(Problem.Kind.TRASH_EVICTED, "", cause, ""));
  }

  void evictBatch() {
    if (!inFlight) {
      var _ = evictForQuotas() || evictForSpace() || evictForHeap() || evictNames();
    }
  }

  private boolean evictForQuotas() {
    return evict(metadata.read(view -> view.evictions().overQuota(BATCH)), Reason.QUOTA);
  }

  private boolean evictForSpace() {
    return evict(space.next(), Reason.SPACE);
  }

  private boolean evictForHeap() {
    long allowed = heap.maxExpendable(metadata.read(view -> view.evictions().count()));
    return evict(metadata.read(view -> view.evictions().overCount(allowed, BATCH)), Reason.HEAP);
  }

  private boolean evictNames() {
    long now = clock.wallMillis();
    Evictions.Page page =
        metadata.read(view -> view.evictions().temporaryNames(lastNameSeen, now, NAME_SEARCH));
    lastNameSeen = page.last();
    return evict(page.deletions(), Reason.NAME);
  }

  /** Returns whether there was anything to evict. */
  private boolean evict(List<Long> deletions, Reason reason) {
    if (deletions.isEmpty()) {
      return false;
    }
    inFlight = true;
    log.propose(
        new EvictVersions(deletions, /* anyKind= */ false),
        (committed, _) -> {
          inFlight = false;
          if (committed != null
              && committed.result() instanceof Applied(Counted(long count))
              && count > 0) {
            unlogged.merge(reason, count, Long::sum);
            if (reason != Reason.NAME) {
              lastReason = "most recently " + reason.text;
            }
            tasks.background(purge);
            tasks.background(this::evictBatch);
          }
        });
    return true;
  }
}
