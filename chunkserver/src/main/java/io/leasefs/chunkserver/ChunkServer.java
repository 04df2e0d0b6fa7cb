package io.leasefs.chunkserver;

import io.leasefs.chunkserver.copy.BlockRepairer;
import io.leasefs.chunkserver.copy.ChunkCopier;
import io.leasefs.chunkserver.copy.ClientActivity;
import io.leasefs.chunkserver.copy.CopySource;
import io.leasefs.chunkserver.copy.CopyThrottle;
import io.leasefs.chunkserver.erasure.Decoding;
import io.leasefs.chunkserver.fault.Faults;
import io.leasefs.chunkserver.fault.FaultyClients;
import io.leasefs.chunkserver.fault.FaultyMasters;
import io.leasefs.chunkserver.fault.FaultyNetwork;
import io.leasefs.chunkserver.fault.FaultyPeers;
import io.leasefs.chunkserver.pipeline.FlightBudget;
import io.leasefs.chunkserver.pipeline.PayloadReferences;
import io.leasefs.chunkserver.pipeline.PeerConnector;
import io.leasefs.chunkserver.pipeline.Peers;
import io.leasefs.chunkserver.read.DiskReaders;
import io.leasefs.chunkserver.replica.ReplicaCore;
import io.leasefs.chunkserver.session.ClusterConnector;
import io.leasefs.chunkserver.session.HeartbeatUpdate;
import io.leasefs.chunkserver.session.MasterSession;
import io.leasefs.chunkserver.session.ServerRecord;
import io.leasefs.chunkserver.session.SessionCore;
import io.leasefs.chunkserver.session.SessionEvent;
import io.leasefs.chunkserver.store.StoredChunk;
import io.leasefs.chunkserver.store.chunk.ReplicaContent;
import io.leasefs.chunkserver.volume.DiskAdministration;
import io.leasefs.chunkserver.volume.VolumeSet;
import io.leasefs.common.api.ChunkApi;
import io.leasefs.common.api.ChunkApi.FrameStream;
import io.leasefs.common.api.ChunkApi.NamedAnswer;
import io.leasefs.common.api.ChunkApi.ReadEnd;
import io.leasefs.common.api.ChunkApi.ReadPart;
import io.leasefs.common.api.ChunkApi.ReadRequest;
import io.leasefs.common.api.ChunkApi.ReplicaStatus;
import io.leasefs.common.api.ChunkApi.Sink;
import io.leasefs.common.api.Copies;
import io.leasefs.common.api.DirectReads;
import io.leasefs.common.api.DiskChange;
import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.api.PeerMessage;
import io.leasefs.common.api.ProbeAnswer;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.concurrent.BufferPool;
import io.leasefs.common.concurrent.SerialExecutor;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.edge.RandomSource;
import io.leasefs.common.edge.Scheduler;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.lease.LeaseTerms;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkPosition;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ClusterEvent;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.Endpoints;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import io.leasefs.common.peer.FailureDetector;
import io.leasefs.common.security.Caller;
import io.leasefs.common.security.Identity;
import io.leasefs.server.events.EventLog;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

/**
 * A chunkserver: serves clients and peers ({@link ChunkApi}) and maintains the session with the
 * masters. It uses threads and clocks only through {@link Edges}, so the simulator can run this
 * same class.
 *
 * <h2>Threads</h2>
 *
 * Each replica's state machine ({@link ReplicaCore}) runs on the chunk's serial executor, and its
 * disk actions run on the chunk's queue. Reads use a bounded number of their disk's threads. The
 * session has its own serial executor. Network and timer callbacks only hand their work to these
 * executors.
 *
 * <h2>Memory</h2>
 *
 * One {@link FlightBudget} counts the payload of unanswered client frames. Above its limit client
 * streams apply backpressure, and above twice the limit frames are refused. A second one counts
 * payload that is waiting for the disk; above its limit peer streams apply backpressure. They are
 * separate because frames wait for peers: accepting a peer's data must depend only on this server's
 * disk, or two servers could deadlock. Each client stream and each peer queue also has its own
 * limit, and reads hold a buffer only while they use it. {@link PayloadReferences} recycles every
 * received payload as soon as it is no longer referenced.
 */
public final class ChunkServer implements ChunkApi {

  /**
   * The server's interfaces to time, threads and the network.
   *
   * @param clock the clock on which this server measures its leases
   * @param scheduler runs the timers of replicas and of the session
   * @param detectorTicks runs the failure detector
   * @param pool runs the replicas' state machines, never on the caller's stack
   * @param disk runs long tasks that belong to no single disk
   * @param heartbeats runs only the session
   * @param random generates registration nonces
   * @param peers connects to other chunkservers
   * @param masters connects to the masters
   * @param payloads receives each payload buffer that is no longer referenced, for reuse
   */
  public record Edges(
      Clock clock,
      Scheduler scheduler,
      Scheduler detectorTicks,
      Executor pool,
      Executor disk,
      Executor heartbeats,
      RandomSource random,
      PeerConnector peers,
      ClusterConnector masters,
      PayloadReferences.Recycler payloads) {}

  /** How long {@link #stop} may take. After that, the leases are left to expire. */
  private static final long STOP_NANOS = 5_000_000_000L;

  /** The interval between rounds of flushing, disk checks and other maintenance. */
  private static final long MAINTAIN_NANOS = 1_000_000_000L;

  // These limits fit in 256 MiB of heap and 256 MiB of direct memory.

  /** The maximum number of concurrent disk reads. */
  private static final int READ_THREADS = 32;

  /** The maximum number of reads in progress on one disk. */
  private static final int OPEN_READS = 1_024;

  private final ChunkServerConfig config;
  private final Edges edges;
  private final VolumeSet volumes;
  private final EventLog events;
  private final Optional<Faults> faults;
  private final FlightBudget frames;
  private final FlightBudget forwards;
  private final PayloadReferences payloads;
  private final ReplicaTable table;
  private final Peers peers;
  private final FaultyNetwork network;
  private final FaultyPeers inboundFaults;
  private final FaultyClients clientFaults;
  private final MasterSession session;
  private final Permits permits;
  private final ClientActivity clients = new ClientActivity();
  private final CopyThrottle throttle;
  private final ChunkCopier copier;
  private final CopyReceiver copyReceiver;
  private final BlockRepairer repairer;
  private final ReadService reads;
  private final DegradedReads degraded;
  private final ReplicaQueries queries;
  private final SmallChunkForwarder forwarder;
  private final SmallChunkReceiver smallChunks;
  private final ReplicaRetirer retirer;
  private final VolumeMonitors monitors;
  private final DiskAdministration diskAdministration;
  private final VolumeRecovery diskRecovery;
  private final CompletableFuture<Boolean> stopped = new CompletableFuture<>();
  private final CompletableFuture<LeaseFsException> refused = new CompletableFuture<>();

  private volatile boolean stopping;

  /**
   * Creates a server, which does nothing until {@link #start}.
   *
   * @param record the server's persistent state
   * @param faults present if fault injection is enabled
   */
  public ChunkServer(
      ChunkServerConfig config,
      Edges edges,
      VolumeSet volumes,
      ServerRecord record,
      EventLog events,
      Optional<Faults> faults) {
    this.config = config;
    this.edges = edges;
    this.volumes = volumes;
    this.events = events;
    this.faults = faults;
    network = new FaultyNetwork(faults.orElseGet(Faults::new), edges.clock, edges.scheduler);
    inboundFaults = new FaultyPeers(edges.peers, network, edges.payloads::recycle);
    clientFaults = new FaultyClients(network, edges.payloads::recycle);
    frames = new FlightBudget(config.flightBytes());
    forwards = new FlightBudget(config.flightBytes());
    payloads = new PayloadReferences(edges.payloads, clients::record);
    ReplicaLoop.Context context =
        new ReplicaLoop.Context(
            config.name(),
            this::sendToPeer,
            this::reportToMaster,
            events,
            edges.clock,
            edges.scheduler,
            forwards,
            payloads,
            new AtomicInteger());
    table = new ReplicaTable(context, volumes, edges.pool);

    FailureDetector detector = new FailureDetector(edges.detectorTicks, Optional.of(config.name()));
    PeerConnector unmonitored = faults.isPresent() ? inboundFaults : edges.peers;
    PeerConnector toPeers =
        PeerConnector.withDirectReads(
            (server, address) -> detector.monitor(address, unmonitored.connect(server, address)),
            unmonitored::directReads);
    peers =
        new Peers(
            config.name(),
            toPeers,
            detector,
            edges.pool,
            edges.clock,
            new PeerService(context, table, this::resetPeer),
            forwards,
            payloads,
            config.peerQueueBytes());

    PeerConnector toServers =
        PeerConnector.withDirectReads(
            (server, address) ->
                server.equals(config.name())
                    ? detector.monitor(address, this)
                    : toPeers.connect(server, address),
            toPeers::directReads);
    Decoding decoding = new Decoding(toServers, edges.disk, edges.scheduler);
    throttle = new CopyThrottle(edges.scheduler, edges.clock);
    copyReceiver = new CopyReceiver(table, volumes, this::reportToMaster);
    copier =
        new ChunkCopier(
            new ChunkCopier.Dependencies(
                toServers, decoding, copyReceiver, table::stripe, throttle, edges.clock));
    repairer = new BlockRepairer(toPeers, decoding, edges.disk, edges.clock);
    ReplicaRepair repair = new ReplicaRepair(context, table, repairer);
    MasterCommands commands =
        new MasterCommands(
            table,
            this::reportToMaster,
            peers,
            copier,
            repair::repairBlocks,
            chunk -> inspect(chunk, /* verify= */ true),
            edges.scheduler,
            config.forgetNanos(),
            this::joined,
            refused::complete,
            stopped::complete);
    Executor sessionFiles = new SerialExecutor(edges.disk);
    session =
        new MasterSession(
            config.name(),
            new SessionCore(
                new SessionCore.Identity(
                    config.name(),
                    config.rack(),
                    config.bootId(),
                    volumes.diskIds(),
                    config.masters(),
                    config.acceptsOldImage()),
                record.clusterId(),
                record.term(),
                record.ordinal(),
                table::reports),
            record,
            volumes,
            edges.heartbeats,
            sessionFiles,
            edges.scheduler,
            edges.clock,
            edges.random,
            faults.isPresent() ? new FaultyMasters(edges.masters, network) : edges.masters,
            commands,
            this::copyReport,
            throttle::setRate,
            events);

    permits = new Permits(edges.clock, session::permitEndNanos, session::leader, table::terms);
    DiskReaders readers = new DiskReaders(volumes.all(), READ_THREADS);
    BufferPool buffers = new BufferPool(ReadService.BUFFER_BYTES, READ_THREADS);
    reads = new ReadService(table, volumes, readers, buffers, OPEN_READS);
    degraded =
        new DegradedReads(config.name(), session::masterOfStripes, session::isConnected, decoding);
    queries =
        new ReplicaQueries(
            table,
            new CopySource(buffers, ReadService.PART_BYTES),
            readers,
            edges.clock,
            session::leaseEndNanos);
    forwarder = new SmallChunkForwarder(config.name(), session::leader, toPeers);
    smallChunks =
        new SmallChunkReceiver(
            table, volumes, forwarder, frames, edges.clock, this::reportToMaster);

    retirer = new ReplicaRetirer(table, repair);
    monitors =
        new VolumeMonitors(
            volumes,
            table,
            volume -> new VolumeMonitor(context, volume, volumes, table, repair, config.disks()),
            session::post);
    diskAdministration =
        new DiskAdministration(volumes, record, sessionFiles, edges.disk, monitors);
    diskRecovery = new VolumeRecovery(volumes, table, copier, diskAdministration, session::post);
  }

  /**
   * Starts registering with the master, and serves requests once that succeeds. Does not block.
   *
   * @param endpoints the addresses to advertise
   */
  public void start(Endpoints endpoints) {
    session.post(new SessionEvent.Start(endpoints, monitors.reports()));
    maintain();
  }

  private void maintain() {
    if (!stopping) {
      monitors.tick(diskRecovery);
      volumes.all().stream()
          .filter(volume -> volume.progress().isUnresponsive())
          .forEach(volume -> copier.abandon(volume.diskId()));
      edges.disk.execute(retirer::tick);
      peers.closeIdle();
      clients.tick();
      if (session.isConnected()) {
        copier.tick();
      }
      edges.scheduler.after(MAINTAIN_NANOS, this::maintain);
    }
  }

  private Copies.Report copyReport() {
    List<ChunkHandle> progressing = new ArrayList<>(copier.progressing());
    progressing.addAll(repairer.progressing());
    return new Copies.Report(progressing, clients.isRecent(), throttle.rate(), peers.rates());
  }

  /** Called on the session's executor after each registration. */
  private void joined(SessionId id, LeaseTerms terms) {
    boolean first = !table.isServing();
    table.registered(id, terms);
    if (first && !stopping && config.disks().scrubsContinuously()) {
      monitors.startScrubbing();
    }
  }

  private void reportToMaster(HeartbeatUpdate update) {
    session.post(new SessionEvent.Told(update));
  }

  private void sendToPeer(ServerId peer, PeerMessage message) {
    peers.send(peer, message);
  }

  private void resetPeer(ServerId peer, String why) {
    peers.reset(peer, why);
  }

  /**
   * Stops accepting mutations, waits for pending disk actions, and releases all leases in a final
   * heartbeat. If the disk actions do not finish in time, the leases are left to expire.
   *
   * @return completes with true if the master answered the final heartbeat
   */
  public CompletableFuture<Boolean> stop() {
    stopping = true;
    retirer.stop();
    monitors.all().forEach(VolumeMonitor::stop);
    edges.scheduler.after(STOP_NANOS, () -> stopped.complete(false));
    AtomicInteger busy = new AtomicInteger(1);
    for (ReplicaLoop loop : table.all()) {
      busy.incrementAndGet();
      loop.between(() -> loop.afterDisk(() -> quiet(busy)));
    }
    quiet(busy);
    return stopped;
  }

  private void quiet(AtomicInteger busy) {
    if (busy.decrementAndGet() == 0) {
      session.post(new SessionEvent.Stop());
    }
  }

  // ---------------------------------------------------------------- client and peer requests

  @Override
  public FrameStream mutate(Consumer<NamedAnswer> answers, Consumer<String> broken) {
    return faults.isPresent()
        ? clientFaults.frames(answers, broken, this::openStream)
        : openStream(answers);
  }

  private FrameStream openStream(Consumer<NamedAnswer> answers) {
    return new ClientStream(table, frames, payloads, permits, this::acceptsWrites, answers);
  }

  private boolean acceptsWrites() {
    return table.isServing() && !stopping;
  }

  private CompletableFuture<Void> startingOrStopping() {
    return CompletableFuture.failedFuture(
        new LeaseFsException(ErrorCode.UNREACHABLE, config.name() + " is starting or stopping"));
  }

  @Override
  public CompletableFuture<Void> storeChunks(
      DiskId disk, List<SmallFiles.Chunk> chunks, List<ServerId> chain) {
    if (!acceptsWrites()) {
      return startingOrStopping();
    }
    clients.record();
    Optional<Identity> caller = Caller.current();
    return faults.isPresent()
        ? clientFaults.call(() -> smallChunks.store(caller, disk, chunks, chain))
        : smallChunks.store(caller, disk, chunks, chain);
  }

  @Override
  public CompletableFuture<ReadEnd> read(ReadRequest request, Sink<ReadPart> parts) {
    if (!table.isServing()) {
      return CompletableFuture.failedFuture(
          new LeaseFsException(ErrorCode.STARTING, config.name() + " has not registered yet"));
    }
    CompletableFuture<ReadEnd> read =
        faults.isPresent()
            ? clientFaults.read(parts, sink -> degraded.read(request, sink, reads))
            : degraded.read(request, parts, reads);
    return request.storedOnly() ? read : clients.during(read);
  }

  /**
   * See {@link DirectReads.Provider}. Refuses while a network fault is injected, so that the client
   * falls back to gRPC, where the fault takes effect.
   */
  public boolean readDirect(DirectReads.ChunkRange range, DirectReads.RangeReply reply)
      throws IOException {
    clients.record();
    return table.isServing()
        && !(faults.isPresent() && faults.get().affects(Faults.CLIENTS))
        && (reads.readDirect(range, reply) || degraded.readDirect(range, reply));
  }

  @Override
  public PeerStream peer(Consumer<PeerMessage> answers, Consumer<String> broken) {
    return faults.isPresent()
        ? inboundFaults.accepted(answers, broken, peers::accept)
        : peers.accept(answers, broken);
  }

  @Override
  public CompletableFuture<CopyEnd> copy(CopyRequest request, Sink<CopyPart> parts) {
    return queries.copy(request, parts);
  }

  @Override
  public CompletableFuture<Void> syncForPeer(
      ChunkHandle chunk, long version, Optional<ChunkSeal> seal) {
    return degraded.sync(chunk, seal, queries.syncWithDirectory(chunk, version, seal));
  }

  @Override
  public CompletableFuture<Void> sync(
      ChunkHandle chunk, long version, Optional<ChunkSeal> seal, ChunkPosition follows) {
    // The caller may only write the chunk, so the answer must not confirm a guessed checksum.
    Optional<ChunkSeal> named = seal.map(ChunkSeal::withoutChecksum);
    return permits.confirm(
        chunk, degraded.sync(chunk, named, queries.sync(chunk, version, named, follows)));
  }

  @Override
  public CompletableFuture<ProbeAnswer> probe(Optional<ServerId> from) {
    long limit = table.terms().stallNanos();
    long stalled = volumes.all().stream().filter(volume -> volume.stalledNanos() > limit).count();
    ProbeAnswer answer =
        stalled == 0
            ? ProbeAnswer.WORKING
            : stalled == volumes.all().size() ? ProbeAnswer.DISK_STALLED : ProbeAnswer.UNKNOWN;
    return network.call(
        from.map(ServerId::name).orElse(Faults.CLIENTS),
        () -> CompletableFuture.completedFuture(answer));
  }

  @Override
  public CompletableFuture<ReplicaStatus> inspect(ChunkHandle chunk, boolean verify) {
    return queries.inspect(chunk, verify);
  }

  @Override
  public CompletableFuture<List<ClusterEvent>> events(long after, int limit) {
    return CompletableFuture.completedFuture(events.after(after, Math.min(limit, 10_000)));
  }

  @Override
  public CompletableFuture<List<String>> fault(String command, List<String> arguments) {
    if (faults.isEmpty()) {
      return CompletableFuture.failedFuture(
          new LeaseFsException(
              ErrorCode.PERMISSION,
              "fault injection is disabled on this server",
              "start it with --allow-faults or LEASEFS_ALLOW_FAULTS=true, never in production"));
    }
    try {
      faults.get().command(command, arguments);
      return CompletableFuture.completedFuture(faults.get().list());
    } catch (LeaseFsException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  @Override
  public CompletableFuture<Void> scrub(DiskId disk) {
    if (!acceptsWrites()) {
      return startingOrStopping();
    }
    for (VolumeMonitor monitor : monitors.all()) {
      Heartbeat.DiskReport report = monitor.report();
      if (report.disk().equals(disk) && !report.failed()) {
        monitor.scrubs().startOver();
        return CompletableFuture.completedFuture(null);
      }
    }
    return CompletableFuture.failedFuture(
        new LeaseFsException(ErrorCode.NOT_FOUND, config.name() + " has no working disk " + disk));
  }

  @Override
  public CompletableFuture<Void> changeDisk(DiskChange change, String disk) {
    return acceptsWrites() ? diskAdministration.apply(change, disk) : startingOrStopping();
  }

  /** Completes with an error for the operator if the masters permanently reject this server. */
  public CompletableFuture<LeaseFsException> refused() {
    return refused;
  }

  /** The server's current status, for the health page and metrics. */
  public record Standing(boolean registered, boolean stopping, long chunks, long leases) {}

  public Standing standing() {
    return new Standing(
        session.isConnected(), stopping, volumes.replicaCount(), session.heldLeases());
  }

  /**
   * A replica's state, for tests.
   *
   * @param core restored from the store if the replica is not in memory
   * @param stored a {@link StoredChunk} if the replica has a journal
   */
  public record Copy(ReplicaCore core, ReplicaContent stored) {}

  /** Returns all readable replicas. For tests; no task of this server may be running. */
  public List<Copy> copies() {
    return table.reports(0, Integer.MAX_VALUE).stream()
        .flatMap(report -> copy(report.spec().handle()).stream())
        .toList();
  }

  /** Visits the state machine of each replica that is in memory. For tests; see {@link #copies}. */
  public void eachCore(Consumer<ReplicaCore> visitor) {
    table.all().forEach(loop -> visitor.accept(loop.core()));
  }

  /** Returns the replica of one chunk. For tests; see {@link #copies}. */
  public Optional<Copy> copy(ChunkHandle chunk) {
    ReplicaLoop loop = table.loaded(chunk);
    if (loop == null) {
      return Optional.ofNullable(table.unloaded(chunk))
          .map(found -> new Copy(table.restore(found), found));
    }
    StoredChunk stored = loop.stored();
    return Optional.of(new Copy(loop.core(), stored == null ? loop.content() : stored));
  }

  /** Returns the held chunk leases that are valid now. For tests; see {@link #copies}. */
  public List<Heartbeat.HeldLease> validLeases() {
    return leasesValidAgo(0);
  }

  /**
   * Returns the held chunk leases that were valid this long ago on the server's clock. For tests;
   * see {@link #copies}.
   */
  public List<Heartbeat.HeldLease> leasesValidAgo(long nanos) {
    return session.leasesValidAgo(nanos);
  }

  /**
   * Returns the time, on this server's clock, at which all leases of its session expire. It is
   * defined even if the server holds no lease.
   */
  public long leaseEndNanos() {
    return session.leaseEndNanos();
  }

  /** Returns the payload bytes in flight, for metrics and tests. */
  public long flightBytes() {
    return frames.usedBytes() + forwards.usedBytes();
  }

  /** The bytes that copies on write have shared with their originals instead of writing them. */
  public long reflinkedBytes() {
    return copyReceiver.sharedBytes();
  }

  long forwardedChunks() {
    return forwarder.forwardedChunks();
  }
}
