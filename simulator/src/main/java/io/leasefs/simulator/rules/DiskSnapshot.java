package io.leasefs.simulator.rules;

import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.state.StateView;
import io.leasefs.simulator.disk.SimulatedDisk;

/** An image of a chunkserver's disk, with the disk id and the incarnation that it stores. */
public record DiskSnapshot(
    ServerId server, DiskId disk, long incarnation, SimulatedDisk.Image image) {
  /**
   * Whether this state has a later registration with the same disk. The incarnations of another
   * disk say nothing about the age of this one's image.
   */
  public boolean isOldIn(StateView view) {
    return view.server(server)
        .filter(entry -> entry.disks().contains(disk) && entry.incarnation() > incarnation)
        .isPresent();
  }
}
