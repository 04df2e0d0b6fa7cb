package io.leasefs.master.log.ratis;

import io.leasefs.common.api.MastersApi;
import io.leasefs.common.api.MastersApi.Backup;
import io.leasefs.common.api.MastersApi.BackupStatus;
import io.leasefs.common.api.MastersApi.MasterState;
import io.leasefs.common.api.MastersApi.MasterStatus;
import io.leasefs.common.api.Tolerance;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.Endpoints;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.log.Voters;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The group of masters as this one sees it, and its administration. Thread-safe. */
public final class MasterGroup {
  private static final Logger logger = LoggerFactory.getLogger(MasterGroup.class);
  private static final long TICK_MILLIS = 50;
  private static final int STUCK_POLLS = (int) (30_000 / PeerMonitor.POLL_MILLIS);
  private static final int BACKUP_TASKS = 4;

  private final LocalMember self;
  private final PeerMonitor peers;
  private final LeaderConfirmation confirmation;
  private final Membership membership;
  private final CheckpointStore checkpoints;
  private final Supplier<CompletableFuture<CheckpointFile>> checkpoint;
  private final Supplier<CompletableFuture<?>> barrier;
  private final LeaderWatchdog watchdog;
  private final Elections elections;
  private final ScheduledExecutorService timer =
      Executors.newSingleThreadScheduledExecutor(
          Thread.ofPlatform().name("masters").daemon().factory());
  private final Semaphore changing = new Semaphore(1);
  private final Semaphore backingUp = new Semaphore(BACKUP_TASKS);

  MasterGroup(
      LocalMember self,
      Map<ServerId, ServerAddress> addresses,
      Duration quorumTimeout,
      ElectionTimer electionTimer,
      Supplier<CompletableFuture<?>> barrier,
      CheckpointStore checkpoints,
      Supplier<CompletableFuture<CheckpointFile>> checkpoint) {
    this.self = self;
    this.peers = new PeerMonitor(self, addresses, new StuckFollowers(STUCK_POLLS));
    this.confirmation = new LeaderConfirmation(self, peers);
    this.membership = new Membership(self, peers);
    this.checkpoints = checkpoints;
    this.checkpoint = checkpoint;
    this.barrier = barrier;
    this.watchdog = new LeaderWatchdog(self, peers, membership, quorumTimeout);
    this.elections = new Elections(self, peers, electionTimer);
    if (peers.address(self.id).port() != 0) {
      every(TICK_MILLIS, confirmation::tick);
      every(PeerMonitor.POLL_MILLIS, () -> peers.poll(this::readmit));
      watchdog.start();
      elections.start();
    }
  }

  private void every(long millis, Runnable task) {
    var _ =
        timer.scheduleWithFixedDelay(
            () -> {
              try {
                task.run();
              } catch (RuntimeException e) {
                logger.error("monitoring the masters failed", e);
              }
            },
            0,
            millis,
            TimeUnit.MILLISECONDS);
  }

  /** Sets the addresses that the other masters pass on to clients. */
  public void advertise(Endpoints endpoints, ServerAddress admin) {
    self.advertise(endpoints, admin);
  }

  /** Sets what this master tells others about its scheduled backups. */
  public void reportBackups(BackupStatus status) {
    self.reportBackups(status);
  }

  /** Sets the wall clock that this master reports to the others. */
  public void reportClock(LongSupplier wallMillis) {
    self.reportClock(wallMillis);
  }

  /** Sets the check of this master's event file, which runs regularly and may block. */
  public void reportEventFailure(BooleanSupplier fails) {
    self.reportEventFailure(fails);
  }

  PeerMonitor peers() {
    return peers;
  }

  /** Runs a write to this master's disk. If it hangs, a leader steps down. One at a time. */
  public void watchWrite(Runnable write) {
    watchdog.watch(write);
  }

  /** Whether this master waits for an operator to add it. */
  public boolean isWaitingToBeAdded() {
    return self.status(/* withAddresses= */ false).phase() == PeerStatus.Phase.JOINING;
  }

  /** Publishes the state and lag of every master, and the backups of this one. */
  public void bindMetrics(MeterRegistry registry) {
    MultiGauge up =
        MultiGauge.builder("leasefs.master.peer.up")
            .description("1 if the master is reachable and has a vote")
            .register(registry);
    MultiGauge lag =
        MultiGauge.builder("leasefs.master.peer.lag.entries")
            .description("Log entries behind the most advanced master")
            .register(registry);
    MultiGauge stuck =
        MultiGauge.builder("leasefs.master.peer.stuck")
            .description("1 if the master is behind the leader and applies nothing")
            .register(registry);
    Gauge.builder(
            "leasefs.master.tolerable.losses",
            () -> Tolerance.ofMasters(peers.list(Endpoints::internal)))
        .description("Masters that can be lost without losing the quorum")
        .register(registry);
    Gauge.builder(
            "leasefs.master.backup.interval.seconds",
            () -> self.status(/* withAddresses= */ false).backups().intervalMillis() / 1e3)
        .description("Time between scheduled backups; 0 without a schedule")
        .register(registry);
    Gauge.builder(
            "leasefs.master.backup.timestamp.seconds",
            () -> self.status(/* withAddresses= */ false).backups().newestMillis() / 1e3)
        .description("Unix time of this master's newest scheduled backup; 0 if it has none")
        .register(registry);
    every(
        1000,
        () -> {
          up.register(rows(master -> master.isUp() || master.stuck() ? 1 : 0));
          stuck.register(rows(master -> master.stuck() ? 1 : 0));
          lag.register(rows(MasterStatus::lagEntries));
        });
  }

  private List<MultiGauge.Row<?>> rows(ToLongFunction<MasterStatus> value) {
    List<MultiGauge.Row<?>> rows = new ArrayList<>();
    for (MasterStatus master : peers.list(Endpoints::internal)) {
      rows.add(
          MultiGauge.Row.of(
              Tags.of("master", master.id().name()),
              () ->
                  peers.list(Endpoints::internal).stream()
                      .filter(now -> now.id().equals(master.id()))
                      .mapToLong(value)
                      .sum()));
    }
    return rows;
  }

  /** The addresses of the masters that have told this one where they serve. */
  public List<ServerAddress> members(Function<Endpoints, ServerAddress> side) {
    return peers.list(side).stream().flatMap(master -> master.address().stream()).toList();
  }

  /** The NOT_LEADER error for a client: it has the leader's address or says why there is none. */
  public LeaseFsException redirect(Function<Endpoints, ServerAddress> side) {
    for (MasterStatus master : peers.list(side)) {
      if (master.state() == MasterState.LEADER && !master.id().equals(self.id)) {
        return new LeaseFsException(
            ErrorCode.NOT_LEADER,
            self.id + " is not the leader; " + master.id() + " is",
            master.address().map(ServerAddress::toString).orElse(null));
      }
    }
    Voters voters = self.voters();
    Set<ServerId> up = peers.up();
    if (voters.current().isEmpty() || voters.isQuorum(up)) {
      return new LeaseFsException(ErrorCode.NOT_LEADER, "the masters are electing a leader");
    }
    return new LeaseFsException(
        ErrorCode.NOT_LEADER,
        ErrorReason.NO_QUORUM,
        ErrorReason.NO_QUORUM.text()
            + ": "
            + self.id
            + " reaches "
            + up.size()
            + " of "
            + voters.all().size()
            + " masters, itself included");
  }

  static LeaseFsException notLeader() {
    return new LeaseFsException(ErrorCode.NOT_LEADER, "this master is not the leader");
  }

  /** Hands over the leadership before a planned stop, which is faster than an election. Blocks. */
  public void resign() {
    try {
      if (self.leads()) {
        membership.resign();
      }
    } catch (LeaseFsException e) {
      logger.warn("leadership not transferred reason=\"{}\"", e.getMessage());
    }
  }

  CompletableFuture<Long> confirmLeadership() {
    return confirmation.confirm();
  }

  /** The leader's part in replacing a lost log; see {@link Bootstrap}. The next poll retries. */
  private void readmit(PeerStatus peer) {
    boolean member = self.addresses().containsKey(peer.id());
    if (self.leads()
        && peer.phase() == (member ? PeerStatus.Phase.LOST : PeerStatus.Phase.REJOINING)) {
      var _ =
          change(
              member
                  ? () -> membership.remove(peer.id())
                  : () -> membership.add(peer.id(), peers.address(peer.id())));
    }
  }

  private CompletableFuture<Void> change(Runnable task) {
    return changing.tryAcquire()
        ? CompletableFuture.runAsync(task, Thread::startVirtualThread)
            .whenComplete((_, _) -> changing.release())
        : CompletableFuture.failedFuture(Membership.inProgress());
  }

  /** A request that changes nothing logs nothing, so a deposed leader would not fail it. */
  private CompletableFuture<Void> confirmedChange(Runnable task) {
    return barrier.get().thenCompose(_ -> change(task));
  }

  private <T> CompletableFuture<T> backUp(Supplier<T> task) {
    return backingUp.tryAcquire()
        ? CompletableFuture.supplyAsync(task, Thread::startVirtualThread)
            .whenComplete((_, _) -> backingUp.release())
        : CompletableFuture.failedFuture(
            new LeaseFsException(ErrorCode.BUSY, "too many backups are in progress", "try again"));
  }

  /** The API of the listener whose clients use this side of each master's addresses. */
  public MastersApi api(Function<Endpoints, ServerAddress> side) {
    return new MastersApi() {
      @Override
      public CompletableFuture<List<MasterStatus>> list() {
        return CompletableFuture.completedFuture(peers.list(side));
      }

      @Override
      public CompletableFuture<Void> add(ServerId master, ServerAddress raftAddress) {
        return confirmedChange(() -> membership.add(master, raftAddress));
      }

      @Override
      public CompletableFuture<Void> remove(ServerId master) {
        return confirmedChange(() -> membership.remove(master));
      }

      @Override
      public CompletableFuture<Void> transferLeader(ServerId master) {
        return confirmedChange(() -> membership.transfer(master));
      }

      @Override
      public CompletableFuture<Backup> createBackup() {
        return backUp(() -> Backups.create(checkpoint));
      }

      @Override
      public CompletableFuture<ByteBuffer> readBackup(Backup backup, long offset) {
        return backUp(() -> Backups.read(checkpoints, backup, offset));
      }
    };
  }

  void close() {
    elections.close();
    watchdog.close();
    timer.close();
    peers.close();
  }
}
