package io.leasefs.master.placer;

import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.placement.SpaceNeed;
import java.util.Map;
import java.util.Set;

/** What disk space is wanted for. Writers that need the same room make equal requests. */
public sealed interface RoomRequest {
  /** This many servers, apart from the excluded ones, must be able to take a new replica. */
  record NewReplicas(int servers, SpaceNeed need, Set<ServerId> excluded) implements RoomRequest {}

  /** None of these disks may be full, because a chunk of this capacity is changed on them. */
  record Overwrite(Map<ServerId, DiskId> disks, long capacityBytes) implements RoomRequest {}

  /** Enough servers for a chunk should have some room to spare, so that writers need not wait. */
  record Headroom() implements RoomRequest {}
}
