package io.leasefs.master.gc;

import io.leasefs.common.edge.Clock;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.master.gc.EvictionPlanner.Candidate;
import io.leasefs.master.placer.RoomRequest;
import io.leasefs.master.placer.SpaceDemand;
import io.leasefs.master.state.removal.Reclaimable;
import io.leasefs.master.state.removal.Reclaimable.Cursor;
import io.leasefs.master.term.StateReads;
import io.leasefs.master.term.TermContext;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedSet;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Searches the trash for the entries that make the room which requests lack. Control loop only.
 *
 * <p>Only the requests are remembered. Their shortage is measured anew for every decision, and what
 * earlier deletions will still free is subtracted from it, so nothing is evicted twice or after a
 * shortage has ended. A search reads one page of the trash at a time.
 */
final class SpaceEvictor implements SpaceDemand {
  private static final RoomRequest HEADROOM = new RoomRequest.Headroom();
  private static final int BATCH = 1_000;

  /** Further requests are taken up when they are repeated. Repairs may use a quarter. */
  private static final int MAX_DEMANDS = 64;

  /** A writer that still waits asks again within this time. */
  private static final long WRITER_NANOS = 3_000_000_000L;

  /** A repair asks again only when a server changes, so its request must last for some rounds. */
  private static final long REPAIR_NANOS = 30_000_000_000L;

  /** A search that has found nothing is repeated after this time for each page that it has read. */
  private static final long PAGE_PAUSE_NANOS = 100_000_000;

  /** By this factor a round evicts more entries than the last, if that has freed little. */
  private static final int GROWTH = 4;

  private enum Result {
    /** The shortage is over, or earlier deletions will end it. */
    COVERED,
    FOUND,
    UNFINISHED,
    /** The trash has too little in the right places. */
    NOT_ENOUGH
  }

  /** A request whose shortage has not been seen to end. */
  private static final class Demand {
    final RoomRequest request;
    boolean hasWriter;
    long expiresNanos;
    long nextSearchNanos = Long.MIN_VALUE;

    /** The last search, if it has found too little and nothing has been purged since. */
    @Nullable Search failed;

    int lastRoundEntries;
    long lastRoundGapBytes;

    Demand(RoomRequest request) {
      this.request = request;
    }

    /** Replicas with holes or shared blocks free less than their length. */
    int minEntries(Shortage shortage) {
      return shortage.smallestGapBytes() > lastRoundGapBytes / 2
          ? Math.min(BATCH, GROWTH * lastRoundEntries)
          : 0;
    }
  }

  private final Clock clock;
  private final StateReads metadata;
  private final ShortageMeter meter;
  private final ComingSpace coming;
  private final BooleanSupplier isPurging;
  private final Runnable wake;
  private final Map<RoomRequest, Demand> demands = new LinkedHashMap<>();
  private final SequencedSet<Demand> due = new LinkedHashSet<>();
  private @Nullable Search search;

  /**
   * @param isPurging whether chunks are leaving the log that {@code coming} cannot count yet
   * @param wake makes the owner call {@link #next} soon
   */
  SpaceEvictor(
      TermContext context,
      ShortageMeter meter,
      ComingSpace coming,
      BooleanSupplier isPurging,
      Runnable wake) {
    this.clock = context.clock();
    this.metadata = context.metadata();
    this.meter = meter;
    this.coming = coming;
    this.isPurging = isPurging;
    this.wake = wake;
  }

  @Override
  public boolean await(RoomRequest request) {
    Shortage shortage = meter.measure(request);
    if (shortage.isOver() || shortage.gaps().size() < shortage.servers()) {
      return false; // Something other than space is missing.
    }
    Demand demand = note(request, WRITER_NANOS, MAX_DEMANDS);
    demand.hasWriter = true;
    if (isPurging.getAsBoolean()) {
      return true;
    }
    return switch (new Search(demand, Cursor.START).advance()) {
      case COVERED, FOUND -> true;
      case UNFINISHED -> demand.failed == null || demand.failed.mayBeOutdated();
      case NOT_ENOUGH -> false;
    };
  }

  @Override
  public void repairNeeds(RoomRequest request) {
    if (expendableBytes() > 0) {
      note(request, REPAIR_NANOS, MAX_DEMANDS / 4);
    }
  }

  /** The length of the expendable entries, or 0 if they have been found to free no more room. */
  long usefulBytes() {
    Demand headroom = demands.get(HEADROOM);
    return headroom == null || headroom.failed == null ? expendableBytes() : 0;
  }

  private Demand note(RoomRequest request, long lifeNanos, int maxDemands) {
    Demand demand = demands.get(request);
    if (demand == null) {
      demand = new Demand(request);
      if (demands.size() < maxDemands) {
        demands.put(request, demand);
        due.add(demand);
        wake.run();
      }
    }
    demand.expiresNanos = clock.nanos() + lifeNanos;
    return demand;
  }

  /** Called once a second, before {@link #next}. */
  void tick(long now) {
    coming.update();
    demands.values().removeIf(demand -> demand.expiresNanos < now);
    if (expendableBytes() > 0 && !meter.measure(HEADROOM).isOver()) {
      demands.computeIfAbsent(HEADROOM, Demand::new).expiresNanos = now + WRITER_NANOS;
    }
    due.retainAll(demands.values());
    demands.values().stream().filter(demand -> demand.nextSearchNanos <= now).forEach(due::add);
  }

  /** A purge may have left chunks to the trash alone, so a writer's search can succeed now. */
  void purgeEnded() {
    for (Demand demand : demands.values()) {
      if (demand.failed != null && demand.hasWriter) {
        demand.failed = null;
        due.add(demand);
      }
    }
    if (search != null || !due.isEmpty()) {
      wake.run();
    }
  }

  /** Continues the searches by one page. Returns the entries that the caller has to evict. */
  List<Long> next() {
    if ((search == null && due.isEmpty()) || isPurging.getAsBoolean()) {
      return List.of();
    }
    Search current = search != null ? search : new Search(due.removeFirst(), Cursor.START);
    search = null;
    Result result = demands.containsValue(current.demand) ? current.advance() : Result.COVERED;
    List<Long> deletions =
        switch (result) {
          case COVERED -> covered(current);
          case FOUND -> found(current);
          case UNFINISHED -> {
            search = current;
            yield List.of();
          }
          case NOT_ENOUGH -> notEnough(current);
        };
    if (search != null || !due.isEmpty()) {
      wake.run();
    }
    return deletions;
  }

  private List<Long> covered(Search ended) {
    ended.demand.failed = null;
    if (ended.shortage.isOver()) {
      demands.remove(ended.demand.request, ended.demand);
    }
    return List.of();
  }

  private List<Long> found(Search ended) {
    Demand demand = ended.demand;
    List<Long> deletions = ended.planner.plan();
    demand.failed = null;
    if (!ended.planner.canEndWith(0)) {
      search = new Search(demand, ended.cursor == null ? Cursor.START : ended.cursor);
    } else if (!demand.request.equals(HEADROOM)) {
      demand.lastRoundEntries = deletions.size();
      demand.lastRoundGapBytes = ended.shortage.smallestGapBytes();
    }
    return deletions;
  }

  /** Entries that cannot end a shortage stay in the trash. */
  private List<Long> notEnough(Search ended) {
    if (!ended.isFromStart) {
      due.add(ended.demand);
      return List.of();
    }
    ended.demand.failed = ended;
    ended.demand.nextSearchNanos = clock.nanos() + ended.pages * PAGE_PAUSE_NANOS;
    return List.of();
  }

  private long expendableBytes() {
    return metadata.read(view -> view.evictions().expendableBytes());
  }

  /** One pass over the trash, which ends when it has enough for the request or for a batch. */
  private final class Search {
    final Demand demand;
    final boolean isFromStart;
    final long expendableBytesAtStart = expendableBytes();
    final List<Candidate> useful = new ArrayList<>();

    /** The first chunk of each useful candidate. */
    final Set<ChunkHandle> counted = new HashSet<>();

    Shortage shortage = Shortage.NONE;
    EvictionPlanner planner = new EvictionPlanner(shortage, _ -> 0, 0);
    @Nullable Cursor cursor;
    int pages;

    Search(Demand demand, Cursor from) {
      this.demand = demand;
      this.cursor = from;
      this.isFromStart = from.equals(Cursor.START);
    }

    Result advance() {
      shortage = meter.measure(demand.request);
      if (shortage.isOver()) {
        return Result.COVERED;
      }
      planner = new EvictionPlanner(shortage, coming.measure(), demand.minEntries(shortage));
      if (planner.isCovered()) {
        return Result.COVERED;
      }
      if (!planner.canEndWith(expendableBytes())) {
        return Result.NOT_ENOUGH;
      }
      useful.forEach(planner::offer);
      readPage();
      if (hasBatch() || (cursor == null && planner.canEndWith(0))) {
        return Result.FOUND;
      }
      return cursor == null ? Result.NOT_ENOUGH : Result.UNFINISHED;
    }

    private boolean hasBatch() {
      return planner.hasEnough() || planner.usefulEntries() >= BATCH;
    }

    private void readPage() {
      Cursor from = cursor;
      if (from == null) {
        return;
      }
      pages++;
      Reclaimable.Page page =
          metadata.read(view -> view.evictions().reclaimable().byEviction(from));
      for (Reclaimable.Group group : page.groups()) {
        if (hasBatch()) {
          return; // The next search reads the rest of this page.
        }
        ChunkHandle first = group.chunks().getFirst().handle();
        var candidate = new Candidate(group.deletions(), coming.bytesByDisk(group.chunks()));
        if (!counted.contains(first) && planner.offer(candidate)) {
          counted.add(first);
          useful.add(candidate);
        }
      }
      cursor = page.next();
    }

    /** Whether enough has entered the trash since to make up for what this search has missed. */
    boolean mayBeOutdated() {
      return planner.canEndWith(expendableBytes() - expendableBytesAtStart);
    }
  }
}
