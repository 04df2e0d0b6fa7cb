package io.leasefs.common.model;

import java.util.Optional;

/**
 * The settings of a bucket, which is a top-level directory, for the versions of its files.
 *
 * @param objectLock whether its versions can be locked
 */
public record Versioning(
    State state, boolean objectLock, Optional<DefaultRetention> defaultRetention) {
  public static final Versioning OFF = new Versioning(State.OFF, false, Optional.empty());

  /** Whether removed and replaced files are kept as versions. */
  public enum State {
    /** Versioning has never been enabled. A bucket cannot return to this state. */
    OFF,
    ENABLED,
    /** Old versions stay, but each new file or marker replaces its key's null version. */
    SUSPENDED
  }

  public boolean isOff() {
    return state == State.OFF;
  }
}
