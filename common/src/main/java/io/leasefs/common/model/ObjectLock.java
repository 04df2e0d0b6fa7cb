package io.leasefs.common.model;

import java.util.Optional;

/**
 * What protects a version from being changed or permanently deleted.
 *
 * @param retention still present after it has ended
 * @param legalHold protects the version until the hold is released
 * @param holdReleased whether the legal hold has been set to off, which S3 tells apart from a hold
 *     that was never set. It protects nothing, and releases nothing in a request.
 */
public record ObjectLock(Optional<Retention> retention, boolean legalHold, boolean holdReleased) {
  public static final ObjectLock NONE = new ObjectLock(Optional.empty(), false);

  public ObjectLock(Optional<Retention> retention, boolean legalHold) {
    this(retention, legalHold, /* holdReleased= */ false);
  }

  /** Whether there is neither a retention nor a legal hold. */
  public boolean isNone() {
    return retention.isEmpty() && !legalHold;
  }
}
