package io.leasefs.master.state.quota;

import io.leasefs.common.model.FileId;
import io.leasefs.common.model.Quota;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.inode.InodeTable;
import io.leasefs.master.state.inode.RetainedTable;
import io.leasefs.master.state.lookup.InodeLookup;
import io.leasefs.master.state.snapshot.table.SnapshotTable;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;

/**
 * How full one limit of a directory is.
 *
 * @param limit {@code bytes}, {@code files} or {@code retained}
 * @param ratio the use divided by the limit
 */
public record QuotaFill(FileId directory, String limit, double ratio) {
  /**
   * The limits of some directories. {@code next} is the id to continue after, if there are more.
   */
  public record Page(List<QuotaFill> fills, OptionalLong next) {}

  /** Visits at most {@code count} directories with a quota, in the order of their ids. */
  public static Page after(
      InodeTable inodes,
      InodeLookup lookup,
      SnapshotTable snapshots,
      Quotas quotas,
      long afterId,
      int count) {
    List<QuotaFill> fills = new ArrayList<>();
    long last = afterId;
    for (int i = 0; i < count; i++) {
      Long id = inodes.limitedAfter(last);
      if (id == null) {
        return new Page(fills, OptionalLong.empty());
      }
      last = id;
      Inode.Directory directory = (Inode.Directory) lookup.known(id);
      if (!snapshots.isReadOnly(directory) && lookup.isVisible(directory)) {
        addLimits(fills, directory, quotas.versionBytes(directory));
      }
    }
    return new Page(fills, OptionalLong.of(last));
  }

  /** The room that open chunks reserve is left out, because one writer can reserve all of it. */
  private static void addLimits(
      List<QuotaFill> fills, Inode.Directory directory, long versionBytes) {
    FileId id = new FileId(directory.id);
    Quota quota = directory.quota;
    add(fills, id, "bytes", directory.usage.lengthBytes(), quota.maxBytes());
    add(
        fills,
        id,
        "files",
        directory.usage.files() + directory.usage.folders() - 1,
        quota.maxFiles());
    add(fills, id, "retained", RetainedTable.keptBytes(directory), quota.maxRetainedBytes());
    if (quota.maxRetainedBytes() == Quota.UNLIMITED && versionBytes > 0) {
      add(fills, id, "retained", versionBytes, quota.maxBytes());
    }
  }

  /** A limit of 0 is meant to be full. */
  private static void add(List<QuotaFill> fills, FileId id, String limit, long used, long max) {
    if (max != Quota.UNLIMITED && max > 0) {
      fills.add(new QuotaFill(id, limit, (double) used / max));
    }
  }
}
