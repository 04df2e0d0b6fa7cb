package io.leasefs.master.placer;

import com.google.common.collect.Iterables;
import com.google.common.collect.Lists;
import io.leasefs.common.api.Heartbeat.DiskReport;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.edge.RandomSource;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.Locality;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.cluster.ChunksByServer;
import io.leasefs.master.cluster.ReplicaMap;
import io.leasefs.master.cluster.ServerRegistry;
import io.leasefs.master.cluster.ServerRegistry.Server;
import io.leasefs.master.cluster.ServerStatus;
import io.leasefs.master.log.Operation.Placement;
import io.leasefs.master.placement.Candidate;
import io.leasefs.master.placement.CandidateSampler;
import io.leasefs.master.placement.CandidateSampler.Spread;
import io.leasefs.master.placement.RackSizes;
import io.leasefs.master.placement.SpaceNeed;
import io.leasefs.master.placement.SpaceReserve;
import io.leasefs.master.placement.SpreadPlacement;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.term.ControlSettings;
import io.leasefs.master.term.PauseDetector;
import io.leasefs.master.term.ServerView;
import io.leasefs.master.term.StateReads;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Chooses servers for new replicas by applying the placement policy to a sample of the live
 * servers.
 */
public final class ReplicaPlacer {
  /** So many servers allow a chunk of any replication factor. */
  private static final int ENOUGH_SERVERS = ControlSettings.minReplicas(Integer.MAX_VALUE);

  private final Clock clock;
  private final StateReads metadata;
  private final ServerView servers;
  private final ServerRegistry registry;
  private final PauseDetector pauses;
  private final ReplicaMap replicas;
  private final ChunksByServer writeStreams;
  private final RandomSource random;

  // Each includes the servers of the one before, and is used only if those are too few.
  private final CandidateSampler inService;
  private final CandidateSampler reachable;
  private final CandidateSampler running;

  /** Includes silent servers, with the room that they last reported. Nothing is placed from it. */
  private final CandidateSampler expected;

  /** Used only where a drain would otherwise stop writes. Includes silent servers. */
  private final CandidateSampler draining;

  /** Like {@link #running}, but includes the servers that are full. Nothing is placed from it. */
  private final CandidateSampler runningOrFull;

  private SpaceDemand demand = SpaceDemand.IGNORED;

  public ReplicaPlacer(
      Clock clock,
      StateReads metadata,
      ServerView servers,
      ServerRegistry registry,
      PauseDetector pauses,
      ReplicaMap replicas,
      ChunksByServer writeStreams,
      RandomSource random) {
    this.clock = clock;
    this.metadata = metadata;
    this.servers = servers;
    this.registry = registry;
    this.pauses = pauses;
    this.replicas = replicas;
    this.writeStreams = writeStreams;
    this.random = random;
    inService = sampler(ServerStatus::isPreferredForReplicas, Server::nextDisk);
    reachable = sampler(ReplicaPlacer::isReachable, Server::nextDisk);
    running = sampler(ReplicaPlacer::isRunning, Server::nextDisk);
    expected = sampler(ReplicaPlacer::isExpected, Server::nextDisk);
    draining = sampler(ReplicaPlacer::mayStandIn, Server::nextDisk);
    runningOrFull = sampler(ReplicaPlacer::isRunning, ReplicaPlacer::anyWorkingDisk);
  }

  /** Sets who is told when room is lacking. */
  public void onShortage(SpaceDemand listener) {
    demand = listener;
  }

  /** Places the replicas of a new chunk in chain order; throws if too few servers qualify. */
  public List<Placement> places(
      int goal, long capacityBytes, Set<ServerId> without, Locality writer) {
    Predicate<ServerId> accepts = except(without);
    SpaceNeed need = SpaceNeed.outside(SpaceReserve.WRITES, capacityBytes);
    Distances distances = new Distances(writer, servers.hosts());
    Spread spread =
        new Spread(goal, List.of(), servers.hosts().serversOf(writer), distances.rack());
    int least = ControlSettings.minReplicas(goal);
    List<Candidate> sample = inService.sample(need, accepts, spread);
    if (sample.size() < ENOUGH_SERVERS) {
      sample = preferred().sample(need, accepts, spread);
    }
    if (sample.size() < least) {
      // Maintenance must not block writes while its servers are still running.
      sample = reachableIfEnough(least, accepts).sample(need, accepts, spread);
    }
    List<Candidate> candidates = new ArrayList<>();
    for (Candidate one : sample) {
      Server server = Objects.requireNonNull(servers.find(one.server()));
      candidates.add(one.withDistance(distances.to(server.logged())));
    }
    List<Candidate> chosen =
        SpreadPlacement.choose(
            candidates, List.of(), servers.rackSizes(), goal, capacityBytes, random.nextLong());
    if (needsDrainingServers(least, need)) {
      chosen = withDrainingServers(chosen, goal, capacityBytes);
    }
    if (chosen.size() < least) {
      LeaseFsException refusal = tooFew(least, chosen.size(), accepts);
      throw waitOr(refusal, least, chosen.size(), capacityBytes);
    }
    return chosen.stream().map(this::place).toList();
  }

  /** As above, without a preference for any host or rack. */
  public List<Placement> places(int goal, long capacityBytes, Set<ServerId> without) {
    return places(goal, capacityBytes, without, Locality.UNKNOWN);
  }

  /** Whether a drain is running, and fewer than this many other servers can store a write. */
  private boolean needsDrainingServers(int least, SpaceNeed need) {
    return servers.drainingCount() > 0
        && expected.countUpTo(least, need, id -> servers.status(id).isExpectedToStoreWrites())
            < least
        && !servers.areReconnecting(pauses.excusedNanos(clock.nanos()) > 0);
  }

  /** Fills a chain up with draining servers, if that makes it long enough. They come last. */
  private List<Candidate> withDrainingServers(List<Candidate> chosen, int goal, long bytes) {
    List<Candidate> chain = new ArrayList<>(chosen);
    chain.removeIf(one -> servers.status(one.server()).isUnreachable());
    List<String> racks = chain.stream().map(Candidate::rack).toList();
    int missing = goal - chain.size();
    SpaceNeed need = SpaceNeed.outside(SpaceReserve.WRITES, bytes);
    List<Candidate> sample = draining.sample(need, this::standsIn, new Spread(missing, racks));
    chain.addAll(
        SpreadPlacement.choose(sample, racks, RackSizes.EQUAL, missing, bytes, /* salt= */ 0));
    return chain.size() < ControlSettings.minReplicas(goal) ? chosen : chain;
  }

  /** Whether the server is draining, and takes writes when the other servers are too few. */
  public boolean standsIn(ServerId server) {
    return hasUnfinishedDrain(server) && servers.status(server).isResponsive();
  }

  /** Whether a new chunk with this replication factor could get this draining server now. */
  public boolean standsIn(ServerId server, int goal, long capacityBytes) {
    SpaceNeed need = SpaceNeed.outside(SpaceReserve.WRITES, capacityBytes);
    return standsIn(server) && needsDrainingServers(ControlSettings.minReplicas(goal), need);
  }

  /** A drained server must stay empty, because the operator may stop it at any time. */
  private boolean hasUnfinishedDrain(ServerId server) {
    return servers.status(server).mayStoreWritesDespiteDrain()
        && metadata.read(view -> view.chunkCountAt(server) > 0);
  }

  /**
   * Returns the answer to a placement that has found too few servers. If silent ones, evictions
   * from the trash or deletions would make up for them, that is STARTING, which clients of every
   * release retry until their timeout. Otherwise it is the refusal.
   */
  public LeaseFsException waitOr(
      LeaseFsException refusal, int least, int found, long capacityBytes) {
    SpaceNeed need = SpaceNeed.outside(SpaceReserve.WRITES, capacityBytes);
    if (refusal.code() == ErrorCode.NO_SPACE
        && demand.await(new RoomRequest.NewReplicas(least, need, Set.of()))) {
      return waitingForRoom("a new chunk");
    }
    int missing = least - found;
    int awaited = expected.countUpTo(missing, need, id -> !servers.status(id).isResponsive());
    if (servers.drainingCount() > 0) {
      awaited += draining.countUpTo(missing, need, id -> hasUnfinishedDrain(id) && !standsIn(id));
    }
    // Servers whose room is unknown must not delay the news that the others are full.
    if (refusal.code() == ErrorCode.TOO_FEW_SERVERS) {
      awaited += servers.countOwingDiskReport(missing);
    }
    return awaited < missing
        ? refusal
        : new LeaseFsException(
            ErrorCode.STARTING,
            ErrorReason.WAITING_FOR_CHUNK,
            "a new chunk waits for chunkservers that do not respond; see 'leasefs node ls'");
  }

  /**
   * Why a write into this chunk has to wait or to fail, if a replica is on a full disk. The primary
   * refuses such a write, but only the master knows whether room can be made.
   */
  public Optional<LeaseFsException> lackOfRoomIn(ChunkEntry chunk) {
    Map<ServerId, DiskId> full = new TreeMap<>();
    for (Member member : chunk.active().members()) {
      fullDisk(member.server(), replicas.diskOf(chunk.handle(), member))
          .ifPresent(disk -> full.put(member.server(), disk.disk()));
    }
    if (full.isEmpty()) {
      return Optional.empty();
    }
    if (demand.await(new RoomRequest.Overwrite(full, chunk.spec().capacityBytes()))) {
      return Optional.of(waitingForRoom("a write into chunk " + chunk.handle()));
    }
    // A reconfiguration may yet leave the full servers out.
    return chunk.isSealed() || chunk.pending().isPresent()
        ? Optional.empty()
        : Optional.of(
            new LeaseFsException(
                ErrorCode.NO_SPACE,
                "chunk %s has a replica on a full disk of %s"
                    .formatted(chunk.handle(), full.keySet().iterator().next().name()),
                "free some space"));
  }

  /** The disk's report, if its server is running and has said that it is full. */
  public Optional<DiskReport> fullDisk(ServerId id, DiskId disk) {
    Server server = servers.find(id);
    return server == null
        ? Optional.empty()
        : server.disks().stream()
            .filter(one -> one.disk().equals(disk) && one.full() && !one.failed())
            .filter(_ -> servers.status(server).isResponsive())
            .findFirst();
  }

  /** Asks for room for another replica of the chunk, on a server that has none. */
  public void askForRoom(ChunkEntry entry, Set<ServerId> occupied) {
    Set<ServerId> excluded = new TreeSet<>(occupied);
    excluded.addAll(restOfStripe(entry));
    SpaceNeed need = SpaceNeed.free(entry.spec().capacityBytes());
    demand.repairNeeds(new RoomRequest.NewReplicas(1, need, excluded));
  }

  private static LeaseFsException waitingForRoom(String what) {
    return new LeaseFsException(
        ErrorCode.STARTING,
        ErrorReason.WAITING_FOR_CHUNK,
        what + " waits for the space of removed files");
  }

  private LeaseFsException tooFew(int least, int found, Predicate<ServerId> accepts) {
    if (servers.areReconnecting(pauses.excusedNanos(clock.nanos()) > 0)) {
      return new LeaseFsException(
          ErrorCode.STARTING, "the master is waiting for chunkservers to reconnect", "try again");
    }
    if (runningOrFull.countUpTo(least, SpaceNeed.NONE, accepts) == least) {
      return new LeaseFsException(
          ErrorCode.NO_SPACE,
          "too few chunkservers have enough free disk space for new data",
          "free some space, or add disks; see 'leasefs status'");
    }
    return new LeaseFsException(
        ErrorCode.TOO_FEW_SERVERS,
        "a chunk needs at least "
            + least
            + (least == 1 ? " chunkserver" : " chunkservers")
            + " with room for it, and "
            + found
            + " can be reached",
        "start more chunkservers");
  }

  /**
   * Whether a new chunk would have no replica on a slow server. Racks or a small cluster may need
   * one.
   */
  public boolean avoidsSlowServers(int goal, long capacityBytes) {
    List<Candidate> candidates =
        sample(goal, SpaceNeed.outside(SpaceReserve.WRITES, capacityBytes));
    return SpreadPlacement.choose(
            candidates, List.of(), servers.rackSizes(), goal, capacityBytes, 0)
        .stream()
        .noneMatch(Candidate::slow);
  }

  /** Whether this many servers besides the given ones have room for clients' writes. */
  public boolean canAvoid(Set<ServerId> avoided, int needed) {
    SpaceNeed need = SpaceNeed.outside(SpaceReserve.WRITES, 0);
    return preferred().countUpTo(needed, need, except(avoided)) == needed;
  }

  /** Chooses up to this many servers for parity, on the racks that have least of the stripe. */
  public List<Candidate> chooseForParity(int count, long lengthBytes, Set<ServerId> data) {
    List<String> racks = data.stream().map(this::rack).toList();
    SpaceNeed need = SpaceNeed.outside(SpaceReserve.REPAIR, lengthBytes);
    List<Candidate> candidates = preferred().sample(need, except(data), new Spread(count, racks));
    return SpreadPlacement.choose(
        candidates, racks, RackSizes.EQUAL, count, lengthBytes, random.nextLong());
  }

  /** How racks are weighed for this chunk. A stripe is spread evenly, whatever their sizes. */
  public RackSizes rackSizes(ChunkEntry entry) {
    RackSizes sizes = servers.rackSizes();
    boolean evenly =
        !sizes.isWeighted()
            || metadata.stripe(entry.handle()).filter(stripe -> !stripe.dissolving()).isPresent();
    return evenly ? RackSizes.EQUAL : sizes;
  }

  /** Empty for an unknown server. */
  public String rack(ServerId id) {
    return servers.rack(id);
  }

  /**
   * Selects the servers on whose rack a member leaves its stripe able to lose that rack. For a
   * chunk that is not coded, these are all.
   */
  public Predicate<ServerId> onSafeRack(ChunkEntry entry) {
    Predicate<String> isSafe = safeRacks(entry);
    return server -> isSafe.test(rack(server));
  }

  /** Selects the racks of the servers that {@link #onSafeRack} selects. */
  public Predicate<String> safeRacks(ChunkEntry entry) {
    List<String> racks = racks(restOfStripe(entry));
    int parity = metadata.stripe(entry.handle()).map(stripe -> stripe.scheme().parity()).orElse(1);
    return rack -> Collections.frequency(racks, rack) < parity;
  }

  /** Selects the servers with which a chunk's remaining replicas are on at least two racks. */
  public Predicate<ServerId> onSecondRack(ChunkEntry entry) {
    List<ServerId> holders = new ArrayList<>();
    entry.active().members().stream().map(Member::server).forEach(holders::add);
    entry.learners().stream().map(learner -> learner.member().server()).forEach(holders::add);
    List<String> racks = racks(holders);
    return server -> Collections.frequency(racks, rack(server)) < racks.size();
  }

  /** Chooses one of the candidates for an additional replica of a chunk. */
  public Optional<Candidate> choose(ChunkEntry entry, List<Candidate> candidates) {
    return SpreadPlacement.choose(
            candidates,
            takenRacks(entry),
            rackSizes(entry),
            1,
            entry.spec().capacityBytes(),
            random.nextLong())
        .stream()
        .findFirst();
  }

  private List<String> takenRacks(ChunkEntry entry) {
    List<ServerId> holders = new ArrayList<>(restOfStripe(entry));
    entry.active().members().forEach(member -> holders.add(member.server()));
    entry.learners().forEach(learner -> holders.add(learner.member().server()));
    return racks(holders);
  }

  private Set<ServerId> restOfStripe(ChunkEntry entry) {
    return metadata.read(view -> view.stripes().excludedServers(entry));
  }

  /** The rack of a replica that is being replaced is left out: it is free for the replacement. */
  private List<String> racks(Collection<ServerId> holders) {
    List<String> racks = new ArrayList<>();
    for (ServerId holder : holders) {
      if (servers.status(holder).occupiesRack()) {
        racks.add(rack(holder));
      }
    }
    return racks;
  }

  /** Commits to a candidate, which counts towards its recent load. */
  public Placement place(Candidate candidate) {
    registry.created(candidate.server(), clock.nanos());
    return new Placement(
        candidate.server(),
        candidate.disk(),
        servers.incarnation(candidate.server()).orElseThrow(),
        servers.session(candidate.server()).orElseThrow());
  }

  /** A server's replica bytes, after this change, divided by its capacity. */
  public double load(ServerId id, long changeBytes) {
    Server server = servers.find(id);
    double bytes = metadata.read(view -> view.bytesAt(id)) + changeBytes;
    return bytes / Math.max(1, server == null ? 0 : server.totalBytes());
  }

  /**
   * Samples the targets for a repair, apart from the servers of the chunk's stripe. The result
   * includes the best racks, and is empty only if no accepted server has room.
   */
  public List<Candidate> candidatesFor(ChunkEntry entry, Predicate<ServerId> accepts) {
    Set<ServerId> stripe = restOfStripe(entry);
    SpaceNeed need = SpaceNeed.free(entry.spec().capacityBytes());
    return forRepair(entry, stripe).sample(need, except(stripe).and(accepts), oneMore(entry));
  }

  /** Samples the draining servers for an open chunk; empty if the other servers are enough. */
  public List<Candidate> standInsFor(ChunkEntry entry, Predicate<ServerId> accepts) {
    SpaceNeed need = SpaceNeed.free(entry.spec().capacityBytes());
    return needsDrainingServers(ENOUGH_SERVERS, need)
        ? draining.sample(need, accepts.and(this::standsIn), oneMore(entry))
        : List.of();
  }

  /** Samples the targets for a move in the background. */
  public List<Candidate> candidatesForMove(ChunkEntry entry, Predicate<ServerId> accepts) {
    SpaceNeed need = SpaceNeed.leaving(SpaceReserve.BACKGROUND, entry.spec().capacityBytes());
    return preferred().sample(need, accepts, oneMore(entry));
  }

  /** Samples the targets for a copy on write. */
  public List<Candidate> candidatesForCopy(ChunkEntry source, Set<ServerId> without) {
    SpaceNeed need = SpaceNeed.outside(SpaceReserve.WRITES, source.spec().capacityBytes());
    return preferred().sample(need, except(without), oneMore(source));
  }

  /** Samples the servers with this much space: at least the given number, if so many exist. */
  public List<Candidate> sample(int count, SpaceNeed need) {
    return preferred().sample(need, _ -> true, new Spread(count, List.of()));
  }

  /** Empty unless the server can take a replica now. The caller checks whether a chunk fits. */
  public Optional<Candidate> candidate(ServerId server) {
    return Optional.ofNullable(inService.find(server))
        .or(() -> Optional.ofNullable(preferred().find(server)));
  }

  /** As above, for a repair of this chunk. */
  public Optional<Candidate> candidateFor(ChunkEntry entry, ServerId server) {
    Set<ServerId> stripe = restOfStripe(entry);
    return Optional.of(server).filter(except(stripe)).map(forRepair(entry, stripe)::find);
  }

  /** Whether an accepted server can take a replica now. */
  public boolean anyCandidate(Predicate<ServerId> accepts) {
    return preferred().countUpTo(1, SpaceNeed.NONE, accepts) > 0;
  }

  /** All servers that can store a client's new chunk, including those in maintenance. */
  public List<ServerId> writable(long capacityBytes) {
    SpaceNeed need = SpaceNeed.outside(SpaceReserve.WRITES, capacityBytes);
    return servers.all().stream()
        .map(Server::id)
        .filter(id -> Optional.ofNullable(reachable.find(id)).filter(need::isMetBy).isPresent())
        .toList();
  }

  /** The draining servers that store new chunks with this replication factor at the moment. */
  public List<ServerId> standIns(int goal, long capacityBytes) {
    SpaceNeed need = SpaceNeed.outside(SpaceReserve.WRITES, capacityBytes);
    return servers.all().stream()
        .map(Server::id)
        .filter(id -> Optional.ofNullable(draining.find(id)).filter(need::isMetBy).isPresent())
        .filter(id -> standsIn(id, goal, capacityBytes))
        .toList();
  }

  private Spread oneMore(ChunkEntry entry) {
    return new Spread(1, takenRacks(entry));
  }

  /** A stripe's member goes to a server in maintenance if no other can take it. */
  private CandidateSampler forRepair(ChunkEntry entry, Set<ServerId> stripe) {
    if (stripe.isEmpty()) {
      return preferred();
    }
    Predicate<ServerId> isFree = except(stripe).and(except(replicas.of(entry.handle()).keySet()));
    return inService.countUpTo(1, SpaceNeed.free(entry.spec().capacityBytes()), isFree) > 0
        ? inService
        : reachableIfEnough(1, except(stripe));
  }

  /** Leaves out the servers in maintenance, unless too few would remain for a chunk. */
  private CandidateSampler preferred() {
    int found = inService.countUpTo(ENOUGH_SERVERS, SpaceNeed.NONE, _ -> true);
    if (found == ENOUGH_SERVERS) {
      return inService;
    }
    int needed = running.countUpTo(ENOUGH_SERVERS, SpaceNeed.NONE, _ -> true);
    return found >= needed ? inService : reachableIfEnough(needed, _ -> true);
  }

  /** Leaves out the servers that their peers cannot reach, unless too few would remain. */
  private CandidateSampler reachableIfEnough(int needed, Predicate<ServerId> accepts) {
    return reachable.countUpTo(needed, SpaceNeed.NONE, accepts) == needed ? reachable : running;
  }

  private static Predicate<ServerId> except(Set<ServerId> without) {
    return server -> !without.contains(server);
  }

  private static boolean isReachable(ServerStatus status) {
    return status.canStoreWrites();
  }

  private static boolean isRunning(ServerStatus status) {
    return status.mayTakeReplica();
  }

  private static boolean isExpected(ServerStatus status) {
    return status.mayTakeReplicaSoon();
  }

  private static boolean mayStandIn(ServerStatus status) {
    return status.mayStoreWritesDespiteDrain();
  }

  private static @Nullable DiskReport anyWorkingDisk(Server server) {
    return Iterables.getFirst(server.workingDisks(), null);
  }

  private CandidateSampler sampler(
      Predicate<ServerStatus> includes, Function<Server, @Nullable DiskReport> disk) {
    CandidateSampler sampler = new CandidateSampler(new Eligible(includes, disk), clock.nanos());
    registry.onChanged(sampler::update);
    return sampler;
  }

  /** The servers that meet a condition and have a disk for a replica. */
  private final class Eligible implements CandidateSampler.Servers {
    private final Predicate<ServerStatus> includes;
    private final Function<Server, @Nullable DiskReport> diskOf;

    Eligible(Predicate<ServerStatus> includes, Function<Server, @Nullable DiskReport> diskOf) {
      this.includes = includes;
      this.diskOf = diskOf;
    }

    @Override
    public List<ServerId> all() {
      return Lists.transform(servers.all(), Server::id);
    }

    @Override
    public @Nullable Candidate candidate(ServerId id) {
      Server server = servers.find(id);
      if (server == null) {
        return null;
      }
      ServerStatus status = servers.status(server);
      return includes.test(status) ? describe(server, status) : null;
    }

    private @Nullable Candidate describe(Server server, ServerStatus status) {
      DiskReport disk = diskOf.apply(server);
      if (disk == null) {
        return null;
      }
      return new Candidate(
          server.id(),
          server.rack(),
          disk.disk(),
          disk.freeBytes(),
          disk.totalBytes(),
          server.writeLoad(clock.nanos()),
          servers.leases(server.id()),
          load(server.id(), 0),
          writeStreams.countAt(server.id()),
          Locality.ELSEWHERE,
          status.isSlow());
    }
  }
}
