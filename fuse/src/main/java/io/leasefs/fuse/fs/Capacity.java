package io.leasefs.fuse.fs;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.AdminApi;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.model.Quota;
import io.leasefs.common.model.QuotaUsage;
import io.leasefs.fuse.kernel.Operations;
import java.util.Optional;

/** Answers {@code statfs}, in bytes before replication. */
final class Capacity {
  /** The master has no fixed limit on files, but programs take 0 to mean that none is free. */
  private static final long FREE_FILES = Integer.MAX_VALUE;

  private Capacity() {}

  /** Returns the space of the cluster, or the root's quota where that is smaller. */
  static Operations.Space of(LeaseFs fs, Inode root) {
    AdminApi.Space space = LeaseFs.join(fs.admin().space());
    int replication = fs.greeting().replication();
    QuotaUsage usage = usage(fs, root);
    long maxBytes = limit(usage.quota().maxBytes(), Long.MAX_VALUE);
    long maxFiles = limit(usage.quota().maxFiles(), usage.usedFiles() + FREE_FILES);
    return new Operations.Space(
        Math.min(space.totalBytes() / replication, maxBytes),
        Math.clamp(maxBytes - usage.usedBytes(), 0, space.freeBytes() / replication),
        maxFiles,
        Math.max(0, maxFiles - usage.usedFiles()));
  }

  private static long limit(long quota, long otherwise) {
    return quota == Quota.UNLIMITED ? otherwise : quota;
  }

  /** Without a quota, a user may see the totals only of a tree that it can read entirely. */
  private static QuotaUsage usage(LeaseFs fs, Inode root) {
    return Tolerated.get(() -> fs.quota(root.address()), ErrorCode.PERMISSION)
        .orElse(new QuotaUsage(Quota.NONE, 0, 0, Optional.empty()));
  }
}
