package io.leasefs.common.model;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;

/**
 * Says which {@link Feature}s a cluster may use, and so which releases can read what it stores. The
 * level is part of the masters' log, and never falls.
 */
public record FeatureLevel(int number) {
  /** The level of a log that has never raised it. */
  public static final FeatureLevel INITIAL = new FeatureLevel(0);

  /** The lowest level at which a cluster serves. Older data is raised to it at the start. */
  public static final FeatureLevel OLDEST = new FeatureLevel(4);

  /** The highest level that this release supports. */
  public static final FeatureLevel NEWEST = new FeatureLevel(5);

  public FeatureLevel {
    if (number < 0) {
      throw invalid("negative feature level: " + number);
    }
  }

  public boolean isBelow(FeatureLevel other) {
    return number < other.number;
  }

  public boolean has(Feature feature) {
    return !isBelow(feature.level());
  }

  /** Throws with the reason {@link ErrorReason#UNSUPPORTED} unless this level has the feature. */
  public void require(Feature feature) {
    if (!has(feature)) {
      throw new LeaseFsException(
          ErrorCode.INVALID_ARGUMENT,
          ErrorReason.UNSUPPORTED,
          "feature level "
              + feature.level()
              + " is needed for "
              + feature.description()
              + ", but the cluster is at level "
              + this
              + ": upgrade and start all servers, then run 'leasefs upgrade finalize'");
    }
  }

  @Override
  public String toString() {
    return Integer.toString(number);
  }
}
