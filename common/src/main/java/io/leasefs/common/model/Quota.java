package io.leasefs.common.model;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;

/**
 * Limits on what a directory may contain, at any depth.
 *
 * @param maxBytes the total length of its files, before replication, or {@link #UNLIMITED}
 * @param maxFiles the number of files and directories below it, or {@link #UNLIMITED}
 */
public record Quota(long maxBytes, long maxFiles) {
  public static final long UNLIMITED = -1;
  public static final Quota NONE = new Quota(UNLIMITED, UNLIMITED);

  public Quota {
    if (maxBytes < UNLIMITED || maxFiles < UNLIMITED) {
      throw new LeaseFsException(
          ErrorCode.INVALID_ARGUMENT,
          "a quota cannot be " + Math.min(maxBytes, maxFiles),
          "use 0 or more, or -1 for no limit");
    }
  }
}
