package io.leasefs.master.leader;

import io.leasefs.common.api.ClusterApi.HeartbeatStream;
import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.api.Registration;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.edge.Scheduler;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.RequestId;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.security.Caller;
import io.leasefs.common.security.Identity;
import io.leasefs.master.activity.ActivityTable;
import io.leasefs.master.cache.CacheStats;
import io.leasefs.master.cache.lease.CacheLeaseTable;
import io.leasefs.master.clients.ClientRegistry;
import io.leasefs.master.cluster.OutageTimers;
import io.leasefs.master.heartbeat.HeartbeatService;
import io.leasefs.master.heartbeat.HeartbeatStreams;
import io.leasefs.master.log.Effects;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.Operation.ClientCall;
import io.leasefs.master.log.OperationLog.Role;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.mirror.lease.MirrorTimers;
import io.leasefs.master.state.StateView;
import io.leasefs.master.term.ControlQueue;
import io.leasefs.master.term.Environment;
import io.leasefs.master.term.Leadership;
import io.leasefs.master.term.LogRollback;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs all of the master's decisions, one task at a time, against the current {@link LeaderState}.
 *
 * <p>It starts no thread and never blocks, so the simulator runs it unchanged. Public methods may
 * be called from any thread.
 */
public final class ControlLoop {
  private static final Logger logger = LoggerFactory.getLogger(ControlLoop.class);

  private static final long MIN_TICK_NANOS = 1_000_000;

  private final Environment environment;
  private final Clock clock;
  private final Leadership leadership;
  private final ControlQueue queue;
  private final HeartbeatStreams streams;
  private final LookupGate lookups;
  private final StartupUpgrade upgrade;
  private final MirrorTimers mirrorTimers;
  private volatile LeaderState leader;
  private long roleChanges;
  private Scheduler.@Nullable Cancellable timer;
  private long timerNanos;
  private boolean flushQueued;
  private boolean flushed;

  public ControlLoop(Environment environment, ControlQueue.Threads threads) {
    this.environment = environment;
    this.clock = environment.clock();
    this.leadership = new Leadership(new OutageTimers(clock::nanos));
    this.queue =
        new ControlQueue(threads, clock, environment.settings().limits().maxPending(), this::run);
    this.streams = new HeartbeatStreams(queue::urgent, this::heartbeats);
    this.lookups = new LookupGate(environment.log(), clock, leadership);
    this.upgrade =
        new StartupUpgrade(
            environment.settings(),
            environment.state(),
            environment.log(),
            environment.scheduler(),
            queue);
    this.mirrorTimers =
        new MirrorTimers(clock, environment.random(), environment.settings().terms());
    this.leader = newLeaderState();
    environment.log().onRole(role -> queue.urgent(() -> roleChanged(role)));
  }

  /** Registers an incarnation of a chunkserver. */
  public CompletableFuture<Registration.Response> register(Registration.Request request) {
    CompletableFuture<Registration.Response> reply = new CompletableFuture<>();
    queue.urgent(() -> leader.registrar.register(request, reply));
    return reply;
  }

  /** Opens a stream of heartbeats. */
  public HeartbeatStream heartbeat(
      Consumer<Heartbeat.Response> responses, Consumer<String> broken) {
    return streams.open(responses, broken);
  }

  /** Logs a client's request and builds the reply from its result, both on the control loop. */
  public <T> CompletableFuture<T> mutate(
      RequestId id,
      BiFunction<LeaderState, ClientCall, Operation> operation,
      BiFunction<LeaderState, OperationResult.Value, T> toReply) {
    return mutate(id, Caller.current(), operation, toReply);
  }

  /** Takes the caller as an argument, for callbacks in which {@link Caller} is no longer set. */
  public <T> CompletableFuture<T> mutate(
      RequestId id,
      Optional<Identity> caller,
      BiFunction<LeaderState, ClientCall, Operation> operation,
      BiFunction<LeaderState, OperationResult.Value, T> toReply) {
    return laterFor(
        id.client(),
        caller,
        (state, reply) -> {
          CompletableFuture<OperationResult> logged = new CompletableFuture<>();
          var _ =
              logged.whenComplete((result, failure) -> {
                if (failure != null) {
                  reply.completeExceptionally(failure);
                } else {
                  serve(
                      (_, _) -> reply.complete(toReply.apply(state, result.valueOrThrow())), reply);
                }
              });
          state.mutations.mutate(id, caller, call -> operation.apply(state, call), logged);
        });
  }

  /** Computes a reply on the control loop; fails if this master is overloaded or not serving. */
  public <T> CompletableFuture<T> ask(Function<LeaderState, T> query) {
    return later((state, reply) -> reply.complete(query.apply(state)));
  }

  /** Like {@link #ask}, for a task without a result. */
  public CompletableFuture<Void> tell(Consumer<LeaderState> task) {
    return ask(
            state -> {
              task.accept(state);
              return true;
            })
        .thenAccept(_ -> {});
  }

  /** Like {@link #ask}, for a handler that completes the reply itself. */
  public <T> CompletableFuture<T> later(BiConsumer<LeaderState, CompletableFuture<T>> handler) {
    CompletableFuture<T> reply = new CompletableFuture<>();
    queue.request(reply, () -> serve(confirmingRefusals(handler), reply));
    return reply;
  }

  /** Like {@link #later}, and counts the request and its time as this client's. */
  public <T> CompletableFuture<T> laterFor(
      ClientId client,
      Optional<Identity> caller,
      BiConsumer<LeaderState, CompletableFuture<T>> handler) {
    long startNanos = clock.nanos();
    CompletableFuture<T> reply = later(handler);
    if (role().leading()) {
      activity().request(caller.map(Identity::name).orElse(""), client, reply, startNanos);
    }
    return reply;
  }

  /**
   * Like {@link #later}, but ahead of other requests and never shed. For session renewals and for
   * finishing a request that is already logged.
   */
  public <T> CompletableFuture<T> urgently(BiConsumer<LeaderState, CompletableFuture<T>> handler) {
    CompletableFuture<T> reply = new CompletableFuture<>();
    queue.urgent(() -> serve(confirmingRefusals(handler), reply));
    return reply;
  }

  /** Resumes service after a log rollback; returns the new cluster generation. */
  public CompletableFuture<Integer> raiseGeneration() {
    CompletableFuture<Integer> reply = new CompletableFuture<>();
    queue.request(reply, () -> leader.rollbackGuard.raiseGeneration(reply));
    return reply;
  }

  /** Updates the timers that outlast terms. Runs under the state's write lock, on followers too. */
  public void updateTimers(StateView state, Effects effects) {
    if (effects.has(Effects.Table.SERVER_SESSIONS)) {
      leadership.outages().update(state);
    }
    if (effects.has(Effects.Table.MIRRORS)) {
      mirrorTimers.update(state);
    }
  }

  public MirrorTimers mirrorTimers() {
    return mirrorTimers;
  }

  public Role role() {
    return leadership.role();
  }

  /** Whether this is the only voting master, so that its state is always current. */
  public boolean alone() {
    return environment.log().alone();
  }

  /** Completes, on a thread of the log, once the state is known to be current. */
  public CompletableFuture<?> barrier() {
    return lookups.barrier();
  }

  /**
   * Whether the state is current without a barrier, provided that clocks are within their bound.
   */
  public boolean useLeaderLease() {
    return lookups.useLease();
  }

  /** Describes the log rollback that keeps this master read-only, if any. */
  public Optional<String> rollback() {
    return leadership.rollback().map(LogRollback::line);
  }

  public LeaseFsException notServing() {
    return leadership.notServing();
  }

  /** The clients of the current term. */
  public ClientRegistry clients() {
    return leader.clients;
  }

  /** What those clients have done lately. */
  public ActivityTable activity() {
    return leader.activity;
  }

  public long nanos() {
    return clock.nanos();
  }

  public CacheStats cacheStats() {
    return leader.caches.stats();
  }

  /** Whether a lookup may have to wait for the recall of a delegation. */
  public boolean hasDelegations() {
    return leader.caches.hasDelegations(role().term());
  }

  /** Like {@link #hasDelegations}, for a lookup of this scope. */
  public boolean mayBeDelegated(StateView view, CacheLeaseTable.Scope scope) {
    return leader.caches.mayBeDelegated(role().term(), view, scope);
  }

  /** Chunkservers that readers should try last. */
  public Set<ServerId> slowServers() {
    return leader.servers.slowServers();
  }

  /** Chunkservers that readers need not try. */
  public Set<ServerId> unreachable() {
    return leader.sessions.unreachable();
  }

  /**
   * Confirms leadership before an error is returned, since the handler may have read stale state.
   */
  private static <T> BiConsumer<LeaderState, CompletableFuture<T>> confirmingRefusals(
      BiConsumer<LeaderState, CompletableFuture<T>> handler) {
    return (state, reply) -> {
      try {
        handler.accept(state, reply);
      } catch (LeaseFsException e) {
        state.leaderCheck.refuse(reply, e);
      }
    };
  }

  private <T> void serve(
      BiConsumer<LeaderState, CompletableFuture<T>> handler, CompletableFuture<T> reply) {
    if (!leadership.serving()) {
      reply.completeExceptionally(notServing());
      return;
    }
    try {
      handler.accept(leader, reply);
    } catch (RuntimeException e) {
      reply.completeExceptionally(e);
    }
  }

  private void run(Runnable task) {
    if (leadership.serving()) {
      long now = clock.nanos();
      leader.pauses.running(now, timer == null ? 0 : now - timerNanos);
    }
    flushed = false;
    try {
      if (leadership.serving()) {
        leader.mirrorMonitor.check();
      }
      task.run();
    } catch (RuntimeException e) {
      // The log is unaffected and the leader's state is derived from it, so service can continue.
      logger.error("a task of the control loop failed", e);
    }
    if (!leadership.serving()) {
      return;
    }
    scheduleTick();
    if (!flushed && !flushQueued) {
      // Queued last, so that one response carries the grants and commands of many tasks.
      flushQueued = true;
      queue.background(this::flush);
    }
  }

  private void flush() {
    flushQueued = false;
    flushed = true;
    if (leadership.serving()) {
      heartbeats().flush();
    }
  }

  /**
   * A newly elected leader is not ready until its predecessor's {@link LeaderLease} has ended and
   * the {@link StartupUpgrade} is done.
   */
  private void roleChanged(Role role) {
    long change = ++roleChanges;
    if (!role.ready() || role.equals(role()) || (alone() && !upgrade.isNeeded())) {
      assume(role);
      return;
    }
    assume(new Role(role.term(), role.leading(), /* ready= */ false, role.leader()));
    Runnable begin = () -> upgrade.run(() -> change == roleChanges, () -> assume(role));
    long wait = alone() ? 0 : LeaderLease.successorWaitNanos(environment.settings().terms());
    var _ = environment.scheduler().after(wait, () -> queue.urgent(begin));
  }

  private void assume(Role role) {
    boolean wasServing = leadership.serving();
    long oldTerm = leadership.role().term();
    leadership.setRole(role);
    leader.rollbackGuard.checkRestored();
    if (wasServing != leadership.serving() || role.term() != oldTerm) {
      if (wasServing) {
        logger.info("no longer leader term={}", oldTerm);
      }
      replaceLeaderState();
    }
  }

  private void replaceLeaderState() {
    leader.close();
    leader = newLeaderState();
    if (leadership.serving()) {
      logger.info("became leader term={}", role().term());
      leader.start();
      queue.urgent(this::tick);
    }
  }

  private LeaderState newLeaderState() {
    return new LeaderState(
        environment,
        leadership,
        queue,
        streams,
        mirrorTimers,
        (operation, committed) -> leader.committedLate(operation, committed),
        this::replaceLeaderState);
  }

  private HeartbeatService heartbeats() {
    return leader.heartbeats;
  }

  private void scheduleTick() {
    long now = clock.nanos();
    long due = Math.max(now + MIN_TICK_NANOS, leader.nextDeadline(now));
    if (timer == null || due < timerNanos) {
      cancelTimer();
      timerNanos = due;
      timer = environment.scheduler().after(due - now, () -> queue.urgent(this::tick));
    }
  }

  private void cancelTimer() {
    if (timer != null) {
      timer.cancel();
      timer = null;
    }
  }

  private void tick() {
    cancelTimer();
    if (leadership.serving()) {
      leader.tick(clock.nanos());
    }
  }
}
