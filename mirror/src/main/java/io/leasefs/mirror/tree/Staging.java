package io.leasefs.mirror.tree;

import io.leasefs.common.api.DirectoryComparison.Side;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;

/** Names what a job keeps in its temporary directory, which is an entry of the target. */
record Staging(FilePath directory) {
  /** Only the mirror may see an entry until it has its final owner and mode. */
  static final int PRIVATE_MODE = 0700;

  private static final String SUSPECT_PREFIX = "suspect-";

  /** An entry that has left its old name, or is about to get another. */
  FilePath moved(Side entry) {
    return directory.child(Long.toHexString(entry.origin()));
  }

  /** A new version of a file, which may be incomplete. */
  FilePath part(FileStatus wanted) {
    return name("part-", wanted);
  }

  /** A new version of a file that shares the chunks of another. */
  FilePath cloned(FileStatus wanted) {
    return name("clone-", wanted);
  }

  /** A complete new version of a file with several names. */
  FilePath linked(FileStatus wanted) {
    return name("linked-", wanted);
  }

  /** Records how far a file in the target has been written. */
  FilePath progress(FileStatus copy) {
    return name("progress-", copy);
  }

  /** A clone that is about to be appended to a file. */
  FilePath joined(FileStatus file) {
    return name("join-", file);
  }

  /** Records the {@link ClonePlan} with which a file in the target was begun. */
  FilePath plan(FileStatus copy) {
    return name("plan-", copy);
  }

  /** Records the id of the file in the target that has the content of a new version. */
  FilePath provided(FileStatus wanted) {
    return name("provided-", wanted);
  }

  /** Records a path of one of the {@link Suspects}, before a run changes its copy. */
  FilePath suspect(FileStatus wanted) {
    return name(SUSPECT_PREFIX, wanted);
  }

  static boolean namesASuspect(FileStatus entry) {
    return entry.path().name().startsWith(SUSPECT_PREFIX);
  }

  private FilePath name(String prefix, FileStatus file) {
    return directory.child(prefix + Long.toHexString(file.id().value()));
  }
}
