package io.leasefs.simulator.world;

import static java.util.Objects.requireNonNull;

import io.leasefs.client.edge.Futures;
import io.leasefs.common.api.AdminApi;
import io.leasefs.common.api.Copies;
import io.leasefs.common.api.Tolerance;
import io.leasefs.common.model.Endpoints;
import io.leasefs.common.model.FeatureLevel;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.Master;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationLog;
import io.leasefs.master.log.OperationLog.Committed;
import io.leasefs.master.replicated.ReplicatedState;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.session.ServerEntry;
import io.leasefs.master.state.snapshot.SnapshotShares;
import io.leasefs.master.term.CacheLimits;
import io.leasefs.master.term.ControlQueue;
import io.leasefs.master.term.ControlSettings;
import io.leasefs.master.term.ObjectLockLimits;
import io.leasefs.master.term.RepairDelays;
import io.leasefs.master.term.TrashExpiry;
import io.leasefs.simulator.log.LogWatcher;
import io.leasefs.simulator.log.MasterBackup;
import io.leasefs.simulator.log.SimulatedGroup;
import io.leasefs.simulator.log.SimulatedLog;
import io.leasefs.simulator.rules.Checks;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.Host;
import io.leasefs.simulator.runtime.PausePoint;
import io.leasefs.simulator.runtime.SimulatedNetwork;
import io.leasefs.simulator.runtime.SimulatedProcess;
import io.leasefs.simulator.runtime.Swarm;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The masters of a world and their log, which is replicated if there are several. */
public final class SimulatedMasters {
  /** Short enough for a run to wait until every lock in compliance mode has ended. */
  public static final Duration MAX_OBJECT_LOCK = Duration.ofSeconds(12);

  private final EventLoop loop;
  private final Swarm swarm;
  private final SimulatedNetwork network;
  private final Checks checks;
  private final Machines machines;
  private final EventRecorder events;
  private final Map<ServerId, Host> hosts = new TreeMap<>();

  private final Map<Host, OperationLog> logs = new HashMap<>();

  /** Receives each operation that a master proposes. */
  private BiConsumer<Host, Operation> proposed = (master, operation) -> {};

  /** Receives a master's state after each operation that it applies. */
  private Consumer<StateView> applied = view -> {};

  /** The log of several masters, or null if there is only one. */
  private @Nullable SimulatedGroup group;

  /** 0 for the default. */
  private int copySlice;

  private boolean comparingClocks;
  private RepairDelays repairDelays;

  private FeatureLevel initialLevel = FeatureLevel.NEWEST;

  private SimulatedLog.Kept kept = new SimulatedLog.Kept();
  private @Nullable SimulatedLog log;
  private @Nullable ReplicatedState state;

  SimulatedMasters(Checks checks, Machines machines, EventRecorder events) {
    this.loop = machines.loop;
    this.swarm = machines.swarm;
    this.repairDelays = RepairDelays.defaults(swarm.terms());
    this.network = machines.network;
    this.checks = checks;
    this.machines = machines;
    this.events = events;
  }

  /** Adds a master's machine. */
  void add() {
    ServerId id = new ServerId(machines.qualify("m" + (hosts.size() + 1)));
    Host host = machines.add(id.name(), Host.Role.MASTER);
    machines.onEnd(host, this::ended);
    hosts.put(id, host);
    checks.sessions.addGrantor(host);
  }

  /** Called once, after all machines have been added. */
  void formGroup() {
    if (hosts.size() > 1) {
      group = new SimulatedGroup(loop, network, hosts(), swarm.slowLogNanos(), swarm.ttlNanos());
      checks.leases.renewalsNeed(group::hasCommittedSince);
    }
  }

  private void ended() {
    if (log != null) {
      log.died();
    }
  }

  /** Makes masters that start from now on copy trees in slices of this many entries. */
  public void setCopySlice(int entries) {
    copySlice = entries;
  }

  /** Makes the cluster start at this level, with an upgrade left to finalize. */
  public void startBeforeFinalizing(FeatureLevel level) {
    initialLevel = level;
  }

  /** Allows proposals with an unknown outcome to commit in a later term. */
  public void letProposalsStray(Random random) {
    if (group != null) {
      group.letStray(random);
    }
  }

  /** Returns whether proposals may commit in a later term. */
  public boolean proposalsStray() {
    return group != null && group.proposalsStray();
  }

  /** Sets a listener that is called just before a proposal is applied in a later term. */
  public void onStray(Consumer<Operation> listener) {
    if (group != null) {
      group.onStray(listener);
    }
  }

  /** Sets a listener that is called in a master's task for each operation that it proposes. */
  public void onProposal(BiConsumer<Host, Operation> listener) {
    proposed = listener;
  }

  /** Sets a listener that is called whenever any master has applied an operation. */
  public void onApply(Consumer<StateView> listener) {
    applied = listener;
  }

  public List<ServerAddress> addresses() {
    return hosts.keySet().stream().map(id -> new ServerAddress(id.name(), 9800)).toList();
  }

  public List<Host> hosts() {
    return List.copyOf(hosts.values());
  }

  public Host host(ServerId id) {
    return requireNonNull(hosts.get(id));
  }

  /** Returns the first master's host. */
  public Host first() {
    return hosts().getFirst();
  }

  /** Returns a random master, choosing the leader at least half of the time. */
  public Host any() {
    List<Host> all = hosts();
    if (group == null) {
      return all.getFirst();
    }
    Host any = all.get(loop.random().nextInt(all.size()));
    return loop.random().nextBoolean() ? group.leaderHost().orElse(any) : any;
  }

  /** Returns the most recently elected master, or the only one. */
  public Host leader() {
    return group == null ? first() : group.leaderHost().orElse(first());
  }

  public boolean areSeveral() {
    return group != null;
  }

  /** Returns the log of several masters, for scripted scenarios. */
  public SimulatedGroup group() {
    return requireNonNull(group, "there is one master");
  }

  /** How often a leader was elected among several masters. */
  public int elections() {
    return group == null ? 0 : group.elections();
  }

  /** Sets whether healthy leaders are replaced at random. */
  void setRestless(boolean on) {
    if (group != null) {
      group.setRestless(on);
    }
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
  public @Nullable String difference() {
    if (group != null) {
      return group.difference();
    }
    state().invariant();
    return null;
  }

  /** Lets lagging masters catch up at the end of a run, so that all can be compared. */
  public void catchUp() {
    if (group != null) {
      group.catchUp();
    }
  }

  /** Starts every master that is not running. */
  public void startAll() {
    for (Host host : hosts()) {
      if (host.process() == null) {
        start(host);
      }
    }
    leadAgain();
  }

  /** Starts the first master. */
  public void start() {
    start(first());
  }

  public void start(Host host) {
    ServerId self = new ServerId(host.name());
    SimulatedProcess process = host.begin();
    ReplicatedState fresh = new PausableState(host);
    var watcher =
        new LogWatcher(
            operation -> proposed.accept(host, operation),
            role -> checks.sessions.told(self, role),
            () -> peerClocks(host, peer -> peer.process() != null),
            () -> peerClocks(host, _ -> true));
    SimulatedLog alone =
        group == null
            ? new SimulatedLog(kept, fresh, process, watcher, swarm.slowLogNanos())
            : null;
    OperationLog newLog =
        alone == null ? requireNonNull(group).start(process, fresh, watcher) : alone;
    logs.put(host, newLog);
    ControlSettings settings =
        new ControlSettings(
            self,
            machines.qualify("simulated"),
            "simulated",
            swarm.terms(),
            swarm.clientTtlNanos(),
            1 << 20,
            swarm.replication(),
            new ControlSettings.Retention(
                TrashExpiry.of(6 * 3_600_000L),
                10_000_000_000L,
                ControlSettings.MAX_SNAPSHOT_LOCK,
                new ObjectLockLimits(List.of(), MAX_OBJECT_LOCK)),
            repairDelays,
            new ControlSettings.Limits(
                10_000,
                copySlice > 0 ? copySlice : ControlSettings.COPY_SLICE,
                // So few that the small workloads revoke and recall over several tasks.
                CacheLimits.DEFAULT.withSliceItems(2),
                SnapshotShares.SMALLEST),
            Copies.Rate.DEFAULT,
            initialLevel);
    Master master =
        new Master(
            settings,
            process,
            ControlQueue.Threads.of(process.lane(SimulatedProcess.CONTROL)),
            process,
            process,
            newLog,
            fresh,
            events.newLog(self, process),
            () -> false,
            Optional.empty(),
            1);

    process.offer(
        new MasterStub.Services(
            master.clients(Endpoints::internal),
            master.operators(Endpoints::internal),
            master.chunkservers()));

    log = alone;
    state = fresh;
    if (alone == null) {
      loop.note("START " + host + " entries=" + newLog.lastApplied());
    } else {
      loop.note("START master entries=" + kept.size());
      alone.lead();
    }
  }

  /** Lets each master see the wall clocks of the others. */
  public void enableClockComparison() {
    comparingClocks = true;
  }

  private Map<ServerId, Long> peerClocks(Host asking, Predicate<Host> included) {
    Map<ServerId, Long> clocks = new TreeMap<>();
    hosts.forEach((id, host) -> {
      if (comparingClocks && host != asking && included.test(host)) {
        clocks.put(id, host.wallMillis());
      }
    });
    return clocks;
  }

  /** Kills all masters, and starts the first one alone from a backup. */
  public void restore(MasterBackup backup) {
    hosts().forEach(machines::kill);
    group = null;
    kept = SimulatedLog.Kept.restoredFrom(backup);
    ReplicatedState saved = new ReplicatedState();
    backup.loadInto(saved);
    checks.logReplaced(saved);
    checks.sessions.backupRestored(saved);
    start();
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

      var _ =
          super.read(view -> {
            checks.applied(entry, operation, view);
            applied.accept(view);
            return true;
          });
      return entry;
    }

    @Override
    public <R> R read(Function<? super StateView, ? extends R> reader) {
      loop.pass(host, PausePoint.BEFORE_STATE, "state", "");
      return super.read(reader);
    }
  }

  /** Applies to masters that start from now on. */
  public void setRepairDelays(RepairDelays delays) {
    repairDelays = delays;
  }

  /** Deposes the leader. */
  public void stepDown() {
    if (group != null) {
      group.depose();
      return;
    }
    SimulatedLog leading = log;
    if (first().process() != null && leading != null && leading.role().leading()) {
      loop.note("STEP DOWN");
      leading.stepDown();
    }
  }

  /** Makes a single master lead again. Several masters hold an election instead. */
  public void leadAgain() {
    SimulatedLog follower = log;
    if (first().process() != null && follower != null && !follower.role().leading()) {
      loop.note("LEAD AGAIN");
      follower.lead();
    }
  }

  /** Sends the request to the leader if it is running, and ignores the result. */
  public void drain(ChunkNode node, boolean undo) {
    leaderAdmin().ifPresent(admin -> Futures.ignore(admin.drain(node.id(), undo)));
  }

  /** Has the leader, if it is running, limit the records of changes as a small heap would. */
  public void limitChanges(long bytes) {
    SimulatedProcess process = leader().process();
    if (process != null) {
      OperationLog leading = requireNonNull(logs.get(leader()));
      var _ =
          process.after(0, () -> Futures.ignore(leading.append(new Operation.LimitChanges(bytes))));
    }
  }

  /** What the leader's status calls tolerable; empty if it does not say. */
  public CompletableFuture<Optional<Tolerance>> tolerance() {
    return leaderAdmin()
        .map(admin -> admin.status().thenApply(AdminApi.ClusterStatus::tolerance))
        .orElseGet(() -> CompletableFuture.completedFuture(Optional.empty()))
        .exceptionally(_ -> Optional.empty());
  }

  private Optional<AdminApi> leaderAdmin() {
    return Optional.ofNullable(leader().process())
        .map(process -> process.service(MasterStub.Services.class))
        .map(MasterStub.Services::operators);
  }

  public boolean isDraining(ChunkNode node) {
    return state().read(view -> view.server(node.id())).filter(ServerEntry::draining).isPresent();
  }
}
