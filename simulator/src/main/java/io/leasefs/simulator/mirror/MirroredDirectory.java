package io.leasefs.simulator.mirror;

import io.leasefs.common.api.SnapshotApi;
import io.leasefs.common.model.FilePath;
import io.leasefs.master.state.StateView;
import io.leasefs.mirror.Site;
import io.leasefs.simulator.runtime.SimulatedProcess;
import io.leasefs.simulator.workload.ClientStack;
import io.leasefs.simulator.world.SimulatedWorld;
import java.util.List;
import java.util.Optional;

/** One side of the simulated mirror. */
record MirroredDirectory(SimulatedWorld world, FilePath path) {
  /** Connects a mirror's process to it. */
  Site connect(SimulatedProcess process) {
    return new Site(toString(), new ClientStack(world, process).newClusterFiles(), path);
  }

  /** The path of an entry, given as in {@link StoredTree}. */
  FilePath resolve(String entry) {
    return new FilePath(path.text() + entry);
  }

  /** Its tree without the files of the marks, which are many and keep their modes. */
  StoredTree churned(StateView view) {
    return view.exists(path)
        ? StoredTree.of(view, path, entry -> !Writers.hasMarks(entry))
        : StoredTree.EMPTY;
  }

  /** The names of its snapshots. */
  List<String> snapshots(StateView view) {
    FilePath all = path.child(SnapshotApi.DIRECTORY_NAME);
    return view.exists(all)
        ? view.list(all, "", Integer.MAX_VALUE).stream().map(one -> one.path().name()).toList()
        : List.of();
  }

  List<String> lockedSnapshots(StateView view) {
    return view
        .snapshots()
        .list(view.access(Optional.empty()), path, false, "", Integer.MAX_VALUE)
        .stream()
        .filter(snapshot -> snapshot.lockedMillis() > 0)
        .map(SnapshotApi.SnapshotStatus::name)
        .toList();
  }

  @Override
  public String toString() {
    return path.text();
  }
}
