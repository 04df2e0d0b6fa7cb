package io.leasefs.common.api;

import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileDefaults;

/**
 * Says which settings of a new file its creator has chosen. The directory's {@link FileDefaults}
 * replace the others.
 */
@Internal
public record Choices(boolean replication, boolean chunkBytes, boolean durability) {
  public static final Choices ALL = new Choices(true, true, true);

  /** Takes every value for a choice, except those that stand for the cluster's defaults. */
  public static Choices of(int replication, long chunkBytes, Durability durability) {
    return new Choices(replication != 0, chunkBytes != 0, durability != Durability.ON_CLOSE);
  }

  /** Leaves out the defaults that these choices override. */
  public FileDefaults remaining(FileDefaults defaults) {
    return new FileDefaults(
        replication ? 0 : defaults.replication(),
        chunkBytes ? 0 : defaults.chunkBytes(),
        durability ? Durability.ON_CLOSE : defaults.durability());
  }
}
