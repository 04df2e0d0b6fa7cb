package io.leasefs.master.cluster;

import io.leasefs.common.api.AdminApi.NodeState;
import io.leasefs.common.api.DiskTotals;
import io.leasefs.common.api.Heartbeat.DiskReport;
import io.leasefs.common.model.SessionId;
import io.leasefs.master.cluster.ServerRegistry.Server;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.LongUnaryOperator;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Decides what a chunkserver may be used for. No other class combines a server's conditions: code
 * that needs a new combination adds a question here, and names it for its purpose.
 *
 * <p>A server has a {@link Health}, which follows from its heartbeats, and a {@link Service} state,
 * which an operator sets. It may also be slow or unreachable for its peers, or have disks that hang
 * or have failed. A server that the log does not know is dead and draining.
 *
 * <p>Each answer is computed when it is asked for, because a stored one could delay a failover.
 * Control loop only.
 */
public final class ServerStatus {
  /**
   * Where the conditions come from, apart from the server's entry in the registry.
   *
   * @param nanos the master's monotonic clock
   * @param isValid whether a session has not expired
   * @param allowedSilenceNanos how long a server may send no heartbeat, at the given time
   */
  public record Sources(
      LongSupplier nanos,
      Predicate<SessionId> isValid,
      LongUnaryOperator allowedSilenceNanos,
      MaintenanceTimers maintenance,
      SlowServers slowServers) {}

  private enum Health {
    /** Its heartbeats arrive. A new leader assumes this until it has had time to hear from it. */
    LIVE,
    /** Its session is valid, but its heartbeats are overdue or their stream was reset. */
    SILENT,
    /** Its session has expired, and the log entry that ends the session is not applied yet. */
    EXPIRED,
    /** It has no session. */
    DEAD
  }

  private enum Service {
    ACTIVE,
    /** It will be stopped for a limited time, and keeps its replicas. */
    MAINTENANCE,
    /** It is leaving the cluster. This overrides maintenance. */
    DRAINING
  }

  /** How long writes wait for a silent server: twice the longest lease. */
  private static final long AWAITED_NANOS = 120_000_000_000L;

  private final @Nullable Server server;
  private final Sources sources;

  public ServerStatus(@Nullable Server server, Sources sources) {
    this.server = server;
    this.sources = sources;
  }

  // Health

  /** The server's session, unless that has expired. */
  public Optional<SessionId> session() {
    return server == null ? Optional.empty() : server.logged().session().filter(sources.isValid);
  }

  /** Whether its session is valid. It may be silent, but what it has reported still holds. */
  public boolean isAlive() {
    return session().isPresent();
  }

  /** Whether it can be expected to answer a command, and so is worth waiting for. */
  public boolean isResponsive() {
    return health() == Health.LIVE;
  }

  /**
   * Whether the master still keeps its replica reports. They are dropped when the log ends its
   * session, which is a moment after the session has expired.
   */
  public boolean hasReportsOnRecord() {
    return server != null && server.logged().session().isPresent();
  }

  /** Whether it has stopped answering, and will soon either answer again or be dead. */
  public boolean isFailing() {
    return hasReportsOnRecord() && !isResponsive();
  }

  /** Whether its replicas are still on record, although it or one of its disks does not answer. */
  public boolean hasUnreachableReplicas() {
    return server != null
        && hasReportsOnRecord()
        && (!isResponsive() || isUnreachable() || DiskTotals.of(server.disks()).unresponsive() > 0);
  }

  /** Whether it is alive, but its peers have been failing to reach it. */
  public boolean isUnreachable() {
    return server != null && server.isUnreachable() && isAlive();
  }

  /** Whether it is being drained while its peers can get no data from it. */
  public boolean mayBeGivenUp() {
    return isDraining() && (!isAlive() || isUnreachable());
  }

  /** Whether it is alive, and this leader does not know all its replicas yet. */
  public boolean owesFullReport() {
    return server != null && !server.reportedInFull() && isAlive();
  }

  /** Whether it may be unusable only because this master has just started or resumed. */
  public boolean isReconnecting(boolean masterResumed) {
    return server != null
        && isAlive()
        && (server.disks().isEmpty() || (masterResumed && server.streamLost()));
  }

  /** Whether it reports a disk that completes nothing. A disk that has failed in use counts too. */
  public boolean isStalled() {
    return server != null && server.disks().stream().anyMatch(DiskReport::stalled);
  }

  /** Whether it is much slower than its peers. That ranks it last, but excludes it from nothing. */
  public boolean isSlow() {
    return server != null && sources.slowServers.all().contains(server.id());
  }

  // Replicas that it has

  /** A silent server counts, so that a short outage does not start repairs. */
  public boolean countsTowardsRedundancy() {
    return isAlive();
  }

  /** Whether its replicas can be read. Draining and maintenance do not prevent that. */
  public boolean mayServeAsSource() {
    return isResponsive();
  }

  /** Whether its replicas have to move to other servers. */
  public boolean isDraining() {
    return server == null || server.logged().draining();
  }

  /** Whether its replicas stay on its rack, so that further ones should go to other racks. */
  public boolean occupiesRack() {
    return isAlive() && !isDraining();
  }

  /** Whether it is down, and no operator has given it up by draining or removing it. */
  public boolean isExpectedBack() {
    return !isAlive() && !isDraining();
  }

  /**
   * How much longer repair waits for the server while it is down. Maintenance and a clean stop
   * extend the wait, unless the server is draining.
   *
   * @param crashNanos what is left of the delay after a crash; may be negative
   * @param stopNanos what is left of the delay after a clean stop; may be negative
   */
  public long repairWaitNanos(long crashNanos, long stopNanos, long now) {
    long announced = isDraining() ? 0 : Math.max(stopNanos, maintenanceLeftNanos(now));
    return Math.max(crashNanos, announced);
  }

  // New replicas

  /**
   * Whether a new replica may go to it, if it has room. This includes a server that is in
   * maintenance or unreachable, which takes replicas when the {@linkplain #isPreferredForReplicas
   * preferred} ones are too few.
   */
  public boolean mayTakeReplica() {
    return server != null && !isDraining() && isResponsive() && !server.disksFailed();
  }

  /**
   * Whether it may take a replica now, or is likely to once a stall or a restart is over. Its
   * session may have ended meanwhile. A server that has announced its shutdown does not count.
   */
  public boolean mayTakeReplicaSoon() {
    return server != null
        && !isDraining()
        && !server.disksFailed()
        && server.stoppedMillis().isEmpty()
        && sources.nanos.getAsLong() - server.lastContactNanos() < AWAITED_NANOS;
  }

  /** Whether it may take a replica soon, but has not told this leader how much room it has. */
  public boolean owesDiskReport() {
    return server != null && server.disks().isEmpty() && mayTakeReplicaSoon();
  }

  /** Whether a write that is placed on it can be expected to succeed, if it has room. */
  public boolean canStoreWrites() {
    return mayTakeReplica() && !isUnreachable();
  }

  /** Whether it can store writes, or is silent and can still answer before its session ends. */
  public boolean isExpectedToStoreWrites() {
    return !isDraining() && worksOrIsSilent();
  }

  /**
   * Whether it is draining, but otherwise {@linkplain #isExpectedToStoreWrites expected to store
   * writes}. It gets them if the other servers are too few.
   */
  public boolean mayStoreWritesDespiteDrain() {
    return isDraining() && worksOrIsSilent();
  }

  /** Of the servers that {@linkplain #mayTakeReplica may take a replica}, these come first. */
  public boolean isPreferredForReplicas() {
    return canStoreWrites() && service() == Service.ACTIVE;
  }

  /**
   * Whether it may take the only replica of a chunk that would otherwise be lost. A draining server
   * is good enough, because a drain does not end before the replica has moved on.
   */
  public boolean mayTakeOnlyReplica() {
    return isResponsive();
  }

  /**
   * Whether a replica that the server has brought back may become a member again. A stalled disk
   * may be in the middle of deleting it. A failed disk is no obstacle, because the replica is
   * verified first. On a draining server it is worth having only if it is the last whole one.
   */
  public boolean mayReadmitReplica(BooleanSupplier isLastWhole) {
    return server != null
        && server.disks().stream().noneMatch(disk -> disk.stalled() && !disk.failed())
        && (!isDraining() || isLastWhole.getAsBoolean());
  }

  /**
   * Whether a rebalance gives it a share of the data. A silent server keeps its share, so that a
   * short outage does not change the plan. No replica moves while a server is silent.
   */
  public boolean hasShareOfData() {
    return server != null && isAlive() && server.totalBytes() > 0 && service() == Service.ACTIVE;
  }

  // Leases

  /** Whether it is a good primary. Any other member gets a lease only if no such member exists. */
  public boolean mayHoldLease() {
    return isResponsive() && !shouldGiveUpLeases();
  }

  /**
   * Whether its leases should move to other members, because it is going to be stopped or is
   * unreachable.
   */
  public boolean shouldGiveUpLeases() {
    return service() != Service.ACTIVE || isUnreachable();
  }

  /** Orders the candidates for a lease, lowest first. Answering counts more than staying. */
  public int rankAsPrimary() {
    return (isResponsive() && !isUnreachable() ? 0 : 2) + (shouldGiveUpLeases() ? 1 : 0);
  }

  // For operators

  /** Continues a sentence that starts with the name of a server which may not hold a lease. */
  public String whyNoLease() {
    return switch (service()) {
      case DRAINING -> "is being drained";
      case MAINTENANCE -> "is in maintenance";
      case ACTIVE -> "is not responding";
    };
  }

  /** Zero unless an operator has put it into maintenance, which may overlap with a drain. */
  public long maintenanceLeftNanos(long now) {
    return server == null ? 0 : sources.maintenance.leftNanos(server.id(), now);
  }

  /**
   * The state that operators see. A server that has not connected to a new leader yet is shown as
   * silent, although decisions already rely on it. So is one that its peers cannot reach.
   *
   * @param isEmpty whether the log gives it neither replicas nor leases
   */
  public NodeState nodeState(BooleanSupplier isEmpty) {
    if (server == null || isDraining()) {
      return isEmpty.getAsBoolean() ? NodeState.DRAINED : NodeState.DRAINING;
    }
    return switch (health()) {
      case LIVE -> server.isConnected() && !isUnreachable() ? NodeState.LIVE : NodeState.SILENT;
      case SILENT -> NodeState.SILENT;
      case EXPIRED, DEAD -> NodeState.DEAD;
    };
  }

  private boolean worksOrIsSilent() {
    return server != null
        && isAlive()
        && !server.isUnreachable()
        && !server.disksFailed()
        && server.stoppedMillis().isEmpty();
  }

  private Health health() {
    long now = sources.nanos.getAsLong();
    if (server == null || !hasReportsOnRecord()) {
      return Health.DEAD;
    }
    if (!isAlive()) {
      return Health.EXPIRED;
    }
    boolean overdue =
        now - server.lastContactNanos() >= sources.allowedSilenceNanos.applyAsLong(now);
    return overdue || server.seemsCrashed() ? Health.SILENT : Health.LIVE;
  }

  private Service service() {
    if (isDraining()) {
      return Service.DRAINING;
    }
    return maintenanceLeftNanos(sources.nanos.getAsLong()) > 0
        ? Service.MAINTENANCE
        : Service.ACTIVE;
  }
}
