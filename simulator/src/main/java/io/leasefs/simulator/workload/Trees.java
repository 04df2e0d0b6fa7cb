package io.leasefs.simulator.workload;

import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.master.state.StateView;
import java.util.ArrayList;
import java.util.List;

/** Walks the namespace for the checks. */
final class Trees {
  private Trees() {}

  /** Everything that listings show below a directory; empty if it does not exist. */
  static List<FileStatus> below(StateView view, FilePath directory) {
    List<FileStatus> found = new ArrayList<>();
    if (view.exists(directory)) {
      for (FileStatus child : view.list(directory, "", Integer.MAX_VALUE)) {
        found.add(child);
        if (child.folder()) {
          found.addAll(below(view, child.path()));
        }
      }
    }
    return found;
  }
}
