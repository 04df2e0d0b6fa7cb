package io.leasefs.master.state.trash;

import io.leasefs.common.model.FileId;
import io.leasefs.master.state.inode.Inode;
import java.util.LinkedHashSet;
import java.util.SequencedSet;

/**
 * The latest files that were deleted by name, which a mount may have open without holding them yet.
 * It only tells the leader when to purge, so it is not in checkpoints.
 */
public final class RecentDeletions {
  private static final int MAX_FILES = 16_384;

  private final SequencedSet<Long> files = new LinkedHashSet<>();

  public boolean contains(FileId file) {
    return files.contains(file.value());
  }

  public void add(Inode inode) {
    if (inode instanceof Inode.File && files.add(inode.id) && files.size() > MAX_FILES) {
      files.removeFirst();
    }
  }

  public void remove(Inode inode) {
    files.remove(inode.id);
  }
}
