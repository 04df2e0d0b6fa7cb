package io.leasefs.master.log.ratis;

import io.leasefs.common.api.MastersApi.BackupStatus;
import io.leasefs.common.api.MastersApi.Vitals;
import io.leasefs.common.model.Endpoints;
import io.leasefs.common.model.Release;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import java.util.Map;
import java.util.Optional;

/**
 * What a master tells its peers.
 *
 * @param cluster empty until the master knows its cluster
 * @param follows whether it is a follower in this term
 * @param receivedBytes how much of the leader's checkpoint has arrived
 * @param wallMillis its wall clock; 0 if it reports none
 */
record PeerStatus(
    ServerId id,
    String cluster,
    Phase phase,
    long term,
    boolean follows,
    boolean hasLog,
    long appliedIndex,
    Addresses addresses,
    Release release,
    BackupStatus backups,
    long receivedBytes,
    Vitals vitals,
    long wallMillis) {
  /**
   * @param members empty unless this is the leader and no membership change is in progress
   */
  record Addresses(
      Map<ServerId, ServerAddress> members,
      Optional<Endpoints> endpoints,
      Optional<ServerAddress> admin) {
    static final Addresses NONE = new Addresses(Map.of(), Optional.empty(), Optional.empty());
  }

  enum Phase {
    /** Ratis is not running yet. */
    STARTING,
    /** Has no log but is a member; asks the leader to remove it. */
    LOST,
    /** Waits for an operator to add it. */
    JOINING,
    /** Was removed as LOST; asks the leader to add it. */
    REJOINING,
    VOTING
  }

  static PeerStatus starting(ServerId id, Phase phase, boolean hasLog) {
    return new PeerStatus(
        id,
        "",
        phase,
        0,
        /* follows= */ false,
        hasLog,
        -1,
        Addresses.NONE,
        Release.CURRENT,
        BackupStatus.NONE,
        0,
        Vitals.UNKNOWN,
        System.currentTimeMillis());
  }
}
