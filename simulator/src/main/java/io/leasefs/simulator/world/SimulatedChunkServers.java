package io.leasefs.simulator.world;

import static io.leasefs.simulator.runtime.SplitMixRandom.pick;
import static java.util.Objects.requireNonNull;

import io.leasefs.chunkserver.ChunkServer;
import io.leasefs.chunkserver.ChunkServerConfig;
import io.leasefs.chunkserver.pipeline.PeerConnector;
import io.leasefs.chunkserver.session.ClusterConnector;
import io.leasefs.chunkserver.session.Observer;
import io.leasefs.chunkserver.session.ServerRecord;
import io.leasefs.chunkserver.volume.VolumeSet;
import io.leasefs.client.edge.Futures;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.Endpoints;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import io.leasefs.server.events.EventLog;
import io.leasefs.simulator.disk.SimulatedDisk;
import io.leasefs.simulator.rules.Checks;
import io.leasefs.simulator.rules.CrashCheck;
import io.leasefs.simulator.rules.ReplicaProbe;
import io.leasefs.simulator.runtime.DiskQueue;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.Exemption;
import io.leasefs.simulator.runtime.Host;
import io.leasefs.simulator.runtime.PausePoint;
import io.leasefs.simulator.runtime.SimulatedNetwork;
import io.leasefs.simulator.runtime.SimulatedProcess;
import io.leasefs.simulator.runtime.Swarm;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.Executor;

/** The chunkservers of a world: starts their processes, and restarts them as a supervisor would. */
public final class SimulatedChunkServers {
  private static final long RESTART_NANOS = 300_000_000;
  private static final long SCRUB_BYTES_PER_SECOND = 64L << 20;
  private static final long SCRUB_ROUND_NANOS = 1_000_000_000;

  private final EventLoop loop;
  private final Swarm swarm;
  private final SimulatedNetwork network;
  private final Checks checks;
  private final Machines machines;
  private final EventRecorder events;
  private final SimulatedMasters masters;
  private final Map<String, ChunkNode> nodes = new TreeMap<>();

  /**
   * How long servers remember an ended client session; 0 for the default, which outlasts any run.
   */
  private long forgetNanos;

  private boolean observing;

  SimulatedChunkServers(
      Checks checks, Machines machines, EventRecorder events, SimulatedMasters masters) {
    this.loop = machines.loop;
    this.swarm = machines.swarm;
    this.network = machines.network;
    this.checks = checks;
    this.machines = machines;
    this.events = events;
    this.masters = masters;
    for (int i = 1; i <= swarm.chunkServers(); i++) {
      add();
    }
  }

  /** Adds a machine with an empty disk, and does not start it. */
  public ChunkNode add() {
    ServerId id = new ServerId(machines.qualify("cs" + (nodes.size() + 1)));
    long seed = loop.random().nextLong();
    SimulatedDisk disk = new SimulatedDisk(seed, ChunkNode.DISK_BYTES);
    if (seed % 3 != 0) {
      disk.enableReflinks();
    }
    ChunkNode node = new ChunkNode(id, machines.add(id.name(), Host.Role.CHUNKSERVER), disk);
    disk.setHook(new DiskHook(node));
    machines.onEnd(node.host, () -> ended(node));
    checks.added(id, disk);
    nodes.put(id.name(), node);
    return node;
  }

  private void ended(ChunkNode node) {
    node.disk.killProcess();
    node.dieIn = -1;
    checks.ended(node.id);
  }

  /** Checks whatever the task that has just run may have changed. */
  void stepped(Host host, String what) {
    boolean core = what.equals(SimulatedProcess.CORE);
    boolean session = what.equals(SimulatedProcess.SESSION);
    ChunkNode node =
        core || session || what.equals(SimulatedProcess.DISK) ? nodes.get(host.name()) : null;
    if (node == null) {
      return;
    }
    checks.removals.stepped(node.id);
    if (session) {
      checks.leases.sessionStepped(node.id); // only session tasks receive and renew leases
    } else if (core) {
      checks.replicas.coresStepped(node.id);
    }
  }

  public List<ChunkNode> nodes() {
    return List.copyOf(nodes.values());
  }

  public List<ChunkNode> running() {
    return nodes.values().stream().filter(ChunkNode::isRunning).toList();
  }

  public ChunkNode node(ServerId id) {
    return requireNonNull(nodes.get(id.name()));
  }

  public List<ChunkNode> onRack(String rack) {
    return nodes.values().stream().filter(node -> node.rack.equals(rack)).toList();
  }

  /** Puts the servers on two or three racks, in turn or at random. Call it before they start. */
  public void drawRacks(Random random) {
    int racks = 2 + random.nextInt(2);
    boolean even = random.nextInt(3) > 0;
    int index = 0;
    for (ChunkNode node : nodes.values()) {
      node.setRack("r" + (even || index < racks ? index % racks : random.nextInt(racks)));
      index++;
    }
  }

  /** Has a running server end its work and tell the master, and then ends its process. */
  public void stop(ChunkNode node, Runnable whenStopped) {
    SimulatedProcess process = node.host.process();
    ChunkServer server = process == null ? null : process.service(ChunkServer.class);
    if (process == null || server == null) {
      return;
    }
    loop.note("STOP " + node.id);
    Runnable exit =
        () -> {
          if (process.isAlive()) {
            machines.kill(node.host);
            whenStopped.run();
          }
        };
    var _ =
        process.after(
            0, () -> Futures.ignore(server.stop().thenRun(() -> loop.post(0, "exits", exit))));
  }

  /** Returns the one server that may lose acknowledged data. */
  public ChunkNode unlucky() {
    return nodes.values().iterator().next();
  }

  /** Makes servers that start from now on forget a client session this long after it ends. */
  public void setForgetting(long nanos) {
    forgetNanos = nanos;
  }

  /** Makes servers that start from now on probe their peers and report their wall clocks. */
  public void enableObservations() {
    observing = true;
  }

  /** Starts the server unless it is running. */
  public void restart(ChunkNode node) {
    if (!node.isRunning()) {
      start(node);
    }
  }

  public void start(ChunkNode node) {
    SimulatedProcess process = node.host.begin();
    node.dieIn = -1;
    node.hasMetErrors = false;
    takeImage(node);
    String boot = node.bootId();
    Executor device = process.diskPool();
    Executor diskPool =
        task ->
            device.execute(() -> {
              node.disk.requestCompleted();
              task.run();
            });
    ServerAddress address = new ServerAddress(node.id.name(), 9810);
    PeerConnector peers =
        (_, at) -> new ChunkServerStub(network, process, at, checks, () -> false, _ -> {});
    ClusterConnector cluster = at -> new MasterStub(network, process, at, checks);
    loop.note("START " + node.id + " " + boot);
    try {
      SimulatedVolumes directories = new SimulatedVolumes(node, process, diskPool);
      EventLog eventLog = events.newLog(node.id, process);
      VolumeSet volumes =
          directories.openAll(eventLog, stores -> checks.removals.opened(node.id, stores));
      ChunkServer server =
          new ChunkServer(
              config(node, boot),
              new ChunkServer.Edges(
                  process,
                  process,
                  process,
                  process.pool(SimulatedProcess.CORE),
                  diskPool,
                  process.lane(SimulatedProcess.SESSION),
                  process,
                  peers,
                  observing
                      ? new Observer(node.id, cluster, peers, process, Runnable::run)
                      : cluster,
                  SimulatedChunkServers::overwrite),
              volumes,
              ServerRecord.open(
                  volumes.known().paths().values().stream().map(directories::disk).toList()),
              eventLog,
              Optional.empty());
      if (volumes.all().size() < volumes.known().paths().size()) {
        checks.leases.lacksDisk(node.id);
      }
      node.volumes = volumes;
      process.offer(server);
      checks.started(node.id, server, node.host, volumes);
      var _ =
          server
              .refused()
              .thenAccept(why -> loop.post(0, "refused", () -> refused(node, process, why)));
      server.start(Endpoints.of(address));
    } catch (IOException | LeaseFsException e) {
      if (!node.hasDiskFaults) {
        loop.violated("START", node.id + " does not start: " + e);
        return;
      }
      loop.note("NO START of " + node.id + ": " + e.getMessage());
      machines.kill(node.host);
      loop.post(RESTART_NANOS, "starts again", () -> restart(node));
    }
  }

  private ChunkServerConfig config(ChunkNode node, String boot) {
    ChunkServerConfig usual =
        ChunkServerConfig.of(node.id, node.rack, boot, masters.addresses())
            .acceptingOldImage(node.acceptsOldImage);
    if (forgetNanos > 0) {
      usual = usual.withResultRetention(forgetNanos);
    }
    return swarm.scrubs() ? usual.withScrubbing(SCRUB_BYTES_PER_SECOND, SCRUB_ROUND_NANOS) : usual;
  }

  /**
   * May take a disk image before a server starts, but not during a registration. That image would
   * belong to the next incarnation, and an image of the latest incarnation cannot be distinguished
   * from the disk itself.
   */
  private void takeImage(ChunkNode node) {
    if (swarm.faults().contains(Swarm.Fault.ROLL_BACK)
        && node == unlucky()
        && node.hasConfirmedIncarnation()
        && (node.snapshot == null || loop.random().nextBoolean())) {
      node.snapshot = node.describe(node.disk.image());
    }
  }

  /**
   * Restarts a server whose registration was refused, as its supervisor would. NAME_IN_USE is
   * legitimate, because the previous process's heartbeats can be delayed for longer than a lease.
   */
  private void refused(ChunkNode node, SimulatedProcess process, LeaseFsException why) {
    if (why.code() != ErrorCode.NAME_IN_USE
        && !node.putBack
        && !loop.exempts(
            Exemption.START_WITHOUT_DISK, why.code() == ErrorCode.OLD_IMAGE && node.lacksDisk())) {
      loop.violated("START", node.id + " is refused: " + why.getMessage());
    }
    if (process.isAlive()) {
      loop.note("REFUSED " + why.getMessage());
      machines.kill(node.host);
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

  /** Runs a crash check on a random running chunkserver, if there is one. */
  public void checkCrash(CrashCheck crashCheck, Random random) {
    List<ChunkNode> running = running();
    if (!running.isEmpty()) {
      checkCrash(crashCheck, pick(random, running).id);
    }
  }

  /** Runs a crash check on this chunkserver, if it is running. */
  public void checkCrash(CrashCheck crashCheck, ServerId id) {
    ChunkNode node = node(id);
    ChunkServer server = node.server().orElse(null);
    if (server != null) {
      crashCheck.of(id, server, node.host, node.disk, /* second= */ false, node.bootId());
      if (node.stores().size() > 1) {
        crashCheck.of(id, server, node.host, node.disk, /* second= */ true, node.bootId());
      }
    }
  }

  /** Lets the process die or pause at each disk operation, and accounts for its time. */
  private final class DiskHook implements SimulatedDisk.Hook {
    private final ChunkNode node;

    DiskHook(ChunkNode node) {
      this.node = node;
    }

    @Override
    public void before(SimulatedDisk.Operation operation, String name) throws IOException {
      if (ReplicaProbe.isLooking()) {
        return;
      }
      node.failIfBroken(operation, name);
      loop.pass(node.host, PausePoint.BEFORE_DISK, operation.name(), name);
      if (node.dieIn >= 0 && node.dieIn-- == 0) {
        loop.die(node.host);
      }
      if (operation == SimulatedDisk.Operation.FORCE) {
        checks.forces.forces(node.id, name);
        diskQueue().ifPresent(DiskQueue::forced);
      }
    }

    @Override
    public void probed(String name) throws IOException {
      node.failIfBroken(SimulatedDisk.Operation.READ, name);
    }

    @Override
    public void transferred(int bytes) {
      if (!ReplicaProbe.isLooking()) {
        diskQueue().ifPresent(queue -> queue.transferred(bytes));
      }
    }

    @Override
    public long completedRequests() {
      return diskQueue().map(DiskQueue::completedRequests).orElse(0L);
    }

    private Optional<DiskQueue> diskQueue() {
      return Optional.ofNullable(node.host.process()).map(SimulatedProcess::diskQueue);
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

    @Override
    public void damaged(SimulatedDisk.Damage damage, String name) {
      checks.damaged(node.id, damage, name);
    }
  }
}
