package io.leasefs.tools.bench.scale;

import io.leasefs.common.api.AdminApi;
import io.leasefs.common.api.ClusterApi;
import io.leasefs.common.api.Copies;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.edge.Scheduler;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.lease.LeaseTerms;
import io.leasefs.common.model.ClusterEvent;
import io.leasefs.common.model.Endpoints;
import io.leasefs.common.model.FeatureLevel;
import io.leasefs.common.model.Release;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.security.Role;
import io.leasefs.master.Master;
import io.leasefs.master.log.Effects;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationLog;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.replicated.ReplicatedState;
import io.leasefs.master.state.snapshot.SnapshotShares;
import io.leasefs.master.term.CacheLimits;
import io.leasefs.master.term.ControlQueue;
import io.leasefs.master.term.ControlSettings;
import io.leasefs.master.term.ObjectLockLimits;
import io.leasefs.master.term.RepairDelays;
import io.leasefs.master.term.TrashExpiry;
import io.leasefs.server.events.EventLog;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Real masters with default settings, whose log needs neither Raft nor a disk. They share one copy
 * of the replicated state, as if the followers were never behind.
 */
final class InMemoryGroup {
  private static final LeaseTerms TERMS = LeaseTerms.ofTtl(Duration.ofSeconds(10).toNanos());
  private static final long COMMIT_NANOS = 1_000_000;
  private static final long ELECTION_NANOS = 3_000_000_000L;

  /** As on a master with the heap of {@link CacheLimits#DEFAULT}. */
  private static final int MAX_PENDING = CacheLimits.DEFAULT.sessions() / 2;

  private final Timeline time;
  private final int size;
  private final Consumer<ClusterEvent> events;
  private final Consumer<Operation> onApplied;
  private final ReplicatedState state = new ReplicatedState();
  private final List<Node> nodes = new ArrayList<>();

  private int leader;
  private long term;
  private long index;

  InMemoryGroup(
      Timeline time, int size, Consumer<ClusterEvent> events, Consumer<Operation> onApplied) {
    this.time = time;
    this.size = size;
    this.events = events;
    this.onApplied = onApplied;
    for (int i = 0; i < size; i++) {
      nodes.add(new Node(i));
    }
    elect();
  }

  ReplicatedState state() {
    return state;
  }

  long term() {
    return term;
  }

  /** The leader comes first. The port of an address is the master's number. */
  List<ServerAddress> addresses() {
    return IntStream.range(0, size)
        .mapToObj(i -> new ServerAddress("master.invalid", (leader + i) % size + 1))
        .toList();
  }

  Node at(ServerAddress address) {
    return nodes.get(address.port() - 1);
  }

  /** Kills the leader and starts it again. In a group, the next master wins the election. */
  void killLeader() {
    nodes.get(leader).killed.complete(true);
    nodes.set(leader, new Node(leader));
    leader = (leader + 1) % size;
    time.after(size == 1 ? 0 : ELECTION_NANOS, this::elect);
  }

  private void elect() {
    term++;
    state.skip(++index);
    Node winner = nodes.get(leader);
    for (Node node : nodes) {
      node.role =
          new OperationLog.Role(term, node == winner, node == winner, Optional.of(winner.id));
      node.listeners.forEach(listener -> listener.changed(node.role));
    }
  }

  /** Applies an operation as the next entry of the log. */
  OperationLog.Committed apply(Operation operation) {
    OperationLog.Committed committed = state.apply(++index, term, operation);
    onApplied.accept(operation);
    return committed;
  }

  private static ControlSettings settings(ServerId id) {
    return new ControlSettings(
        id,
        "5".repeat(32),
        Release.CURRENT.version(),
        TERMS,
        ControlSettings.CLIENT_TTL_NANOS,
        ChunkRange.CHUNK_BYTES,
        ChunkRange.REPLICATION,
        new ControlSettings.Retention(
            TrashExpiry.of(Duration.ofHours(6).toMillis()),
            Duration.ofHours(24).toNanos(),
            ControlSettings.MAX_SNAPSHOT_LOCK,
            ObjectLockLimits.DEFAULT),
        RepairDelays.defaults(TERMS),
        new ControlSettings.Limits(
            MAX_PENDING, ControlSettings.COPY_SLICE, CacheLimits.DEFAULT, SnapshotShares.SMALLEST),
        Copies.Rate.DEFAULT,
        FeatureLevel.NEWEST);
  }

  /** One master process, with its view of the log. */
  final class Node implements OperationLog {
    final MasterApi clients;
    final AdminApi operators;
    final ClusterApi chunkservers;
    final CompletableFuture<Boolean> killed = new CompletableFuture<>();
    private final ServerId id;
    private final List<RoleListener> listeners = new ArrayList<>();
    private Role role = new Role(term, false, false, Optional.empty());

    private Node(int position) {
      id = new ServerId("master" + (position + 1));
      Master master =
          new Master(
              settings(id),
              time,
              ControlQueue.Threads.of(task -> time.onControlLoop(unlessKilled(task))),
              this::after,
              new SplittableRandom(position)::nextLong,
              this,
              state,
              new EventLog(id, time::nanos, time::wallMillis, EventLog.DEFAULT_CAPACITY, events),
              () -> false,
              Optional.empty(),
              1);
      clients = master.clients(Endpoints::internal);
      operators = master.operators(Endpoints::internal);
      chunkservers = master.chunkservers();
    }

    /** Runs a task in this process, outside its control loop. */
    Scheduler.Cancellable after(long delayNanos, Runnable task) {
      return time.after(delayNanos, () -> time.onOtherThread(unlessKilled(task)));
    }

    private Runnable unlessKilled(Runnable task) {
      return () -> {
        if (!killed.isDone()) {
          task.run();
        }
      };
    }

    @Override
    public CompletableFuture<Committed> append(Operation operation) {
      return asLeader(COMMIT_NANOS, () -> apply(operation));
    }

    @Override
    public CompletableFuture<Committed> barrier() {
      var done = new OperationResult.Applied(OperationResult.Done.DONE);
      return asLeader(
          2 * Timeline.LATENCY_NANOS, () -> new Committed(lastApplied(), term, done, Effects.NONE));
    }

    private CompletableFuture<Committed> asLeader(long delayNanos, Supplier<Committed> work) {
      CompletableFuture<Committed> result = new CompletableFuture<>();
      if (role.leading()) {
        after(delayNanos, () -> result.complete(work.get()));
      } else {
        result.completeExceptionally(
            new LeaseFsException(ErrorCode.NOT_LEADER, id + " is not the leader"));
      }
      return result;
    }

    @Override
    public Role role() {
      return role;
    }

    @Override
    public void onRole(RoleListener listener) {
      listeners.add(listener);
      listener.changed(role);
    }

    @Override
    public boolean alone() {
      return size == 1;
    }

    @Override
    public long lastApplied() {
      return state.lastApplied();
    }

    @Override
    public void close() {
      killed.complete(true);
    }
  }
}
