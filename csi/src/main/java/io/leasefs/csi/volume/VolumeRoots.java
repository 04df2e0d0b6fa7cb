package io.leasefs.csi.volume;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.model.Quota;
import io.leasefs.common.model.QuotaUsage;
import java.util.function.Supplier;

/** What a node does with the root directory of a volume, without going through its mount. */
public final class VolumeRoots {
  private final Supplier<LeaseFs> clients;
  private final KeyedLocks locks = new KeyedLocks();

  /** A number of bytes or files. */
  public record Amount(long used, long available, long total) {
    static Amount of(long used, long limit, long free) {
      long total = limit == Quota.UNLIMITED ? used + free : limit;
      return new Amount(used, Math.clamp(total - used, 0, free), total);
    }
  }

  /** The use of a volume, before replication. */
  public record Statistics(Amount bytes, Amount files) {}

  public VolumeRoots(Supplier<LeaseFs> clients) {
    this.clients = clients;
  }

  /** Applies a pod's fsGroup to the whole volume, unless its root directory has it already. */
  public void shareWith(String directory, String group) {
    try (var _ = locks.lock(directory)) {
      LeaseFs fs = clients.get();
      new GroupAccess(fs, group).grant(fs.stat(directory));
    }
  }

  /** Counts the lengths of files, without the room that writers have reserved in the quota. */
  public Statistics statistics(String directory) {
    LeaseFs fs = clients.get();
    long freeBytes = LeaseFs.join(fs.admin().space()).freeBytes();
    QuotaUsage usage = fs.quota(directory);
    return new Statistics(
        Amount.of(
            fs.usage(directory).lengthBytes(),
            usage.quota().maxBytes(),
            freeBytes / fs.greeting().replication()),
        Amount.of(usage.usedFiles(), usage.quota().maxFiles(), Integer.MAX_VALUE));
  }
}
