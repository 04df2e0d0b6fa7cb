package io.leasefs.master.replication;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.common.api.Rebalance;
import io.leasefs.common.api.Rebalance.State;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.cluster.ReplicaMap;
import io.leasefs.master.cluster.ServerRegistry.Server;
import io.leasefs.master.cluster.ServerStatus;
import io.leasefs.master.placement.BalancePlan;
import io.leasefs.master.placement.BalancePlan.Move;
import io.leasefs.master.placement.BalancePlan.Node;
import io.leasefs.master.placement.Candidate;
import io.leasefs.master.placement.Shares;
import io.leasefs.master.placement.SpaceReserve;
import io.leasefs.master.placer.ReplicaPlacer;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.term.ServerView;
import io.leasefs.master.term.Slice;
import io.leasefs.master.term.SlicedJob;
import io.leasefs.master.term.StateReads;
import io.leasefs.master.term.TermContext;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/**
 * Runs an operator's rebalance: scans the chunks in slices and starts the moves that {@link
 * BalancePlan} chooses, at a limited rate, until the servers are balanced or a whole pass moves
 * nothing. {@link RebalanceLog} carries a run over to the next term. Control loop only.
 */
public final class Rebalancer {
  private static final int SLICE = 256;
  private static final long POLL_NANOS = 50_000_000;

  /** Measuring visits every server and move, so it serves one step for each this many servers. */
  private static final int SERVERS_PER_STEP = 32;

  /** Smaller replicas count as this much, which limits the rate of log operations. */
  private static final long MIN_CHARGE_BYTES = 16 << 10;

  private static final ChunkHandle FIRST = new ChunkHandle(0);

  private final Clock clock;
  private final StateReads metadata;
  private final SlicedJob steps;
  private final ServerView servers;
  private final ReplicaMap replicas;
  private final ReplicaPlacer placer;
  private final ReplicaHealth health;
  private final ReplicaMoves moves;
  private final BooleanSupplier mustWait;
  private final Map<ServerId, Long> initialBytes = new HashMap<>();

  private State state = State.IDLE;
  private Rebalance.Request settings = Rebalance.Request.STATUS;
  private BalancePlan plan = new BalancePlan(List.of(), 0);
  private Shares shares = new Shares(List.of());
  private ChunkHandle cursor = FIRST;
  private int stepsUntilMeasuring;
  private long minCapacityBytes = Long.MAX_VALUE;
  private boolean planIsOld;
  private boolean balanced;
  private boolean passMoved;
  private long nextMoveNanos;
  private long movedReplicas;
  private long movedBytes;

  public Rebalancer(
      TermContext context,
      ReplicaPlacer placer,
      ReplicaHealth health,
      ReplicaMoves moves,
      BooleanSupplier mustWait) {
    this.clock = context.clock();
    this.metadata = context.metadata();
    this.steps = new SlicedJob(context.tasks(), this::step);
    this.servers = context.servers();
    this.replicas = context.replicas();
    this.placer = placer;
    this.health = health;
    this.moves = moves;
    this.mustWait = mustWait;
  }

  Rebalance.Report handle(Rebalance.Request request) {
    switch (request.action()) {
      case START, DRY_RUN -> start(request);
      case STOP -> state = state.isActive() ? State.STOPPED : state;
      case STATUS -> {}
    }
    BalancePlan shown = state == State.IDLE ? measure() : plan;
    return new Rebalance.Report(
        state,
        isDryRun(),
        movedReplicas,
        movedBytes,
        state == State.IDLE ? 0 : shown.remainingBytes(),
        shown.nodes().stream()
            .map(node ->
                new Rebalance.ServerBalance(
                    node.server(),
                    node.rack(),
                    initialBytes.getOrDefault(node.server(), node.bytes()),
                    node.bytes(),
                    shown.shareBytes(node)))
            .toList(),
        running());
  }

  /** The settings of the active run, unless that is a dry run. */
  Optional<Rebalance.Settings> running() {
    return state.isActive() && !isDryRun()
        ? Optional.of(
            new Rebalance.Settings(settings.thresholdPercent(), settings.bytesPerSecond()))
        : Optional.empty();
  }

  private void start(Rebalance.Request request) {
    if (request.thresholdPercent() < 1 || request.thresholdPercent() > 99) {
      throw invalid("the threshold must be 1% to 99%, not " + request.thresholdPercent() + "%");
    }
    if (request.bytesPerSecond() < 1024) {
      throw invalid(
          "the rate must be at least 1KiB per second, not " + request.bytesPerSecond() + " bytes");
    }
    boolean moving = state.isActive() && !isDryRun();
    if (moving && request.action() == Rebalance.Action.DRY_RUN) {
      throw new LeaseFsException(
          ErrorCode.ALREADY_EXISTS,
          "a rebalance is already running",
          "see 'leasefs rebalance --status', or end it with --stop");
    }
    if (state.isActive() && request.equals(settings)) {
      return;
    }
    settings = request;
    nextMoveNanos = clock.nanos();
    cursor = FIRST;
    plan = measure();
    stepsUntilMeasuring = 0;
    if (!moving) {
      state = State.RUNNING;
      passMoved = false;
      movedReplicas = 0;
      movedBytes = 0;
      initialBytes.clear();
    }
    steps.runLater();
  }

  private void step(SlicedJob job) {
    boolean more = false;
    try {
      if (--stepsUntilMeasuring <= 0) {
        stepsUntilMeasuring = Math.ceilDiv(servers.all().size(), SERVERS_PER_STEP);
        planIsOld = true;
        List<Move> finished =
            moves.takeFinished(entry -> health.lastingMembers(entry) > health.goal(entry));
        if (!isDryRun()) {
          finished.forEach(this::count);
        }
      }
      more = state.isActive() && advance();
    } finally {
      if (state.isActive() || !moves.isEmpty()) {
        job.continueAfter(more ? 0 : POLL_NANOS);
      }
    }
  }

  /** Examines one slice; returns whether the next can follow at once. */
  private boolean advance() {
    state = mustWait.getAsBoolean() ? State.PAUSED : State.RUNNING;
    if (state == State.PAUSED || clock.nanos() < nextMoveNanos) {
      return false;
    }
    if (planIsOld) {
      refreshPlan();
    }
    List<ChunkEntry> chunks =
        balanced ? List.of() : metadata.read(view -> view.chunksAfter(cursor, SLICE));
    if (chunks.isEmpty()) {
      endPass();
      return false;
    }
    Slice slice = new Slice(clock, SLICE);
    for (int i = 0; i < chunks.size() && slice.take(); i++) {
      ChunkEntry entry = chunks.get(i);
      if (isMovable(entry) && !examine(entry)) {
        return false;
      }
      cursor = entry.handle();
    }
    return true;
  }

  private void refreshPlan() {
    if (!isDryRun() || cursor.equals(FIRST)) {
      plan = measure();
      plan.nodes().forEach(node -> initialBytes.putIfAbsent(node.server(), node.bytes()));
    }
    balanced = plan.remainingBytes() == 0;
    planIsOld = false;
  }

  private void endPass() {
    if (!moves.isEmpty()) {
      return;
    }
    if (plan.remainingBytes() == 0) {
      state = State.BALANCED;
    } else if (isDryRun() || !passMoved) {
      state = State.LIMITED;
    }
    cursor = FIRST;
    passMoved = false;
  }

  /** Returns false if the chunk should move but has to wait. */
  private boolean examine(ChunkEntry entry) {
    List<ServerId> holders =
        new ArrayList<>(entry.active().members().stream().map(Member::server).toList());
    Optional<Move> move = choose(entry, holders, _ -> true);
    // A dry run has only one pass, so it takes all of a chunk's moves at once.
    while (isDryRun() && move.isPresent()) {
      plan.apply(move.get());
      count(move.get());
      holders.set(holders.indexOf(move.get().source()), move.get().target());
      move = choose(entry, holders, _ -> true);
    }
    if (move.isEmpty()) {
      return true;
    }
    long now = clock.nanos();
    if (now < nextMoveNanos || moves.isStripeBusy(entry.handle())) {
      return false;
    }
    Move best = move.get();
    if (!moves.canStart(best)) {
      // The emptiest server must not hold up the others that need replicas.
      move =
          choose(
              entry,
              holders,
              other ->
                  plan.isUnderfull(other)
                      && moves.canStart(new Move(best.source(), other, best.bytes())));
    }
    Optional<Candidate> target = move.map(Move::target).flatMap(placer::candidate);
    if (move.isEmpty() || target.isEmpty()) {
      return false;
    }
    nextMoveNanos =
        Math.max(nextMoveNanos, now - POLL_NANOS)
            + (long) (1e9 * Math.max(best.bytes(), MIN_CHARGE_BYTES) / settings.bytesPerSecond());
    plan.apply(move.get());
    moves.start(entry, move.get(), placer.place(target.get()));
    return true;
  }

  private Optional<Move> choose(
      ChunkEntry entry, List<ServerId> holders, Predicate<ServerId> accepts) {
    Set<ServerId> occupied = new HashSet<>(replicas.of(entry.handle()).keySet());
    occupied.addAll(metadata.read(view -> view.stripes().excludedServers(entry)));
    minCapacityBytes = Math.min(minCapacityBytes, entry.spec().capacityBytes());
    List<ServerId> full = new ArrayList<>();
    Optional<Move> move =
        plan.choose(
            holders,
            entry.seal().orElseThrow().lengthBytes(),
            placer.safeRacks(entry).or(placer.rack(holders.getFirst())::equals),
            accepts.and(server -> !occupied.contains(server) && hasRoom(server, entry, full)));
    full.forEach(plan::excludeTarget);
    return move;
  }

  /** Adds the server to {@code full} if it has no room for any of the chunks seen so far. */
  private boolean hasRoom(ServerId server, ChunkEntry entry, List<ServerId> full) {
    long room = placer.candidate(server).map(SpaceReserve.BACKGROUND::room).orElse(0L);
    if (room < minCapacityBytes) {
      full.add(server);
    }
    return room >= entry.spec().capacityBytes();
  }

  private boolean isMovable(ChunkEntry entry) {
    int members = entry.active().members().size();
    return !ReplicaHealth.isActive(entry)
        && !moves.isBusy(entry.handle())
        && members == health.goal(entry)
        && members == health.lastingMembers(entry)
        && !metadata.isDeleted(entry);
  }

  private void count(Move move) {
    movedReplicas++;
    movedBytes += move.bytes();
    passMoved = true;
  }

  private boolean isDryRun() {
    return settings.action() == Rebalance.Action.DRY_RUN;
  }

  /** The loads of the servers in service, as they will be after the moves in progress. */
  private BalancePlan measure() {
    // Space is freed some time after a move, so a run measures it again only for other servers.
    if (!state.isActive() || !shares.covers(inService().stream().map(Server::id).toList())) {
      shares = measureShares();
    }
    List<Node> nodes =
        metadata.read(view -> {
          Map<ServerId, Long> pending = moves.pendingBytes(view);
          return inService().stream()
              .map(server ->
                  new Node(
                      server.id(),
                      server.rack(),
                      shares.capacityBytes(server.id(), server.totalBytes()),
                      shares.storedBytes(
                          server.id(),
                          view.bytesAt(server.id()) + pending.getOrDefault(server.id(), 0L))))
              .toList();
        });
    return new BalancePlan(nodes, settings.thresholdPercent());
  }

  private Shares measureShares() {
    return new Shares(
        inService().stream()
            .map(server ->
                new Shares.Space(
                    server.id(),
                    server.totalBytes(),
                    server.freeBytes(),
                    metadata.read(view -> view.bytesAt(server.id()))))
            .toList());
  }

  private List<Server> inService() {
    return servers.where(ServerStatus::hasShareOfData);
  }
}
