package io.leasefs.common.model;

import static io.leasefs.common.error.LeaseFsException.invalid;

/**
 * Limits on what a directory may contain, at any depth.
 *
 * @param maxBytes the total length of its files, before replication, or {@link #UNLIMITED}
 * @param maxFiles the number of files and directories below it, or {@link #UNLIMITED}
 * @param maxRetainedBytes the limit on its {@link RetainedBytes}, or {@link #UNLIMITED}
 */
public record Quota(long maxBytes, long maxFiles, long maxRetainedBytes) {
  public static final long UNLIMITED = -1;
  public static final Quota NONE = new Quota(UNLIMITED, UNLIMITED);

  public Quota {
    long lowest = Math.min(maxBytes, Math.min(maxFiles, maxRetainedBytes));
    if (lowest < UNLIMITED) {
      throw invalid("a quota cannot be " + lowest, "use 0 or more, or -1 for no limit");
    }
  }

  /** A quota that does not limit retained bytes. */
  public Quota(long maxBytes, long maxFiles) {
    this(maxBytes, maxFiles, UNLIMITED);
  }

  public Quota withMaxRetainedBytes(long limit) {
    return new Quota(maxBytes, maxFiles, limit);
  }
}
