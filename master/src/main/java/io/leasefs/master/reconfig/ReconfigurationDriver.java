package io.leasefs.master.reconfig;

import com.google.common.collect.HashMultimap;
import com.google.common.collect.SetMultimap;
import io.leasefs.common.api.Heartbeat.ReplicaReport;
import io.leasefs.common.api.Heartbeat.ReplicaState;
import io.leasefs.common.api.Heartbeat.SealAnswer;
import io.leasefs.common.api.Heartbeat.VersionStarted;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.EventKind;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ReplicaId;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.cluster.ChunksByServer;
import io.leasefs.master.cluster.ReplicaMap;
import io.leasefs.master.lease.Deadlines;
import io.leasefs.master.lease.Reconfiguration;
import io.leasefs.master.lease.Reconfiguration.Plan;
import io.leasefs.master.lease.Reconfiguration.Settings;
import io.leasefs.master.lease.Reconfiguration.Waiting;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.Operation.AbandonReconfiguration;
import io.leasefs.master.log.Operation.ReconfigurationReason;
import io.leasefs.master.log.Operation.RecoverReconfiguration;
import io.leasefs.master.log.Operation.SealChunk;
import io.leasefs.master.restore.RestoredChunks;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.chunk.ChunkEntry.Learner;
import io.leasefs.master.state.chunk.ChunkEntry.Pending;
import io.leasefs.master.state.inode.FileEntry;
import io.leasefs.master.term.Backlog;
import io.leasefs.master.term.ChunkProposals;
import io.leasefs.master.term.ControlSettings;
import io.leasefs.master.term.Outbox;
import io.leasefs.master.term.ServerView;
import io.leasefs.master.term.StateReads;
import io.leasefs.master.term.TermContext;
import io.leasefs.server.events.EventSink;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Drives pending reconfigurations: feeds replies to each {@link Reconfiguration} and executes its
 * plan.
 */
public final class ReconfigurationDriver {
  private static final Logger logger = LoggerFactory.getLogger(ReconfigurationDriver.class);

  private static final long UNAVAILABLE_NANOS = 1_000_000_000;

  private final Map<ChunkHandle, Reconfiguration> moving = new TreeMap<>();
  private final Map<ChunkHandle, Waiting> waiting = new HashMap<>();

  /** When each reconfiguration that waits without a deadline began to do so. */
  private final Map<ChunkHandle, Long> blockedSince = new HashMap<>();

  /** Learners too far behind the last recovery source's journal; they must be copied again. */
  private final SetMultimap<ChunkHandle, Member> leftBehind = HashMultimap.create();

  /** Chunks whose unavailability has been recorded as an event. */
  private final Set<ChunkHandle> unavailable = new HashSet<>();

  private final ChunksByServer involved = new ChunksByServer();
  private final Backlog<ChunkHandle> checks;

  /** When each waiting reconfiguration must be planned again, if it has such a time. */
  private final Deadlines<ChunkHandle> deadlines = new Deadlines<>();

  private final ReconfigurationSlots slots;
  private final FailedLinks links = new FailedLinks();
  private final AwaitedServers awaited;
  private final Clock clock;
  private final StateReads metadata;
  private final EventSink events;
  private final ServerView servers;
  private final ReplicaMap replicas;
  private final Outbox outbox;
  private final ChunkProposals proposals;
  private final SealTracker seals;
  private final FenceTable fences;
  private final RestoredChunks restored;

  ReconfigurationDriver(
      TermContext context,
      Outbox outbox,
      ChunkProposals proposals,
      SealTracker seals,
      ReconfigurationSlots slots,
      FenceTable fences,
      RestoredChunks restored) {
    this.clock = context.clock();
    this.metadata = context.metadata();
    this.events = context.events();
    this.servers = context.servers();
    this.replicas = context.replicas();
    this.outbox = outbox;
    this.proposals = proposals;
    this.seals = seals;
    this.slots = slots;
    this.fences = fences;
    this.restored = restored;
    this.checks = new Backlog<>(clock, context.tasks()::urgent, this::check);
    this.awaited = new AwaitedServers(servers);
  }

  public AwaitedServers awaitedServers() {
    return awaited;
  }

  public void sealAnswered(ServerId server, long incarnation, SealAnswer answer) {
    Reconfiguration reconfiguration = moving.get(answer.chunk());
    ChunkEntry entry = metadata.chunk(answer.chunk());
    if (entry == null || entry.pending().isEmpty()) {
      return;
    }
    if (reconfiguration != null
        && reconfiguration.replies().sealed(server, incarnation, restored.screen(entry, answer))) {
      slots.advanced();
      step(entry);
      return;
    }
    if (answer.promised() > entry.lastVersion()) {
      logger.warn(
          "replica promised a version that is not in the log chunk={} server={} promised={} last={}",
          answer.chunk(),
          server,
          answer.promised(),
          entry.lastVersion());
    }
  }

  public void versionStarted(ServerId server, long incarnation, VersionStarted start) {
    Reconfiguration reconfiguration = moving.get(start.chunk());
    if (reconfiguration != null && reconfiguration.replies().started(server, incarnation, start)) {
      slots.advanced();
      links.worked(start.chunk(), start.seed(), server);
      ChunkEntry entry = metadata.chunk(start.chunk());
      if (entry != null) {
        step(entry);
      }
    }
  }

  /** Records that one replica cannot reach another, for the chunk's next chains. */
  void linkFailed(ChunkHandle chunk, ServerId from, ServerId to) {
    links.failed(chunk, from, to, clock.nanos());
  }

  /** Tells a reconfiguration that a replica has failed, or has recovered from a full disk. */
  public void reported(ServerId server, ReplicaReport report) {
    Reconfiguration reconfiguration = moving.get(report.spec().handle());
    if (reconfiguration == null) {
      return;
    }
    ChunkEntry entry = metadata.chunk(report.spec().handle());
    if (report.state() == ReplicaState.DAMAGED) {
      reconfiguration.replies().damaged(server);
    } else if (entry != null
        && !restored.isLostVersion(entry, report.accepted())
        && reconfiguration.replies().repaired(server, report.replica())) {
      step(entry);
    }
  }

  /** Replans the reconfigurations that involve a server whose session or connection changed. */
  public void serverChanged(ServerId server) {
    checks.addAll(involved.at(server));
  }

  /** Starts or finishes tracking, according to the chunk's pending reconfiguration in the log. */
  void syncMoving(ChunkEntry entry) {
    ChunkHandle chunk = entry.handle();
    Reconfiguration reconfiguration = moving.get(chunk);
    if (entry.pending().isEmpty()) {
      if (reconfiguration != null) {
        stopTracking(chunk);
        rememberLeftBehind(entry, reconfiguration);
        outbox.replace(chunk, Outbox.Slot.RECONFIGURE, Map.of());
        finished(entry, reconfiguration);
      }
      return;
    }
    List<Member> participants = new ArrayList<>(entry.active().members());
    entry.learners().forEach(learner -> participants.add(learner.member()));
    involved.put(chunk, participants);
    long version = entry.pending().get().version();
    if (reconfiguration == null || reconfiguration.version() != version) {
      long now = clock.nanos();
      moving.put(
          chunk,
          reconfiguration == null
              ? new Reconfiguration(version, Set.of(), now)
              : new Reconfiguration(version, reconfiguration, now));
      setWaiting(chunk, Optional.empty(), now);
      events.record(
          EventKind.CHANGE_BEGUN,
          Optional.empty(),
          Optional.of(chunk),
          version,
          describeReconfiguration(entry, now));
    }
  }

  /** The reason, and the state of the primary, from which the start of an outage is derived. */
  private Map<String, String> describeReconfiguration(ChunkEntry entry, long now) {
    Map<String, String> fields = new HashMap<>();
    fields.put("reason", entry.pending().orElseThrow().reason().name());
    entry
        .lease()
        .map(lease -> servers.find(lease.server()))
        .ifPresent(primary ->
            fields.putAll(
                servers.status(primary).isResponsive()
                    ? Map.of("primaryReachable", "true")
                    : primary.silence(now)));
    return fields;
  }

  private void rememberLeftBehind(ChunkEntry entry, Reconfiguration reconfiguration) {
    for (Learner learner : entry.learners()) {
      if (reconfiguration.needsCopy(learner.member())) {
        leftBehind.put(entry.handle(), learner.member());
      }
    }
  }

  private void finished(ChunkEntry entry, Reconfiguration reconfiguration) {
    ChunkHandle chunk = entry.handle();
    fences.reconfigurationEnded(chunk, entry.active().version() == reconfiguration.version());
    if (entry.active().version() != reconfiguration.version()) {
      return;
    }

    long took = clock.nanos() - reconfiguration.begunNanos();
    long serial = entry.active().firstSerial();
    if (entry.seal().isPresent()) {

      serial = Math.max(serial, entry.seal().get().serial());
      events.record(
          EventKind.CHUNK_SEALED,
          Optional.empty(),
          Optional.of(chunk),
          reconfiguration.version(),
          Map.of(
              "lengthBytes",
              Long.toString(entry.seal().get().lengthBytes()),
              "tookNanos",
              Long.toString(took)));
    } else {
      events.record(
          EventKind.CHANGE_ACTIVATED,
          entry.active().primary(),
          Optional.of(chunk),
          reconfiguration.version(),
          Map.of(
              "tookNanos",
              Long.toString(took),
              "members",
              entry.active().members().stream()
                  .map(member -> member.server().name())
                  .reduce((a, b) -> a + " " + b)
                  .orElse("")));
    }
    for (Member member : entry.active().members()) {
      seals.settle(entry, member.server(), serial);
    }
  }

  /** Plans the next step of the chunk's reconfiguration and executes it. */
  void step(ChunkEntry entry) {
    executePlan(entry);
    releaseIdleSlots(entry.handle());
  }

  /** Lets other chunks have this one's slots, unless its servers are working on it. */
  void releaseIdleSlots(ChunkHandle chunk) {
    if (!proposals.isInFlight(chunk) && !isActive(chunk)) {
      slots.release(chunk);
    }
  }

  private void executePlan(ChunkEntry entry) {
    ChunkHandle chunk = entry.handle();
    Reconfiguration reconfiguration = moving.get(chunk);
    if (reconfiguration == null || entry.pending().isEmpty() || proposals.isInFlight(chunk)) {
      return;
    }
    if (entry.pending().get().version() != reconfiguration.version()) {
      return;
    }
    reconfiguration.avoid(links.of(chunk));
    reconfiguration.giveUp(awaited::isGivenUp);
    Settings settings = settings(entry);
    long now = clock.nanos();
    Plan plan = reconfiguration.plan(entry, servers, settings, now);
    awaited.set(chunk, plan.search().awaitedDead());
    outbox.replace(chunk, Outbox.Slot.RECONFIGURE, plan.commands());
    deadlines.remove(chunk);
    setWaiting(chunk, plan.waiting(), now);
    if (proposals.isPaused(chunk)) {
      return;
    }
    if (entry.isSealed() && metadata.isDeleted(entry)) {
      // The log rejects every further step towards reopening a deleted file.
      proposals.propose(
          chunk, new AbandonReconfiguration(chunk, reconfiguration.version()), () -> {});
    } else if (plan.search().seed().isEmpty() && onlyDelaysDrains(entry)) {
      proposals.propose(chunk, sealWithoutReplicas(entry), () -> {});
    } else if (plan.proposal().isPresent()) {
      Operation operation = withWallTime(plan.proposal().get());
      if (!(operation instanceof SealChunk seal && restored.adoptShorterSeal(entry, seal.seal()))) {
        proposals.propose(chunk, operation, () -> recovering(operation));
      }
    }
  }

  private void setWaiting(ChunkHandle chunk, Optional<Waiting> wait, long now) {
    wait.ifPresentOrElse(on -> waiting.put(chunk, on), () -> waiting.remove(chunk));
    if (wait.isPresent() && wait.get().untilNanos() == Long.MAX_VALUE) {
      blockedSince.putIfAbsent(chunk, now);
    } else {
      blockedSince.remove(chunk);
      wait.ifPresent(on -> deadlines.set(chunk, on.untilNanos()));
    }
  }

  /**
   * Whether the chunk belongs to a deleted file, and all its members are on draining servers that
   * are dead or have lost it. No member can seal it, so it would keep them from being removed.
   */
  private boolean onlyDelaysDrains(ChunkEntry entry) {
    for (Member member : entry.active().members()) {
      if (!servers.status(member.server()).isDraining()
          || (servers.session(member.server()).isPresent() && !lacks(entry.handle(), member))) {
        return false;
      }
    }
    return entry.lease().isEmpty() && metadata.isDeleted(entry);
  }

  /** Lets the chunk be purged. No replica has this seal, so until then reads of the chunk fail. */
  private SealChunk sealWithoutReplicas(ChunkEntry entry) {
    long length = entry.fixedLength().orElse(entry.spec().capacityBytes());
    ChunkSeal seal = new ChunkSeal(entry.active().firstSerial() + 1, length, 0);
    return new SealChunk(
        entry.handle(), entry.active().version(), seal, List.of(), 0, 1, clock.wallMillis());
  }

  private void recovering(Operation operation) {
    if (operation instanceof RecoverReconfiguration recover) {
      events.record(
          EventKind.CHANGE_RECOVERING,
          recover.seed().server(),
          recover.chunk(),
          recover.version(),
          Map.of("targets", Integer.toString(recover.targets().size())));
    }
  }

  private Operation withWallTime(Operation operation) {
    return operation instanceof SealChunk seal
        ? new SealChunk(
            seal.chunk(),
            seal.version(),
            seal.seal(),
            seal.members(),
            seal.firstSerial(),
            seal.minReplicas(),
            clock.wallMillis())
        : operation;
  }

  /** Steps the reconfigurations that are due. */
  void tick(long now) {
    links.expire(now);
    checks.poll(moving.keySet()); // An awaited server may have become suspect, which is no event.
    List<ChunkHandle> due = new ArrayList<>();
    while (deadlines.hasDue(now)) {
      due.add(deadlines.removeFirst());
    }
    checks.addAll(due);
  }

  long nextDeadline() {
    return deadlines.next();
  }

  private void check(ChunkHandle chunk) {
    ChunkEntry entry = metadata.chunk(chunk);
    if (entry == null) {
      forget(chunk);
      return;
    }
    step(entry);
    Waiting on = waiting.get(chunk);
    if (on != null) {
      noteUnavailable(chunk, on, clock.nanos());
      if (lacksMember(entry)) {
        abandonReopening(entry);
      }
    }
  }

  /** Whether a member has reported that its replica is missing or damaged. */
  private boolean lacksMember(ChunkEntry entry) {
    Reconfiguration reconfiguration = moving.get(entry.handle());
    return reconfiguration != null
        && entry.active().members().stream()
            .anyMatch(member ->
                reconfiguration.lacks(member, servers) && !reconfiguration.needsCopy(member));
  }

  /** Time that working replicas needed to catch up does not count, however slow they were. */
  private void noteUnavailable(ChunkHandle chunk, Waiting on, long now) {
    Reconfiguration reconfiguration = moving.get(chunk);
    if (reconfiguration != null
        && now - blockedSince.getOrDefault(chunk, now) >= UNAVAILABLE_NANOS
        && unavailable.add(chunk)) {
      events.record(
          EventKind.CHUNK_UNAVAILABLE,
          on.whom(),
          Optional.of(chunk),
          reconfiguration.version(),
          Map.of("waitsFor", on.what()));
    }
  }

  /**
   * Abandons the chunk's reopening if it is stuck, for the sake of a repair that needs the chunk at
   * rest. Replicas may have started earlier attempts, but none was activated, so they still hold
   * the seal.
   *
   * <p>A reopening is stuck if it has found no seed within a second. Repair needs it abandoned if a
   * member's replica is missing or damaged, or if no copy is under way and an orphan has the logged
   * seal.
   */
  public void abandonReopening(ChunkEntry entry) {
    Waiting on = waiting.get(entry.handle());
    Reconfiguration reconfiguration = moving.get(entry.handle());
    Pending pending = entry.pending().orElse(null);
    if (reconfiguration != null
        && pending != null
        && pending.version() == reconfiguration.version()
        && pending.reason() == ReconfigurationReason.REOPEN
        && pending.seed().isEmpty()
        && on != null
        && on.untilNanos() == Long.MAX_VALUE
        && clock.nanos() - reconfiguration.begunNanos() >= UNAVAILABLE_NANOS
        && !proposals.isPaused(entry.handle())) {
      logger.info(
          "reopening abandoned chunk={} version={} why=\"waits for {}\"",
          entry.handle(),
          reconfiguration.version(),
          on.what());
      proposals.propose(
          entry.handle(),
          new AbandonReconfiguration(entry.handle(), reconfiguration.version()),
          () -> {});
    }
  }

  void forgetLearners(ChunkHandle chunk) {
    leftBehind.removeAll(chunk);
  }

  void forget(ChunkHandle chunk) {
    stopTracking(chunk);
    leftBehind.removeAll(chunk);
    slots.release(chunk);
  }

  private void stopTracking(ChunkHandle chunk) {
    moving.remove(chunk);
    waiting.remove(chunk);
    blockedSince.remove(chunk);
    deadlines.remove(chunk);
    involved.remove(chunk);
    unavailable.remove(chunk);
    awaited.set(chunk, List.of());
  }

  int count() {
    return moving.size();
  }

  public Optional<Reconfiguration> moving(ChunkHandle chunk) {
    return Optional.ofNullable(moving.get(chunk));
  }

  public Optional<Waiting> waiting(ChunkHandle chunk) {
    return Optional.ofNullable(waiting.get(chunk));
  }

  /**
   * Whether the chunk has a reconfiguration that waits for neither a missing replica nor a lease's
   * end.
   */
  boolean isActive(ChunkHandle chunk) {
    Reconfiguration reconfiguration = moving.get(chunk);
    Waiting on = waiting.get(chunk);
    return reconfiguration != null
        && (on == null
            || on.untilNanos() != Long.MAX_VALUE
            || reconfiguration.search().expectsPromises());
  }

  /** Whether the reconfiguration has a recovery source, but too few replicas can join it. */
  public boolean lacksReplicas(ChunkEntry entry) {
    return moving(entry.handle()).filter(one -> one.search().lacksReplicas()).isPresent();
  }

  /** Whether an open chunk has waited in vain for a replica with all its committed data. */
  public boolean lacksSource(ChunkEntry entry) {
    return unavailable.contains(entry.handle())
        && !entry.isSealed()
        && moving(entry.handle()).filter(one -> one.search().seed().isEmpty()).isPresent();
  }

  /** The cause and the remedy, if the chunk waits for a dead server that may have more writes. */
  public Optional<String> deadServerWait(ChunkHandle chunk) {
    return waiting(chunk).filter(_ -> awaited.blocks(chunk)).map(on -> "waiting for " + on.what());
  }

  /** Whether the pending reconfiguration has found that the member has no usable replica. */
  public boolean lacks(ChunkHandle chunk, Member member) {
    Reconfiguration reconfiguration = moving.get(chunk);
    return reconfiguration != null && reconfiguration.lacks(member, servers);
  }

  /** Whether the member has told the pending reconfiguration that it lacks committed records. */
  public boolean lacksLoggedRecords(ChunkEntry entry, Member member) {
    return moving(entry.handle())
        .flatMap(reconfiguration -> reconfiguration.answerOf(member.server()))
        .filter(answer -> answer.replica().equals(member.replica()))
        .filter(answer -> answer.lastSerial() < entry.committedSerial())
        .isPresent();
  }

  /** Whether the member's replica is useless to the pending reconfiguration. */
  public boolean isLost(ChunkHandle chunk, Member member) {
    Reconfiguration reconfiguration = moving.get(chunk);
    return reconfiguration != null && reconfiguration.isLost(member, servers);
  }

  /** Whether the replica cannot be caught up from a journal and must be copied again. */
  public boolean needsCopy(ChunkHandle chunk, Member member) {
    Reconfiguration reconfiguration = moving.get(chunk);
    return (reconfiguration != null && reconfiguration.needsCopy(member))
        || leftBehind.containsEntry(chunk, member);
  }

  /**
   * The member with all acknowledged data, if the reconfiguration is waiting for more replicas and
   * has not logged a recovery source yet.
   */
  public Optional<Member> loneSeed(ChunkEntry entry) {
    Reconfiguration reconfiguration = moving.get(entry.handle());
    return reconfiguration != null
            && entry.pending().isPresent()
            && entry.pending().get().version() == reconfiguration.version()
            && entry.pending().get().seed().isEmpty()
        ? reconfiguration.search().loneSeed().flatMap(entry.active()::memberAt)
        : Optional.empty();
  }

  /** Whether enough members seem available. One that has not reported yet counts. */
  public boolean canBeReopened(ChunkEntry entry) {
    int available = 0;
    for (Member member : entry.active().members()) {
      boolean bad =
          replicas
              .find(entry.handle(), member.server())
              .map(report ->
                  !report.replica().equals(member.replica())
                      || report.state() == ReplicaState.DAMAGED)
              .orElseGet(() -> restored.isRestored(entry) && hasReported(member.server()));
      if (!bad && servers.status(member.server()).isResponsive()) {
        available++;
      }
    }
    return available >= settings(entry).minReplicas();
  }

  private boolean hasReported(ServerId server) {
    var known = servers.find(server);
    return known != null && known.reportedInFull();
  }

  /** The replica counts, fence and caught-up learners for a reconfiguration of this chunk. */
  public Settings settings(ChunkEntry entry) {
    Optional<FileEntry> file = metadata.file(entry);
    int goal = file.map(FileEntry::replication).orElse(1);
    long floor = file.map(FileEntry::fenceFloor).orElse(0L);
    Set<ReplicaId> caughtUp = new TreeSet<>();
    for (Learner learner : entry.learners()) {
      if (isCaughtUp(entry, learner)) {
        caughtUp.add(learner.member().replica());
      }
    }
    return new Settings(
        isSealedForPurge(entry, file) ? 1 : ControlSettings.minReplicas(goal),
        goal,
        floor,
        caughtUp);
  }

  /** A deleted file's chunk is sealed only to be purged, so one replica suffices. */
  private static boolean isSealedForPurge(ChunkEntry entry, Optional<FileEntry> file) {
    return file.filter(deleted -> deleted.place() == FileEntry.Place.DELETING).isPresent()
        && entry.pending().filter(Pending::seal).isPresent();
  }

  /** A learner reports only when it is close to its source; recovery supplies the rest. */
  private boolean isCaughtUp(ChunkEntry entry, Learner learner) {
    Optional<ReplicaReport> report = replicas.find(entry.handle(), learner.member().server());
    return report.isPresent()
        && report.get().state() != ReplicaState.DAMAGED
        && report.get().replica().equals(learner.member().replica())
        && !needsCopy(entry.handle(), learner.member())
        && servers.status(learner.member().server()).isResponsive();
  }
}
