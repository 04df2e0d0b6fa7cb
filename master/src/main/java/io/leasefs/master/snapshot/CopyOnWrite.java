package io.leasefs.master.snapshot;

import io.leasefs.common.api.Copies;
import io.leasefs.common.api.Erasure;
import io.leasefs.common.api.Heartbeat.Command;
import io.leasefs.common.api.Heartbeat.CopyCommand;
import io.leasefs.common.api.Heartbeat.ReplicaReport;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkOrigin;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.EventKind;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ReplicaId;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.cluster.ReplicaMap;
import io.leasefs.master.log.Operation.AbandonCopy;
import io.leasefs.master.log.Operation.Placement;
import io.leasefs.master.log.Operation.ReplaceChunk;
import io.leasefs.master.log.Operation.ReserveCopy;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.placer.ReplicaPlacer;
import io.leasefs.master.reconfig.ChunkWaiters;
import io.leasefs.master.restore.Origins;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.Truncation;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.chunk.ChunkReference;
import io.leasefs.master.state.inode.FileEntry;
import io.leasefs.master.term.ControlSettings;
import io.leasefs.master.term.Outbox;
import io.leasefs.master.term.Proposer;
import io.leasefs.master.term.ServerView;
import io.leasefs.master.term.StateReads;
import io.leasefs.master.term.Term;
import io.leasefs.master.term.TermContext;
import io.leasefs.server.events.EventSink;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * Gives a file its own copy of a shared chunk before the file changes it (protocol, section 13). A
 * hole is filled in the same way. The {@link CopyPlacer} chooses the servers. A copy that fails is
 * started again by the writer's next request, on other servers if possible. Control loop only.
 */
public final class CopyOnWrite {
  private static final int MAX_COPIES = 1024;

  /** The longest time without progress, to which time for the bytes is added. */
  private static final long TIMEOUT_NANOS = 10_000_000_000L;

  private static final long NANOS_PER_BYTE = 250;

  /** The least time that the other members get once enough have finished. */
  private static final long GRACE_NANOS = 1_000_000_000L;

  /** The same for a hole, whose missing replica costs far more to repair than to wait for. */
  private static final long HOLE_GRACE_NANOS = 3_000_000_000L;

  private static final long FAILURE_MEMORY_NANOS = 60_000_000_000L;

  /** Why the latest copy of a chunk failed, and the servers that have failed to make one. */
  private record Failure(Set<ServerId> servers, LeaseFsException reason, long nanos) {}

  private record HoleWaiter(ChunkEntry hole, long deadline, Consumer<Boolean> then) {}

  private static final class Copy {
    /** The shared chunk, as it appears in the file. */
    final ChunkEntry source;

    final ChunkOrigin origin;
    final List<Placement> places;
    final List<Member> sources;
    final int minReplicas;
    final long begunNanos;
    long progressNanos;

    /** When enough members had finished. */
    long enoughNanos = Long.MAX_VALUE;

    Copy(
        ChunkEntry source,
        Origins origins,
        List<Placement> places,
        List<Member> sources,
        int minReplicas,
        long now) {
      this.source = source;
      this.origin = origins.ofCopy(source);
      this.places = places;
      this.sources = sources;
      this.minReplicas = minReplicas;
      this.begunNanos = now;
      this.progressNanos = now;
    }

    /**
     * Whether to wait for the unfinished members. Those that are not needed delay the writer only
     * so long.
     *
     * <p>Once enough members have finished, the others get 10 s if they are making progress, and
     * otherwise 1 s, or 3 s for a hole. If the finished members took longer than that, the others
     * get as long again.
     */
    boolean waits(boolean enough, boolean progresses, long now) {
      if (progresses) {
        progressNanos = now;
      }
      if (!enough) {
        return now - progressNanos
            < TIMEOUT_NANOS + NANOS_PER_BYTE * source.loggedLength().orElse(0);
      }
      enoughNanos = Math.min(enoughNanos, now);
      long grace = source.isHole() ? HOLE_GRACE_NANOS : GRACE_NANOS;
      return now - enoughNanos
          < Math.max(progresses ? TIMEOUT_NANOS : grace, enoughNanos - begunNanos);
    }

    /** The server's own replica if it has one. Otherwise the choice varies between attempts. */
    Member sourceFor(ServerId server, ChunkHandle handle) {
      return sources.stream()
          .filter(member -> member.server().equals(server))
          .findFirst()
          .orElse(sources.get(Math.floorMod(handle.value(), sources.size())));
    }

    List<ServerId> servers() {
      return places.stream().map(Placement::server).toList();
    }
  }

  private final Set<ChunkReference> running = new HashSet<>();

  /** A hole has no entry whose changes {@link ChunkWaiters} could follow. */
  private final List<HoleWaiter> holeWaiters = new ArrayList<>();

  /** The copies that chunkservers are making, by their new handles. */
  private final Map<ChunkHandle, Copy> ordered = new TreeMap<>();

  /** By the handle of the shared chunk, oldest first. */
  private final SequencedMap<ChunkHandle, Failure> failures = new LinkedHashMap<>();

  private final CopyPlacer placer;
  private final Clock clock;
  private final Term term;
  private final StateReads metadata;
  private final Proposer log;
  private final EventSink events;
  private final ServerView servers;
  private final ReplicaMap replicas;
  private final Outbox outbox;
  private final Origins origins;
  private final ChunkWaiters waiters;

  public CopyOnWrite(
      TermContext context,
      Proposer log,
      ServerView servers,
      ReplicaMap replicas,
      Outbox outbox,
      Origins origins,
      ReplicaPlacer placer,
      ChunkWaiters waiters) {
    this.waiters = waiters;
    this.placer = new CopyPlacer(servers, replicas, placer);
    this.clock = context.clock();
    this.term = context.term();
    this.metadata = context.metadata();
    this.log = log;
    this.events = context.events();
    this.servers = servers;
    this.replicas = replicas;
    this.outbox = outbox;
    this.origins = origins;
    replicas.listen((_, chunk) -> {
      if (ordered.containsKey(chunk)) {
        context.tasks().background(() -> advance(chunk));
      }
    });
  }

  /**
   * Starts copying unless that is under way, and calls back with whether the file has its copy.
   *
   * @param source as it appears in the file that needs the copy
   */
  public void copy(ChunkEntry source, long deadline, Consumer<Boolean> then) {
    if (source.isHole()) {
      fill(source, deadline, then);
      return;
    }
    waiters.await(
        source.handle(),
        Truncation::isQuiescent,
        deadline,
        quiescent -> {
          if (quiescent && !running.contains(source.owner())) {
            start(source);
          }
          waiters.await(
              source.handle(),
              _ -> !running.contains(source.owner()),
              deadline,
              _ -> then.accept(!isInPlace(source)));
        });
  }

  private void fill(ChunkEntry hole, long deadline, Consumer<Boolean> then) {
    if (!running.contains(hole.owner())) {
      start(hole);
    }
    holeWaiters.add(
        new HoleWaiter(hole, holeWaiters.size() < MAX_COPIES ? deadline : Long.MIN_VALUE, then));
    releaseHoleWaiters();
  }

  private void releaseHoleWaiters() {
    long now = clock.nanos();
    List<HoleWaiter> due = new ArrayList<>();
    holeWaiters.removeIf(
        one -> (one.deadline <= now || !running.contains(one.hole.owner())) && due.add(one));
    due.forEach(one -> one.then.accept(!isInPlace(one.hole)));
  }

  /** Why the latest copy of the chunk failed, or that its first is slow but makes progress. */
  public Optional<LeaseFsException> failure(ChunkEntry source) {
    return running.contains(source.owner())
        ? progress(source)
        : Optional.ofNullable(failures.get(source.handle())).map(Failure::reason);
  }

  private Optional<LeaseFsException> progress(ChunkEntry source) {
    return ordered.values().stream()
        .filter(copy -> copy.source.owner().equals(source.owner()))
        .filter(copy ->
            copy.progressNanos - copy.begunNanos > GRACE_NANOS
                && !failures.containsKey(source.handle()))
        .findFirst()
        .map(copy ->
            new LeaseFsException(
                ErrorCode.TIMED_OUT,
                ErrorReason.WAITING_FOR_COPY,
                "a copy on write is in progress on " + names(copy.servers())));
  }

  /** What the writers of a shared chunk are waiting for, if anything. */
  public Optional<String> explain(ChunkHandle source) {
    return ordered.values().stream()
        .filter(copy -> copy.source.handle().equals(source))
        .findFirst()
        .map(copy -> "a writer waits for a copy on write on " + names(copy.servers()))
        .or(() ->
            Optional.ofNullable(failures.get(source))
                .map(last -> "the last copy on write failed: " + last.reason().getMessage()));
  }

  private static String names(Collection<ServerId> servers) {
    return String.join(", ", servers.stream().map(ServerId::name).toList());
  }

  /** Called once a second. */
  public void tick() {
    failures.values().removeIf(last -> clock.nanos() - last.nanos() > FAILURE_MEMORY_NANOS);
    List.copyOf(ordered.keySet()).forEach(this::advance);
    releaseHoleWaiters();
    for (ChunkHandle handle : metadata.read(StateView::reservedCopies)) {
      // An earlier leader's copy would keep its replicas for as long as the writer's session lasts.
      if (handle.value() <= term.startOrdinal()) {
        log.propose(new AbandonCopy(handle), (_, _) -> {});
      }
    }
  }

  private void start(ChunkEntry source) {
    FileEntry file = metadata.read(view -> view.file(source.spec().file())).orElse(null);
    if (file == null
        || file.openings().isEmpty()
        || file.place() == FileEntry.Place.DELETING
        || !term.serving()
        || running.size() >= MAX_COPIES) {
      return;
    }
    List<Placement> places;
    try {
      places = placer.places(source, file.replication(), failedServers(source));
    } catch (LeaseFsException tooFew) {
      noteFailure(source, Set.of(), tooFew);
      return;
    }
    Copy copy =
        new Copy(
            source,
            origins,
            places,
            placer.sources(source),
            ControlSettings.minReplicas(file.replication()),
            clock.nanos());
    running.add(source.owner());
    // There is room again, so a refusal for lack of it must not be repeated.
    failures.computeIfPresent(
        source.handle(), (_, last) -> last.reason().code() == ErrorCode.NO_SPACE ? null : last);
    log.propose(
        new ReserveCopy(file.openings().getLast().session(), copy.places),
        (committed, _) -> {
          if (committed != null
              && committed.result()
                  instanceof OperationResult.Applied(OperationResult.Reserved reserved)) {
            ordered.put(new ChunkHandle(reserved.firstChunk()), copy);
            advance(new ChunkHandle(reserved.firstChunk()));
          } else {
            end(copy);
          }
        });
  }

  private void noteFailure(ChunkEntry source, Set<ServerId> servers, LeaseFsException reason) {
    Set<ServerId> all = new TreeSet<>(servers);
    all.addAll(failedServers(source));
    failures.putLast(source.handle(), new Failure(all, reason, clock.nanos()));
    if (failures.size() > MAX_COPIES) {
      failures.pollFirstEntry();
    }
  }

  private Set<ServerId> failedServers(ChunkEntry source) {
    Failure failure = failures.get(source.handle());
    return failure == null ? Set.of() : failure.servers();
  }

  private void advance(ChunkHandle handle) {
    Copy copy = ordered.get(handle);
    if (copy == null) {
      return;
    }
    // The reservation ends with its writer's session, and the replicas are then deleted.
    if (metadata.read(view -> view.activeReservation(handle)).isEmpty()) {
      withdrawCommands(handle);
      abandon(copy, handle);
      return;
    }
    ReplicaId replica = new ReplicaId(handle.value());
    List<ServerId> stored = new ArrayList<>();
    Map<ServerId, Command> commands = new TreeMap<>();
    boolean progresses = false;
    for (Placement place : copy.places) {
      Optional<ReplicaReport> report = replicas.find(handle, place.server());
      if (!servers.status(place.server()).isResponsive()) {
        continue;
      }
      if (report.isEmpty()) {
        commands.put(place.server(), command(copy, handle, place));
        progresses |= servers.isCopying(handle, new Member(place.server(), place.disk(), replica));
      } else if (CopyPlacer.isIntact(report.get(), replica)
          && report.get().seal().equals(copy.source.seal())) {
        stored.add(place.server());
      }
    }
    long now = clock.nanos();
    boolean enough = stored.size() >= copy.minReplicas;

    if (!commands.isEmpty()
        && copy.waits(enough, progresses, now)
        && stored.size() + commands.size() >= copy.minReplicas
        && isInPlace(copy.source)
        && metadata.isImmutable(copy.source)) {
      outbox.replace(handle, Outbox.Slot.COPY, commands);
      return;
    }
    withdrawCommands(handle);
    if (enough) {
      commit(copy, handle, stored);
      return;
    }
    if (isInPlace(copy.source) && metadata.isImmutable(copy.source)) {
      Set<ServerId> failed = new TreeSet<>(copy.servers());
      stored.forEach(failed::remove);
      String what = names(failed) + " did not finish a copy of chunk " + copy.source.handle();
      noteFailure(copy.source, failed, new LeaseFsException(ErrorCode.TOO_FEW_SERVERS, what));
    }
    abandon(copy, handle);
  }

  private void withdrawCommands(ChunkHandle handle) {
    ordered.remove(handle);
    outbox.replace(handle, Outbox.Slot.COPY, Map.of());
  }

  private Command command(Copy copy, ChunkHandle handle, Placement place) {
    ChunkEntry source = copy.source;
    Member learner = new Member(place.server(), place.disk(), new ReplicaId(handle.value()));
    Optional<Erasure.Rebuild> rebuild =
        servers
            .reconstruction(source.handle())
            .filter(_ -> !placer.hasReportedSource(source, copy.sources))
            .map(member -> new Erasure.Rebuild(member, /* encodes= */ false, 0, 0));
    Member from =
        copy.sources.isEmpty() || rebuild.isPresent()
            ? learner
            : copy.sourceFor(place.server(), handle);
    ChunkSpec spec = source.spec();
    return new CopyCommand(
        new ChunkSpec(handle, spec.file(), spec.capacityBytes(), spec.durability(), copy.origin),
        learner,
        1,
        from,
        servers.address(from.server()),
        source.seal(),
        Optional.of(source.handle()),
        rebuild,
        Copies.Priority.NORMAL,
        /* partial= */ false);
  }

  private void commit(Copy copy, ChunkHandle handle, List<ServerId> stored) {
    ChunkEntry source = copy.source;
    failures.remove(source.handle());
    boolean anywhere =
        stored.stream().anyMatch(server -> source.active().memberAt(server).isEmpty());
    log.propose(
        new ReplaceChunk(
            source.spec().file(),
            source.index(),
            source.handle(),
            source.seal().orElseThrow(),
            handle,
            stored,
            anywhere),
        (committed, _) -> {
          if (committed == null || !committed.result().isApplied()) {
            abandon(copy, handle);
            return;
          }
          events.record(
              EventKind.CHUNK_COPIED,
              Optional.empty(),
              Optional.of(handle),
              1,
              Map.of(
                  "source",
                  source.handle().toString(),
                  "tookNanos",
                  Long.toString(clock.nanos() - copy.begunNanos)));
          end(copy);
        });
  }

  private void abandon(Copy copy, ChunkHandle handle) {
    log.propose(new AbandonCopy(handle), (_, _) -> end(copy));
  }

  private void end(Copy copy) {
    running.remove(copy.source.owner());
    waiters.chunkChanged(copy.source.handle());
    releaseHoleWaiters();
  }

  private boolean isInPlace(ChunkEntry source) {
    return metadata
        .read(view -> view.file(source.spec().file()))
        .map(FileEntry::chunks)
        .filter(chunks ->
            source.index() < chunks.size() && chunks.get(source.index()).equals(source.handle()))
        .isPresent();
  }
}
