package io.leasefs.common.model;

import java.util.Optional;

/**
 * What protects a version from being changed or permanently deleted.
 *
 * @param retention still present after it has ended
 * @param legalHold protects the version until the hold is released
 */
public record ObjectLock(Optional<Retention> retention, boolean legalHold) {
  public static final ObjectLock NONE = new ObjectLock(Optional.empty(), false);

  public boolean isNone() {
    return retention.isEmpty() && !legalHold;
  }
}
