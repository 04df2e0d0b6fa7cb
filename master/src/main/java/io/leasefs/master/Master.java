package io.leasefs.master;

import io.leasefs.common.api.AdminApi;
import io.leasefs.common.api.ClusterApi;
import io.leasefs.common.api.IdentityApi;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.api.MastersApi;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.edge.RandomSource;
import io.leasefs.common.edge.Scheduler;
import io.leasefs.common.model.Endpoints;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.master.cache.CacheStats;
import io.leasefs.master.leader.ControlLoop;
import io.leasefs.master.log.OperationLog;
import io.leasefs.master.replicated.ReplicatedState;
import io.leasefs.master.service.AdminService;
import io.leasefs.master.service.ClientService;
import io.leasefs.master.service.ClusterService;
import io.leasefs.master.service.IdentityService;
import io.leasefs.master.service.Layouts;
import io.leasefs.master.service.Revocations;
import io.leasefs.master.term.ControlQueue;
import io.leasefs.master.term.ControlSettings;
import io.leasefs.master.term.Environment;
import io.leasefs.master.term.Heap;
import io.leasefs.master.term.MasterClock;
import io.leasefs.master.term.StateReads;
import io.leasefs.server.events.EventLog;
import io.leasefs.server.security.TokenSigner;
import java.util.Optional;
import java.util.function.Function;

/**
 * Assembles one master from its log, state, control loop and the APIs for clients, operators and
 * chunkservers. Starts no thread and never blocks. Everything that differs between a real process
 * and the simulator is an argument.
 */
public final class Master {
  private final ControlSettings settings;
  private final MasterClock clock;
  private final StateReads state;
  private final Scheduler scheduler;
  private final EventLog events;
  private final ControlLoop loop;
  private final Optional<TokenSigner> signer;

  /**
   * @param threads run the control loop
   * @param log applies to {@code state}
   * @param singleReplicaGoal how many replicas to keep for a file that asks for one
   */
  public Master(
      ControlSettings settings,
      Clock clock,
      ControlQueue.Threads threads,
      Scheduler scheduler,
      RandomSource random,
      OperationLog log,
      ReplicatedState state,
      EventLog events,
      Heap heap,
      Optional<TokenSigner> signer,
      int singleReplicaGoal) {
    this.signer = signer;
    this.settings = settings;
    this.clock = new MasterClock(clock);
    this.scheduler = scheduler;
    this.events = events;
    this.state = new LeaderReads(state, singleReplicaGoal);
    this.loop =
        new ControlLoop(
            new Environment(settings, this.clock, scheduler, log, this.state, random, events, heap),
            threads);
    state.observe(loop::updateTimers);
  }

  /**
   * The client API of one listener.
   *
   * @param side selects which of a server's two addresses its clients receive
   */
  public MasterApi clients(Function<Endpoints, ServerAddress> side) {
    return new ClientService(
        loop, settings, state, clock::wallMillis, side, /* staleOk= */ false, signer);
  }

  /** Like {@link #clients}, but lookups use the local state whether or not this master leads. */
  public MasterApi staleReaders(Function<Endpoints, ServerAddress> side) {
    return new ClientService(
        loop, settings, state, clock::wallMillis, side, /* staleOk= */ true, Optional.empty());
  }

  /** The admin API of one listener. */
  public AdminApi operators(Function<Endpoints, ServerAddress> side) {
    return new AdminService(loop, new Layouts(side, loop), events, scheduler, clock::nanos);
  }

  /** Requests about identities. The members of {@code group} cannot be revoked. */
  public IdentityApi identities(MastersApi group, Revocations revocations) {
    return new IdentityService(loop, state, group, revocations);
  }

  /** The API for chunkservers. */
  public ClusterApi chunkservers() {
    return new ClusterService(loop, state, signer);
  }

  /** Describes the log rollback that keeps this master read-only, if any. */
  public Optional<String> rollback() {
    return loop.rollback();
  }

  public OperationLog.Role role() {
    return loop.role();
  }

  /** The cache leases of the current term; all zero on a follower. */
  public CacheStats cacheStats() {
    return loop.cacheStats();
  }
}
