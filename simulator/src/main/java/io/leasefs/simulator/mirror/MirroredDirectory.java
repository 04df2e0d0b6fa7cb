package io.leasefs.simulator.mirror;

import io.leasefs.common.api.SnapshotApi;
import io.leasefs.common.model.FilePath;
import io.leasefs.master.state.StateView;
import io.leasefs.mirror.Site;
import io.leasefs.simulator.runtime.SimulatedProcess;
import io.leasefs.simulator.workload.ClientStack;
import io.leasefs.simulator.world.SimulatedWorld;
import java.util.List;

/** One side of the simulated mirror. */
record MirroredDirectory(SimulatedWorld world, FilePath path) {
  /** Connects a mirror's process to it. */
  Site connect(SimulatedProcess process) {
    return new Site(
        toString(), new ClientStack(world, process, world.swarm()).newClusterFiles(), path);
  }

  /** The names of its snapshots. */
  List<String> snapshots(StateView view) {
    FilePath all = path.child(SnapshotApi.DIRECTORY_NAME);
    return view.exists(all)
        ? view.list(all, "", Integer.MAX_VALUE).stream().map(one -> one.path().name()).toList()
        : List.of();
  }

  @Override
  public String toString() {
    return path.text();
  }
}
