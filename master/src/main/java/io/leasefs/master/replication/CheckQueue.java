package io.leasefs.master.replication;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.cluster.ChunkSet;
import io.leasefs.master.cluster.ReplicaMap;
import io.leasefs.master.replication.ChunkScans.Scan;
import io.leasefs.master.term.StateReads;
import io.leasefs.master.term.Term;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The chunks that are due for a check. Events add them.
 *
 * <p>A chunk that is not healthy is also <em>watched</em>. It comes up again periodically, since
 * timeouts and retries raise no event, and whenever a server on which it depends changes.
 *
 * <p>A chunk is <em>held</em> while one of its servers owes a full report. It is not checked until
 * that server has reported or died.
 *
 * <p>A new leader searches all chunks, while all servers send their reports. Checking a chunk at
 * each of its reports would cost three or four checks instead of one. The first search therefore
 * waits while very many chunks are held, and it stands in for the checks that the reports cause.
 */
public final class CheckQueue {
  private static final int RECHECKS_PER_TICK = 1_000;
  private static final int AUDITS_PER_TICK = 200;
  private static final int OPEN_AUDITS_PER_TICK = 32;
  private static final int MIN_PRUNE_VISITS = 32;
  private static final int MAX_PRUNE_VISITS = 10_000;

  /** More waiting checks than this take longer than about a second. */
  private static final int LARGE_BACKLOG = 30_000;

  /** After this time, a server that does not finish its report delays only its own chunks. */
  private static final long FIRST_SEARCH_PATIENCE_NANOS = 120_000_000_000L;

  /** A larger set would take too long to build in one task. */
  private static final int MAX_SUSPECTS = 100_000;

  /** Late, so that the audit cannot hide a missing event from tests and simulations. */
  private static final long AUDIT_DELAY_NANOS = 600_000_000_000L;

  /** Each kind of watched chunk has its own rotation, so that a backlog delays only its kind. */
  enum Watch {
    /** Open, with all its replicas, so that only an event can change it. */
    OPEN,
    /** Changing, being copied, or open and in need of repair. */
    ACTIVE,
    /** Sealed, with a member that is in a grace period or in block repair. */
    TIMED,
    /** Any other, such as one that waits for its turn to be copied. */
    DEGRADED
  }

  // These take turns, so that the many replicas of a dead server delay neither a finished copy nor
  // a chunk that has only one replica left.
  private final ChunkSet prompt = new ChunkSet();
  private final ChunkSet endangered = new ChunkSet();
  private final ChunkSet ordinary = new ChunkSet();
  private final ChunkSet scanned = new ChunkSet();
  private final List<ChunkSet> due = List.of(prompt, endangered, ordinary, scanned);
  private int turn;

  private final Map<Watch, ChunkRotation> watched = new EnumMap<>(Watch.class);
  private final ChunkSet periodic = new ChunkSet();
  private final ChunkRotation held = new ChunkRotation();

  /** Watched chunks that a change of any server can affect, such as those without a target. */
  private final ChunkRotation dependOnAll = new ChunkRotation();

  /**
   * The watched or held chunks that depend on a server, where its reported replicas may not lead to
   * them. Chunks that have become healthy are pruned later.
   */
  private final LinkedHashMap<ServerId, ChunkRotation> dependents = new LinkedHashMap<>();

  /** How many dependents the next tick visits. It grows while chunks become healthy. */
  private int pruneVisits;

  /** Scans that check every chunk that they find. */
  private final ChunkScans searches = new ChunkScans(scanned::add);

  /** Scans that skip healthy chunks. */
  private final ChunkScans rechecks = new ChunkScans(this::recheck);

  private final Map<ServerId, Scan> serverSearches = new HashMap<>();
  private final Map<ServerId, Scan> serverRechecks = new HashMap<>();
  private final List<Scan> watchedRechecks = new ArrayList<>();
  private final Scan dependOnAllRecheck = rechecks.of(dependOnAll.chunks::after);
  private final Scan fullSearch;
  private boolean inFirstSearch = true;
  private boolean patient = true;
  private ChunkHandle audit = ChunkScans.START;
  private final Term term;
  private final StateReads metadata;
  private final ReplicaMap replicas;

  public CheckQueue(Term term, StateReads metadata, ReplicaMap replicas) {
    this.term = term;
    this.metadata = metadata;
    this.replicas = replicas;
    for (Watch kind : Watch.values()) {
      ChunkRotation rotation = new ChunkRotation();
      watched.put(kind, rotation);
      watchedRechecks.add(rechecks.of(rotation.chunks::after));
    }
    fullSearch = searches.of(this::loggedAfter);
    fullSearch.start();
    replicas.onLastReplica(endangered::add);
  }

  void add(ChunkHandle chunk) {
    prompt.add(chunk);
  }

  /** Adds a chunk of which a replica has changed, and the watched members of its stripe. */
  void replicaChanged(ChunkHandle chunk) {
    if (!held.chunks.contains(chunk)) {
      boolean active =
          rotation(Watch.ACTIVE).chunks.contains(chunk)
              || rotation(Watch.OPEN).chunks.contains(chunk);
      (active ? prompt : ordinary).add(chunk);
    }
    metadata
        .stripe(chunk)
        .ifPresent(
            stripe -> stripe.members().stream().filter(this::isWatched).forEach(ordinary::add));
  }

  /** Adds every chunk of the log, a page at a time. */
  void addAll() {
    fullSearch.start();
  }

  /** Adds every chunk that the server has reported, a page at a time. */
  void addAllAt(ServerId server) {
    serverSearches.computeIfAbsent(server, _ -> searches.of(reportedBy(server))).start();
  }

  void addWatched() {
    watchedRechecks.forEach(Scan::start);
  }

  /** Adds those of the chunks that are watched or held. The caller must not use the set again. */
  void addWatched(ChunkSet chunks) {
    rechecks.of(chunks::after).start();
  }

  /** Adds the watched chunks that a change of the server's condition can affect. */
  void serverChanged(ServerId server) {
    ChunkRotation waiting = dependents.remove(server);
    if (waiting != null) {
      addWatched(waiting.chunks);
    }
    dependOnAllRecheck.start();
    if (watched.values().stream().anyMatch(rotation -> !rotation.chunks.isEmpty())) {
      serverRechecks.computeIfAbsent(server, _ -> rechecks.of(reportedBy(server))).start();
    }
  }

  void serverRemoved(ServerId server) {
    serverChanged(server);
    serverSearches.remove(server);
    serverRechecks.remove(server);
  }

  /** Suspends the checks of a chunk until {@link #serverChanged} is called for the server. */
  void hold(ChunkHandle chunk, ServerId server) {
    held.chunks.add(chunk);
    dependOn(chunk, server);
  }

  /** Some of the held chunks, and other ones on the next call. */
  List<ChunkHandle> someHeld(int limit) {
    return held.next(limit);
  }

  /** Has a watched chunk checked at the next change of a server that does not report it. */
  void dependOn(ChunkHandle chunk, ServerId server) {
    dependents.computeIfAbsent(server, _ -> new ChunkRotation()).chunks.add(chunk);
  }

  /** Has a chunk checked at a change of any server, until it is watched anew. */
  void dependOnAll(ChunkHandle chunk) {
    dependOnAll.chunks.add(chunk);
  }

  void watch(ChunkHandle chunk, Watch kind) {
    watched.forEach((each, rotation) -> rotation.chunks.set(chunk, each == kind));
    dependOnAll.chunks.remove(chunk);
  }

  /** Returns whether the chunk was watched. */
  boolean unwatch(ChunkHandle chunk) {
    dependOnAll.chunks.remove(chunk);
    for (ChunkRotation rotation : watched.values()) {
      if (rotation.chunks.remove(chunk)) {
        pruneVisits += 2;
        return true;
      }
    }
    return false;
  }

  /** Adds some watched chunks, and a few of the others as a safeguard against missed events. */
  void tick(long now) {
    patient = now - term.startNanos() < FIRST_SEARCH_PATIENCE_NANOS;
    rotation(Watch.OPEN).next(OPEN_AUDITS_PER_TICK).forEach(this::addPeriodic);
    rotation(Watch.ACTIVE).next(RECHECKS_PER_TICK).forEach(this::addPeriodic);
    rotation(Watch.TIMED).next(RECHECKS_PER_TICK).forEach(prompt::add);
    rotation(Watch.DEGRADED).next(RECHECKS_PER_TICK).forEach(ordinary::add);
    dependOnAll.next(AUDITS_PER_TICK).forEach(ordinary::add);
    if (now - term.startNanos() >= AUDIT_DELAY_NANOS) {
      List<ChunkHandle> page = loggedAfter(audit, AUDITS_PER_TICK);
      page.forEach(ordinary::add);
      audit = page.size() < AUDITS_PER_TICK ? ChunkScans.START : page.getLast();
    }
    pruneDependents();
  }

  /** Advances the scans by a page, if their last page has been checked. */
  void refill() {
    if (scanned.isEmpty()) {
      inFirstSearch &= fullSearch.isRunning();
      if (!searchWaits()) {
        searches.advance();
      }
      rechecks.advance();
    }
  }

  /** Removes the next chunk. Returns null if there is none before the next {@link #refill}. */
  @Nullable ChunkHandle poll() {
    for (int tried = 0; tried < due.size(); tried++) {
      turn = (turn + 1) % due.size();
      if (isReady(due.get(turn))) {
        ChunkHandle chunk = due.get(turn).first();
        due.forEach(chunks -> chunks.remove(chunk));
        return chunk;
      }
    }
    return null;
  }

  /** Whether {@link #refill} or {@link #poll} would make progress now. */
  boolean hasWork() {
    return due.stream().anyMatch(this::isReady)
        || rechecks.isRunning()
        || (searches.isRunning() && !searchWaits())
        || (inFirstSearch && !fullSearch.isRunning() && isFarBehind());
  }

  private boolean isReady(ChunkSet chunks) {
    return !chunks.isEmpty() && !(inFirstSearch && chunks.equals(ordinary) && isFarBehind());
  }

  private boolean searchWaits() {
    return inFirstSearch && patient && held.chunks.size() > LARGE_BACKLOG;
  }

  boolean isHeld(ChunkHandle chunk) {
    return held.chunks.contains(chunk);
  }

  /** Whether the tick queued this active chunk; true once per tick. */
  boolean takePeriodic(ChunkHandle chunk) {
    return periodic.remove(chunk);
  }

  /** Whether very many changed replicas wait for their check, as after a large server's death. */
  boolean isFarBehind() {
    return ordinary.size() > LARGE_BACKLOG;
  }

  /** Whether no check is due. Held chunks are not due. */
  boolean isEmpty() {
    return due.stream().allMatch(ChunkSet::isEmpty)
        && !searches.isRunning()
        && !rechecks.isRunning();
  }

  /** All chunks not known to be healthy; empty if a scan may find more, or they are very many. */
  Optional<ChunkSet> suspects() {
    List<ChunkSet> parts = new ArrayList<>(due);
    parts.add(held.chunks);
    watched.values().forEach(rotation -> parts.add(rotation.chunks));
    if (searches.isRunning() || parts.stream().mapToLong(ChunkSet::size).sum() > MAX_SUSPECTS) {
      return Optional.empty();
    }
    ChunkSet all = new ChunkSet();
    parts.forEach(all::addAll);
    return Optional.of(all);
  }

  private void addPeriodic(ChunkHandle chunk) {
    periodic.add(chunk);
    prompt.add(chunk);
  }

  private void recheck(ChunkHandle chunk) {
    if (held.chunks.remove(chunk) || isWatched(chunk)) {
      scanned.add(chunk);
    }
  }

  private void pruneDependents() {
    int room = Math.clamp(pruneVisits, MIN_PRUNE_VISITS, MAX_PRUNE_VISITS);
    pruneVisits = 0;
    for (int left = dependents.size(); left > 0 && room > 0; left--) {
      Map.Entry<ServerId, ChunkRotation> first = dependents.pollFirstEntry();
      ChunkRotation rotation = first.getValue();
      for (ChunkHandle chunk : rotation.next(room)) {
        room--;
        if (!isHeld(chunk) && !isWatched(chunk)) {
          rotation.chunks.remove(chunk);
          pruneVisits += 2;
        }
      }
      if (!rotation.chunks.isEmpty()) {
        dependents.put(first.getKey(), rotation);
      }
    }
  }

  private boolean isWatched(ChunkHandle chunk) {
    for (ChunkRotation rotation : watched.values()) {
      if (rotation.chunks.contains(chunk)) {
        return true;
      }
    }
    return false;
  }

  private ChunkRotation rotation(Watch kind) {
    return Objects.requireNonNull(watched.get(kind));
  }

  private ChunkScans.Source reportedBy(ServerId server) {
    return (after, limit) -> replicas.at(server, after, limit);
  }

  private List<ChunkHandle> loggedAfter(ChunkHandle after, int limit) {
    return metadata.read(view -> view.handlesAfter(after, limit));
  }
}
