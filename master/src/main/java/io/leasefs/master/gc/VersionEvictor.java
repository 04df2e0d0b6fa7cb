package io.leasefs.master.gc;

import com.google.common.base.Ascii;
import com.google.common.math.LongMath;
import io.leasefs.common.api.Problem;
import io.leasefs.common.edge.Clock;
import io.leasefs.master.cluster.ServerRegistry.Server;
import io.leasefs.master.cluster.ServerStatus;
import io.leasefs.master.log.Operation.EvictVersions;
import io.leasefs.master.log.OperationResult.Applied;
import io.leasefs.master.log.OperationResult.Counted;
import io.leasefs.master.placement.SpaceReserve;
import io.leasefs.master.placer.SpaceDemand;
import io.leasefs.master.state.removal.Evictions;
import io.leasefs.master.term.ControlSettings;
import io.leasefs.master.term.Heap;
import io.leasefs.master.term.Proposer;
import io.leasefs.master.term.ServerView;
import io.leasefs.master.term.StateReads;
import io.leasefs.master.term.TermContext;
import io.leasefs.master.term.TermTasks;
import java.time.Instant;
import java.util.List;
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

  /** A server is low on space with less than this fraction of its capacity free. */
  private static final int FREE_FRACTION = 20;

  /** It is also low on space without room for this many chunks. */
  private static final int FREE_CHUNKS = 2;

  /** The time for purging a batch, deleting its replicas and reporting the free space. */
  private static final long SETTLE_NANOS = 5_000_000_000L;

  /** Purging waits for open files, so the time above starts at most this long after an eviction. */
  private static final long MAX_PURGE_NANOS = 10_000_000_000L;

  /** By this factor a round evicts more than the last one, if writers are still waiting. */
  private static final int GROWTH = 4;

  /** After this time without an eviction for space, the rounds start small again. */
  private static final long ROUNDS_END_NANOS = 20_000_000_000L;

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

  private final ControlSettings settings;
  private final Clock clock;
  private final StateReads metadata;
  private final Proposer log;
  private final TermTasks tasks;
  private final ServerView servers;
  private final Heap heap;
  private final SpaceDemand demand;
  private final Runnable purge;
  private boolean inFlight;

  /** What is left to evict of the shortage that was last measured. */
  private long shortageBytes;

  private long lastRoundBytes;
  private long evictedNanos;
  private long lastNameSeen;

  /** The log has no reasons, so a new leader can only name the possible ones. */
  private String lastReason = "for lack of quota, disk space or master heap; add some to keep more";

  /** Runs {@code purge} after each eviction. */
  VersionEvictor(TermContext context, Proposer log, Heap heap, SpaceDemand demand, Runnable purge) {
    this.settings = context.settings();
    this.clock = context.clock();
    this.metadata = context.metadata();
    this.log = log;
    this.tasks = context.tasks();
    this.servers = context.servers();
    this.purge = purge;
    this.heap = heap;
    this.demand = demand;
    this.evictedNanos = clock.nanos();
  }

  /** Called once a second. */
  void tick() {
    long sinceEviction = clock.nanos() - evictedNanos;
    if (demand.isBeingFreed()) {
      if (sinceEviction < MAX_PURGE_NANOS && metadata.read(view -> view.evictions().isPurging())) {
        demand.expectRoomWithin(SETTLE_NANOS);
      }
    } else if (!inFlight) {
      measureShortage(sinceEviction);
    }
    evictBatch();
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

  /**
   * Evicted files may free little, because snapshots or other names keep their data, and a writer
   * may fill the room at once. Each round therefore takes more while writers keep waiting.
   */
  private void measureShortage(long sinceEviction) {
    long wanted = demand.wantedBytes();
    shortageBytes = Math.max(shortageBytes(), wanted);
    if (sinceEviction > ROUNDS_END_NANOS) {
      lastRoundBytes = 0;
    }
    if (wanted > 0) {
      shortageBytes = Math.max(shortageBytes, LongMath.saturatedMultiply(lastRoundBytes, GROWTH));
      lastRoundBytes = shortageBytes;
    }
  }

  private void evictBatch() {
    if (!inFlight) {
      var _ = evictForQuotas() || evictForSpace() || evictForHeap() || evictNames();
    }
  }

  private boolean evictForQuotas() {
    return evict(metadata.read(view -> view.evictions().overQuota(BATCH)), Reason.QUOTA);
  }

  private boolean evictForSpace() {
    Evictions.Batch oldest = metadata.read(view -> view.evictions().oldest(shortageBytes, BATCH));
    shortageBytes -= oldest.bytes();
    if (!oldest.deletions().isEmpty()) {
      evictedNanos = clock.nanos();
      demand.expectRoomWithin(SETTLE_NANOS);
    }
    return evict(oldest.deletions(), Reason.SPACE);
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
            logger.info(
                "versions evicted from the trash count={} reason={}",
                count,
                Ascii.toLowerCase(reason.name()));
            if (reason != Reason.NAME) {
              lastReason = "most recently " + reason.text;
            }
            tasks.background(purge);
            tasks.background(this::evictBatch);
          }
        });
    return true;
  }

  /**
   * A new chunk goes to the roomiest servers, so the cluster is low on space if the fullest of them
   * is. Returns what that server lacks. Servers in maintenance count, because new chunks go to them
   * when the others are full.
   */
  private long shortageBytes() {
    List<Long> shortages =
        servers.where(ServerStatus::mayTakeReplica).stream()
            .filter(server -> server.totalBytes() > 0)
            .map(this::shortageBytes)
            .sorted()
            .limit(settings.replication())
            .toList();
    return shortages.isEmpty() ? 0 : shortages.getLast();
  }

  private long shortageBytes(Server server) {
    double load = (double) metadata.read(view -> view.bytesAt(server.id())) / server.totalBytes();
    long reserved =
        server.disks().stream()
            .mapToLong(disk -> SpaceReserve.WRITES.bytes(disk.totalBytes(), load))
            .sum();
    long wanted =
        Math.max(
            server.totalBytes() / FREE_FRACTION, reserved + FREE_CHUNKS * settings.chunkBytes());
    return Math.max(0, wanted - server.freeBytes());
  }
}
