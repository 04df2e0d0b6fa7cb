package io.leasefs.master.term;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.cluster.LogWitness;
import io.leasefs.master.cluster.OutageTimers;
import io.leasefs.master.log.OperationLog.Role;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Whether this master may serve, and the other control state that outlives a term. Written by the
 * control loop; role and rollback may be read from any thread.
 */
public final class Leadership {
  /** The newest log positions that chunkservers have seen. */
  public final LogWitness witness = new LogWitness();

  private final OutageTimers outages;
  private volatile Role role = Role.INITIAL;
  private volatile @Nullable LogRollback rollback;

  public Leadership(OutageTimers outages) {
    this.outages = outages;
  }

  public OutageTimers outages() {
    return outages;
  }

  public Role role() {
    return role;
  }

  /** Evidence of a rollback is valid only for the term in which it was collected. */
  public void setRole(Role next) {
    if (!next.leading() || next.term() != role.term()) {
      clearRollback();
    }
    role = next;
    outages.setHasLeader(next.leading() ? next.ready() : next.leader().isPresent());
  }

  /** Present while the master is read-only because its log has lost entries. */
  public Optional<LogRollback> rollback() {
    return Optional.ofNullable(rollback);
  }

  public void setRollback(LogRollback detected) {
    rollback = detected;
  }

  public void clearRollback() {
    witness.clear();
    rollback = null;
  }

  public boolean serving() {
    return role.leading() && role.ready() && rollback == null;
  }

  /** The error for a request that arrives while this master is not serving. */
  public LeaseFsException notServing() {
    LogRollback detected = rollback;
    if (detected != null) {
      return detected.refusal();
    }
    Role now = role;
    return now.leading()
        ? new LeaseFsException(ErrorCode.STARTING, "the master is starting", "try again")
        : new LeaseFsException(
            ErrorCode.NOT_LEADER,
            "this master is not the leader",
            now.leader().map(ServerId::name).orElse(null));
  }
}
