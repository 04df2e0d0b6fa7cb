package io.leasefs.master.erasure;

import io.leasefs.common.api.Heartbeat.DiskReport;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.cluster.ServerRegistry.Server;
import io.leasefs.master.cluster.ServerStatus;
import io.leasefs.master.gc.Removal;
import io.leasefs.master.gc.RemovalGate;
import io.leasefs.master.gc.RemovalReason;
import io.leasefs.master.log.Operation;
import io.leasefs.master.placement.Candidate;
import io.leasefs.master.placement.SpaceNeed;
import io.leasefs.master.placement.SpaceReserve;
import io.leasefs.master.placer.ReplicaPlacer;
import io.leasefs.master.replication.ReplicaHealth;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.chunk.Stripe;
import io.leasefs.master.state.inode.FileEntry;
import io.leasefs.master.term.Proposer;
import io.leasefs.master.term.ServerView;
import io.leasefs.master.term.Slice;
import io.leasefs.master.term.StateReads;
import io.leasefs.master.term.TermContext;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Turns the stripes that are no longer wanted back into replicas. Ordinary repair makes the copies,
 * and a stripe is removed only after that. A stripe waits until its copies have room, and stays
 * coded if it is wanted again by then. Control loop only.
 */
final class StripeDissolver {
  private static final int MIN_RUNNING = 8;
  private static final int SERVERS_PER_CONVERSION = 2;
  private static final int MAX_PROPOSALS = 256;
  private static final int MAX_QUEUED = 16_384;
  private static final int CHECKS_PER_STEP = 64;
  private static final Logger logger = LoggerFactory.getLogger(StripeDissolver.class);

  /** A stripe that takes longer no longer holds the others up. */
  private static final long PATIENCE_NANOS = 60_000_000_000L;

  /** Why a stripe is converted, which decides how much room it must leave. */
  private enum Purpose {
    /** It frees space or separates members, and may use the reserve for repair. */
    NEEDED,
    /** It follows a change of policy, and leaves room for clients. */
    OPTIONAL,
    /**
     * It replicates what is left of a stripe that is beyond repair, and leaves room for clients.
     * Such stripes stay in the log, so the logged total of conversions overstates what they need.
     */
    SALVAGE
  }

  private record Conversion(long startNanos, long liveBytes, Purpose purpose) {}

  private final Map<ChunkHandle, Conversion> running = new HashMap<>();
  private final Turns<ChunkHandle> turns = new Turns<>();

  /** Stripes that wait for their turn, so that the scan need not. The next pass finds the rest. */
  private final NavigableSet<ChunkHandle> queued = new TreeSet<>();

  private final Set<ChunkHandle> proposed = new HashSet<>();
  private final Clock clock;
  private final StateReads metadata;
  private final Proposer log;
  private final RemovalGate gate;
  private final ServerView servers;
  private final ReplicaHealth health;
  private final ReplicaPlacer placer;
  private long runningBytes;
  private long withoutRoomInPass;
  private long withoutRoom;

  StripeDissolver(
      TermContext context,
      Proposer log,
      RemovalGate gate,
      ReplicaPlacer placer,
      ReplicaHealth health) {
    this.clock = context.clock();
    this.metadata = context.metadata();
    this.log = log;
    this.gate = gate;
    this.servers = context.servers();
    this.placer = placer;
    this.health = health;
  }

  boolean hasRoom() {
    return proposed.size() < MAX_PROPOSALS;
  }

  void advance() {
    turns.step(clock, this::advance);
    Slice slice = new Slice(clock, CHECKS_PER_STEP);
    while (mayStart() && hasRoom() && !queued.isEmpty() && slice.take()) {
      metadata.stripe(queued.removeFirst()).ifPresent(this::check);
    }
  }

  private void advance(ChunkHandle id) {
    Optional<Stripe> stripe = metadata.stripe(id);
    long startNanos = Objects.requireNonNull(running.get(id)).startNanos();
    if (stripe.isEmpty() || clock.nanos() - startNanos > PATIENCE_NANOS) {
      end(id);
    } else {
      check(stripe.get());
    }
  }

  private boolean mayStart() {
    return running.size()
        < Math.max(MIN_RUNNING, servers.inServiceCount() / SERVERS_PER_CONVERSION);
  }

  private void end(ChunkHandle id) {
    Conversion ended = running.remove(id);
    if (ended != null) {
      turns.remove(id);
      runningBytes -= ended.liveBytes();
    }
  }

  long withoutRoom() {
    return withoutRoom;
  }

  /** Logs when stripes begin to wait for room. */
  void passEnded() {
    if (withoutRoomInPass > 0 && withoutRoom == 0) {
      logger.warn(
          "stripes stay coded until their replicas have room stripes={}", withoutRoomInPass);
    }
    withoutRoom = withoutRoomInPass;
    withoutRoomInPass = 0;
  }

  /** Like {@link #check}, but leaves it to the pass to count a stripe without room. */
  void checkOutsidePass(Stripe stripe) {
    long counted = withoutRoomInPass;
    check(stripe);
    withoutRoomInPass = counted;
  }

  /** Starts the step that the stripe needs, if any. */
  void check(Stripe stripe) {
    List<ChunkEntry> members = metadata.read(view -> view.stripes().members(stripe.id()));
    List<ChunkEntry> live =
        members.stream()
            .filter(member -> metadata.read(view -> view.stripes().liveFile(member)).isPresent())
            .toList();
    if (live.isEmpty() || stripe.dissolving()) {
      if (live.stream().allMatch(this::isReplicated)) {
        remove(
            stripe, live.isEmpty() ? RemovalReason.STRIPE_UNUSED : RemovalReason.STRIPE_DISSOLVED);
      } else if (isSalvaged(stripe, live)) {
        end(stripe.id());
      }
    } else if (isBeyondRepair(stripe, members)) {
      start(stripe, survivors(live), Purpose.SALVAGE);
    } else if (isMostlyDeleted(stripe, live) || !isWanted(stripe) || sharesServers(members)) {
      boolean needed = sharesServers(members) || freesSpace(stripe, live);
      start(stripe, live, needed ? Purpose.NEEDED : Purpose.OPTIONAL);
    }
  }

  private void remove(Stripe stripe, RemovalReason reason) {
    if (!proposed.contains(stripe.id()) && gate.admits(new Removal.OfStripe(reason, stripe))) {
      propose(stripe, new Operation.RemoveStripe(stripe.id()));
    }
  }

  private void start(Stripe stripe, List<ChunkEntry> live, Purpose purpose) {
    if (proposed.contains(stripe.id())) {
      return;
    }
    end(stripe.id());
    if (!copiesFit(live, purpose)) {
      withoutRoomInPass++;
    } else if (mayStart()) {
      running.put(stripe.id(), new Conversion(clock.nanos(), lengthBytes(live), purpose));
      turns.add(stripe.id());
      runningBytes += lengthBytes(live);
      propose(stripe, new Operation.DissolveStripe(stripe.id()));
    } else if (queued.size() < MAX_QUEUED) {
      queued.add(stripe.id());
    }
  }

  /** Whether its chunks take less space afterwards: as replicas, or once they are coded again. */
  private boolean freesSpace(Stripe stripe, List<ChunkEntry> live) {
    long replicated =
        live.stream()
            .mapToLong(chunk -> replication(chunk) * chunk.loggedLength().orElseThrow())
            .sum();
    return replicated <= stripe.dataBytes() + stripe.parityBytes() || isWanted(stripe);
  }

  /** Assumes that a server gets a replica of every chunk that is being converted. */
  private boolean copiesFit(List<ChunkEntry> live, Purpose purpose) {
    long pending = runningBytes;
    if (purpose == Purpose.OPTIONAL) {
      // This includes slow conversions and those of earlier leaders.
      pending = Math.max(pending, metadata.read(view -> view.stripes().dissolvingBytes()));
    }
    long needed = pending + lengthBytes(live);
    SpaceReserve reserve =
        purpose == Purpose.NEEDED ? SpaceReserve.REPAIR : SpaceReserve.BACKGROUND;
    int count = live.stream().mapToInt(this::replication).max().orElse(0);
    // Each distinct need makes the placer keep a pool, so only powers of two are asked for. The
    // larger one finds the few roomy servers among many that have almost enough.
    long rounded = Long.highestOneBit(needed);
    List<Candidate> targets =
        Stream.of(rounded, 2 * rounded)
            .flatMap(bytes -> placer.sample(count, SpaceNeed.leaving(reserve, bytes)).stream())
            .filter(SpaceNeed.leaving(reserve, needed)::isMetBy)
            .toList();
    return live.stream().allMatch(chunk -> possibleReplicas(chunk, targets) >= replication(chunk));
  }

  private int possibleReplicas(ChunkEntry chunk, List<Candidate> targets) {
    Set<ServerId> servers = new HashSet<>();
    targets.stream()
        .filter(one -> one.freeBytes() >= chunk.spec().capacityBytes())
        .forEach(one -> servers.add(one.server()));
    chunk.active().members().stream()
        .filter(member -> health.isUsable(chunk, member))
        .forEach(member -> servers.add(member.server()));
    return servers.size();
  }

  /**
   * The number of replicas that the chunk can have without its stripe, on the servers that are up.
   * Servers in maintenance count, so a stripe that needs them stays coded until they are back.
   */
  private int replication(ChunkEntry chunk) {
    int wanted =
        metadata.read(view -> view.stripes().liveFile(chunk)).map(FileEntry::replication).orElse(0);
    return servers.countUpTo(wanted, ServerStatus::mayTakeReplica);
  }

  private static long lengthBytes(List<ChunkEntry> chunks) {
    return chunks.stream().mapToLong(chunk -> chunk.loggedLength().orElseThrow()).sum();
  }

  private boolean isReplicated(ChunkEntry chunk) {
    return chunk.active().members().stream()
            .filter(member -> health.isUsable(chunk, member))
            .count()
        >= health.goal(chunk);
  }

  private boolean isSalvaged(Stripe stripe, List<ChunkEntry> live) {
    Conversion conversion = running.get(stripe.id());
    return conversion != null
        && conversion.purpose() == Purpose.SALVAGE
        && survivors(live).stream().allMatch(this::isReplicated);
  }

  private List<ChunkEntry> survivors(List<ChunkEntry> chunks) {
    return chunks.stream().filter(chunk -> !isGone(chunk)).toList();
  }

  /** The members that are left then have no redundancy. */
  private boolean isBeyondRepair(Stripe stripe, List<ChunkEntry> members) {
    return members.stream().filter(this::isGone).count() > stripe.scheme().parity();
  }

  /**
   * A server that is down counts only once it is drained or removed, and a disk that is out of
   * service once it is removed. An outage would otherwise convert all stripes back.
   */
  private boolean isGone(ChunkEntry chunk) {
    long now = clock.nanos();
    return chunk.active().members().stream()
        .allMatch(member ->
            switch (health.of(chunk, member, now)) {
              case GOOD, DRAINING, AWAY, REPAIRING -> false;
              case LOST -> servers.status(member.server()).isDraining();
              case DAMAGED -> !awaitsDisk(member.server());
              case CORRUPT, BEHIND -> true;
            });
  }

  /** Any disk counts, because a replica may have moved since the log recorded its disk. */
  private boolean awaitsDisk(ServerId id) {
    Server server = servers.find(id);
    return server != null
        && !servers.status(server).isDraining()
        && server.disks().stream().anyMatch(DiskReport::failed);
  }

  private static boolean isMostlyDeleted(Stripe stripe, List<ChunkEntry> live) {
    return 2 * lengthBytes(live) <= stripe.dataBytes();
  }

  private boolean isWanted(Stripe stripe) {
    return metadata.read(view ->
        view.stripes().members(stripe.id()).stream()
            .allMatch(chunk -> view.erasurePolicies().allow(chunk, stripe.scheme())));
  }

  /** A restore adopts replicas wherever they are. */
  private static boolean sharesServers(List<ChunkEntry> members) {
    Set<ServerId> servers = new HashSet<>();
    return !members.stream()
        .flatMap(chunk -> chunk.active().members().stream())
        .allMatch(member -> servers.add(member.server()));
  }

  private void propose(Stripe stripe, Operation operation) {
    if (!proposed.add(stripe.id())) {
      return;
    }
    log.propose(operation, (_, _) -> proposed.remove(stripe.id()));
  }
}
