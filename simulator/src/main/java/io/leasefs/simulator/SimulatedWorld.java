package io.leasefs.simulator;

import static java.util.Objects.requireNonNull;

import io.leasefs.chunkserver.ChunkServer;
import io.leasefs.chunkserver.ChunkServerConfig;
import io.leasefs.chunkserver.session.ServerRecord;
import io.leasefs.chunkserver.store.ChunkStore;
import io.leasefs.chunkserver.store.directory.DiskHealth;
import io.leasefs.chunkserver.volume.VolumeSet;
import io.leasefs.client.edge.Network;
import io.leasefs.common.api.AdminApi;
import io.leasefs.common.api.ChunkApi;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.lease.LeaseTerms;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ClusterEvent;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.Endpoints;
import io.leasefs.common.model.EventKind;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.Master;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationLog;
import io.leasefs.master.log.OperationLog.Committed;
import io.leasefs.master.replicated.ReplicatedState;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.session.ServerEntry;
import io.leasefs.master.term.ControlSettings;
import io.leasefs.server.events.EventLog;
import io.leasefs.simulator.disk.SimulatedDisk;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A cluster of simulated machines that run the production classes: masters, chunkservers with their
 * disks, and client hosts. Provides the operations to start, kill, freeze and partition them.
 */
final class SimulatedWorld {
  /** The event name of a chunkserver's session tasks. */
  static final String SESSION = "session";

  /** The event name of a chunkserver's replica tasks. */
  static final String CORE = "core";

  /** The event name of a master's control loop tasks. */
  static final String CONTROL = "control";

  private static final long DISK_BYTES = 4L << 30;
  private static final String ALL_FILES = "";
  private static final String CHUNKS = "chunks/";
  private static final String DISK_FILE = "disk";
  private static final String CONTENT = ".data";
  private static final String JOURNAL = ".journal";

  /** Bytes of a journal before its records: the header and two watermarks. */
  private static final int JOURNAL_HEAD_BYTES = 3 * 512;

  private static final long MILLI = 1_000_000;

  /** Limited because each delayed list causes a change of term. */
  private static final int MAX_LISTS_HELD = 8;

  private static final long RESTART_NANOS = 300_000_000;
  private static final long SCRUB_BYTES_PER_SECOND = 64L << 20;
  private static final long SCRUB_ROUND_NANOS = 1_000_000_000;
  private static final long WILD_DRIFT_PPM = 300_000;

  /** A master's machine. */
  private static final class MasterNode {
    private final ServerId id;
    private final Host host;
    private @Nullable AdminApi operators;

    private MasterNode(ServerId id, Host host) {
      this.id = id;
      this.host = host;
    }
  }

  /** A chunkserver's machine. */
  static final class ChunkNode {
    private final ServerId id;
    private final Host host;
    private final SimulatedDisk disk;
    private int boot = 1;

    /** Disk operations left until the process dies, or negative for never. */
    private long dieIn = -1;

    /** Whether a disk error may occur at any time, including during start-up. */
    private boolean hasDiskFaults;

    private @Nullable DiskHealth health;

    private @Nullable DiskSnapshot snapshot;

    /** Whether the disk was ever rolled back, so that masters may refuse the server. */
    private boolean putBack;

    private boolean acceptsOldImage;

    private ChunkNode(ServerId id, Host host, SimulatedDisk disk) {
      this.id = id;
      this.host = host;
      this.disk = disk;
    }

    Host host() {
      return host;
    }

    ServerId id() {
      return id;
    }

    SimulatedDisk disk() {
      return disk;
    }

    /** Makes the server accept an old disk image from its next start on, as an operator would. */
    void acceptOldImage() {
      acceptsOldImage = true;
    }

    /** Clears any scheduled crash and all disk faults. */
    void spare() {
      dieIn = -1;
      hasDiskFaults = false;
      disk.failForces(ALL_FILES, 0);
      disk.failForces(CHUNKS, 0);
      disk.loseWrites(CONTENT, 0);
      disk.setTotalBytes(DISK_BYTES);
    }
  }

  private final EventLoop loop;
  private final Swarm swarm;
  private final Wires wires;
  private final Checks checks;
  private final CacheRules cacheRules;
  private final LeaseTerms terms;
  private final Map<String, ChunkNode> chunkNodes = new TreeMap<>();

  /** Files with a flipped bit, and the server that holds each. */
  private final Map<String, ChunkNode> corruptedFiles = new TreeMap<>();

  private record Replica(ChunkHandle chunk, Member member) {}

  /** The newest version that each replica can have started before it last lost power. */
  private final Map<Replica, Long> lostIn = new HashMap<>();

  private final Map<String, Host> clientHosts = new TreeMap<>();
  private final Map<String, MasterNode> masterNodes = new TreeMap<>();

  /**
   * How long servers remember an ended client session; 0 for the default, which outlasts any run.
   */
  private long forgetNanos;

  private int refusesReadOneIn;

  /** Replays reads after a delay; null if disabled. */
  private @Nullable LateReads lateReads;

  /** The random source for delaying lease lists; null if disabled. */
  private @Nullable Random lateLists;

  private int listsToHold;

  /** Whether faults are being injected. */
  private boolean injectingFaults;

  /** Receives each operation that a master proposes. */
  private BiConsumer<Host, Operation> proposed = (master, operation) -> {};

  /** The log of several masters, or null if there is only one. */
  private @Nullable SimulatedGroup group;

  private SimulatedLog.Kept kept = new SimulatedLog.Kept();
  private @Nullable SimulatedLog log;
  private @Nullable ReplicatedState state;

  /** A world with one master. */
  SimulatedWorld(EventLoop loop, Swarm swarm) {
    this(loop, swarm, 1);
  }

  /**
   * @param masters the number of masters
   */
  SimulatedWorld(EventLoop loop, Swarm swarm, int masters) {
    this.loop = loop;
    this.cacheRules = new CacheRules(loop);
    this.swarm = swarm;
    this.wires = new Wires(loop, swarm.wireNanos());
    this.terms = swarm.terms();
    this.checks = new Checks(loop, terms, Math.min(2, swarm.replication()), swarm.clocksInBound());
    checks.cluster.newestLogIs(this::state);
    addMaster(1);
    for (int i = 1; i <= swarm.chunkServers(); i++) {
      ServerId id = new ServerId("cs" + i);
      SimulatedDisk disk = new SimulatedDisk(loop.random().nextLong(), DISK_BYTES);
      ChunkNode node = new ChunkNode(id, host(id.name(), Host.Role.CHUNKSERVER), disk);
      disk.setHook(new DiskHook(node));
      checks.forces.watch(id, disk);
      chunkNodes.put(id.name(), node);
    }
    for (int i = 1; i <= swarm.clients(); i++) {
      clientHosts.put("c" + i, host("c" + i, Host.Role.CLIENT));
    }
    for (int i = 2; i <= masters; i++) {
      addMaster(i);
    }
    this.group =
        masters == 1
            ? null
            : new SimulatedGroup(
                loop, wires, masterHosts(), swarm.slowLogNanos(), swarm.ttlNanos());
    if (group != null) {
      checks.leases.renewalsNeed(group::hasCommittedSince);
    }
    loop.onDeath(this::died);
    loop.onStep(this::stepped);
  }

  /** Checks whatever the task that has just run may have changed. */
  private void stepped(Host host, String what) {
    checks.leases.leasesMayHaveEnded();
    // Only session tasks receive and renew leases.
    boolean session = what.equals(SESSION);
    ChunkNode node = session || what.equals(CORE) ? chunkNodes.get(host.name()) : null;
    if (node == null) {
      return;
    }
    if (session) {
      checks.leases.sessionStepped(node.id);
    } else {
      checks.replicas.coresStepped(node.id);
    }
  }

  private void addMaster(int number) {
    ServerId id = new ServerId("m" + number);
    Host host = host(id.name(), Host.Role.MASTER);
    masterNodes.put(id.name(), new MasterNode(id, host));
    checks.sessions().addGrantor(host);
  }

  private Host host(String name, Host.Role role) {
    Random random = loop.random();
    long maxDrift = swarm.clocksInBound() ? terms.driftPpm() * 98 / 100 : WILD_DRIFT_PPM;
    long drift =
        switch (random.nextInt(4)) {
          case 0 -> maxDrift;
          case 1 -> -maxDrift;
          default -> random.nextLong(2 * maxDrift + 1) - maxDrift;
        };
    if (swarm.clocksOpposed()) {
      drift = role == Host.Role.MASTER ? maxDrift : -maxDrift;
    }
    Host host = new Host(name, role, loop, random.nextInt(1_000_000) * 1_000_000L, drift);
    wires.add(host);
    return host;
  }

  /** Fails one in this many client reads, so that the next replica is tried; 0 for none. */
  void setRefusesReads(int oneIn) {
    refusesReadOneIn = oneIn;
  }

  /** Replays some client reads after a delay. */
  void repeatReads(Random random) {
    lateReads = new LateReads(loop, this, random, swarm.ttlNanos());
  }

  /**
   * Occasionally delays a primary's answer about the committed length, and the messages after it.
   */
  void holdAnswers(Random random) {
    wires.holdAnswers(random);
  }

  /**
   * Delays some full lease lists, and changes the leader's term while they are in flight. A single
   * master steps down and leads again.
   */
  void holdLists(Random random) {
    lateLists = random;
    listsToHold = MAX_LISTS_HELD;
    wires.onFullList(this::holdList);
  }

  private void holdList(Wires.Line line) {
    Random random = lateLists;
    if (random == null || !injectingFaults || listsToHold == 0 || random.nextInt(3) > 0) {
      return;
    }
    listsToHold--;
    long nanos = (20 + random.nextInt(300)) * MILLI;
    loop.note("LIST HELD to " + line.far() + " for " + nanos / MILLI + " ms");
    line.holdDown(nanos);
    long first = (long) (random.nextDouble() * nanos);
    loop.post(first, "list held", this::stepDown);
    loop.post(first + (1 + random.nextInt(20)) * MILLI, "list held", this::leadAgain);
  }

  /** Allows proposals with an unknown outcome to commit in a later term. */
  void letProposalsStray(Random random) {
    if (group != null) {
      group.letStray(random);
    }
  }

  /** Makes servers that start from now on forget a client session this long after it ends. */
  void setForgetting(long nanos) {
    forgetNanos = nanos;
  }

  /** Returns whether proposals may commit in a later term. */
  boolean proposalsStray() {
    return group != null && group.proposalsStray();
  }

  /** Sets a listener that is called just before a proposal is applied in a later term. */
  void onStray(Consumer<Operation> listener) {
    if (group != null) {
      group.onStray(listener);
    }
  }

  /** Sets a listener that is called in a master's task for each operation that it proposes. */
  void onProposal(BiConsumer<Host, Operation> listener) {
    proposed = listener;
  }

  Wires wires() {
    return wires;
  }

  CacheRules cacheRules() {
    return cacheRules;
  }

  Checks checks() {
    return checks;
  }

  LeaseTerms terms() {
    return terms;
  }

  List<Host> masterHosts() {
    return masterNodes.values().stream().map(node -> node.host).toList();
  }

  Host masterHost(ServerId id) {
    return requireNonNull(masterNodes.get(id.name())).host;
  }

  /** Returns the first master's host. */
  Host masterHost() {
    return masterHosts().getFirst();
  }

  /** Returns a random master, choosing the leader at least half of the time. */
  Host anyMaster() {
    List<Host> all = masterHosts();
    if (group == null) {
      return all.getFirst();
    }
    Host any = all.get(loop.random().nextInt(all.size()));
    return loop.random().nextBoolean() ? group.leaderHost().orElse(any) : any;
  }

  /** Returns the most recently elected master, or the only one. */
  Host leaderHost() {
    return group == null ? masterHost() : group.leaderHost().orElse(masterHost());
  }

  boolean hasSeveralMasters() {
    return group != null;
  }

  /** Returns the log of several masters, for scripted scenarios. */
  SimulatedGroup group() {
    return requireNonNull(group, "there is one master");
  }

  /** How often a leader was elected among several masters. */
  int elections() {
    return group == null ? 0 : group.elections();
  }

  /** Sets whether healthy leaders are replaced at random. */
  void setRestless(boolean on) {
    injectingFaults = on;
    if (group != null) {
      group.setRestless(on);
    }
  }

  List<ChunkNode> chunkNodes() {
    return List.copyOf(chunkNodes.values());
  }

  ChunkNode chunkNode(ServerId id) {
    return requireNonNull(chunkNodes.get(id.name()));
  }

  List<Host> clientHosts() {
    return List.copyOf(clientHosts.values());
  }

  Collection<Host> hosts() {
    List<Host> all = new ArrayList<>();
    all.addAll(masterHosts());
    chunkNodes.values().forEach(node -> all.add(node.host));
    all.addAll(clientHosts.values());
    return all;
  }

  /** Returns the most advanced replicated state, or else that of the newest master process. */
  ReplicatedState state() {
    ReplicatedState known = group == null ? state : group.newest().orElse(state);
    if (known == null) {
      throw new IllegalStateException("no master has run yet");
    }
    return known;
  }

  /**
   * Describes a difference between the masters' states, or returns null.
   *
   * @throws IllegalStateException if a master's state violates its invariant
   */
  @Nullable String masterDifference() {
    if (group != null) {
      return group.difference();
    }
    state().invariant();
    return null;
  }

  /** Lets lagging masters catch up at the end of a run, so that all can be compared. */
  void catchUp() {
    if (group != null) {
      group.catchUp();
    }
  }

  // ---- masters ------------------------------------------------------------------------------

  /** Starts the first master. */
  void startMaster() {
    startMaster(masterHost());
  }

  void startMaster(Host host) {
    MasterNode node = requireNonNull(masterNodes.get(host.name()));
    ServerId self = node.id;
    Life life = host.begin(this);
    ReplicatedState fresh = new PausableState(host);
    SimulatedLog alone =
        group == null
            ? new SimulatedLog(kept, fresh, self, life, loop, swarm.slowLogNanos())
            : null;
    OperationLog itsLog = alone == null ? requireNonNull(group).start(life, fresh) : alone;
    OperationLog newLog =
        new WatchedLog(
            itsLog,
            operation -> proposed.accept(host, operation),
            role -> checks.sessions().told(self, role));
    ControlSettings settings =
        new ControlSettings(
            self,
            "simulated",
            "simulated",
            terms,
            swarm.clientTtlNanos(),
            1 << 20,
            swarm.replication(),
            6 * 3_600_000L,
            10_000_000_000L,
            10_000);
    EventLog events =
        new EventLog(self, host::monotonicNanos, life::wallMillis, 1_000, this::noted);
    Master master =
        new Master(settings, life, life.lane(CONTROL), life, life, newLog, fresh, events);
    AdminApi ofThisMaster = master.operators(Endpoints::internal);
    life.offer(
        new MasterStub.Services(
            master.clients(Endpoints::internal), ofThisMaster, master.chunkservers()));
    node.operators = ofThisMaster;
    log = alone;
    state = fresh;
    if (alone == null) {
      loop.note("START " + host + " entries=" + newLog.lastApplied());
    } else {
      loop.note("START master entries=" + kept.size());
      alone.lead();
    }
  }

  /** Kills all masters, and starts the first one alone from a backup. */
  void restoreMaster(MasterBackup backup) {
    masterHosts().forEach(this::kill);
    group = null;
    kept = SimulatedLog.Kept.restoredFrom(backup);
    checks.logReplaced();
    ReplicatedState saved = new ReplicatedState();
    backup.loadInto(saved);
    checks.sessions().backupRestored(saved);
    startMaster();
  }

  /** A state with a pause point before each read, so that it can change between a task's reads. */
  private final class PausableState extends ReplicatedState {
    private final Host host;

    PausableState(Host host) {
      this.host = host;
    }

    @Override
    public Committed apply(long index, long term, Operation operation) {
      Committed entry = super.apply(index, term, operation);
      checks.applied(entry, operation, super::read);
      if (cacheRules.isActive()) {
        super.read(
            view -> {
              cacheRules.applied(view);
              return true;
            });
      }
      return entry;
    }

    @Override
    public <R> R read(Function<? super StateView, ? extends R> reader) {
      loop.pass(host, PausePoint.BEFORE_STATE, "state", "");
      return super.read(reader);
    }
  }

  /** Deposes the leader. */
  void stepDown() {
    if (group != null) {
      group.depose();
      return;
    }
    SimulatedLog leading = log;
    if (masterHost().life() != null && leading != null && leading.role().leading()) {
      loop.note("STEP DOWN");
      leading.stepDown();
    }
  }

  /** Makes a single master lead again. Several masters hold an election instead. */
  void leadAgain() {
    SimulatedLog follower = log;
    if (masterHost().life() != null && follower != null && !follower.role().leading()) {
      loop.note("LEAD AGAIN");
      follower.lead();
    }
  }

  /** Sends the request to the leader if it is running, and ignores the result. */
  void drain(ChunkNode node, boolean undo) {
    Host leader = leaderHost();
    AdminApi asked = requireNonNull(masterNodes.get(leader.name())).operators;
    if (leader.life() != null && asked != null) {
      var _ = asked.drain(node.id(), undo);
    }
  }

  boolean isDraining(ChunkNode node) {
    return state().read(view -> view.server(node.id())).filter(ServerEntry::draining).isPresent();
  }

  // ---- chunkservers -------------------------------------------------------------------------

  void startChunkServer(ChunkNode node) {
    Life life = node.host.begin(node);
    node.dieIn = -1;
    takeImage(node);
    String boot = boot(node);
    Executor diskPool = life.diskPool();
    ServerAddress address = new ServerAddress(node.id.name(), 9810);
    loop.note("START " + node.id + " " + boot);
    try {
      ChunkStore store =
          ChunkStore.open(
              new ChunkStore.Surroundings(
                  node.disk,
                  node.id,
                  diskPool,
                  tasks -> tasks.forEach(Runnable::run),
                  life,
                  life,
                  life,
                  boot,
                  100,
                  4));
      ChunkServer server =
          new ChunkServer(
              config(node, boot),
              new ChunkServer.Edges(
                  life,
                  life,
                  life.pool(CORE),
                  diskPool,
                  life.lane(SESSION),
                  life,
                  (peer, at) -> new ChunkServerStub(wires, life, at, checks),
                  at -> new MasterStub(wires, life, at, checks),
                  SimulatedWorld::overwrite),
              new VolumeSet(List.of(store), life),
              ServerRecord.open(node.disk),
              new EventLog(
                  node.id, node.host::monotonicNanos, life::wallMillis, 1_000, this::noted),
              Optional.empty());
      node.health = store.health();
      life.offer(server);
      checks.started(node.id, server, node.host);
      var _ =
          server
              .refused()
              .thenAccept(why -> loop.post(0, "refused", () -> refused(node, life, why)));
      server.start(Endpoints.of(address));
    } catch (IOException | LeaseFsException e) {
      if (!node.hasDiskFaults) {
        loop.violated("START", node.id + " does not start: " + e);
        return;
      }
      loop.note("NO START of " + node.id + ": " + e.getMessage());
      kill(node.host);
      loop.post(RESTART_NANOS, "starts again", () -> restart(node));
    }
  }

  /**
   * Restarts a server whose registration was refused, as its supervisor would. NAME_IN_USE is
   * legitimate, because the previous process's heartbeats can be delayed for longer than a lease.
   */
  private void refused(ChunkNode node, Life life, LeaseFsException why) {
    if (why.code() != ErrorCode.NAME_IN_USE && !node.putBack) {
      loop.violated("START", node.id + " is refused: " + why.getMessage());
    }
    if (life.isAlive()) {
      loop.note("REFUSED " + why.getMessage());
      kill(node.host);
      loop.post(RESTART_NANOS, "starts again", () -> restart(node));
    }
  }

  /** Overwrites a released payload, so that a use after release is detected. */
  private static void overwrite(ByteBuffer payload) {
    if (payload.hasArray()) {
      int from = payload.arrayOffset() + payload.position();
      Arrays.fill(payload.array(), from, from + payload.remaining(), (byte) 0x5a);
    }
  }

  /** Runs a crash rehearsal on a random running chunkserver, if there is one. */
  void rehearse(Rehearsal rehearsal, Random random) {
    List<ChunkNode> running =
        chunkNodes.values().stream().filter(node -> node.host.life() != null).toList();
    if (running.isEmpty()) {
      return;
    }
    rehearse(rehearsal, running.get(random.nextInt(running.size())));
  }

  /** Runs a crash rehearsal on this chunkserver, if it is running. */
  void rehearse(Rehearsal rehearsal, ServerId id) {
    rehearse(rehearsal, requireNonNull(chunkNodes.get(id.name())));
  }

  private static void rehearse(Rehearsal rehearsal, ChunkNode node) {
    if (node.host.life() == null) {
      return;
    }
    ChunkServer server = requireNonNull(node.host.life()).service(ChunkServer.class);
    if (server != null) {
      rehearsal.of(node.id, server, node.host, node.disk, boot(node));
    }
  }

  private static String boot(ChunkNode node) {
    return "boot-" + node.id + "-" + node.boot;
  }

  /** Starts the server unless it is running. */
  void restart(ChunkNode node) {
    if (node.host.life() == null) {
      startChunkServer(node);
    }
  }

  private ChunkServerConfig config(ChunkNode node, String boot) {
    ChunkServerConfig usual =
        ChunkServerConfig.of(node.id, "rack-" + node.id, boot, masters())
            .acceptingOldImage(node.acceptsOldImage);
    if (forgetNanos > 0) {
      usual = usual.withForgetting(forgetNanos);
    }
    return swarm.scrubs() ? usual.withScrubbing(SCRUB_BYTES_PER_SECOND, SCRUB_ROUND_NANOS) : usual;
  }

  /** Adds an event to the digest and the trace. Renewals are too frequent to trace. */
  private void noted(ClusterEvent event) {
    loop.mix(event.kind().name().hashCode());
    loop.mix(event.monotonicNanos());
    if (event.kind() == EventKind.HOLDER_RENEWED) {
      return;
    }
    loop.mix(event.chunk().map(ChunkHandle::value).orElse(0L));
    loop.mix(event.version());
    if (event.kind() == EventKind.MASTER_READY) {
      checks
          .sessions()
          .leads(event.recorder(), Long.parseLong(requireNonNull(event.fields().get("term"))));
    }
    loop.remember(
        () ->
            event.recorder()
                + " says "
                + event.kind()
                + event.subject().map(subject -> " " + subject).orElse("")
                + event.chunk().map(chunk -> " chunk " + chunk).orElse("")
                + (event.version() == 0 ? "" : " version " + event.version())
                + " "
                + event.fields());
  }

  /** Lets the process die or pause at each disk operation. */
  private final class DiskHook implements SimulatedDisk.Hook {
    private final ChunkNode node;

    DiskHook(ChunkNode node) {
      this.node = node;
    }

    @Override
    public void before(SimulatedDisk.Operation operation, String name) {
      if (ReplicaProbe.isLooking()) {
        return;
      }
      loop.pass(node.host, PausePoint.BEFORE_DISK, operation.name(), name);
      if (node.dieIn >= 0 && node.dieIn-- == 0) {
        throw new ProcessDied(node.id.name());
      }
      if (operation == SimulatedDisk.Operation.FORCE) {
        checks.forces.forces(node.id, name);
      }
    }

    @Override
    public void after(SimulatedDisk.Operation operation, String name) {
      if (!ReplicaProbe.isLooking()) {
        loop.pass(node.host, PausePoint.AFTER_DISK, operation.name(), name);
      }
    }

    @Override
    public void forceFails(String name) {
      checks.failedForces.failed(node.host, name);
    }
  }

  /** Kills the process at one of its next disk operations. */
  void dieAtDisk(ChunkNode node, int within) {
    node.dieIn = loop.random().nextInt(within);
  }

  // ---- disks --------------------------------------------------------------------------------

  /** Returns the one server that may lose acknowledged data. */
  ChunkNode unlucky() {
    return chunkNodes.values().iterator().next();
  }

  /** Fails the next few fsyncs, either of all files or only of chunk files. */
  void failForces(ChunkNode node) {
    boolean all = loop.random().nextInt(3) == 0;
    int count = 1 + loop.random().nextInt(3);
    loop.note("FORCES FAIL at " + node.host + (all ? ", " : ", of chunks, ") + count);
    node.hasDiskFaults = true;
    node.disk.failForces(all ? ALL_FILES : CHUNKS, count);
    checks.forces.excuse(node.id);
    checks.acknowledgements.forgets(node.id);
  }

  /** Leaves little or no free space on the disk. */
  void fillDisk(ChunkNode node) {
    long used = node.disk.totalBytes() - node.disk.freeBytes();
    long room = loop.random().nextBoolean() ? loop.random().nextInt(1 << 18) : 0;
    loop.note("FULL is the disk of " + node.host + " but for " + room);
    node.hasDiskFaults = true;
    node.disk.setTotalBytes(used + room);
  }

  /** A data directory that has failed returns only when the operator restarts its server. */
  void stopIfDiskFailed(ChunkNode node) {
    if (node.health != null && node.health.failure().isPresent()) {
      kill(node.host);
    }
  }

  /** Restores the disk's full capacity. */
  void emptyDisk(ChunkNode node) {
    loop.note("ROOM on the disk of " + node.host);
    node.disk.setTotalBytes(DISK_BYTES);
  }

  /** Silently drops the next few writes to data files. */
  void loseWrites(ChunkNode node) {
    int count = 1 + loop.random().nextInt(3);
    loop.note("LOST WRITES at " + node.host + ", " + count);
    node.disk.loseWrites(CONTENT, count);
    checks.forces.excuse(node.id);
    checks.acknowledgements.forgets(node.id);
  }

  /** Flips one bit in a data file. No chunk is corrupted on more than one server. */
  void flipBit(ChunkNode node) {
    List<String> names = new ArrayList<>();
    for (String name : node.disk.names()) {
      if (name.endsWith(CONTENT) && corruptedFiles.getOrDefault(name, node) == node) {
        names.add(name);
      }
    }
    if (names.isEmpty()) {
      return;
    }
    String name = names.get(loop.random().nextInt(names.size()));
    try {
      int length = node.disk.bytes(name).length;
      if (length > 0) {
        int position = loop.random().nextInt(length);
        loop.note("FLIP at " + node.host + " in " + name + " at " + position);
        corruptedFiles.put(name, node);
        node.disk.flipBit(name, position, loop.random().nextInt(8));
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Flips one bit in a journal's header or records. No journal is corrupted twice: a flip in the
   * newest watermark and another in a record above the older one are a double fault that looks like
   * the end of the journal.
   */
  void rotJournal(ChunkNode node) {
    List<String> names =
        node.disk.names().stream()
            // Only the scrubber is sure to find a corrupt pack.
            .filter(name -> name.endsWith(JOURNAL) || (swarm.scrubs() && name.startsWith("packs/")))
            .filter(name -> !corruptedFiles.containsKey(name))
            .toList();
    if (names.isEmpty()) {
      return;
    }
    Random random = loop.random();
    String name = names.get(random.nextInt(names.size()));
    try {
      int length = node.disk.bytes(name).length;
      if (length > 0) {
        boolean head = length <= JOURNAL_HEAD_BYTES || random.nextInt(4) == 0;
        int position =
            head
                ? random.nextInt(Math.min(length, JOURNAL_HEAD_BYTES))
                : JOURNAL_HEAD_BYTES + random.nextInt(length - JOURNAL_HEAD_BYTES);
        loop.note("ROT at " + node.host + " in " + name + " at " + position + " of " + length);
        corruptedFiles.put(name, node);
        node.disk.flipBit(name, position, random.nextInt(8));
        checks.forces.excuse(node.id);
        checks.acknowledgements.forgets(node.id);
        checks.replicas.forgetsPromises(node.id);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Powers the machine off and wipes its disk. */
  void wipe(ChunkNode node) {
    node.boot++;
    end(node.host, false);
    loop.note("EMPTY DISK in " + node.host);
    node.disk.wipe();
    node.snapshot = null;
    checks.sessions().diskWiped(node.id);
    checks.lostDisk(node.id);
    node.host.setPowered(false);
  }

  /**
   * Powers the machine off and restores a disk image that predates its registration. If there is no
   * such image yet, only cuts the power.
   */
  void rollBack(ChunkNode node) {
    DiskSnapshot snapshot = node.snapshot;
    if (snapshot == null || !state().read(snapshot::isOldIn)) {
      cutPower(node);
      return;
    }
    putBack(node, snapshot.image());
    node.acceptsOldImage = loop.random().nextBoolean();
  }

  /** Powers the machine off and restores the disk image. */
  void putBack(ChunkNode node, SimulatedDisk.Image image) {
    node.boot++;
    end(node.host, false);
    node.host.setPowered(false);
    loop.note("ROLL BACK of " + node.host);
    node.disk.restore(image);
    node.putBack = true;
    checks.sessions().diskRolledBack(describe(node, image));
    checks.lostDisk(node.id);
  }

  /**
   * May take a disk image before a server starts, but not during a registration. That image would
   * belong to the next incarnation, and an image of the latest incarnation cannot be distinguished
   * from the disk itself.
   */
  private void takeImage(ChunkNode node) {
    if (swarm.faults().contains(Swarm.Fault.ROLL_BACK)
        && node == unlucky()
        && node.disk.exists(DISK_FILE)
        && number(node.disk, "incarnation") == number(node.disk, "confirmed")
        && (node.snapshot == null || loop.random().nextBoolean())) {
      node.snapshot = describe(node, node.disk.image());
    }
  }

  /** Describes an image that equals the current content of the node's disk. */
  private static DiskSnapshot describe(ChunkNode node, SimulatedDisk.Image image) {
    return new DiskSnapshot(
        node.id, new DiskId(field(node.disk, "id")), number(node.disk, "incarnation"), image);
  }

  /** Reads a numeric field of the disk's state file. */
  private static long number(SimulatedDisk disk, String name) {
    return Long.parseLong(field(disk, name));
  }

  private static String field(SimulatedDisk disk, String name) {
    try {
      String text = new String(disk.bytes(DISK_FILE), StandardCharsets.UTF_8);
      return text.split("(?m)^" + name + " ", 2)[1].split("\n", 2)[0];
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  // ---- crashes and restarts -----------------------------------------------------------------

  private void died(Host host) {
    loop.note("DIED " + host + " in the middle of a disk operation");
    kill(host);
  }

  /** Kills the host's process. Its kernel resets the connections. */
  void kill(Host host) {
    end(host, true);
  }

  /**
   * Returns whether the files' durability guarantee survives a power failure of this machine now.
   * Unsynced data is safe while one member's kernel has not restarted (I6), because from its
   * version start on, each member's kernel holds everything acknowledged. A member that has lost
   * power counts again only in a version begun after the failure, not in an earlier one that
   * becomes active later.
   */
  boolean mayLosePower(ChunkNode node) {
    if (swarm.cutsInTurn() && group != null && !group.isApplied()) {
      return false; // the visible state may lack chunks that depend on this server
    }
    return !swarm.cutsInTurn()
        || replicasOf(node).keySet().stream()
            .filter(
                chunk ->
                    chunk.active().memberAt(node.id).isPresent() || chunk.pending().isPresent())
            .allMatch(
                chunk ->
                    // Any of them may seed the next version, so all the others must have all data.
                    chunk.pending().isPresent()
                        ? othersOf(node, chunk).allMatch(member -> keeps(chunk, member))
                        : othersOf(node, chunk).anyMatch(member -> keeps(chunk, member)));
  }

  private static Stream<Member> othersOf(ChunkNode node, ChunkEntry chunk) {
    Stream<Member> coming = chunk.learners().stream().map(ChunkEntry.Learner::member);
    return Stream.concat(
            chunk.active().members().stream(),
            chunk.pending().isPresent() ? coming : Stream.empty())
        .filter(member -> !member.server().equals(node.id));
  }

  private boolean keeps(ChunkEntry chunk, Member member) {
    // That server's data may also be corrupted.
    boolean mayBeCorrupt =
        swarm.faults().contains(Swarm.Fault.BIT_FLIP) && member.server().equals(unlucky().id);
    return !mayBeCorrupt
        && lostIn.getOrDefault(new Replica(chunk.handle(), member), 0L) < chunk.active().version();
  }

  /** Returns the server's replicas according to the log, both members and learners. */
  private Map<ChunkEntry, Member> replicasOf(ChunkNode node) {
    Map<ChunkEntry, Member> copies = new LinkedHashMap<>();
    for (ChunkEntry chunk :
        state().read(view -> view.chunksAfter(new ChunkHandle(0), Integer.MAX_VALUE))) {
      chunk.active().memberAt(node.id).ifPresent(member -> copies.put(chunk, member));
      chunk.learners().stream()
          .map(ChunkEntry.Learner::member)
          .filter(member -> member.server().equals(node.id))
          .forEach(member -> copies.put(chunk, member));
    }
    return copies;
  }

  /** Cuts a chunkserver's power. Its disk keeps the fsynced data and a random part of the rest. */
  void cutPower(ChunkNode node) {
    if (swarm.cutsInTurn()) {
      replicasOf(node)
          .forEach(
              (chunk, member) ->
                  lostIn.put(new Replica(chunk.handle(), member), chunk.lastVersion()));
    }
    node.boot++;
    end(node.host, false);
    node.disk.cutPower();
    if (swarm.durability() == Durability.REPLICATED) {
      checks.acknowledgements.forgets(node.id);
      checks.creations.lostPower(node.id, state().read(StateView::lastApplied), node.disk);
    }
    node.host.setPowered(false);
  }

  private void end(Host host, boolean answered) {
    host.thaw();
    Life ended = host.end();
    if (ended == null) {
      return;
    }
    loop.note("END " + host + (answered ? "" : " by a power cut"));
    ChunkNode node = chunkNodes.get(host.name());
    if (node != null) {
      node.disk.killProcess();
      node.dieIn = -1;
      checks.ended(node.id);
    }
    if (masterNodes.containsKey(host.name()) && log != null) {
      log.died();
    }
    wires.gone(ended, answered);
    loop.abandon(host);
  }

  /** Starts every master and chunkserver that is not running. */
  void startAll() {
    for (Host host : masterHosts()) {
      if (host.life() == null) {
        startMaster(host);
      }
    }
    leadAgain();
    chunkNodes.values().forEach(this::restart);
  }

  // ---- clients ------------------------------------------------------------------------------

  List<ServerAddress> masters() {
    return masterNodes.values().stream()
        .map(node -> new ServerAddress(node.id.name(), 9800))
        .toList();
  }

  /** The network as a client's process sees it. */
  Network network(Life client) {
    Map<ServerAddress, MasterStub> far =
        new TreeMap<>(java.util.Comparator.comparing(a -> a.host()));
    return new Network() {
      private MasterStub reach(ServerAddress address) {
        return far.computeIfAbsent(address, a -> new MasterStub(wires, client, a, checks));
      }

      @Override
      public MasterApi master(ServerAddress address) {
        return reach(address).clients();
      }

      @Override
      public AdminApi admin(ServerAddress address) {
        return reach(address).operators();
      }

      @Override
      public ChunkApi chunkServer(ServerAddress address) {
        return new ChunkServerStub(
            wires,
            client,
            address,
            checks,
            () -> refusesReadOneIn > 0 && loop.random().nextInt(refusesReadOneIn) == 0,
            request -> {
              if (lateReads != null) {
                lateReads.sent(request);
              }
            });
      }

      @Override
      public void close() {}
    };
  }
}
