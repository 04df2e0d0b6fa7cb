package io.leasefs.common.api;

import io.leasefs.common.api.MastersApi.MasterState;
import io.leasefs.common.api.MastersApi.MasterStatus;
import java.util.List;

/**
 * How many chunkservers, or else racks, can be lost at once without losing data, whichever they
 * are. These are lower bounds: a replica with a corrupt block counts as lost.
 */
public record Tolerance(int servers, int racks) {
  /** The same as for servers, since each keeps its replica of a chunk on one disk. */
  public int disks() {
    return servers;
  }

  /** How many more of these masters can be lost without losing the quorum. */
  public static int ofMasters(List<MasterStatus> masters) {
    long voters = masters.stream().filter(master -> master.state() != MasterState.JOINING).count();
    long up = masters.stream().filter(MasterStatus::isUp).count();
    return (int) Math.max(0, up - (voters / 2 + 1));
  }
}
