package io.leasefs.master.state.namespace;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.Quota;
import io.leasefs.common.model.QuotaUsage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Checks changes against directory quotas, using the totals of {@link InodeTree}. A check visits
 * only ancestors. It fails with QUOTA_EXCEEDED if the change adds to a total and leaves it above
 * its limit.
 */
public final class Quotas {
  private final InodeTree tree;
  private final Function<Inode, FilePath> paths;

  Quotas(InodeTree tree, Function<Inode, FilePath> paths) {
    this.tree = tree;
    this.paths = paths;
  }

  public QuotaUsage usage(Inode.Directory directory) {
    return new QuotaUsage(directory.quota, bytes(directory), inodes(directory) - 1);
  }

  /** Checks adding bytes and inodes below a directory, less the entry that they replace. */
  public void checkAdd(
      Inode.@Nullable Directory directory, long bytes, long inodes, @Nullable Inode replaced) {
    for (Inode.Directory at = limited(directory); at != null; at = limited(at.parent)) {
      check(at, bytes - bytes(replaced), inodes - inodes(replaced), "");
    }
  }

  /** Checks the bytes that a chunk reserves when it is created or reopened. */
  public void checkOpenChunk(Inode.@Nullable Directory directory, long bytes) {
    for (Inode.Directory at = limited(directory); at != null; at = limited(at.parent)) {
      check(at, bytes, 0, ErrorReason.OPEN_CHUNK_QUOTA.text());
    }
  }

  /** Checks moving an inode, which gains {@code extraBytes} in the same step, into a directory. */
  public void checkMove(
      Inode moved, long extraBytes, Inode.Directory directory, @Nullable Inode replaced) {
    for (Inode.Directory at = limited(directory); at != null; at = limited(at.parent)) {
      Inode added = contains(at, moved) ? null : moved;
      check(at, bytes(added) + extraBytes - bytes(replaced), inodes(added) - inodes(replaced), "");
    }
  }

  /** Checks moving the content of the sources into the target. */
  public void checkConcat(Inode.File target, Iterable<Inode.File> sources) {
    for (Inode.Directory at = limited(target.parent); at != null; at = limited(at.parent)) {
      long added = 0;
      for (Inode.File source : sources) {
        added += contains(at, source) ? 0 : bytes(source);
      }
      check(at, added, 0, "");
    }
  }

  private void check(Inode.Directory directory, long bytes, long inodes, String note) {
    QuotaUsage usage = usage(directory);
    checkLimit(directory, "files", usage.quota().maxFiles(), usage.usedFiles(), inodes, note);
    checkLimit(directory, "bytes", usage.quota().maxBytes(), usage.usedBytes(), bytes, note);
  }

  private void checkLimit(
      Inode directory, String unit, long limit, long used, long added, String note) {
    if (limit != Quota.UNLIMITED && added > 0 && used + added > limit) {
      String use = used + " of " + limit + " " + unit + " used, " + added + " more needed";
      throw new LeaseFsException(
          ErrorCode.QUOTA_EXCEEDED, paths.apply(directory) + ": quota exceeded: " + use + note);
    }
  }

  /** The nearest directory with a quota, starting at this one. */
  private static Inode.@Nullable Directory limited(Inode.@Nullable Directory first) {
    Inode.Directory at = first;
    while (at != null && at.quota.equals(Quota.NONE)) {
      at = at.parent;
    }
    return at;
  }

  private static boolean contains(Inode.Directory directory, Inode inode) {
    Inode.Directory at = inode.parent;
    while (at != null && at != directory) {
      at = at.parent;
    }
    return at != null;
  }

  private long bytes(@Nullable Inode inode) {
    return inode == null ? 0 : tree.usage(inode).lengthBytes() + tree.reservedBytes(inode);
  }

  private static long inodes(@Nullable Inode inode) {
    return switch (inode) {
      case null -> 0;
      case Inode.File _ -> 1;
      case Inode.Directory directory -> directory.usage.files() + directory.usage.folders();
    };
  }
}
