package io.leasefs.csi.volume;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.common.model.Quota;

/** The capacities that a caller accepts. A bound of 0 is absent. */
public record SizeRange(long minBytes, long maxBytes) {
  public SizeRange {
    if (minBytes < 0 || maxBytes < 0 || (maxBytes > 0 && maxBytes < minBytes)) {
      throw invalid(minBytes + " to " + maxBytes + " bytes is not a valid capacity range");
    }
  }

  long quotaBytes() {
    long bytes = minBytes > 0 ? minBytes : maxBytes;
    return bytes > 0 ? bytes : Quota.UNLIMITED;
  }

  boolean accepts(long quotaBytes) {
    long bytes = quotaBytes == Quota.UNLIMITED ? Long.MAX_VALUE : quotaBytes;
    return bytes >= minBytes && (maxBytes == 0 || bytes <= maxBytes);
  }
}
