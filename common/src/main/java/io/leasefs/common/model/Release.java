package io.leasefs.common.model;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.common.error.LeaseFsException;
import java.util.Objects;

/**
 * The software that a server runs.
 *
 * @param version empty if the server has not reported it
 * @param maxLevel the highest feature level that it is known to support
 */
public record Release(String version, FeatureLevel maxLevel) {
  /** Of a server that has not answered yet, or is too old to report its release. */
  public static final Release UNKNOWN = new Release("", FeatureLevel.INITIAL);

  /** Of this process. */
  public static final Release CURRENT =
      new Release(
          Objects.requireNonNullElse(Release.class.getPackage().getImplementationVersion(), "dev"),
          FeatureLevel.NEWEST);

  public boolean supports(FeatureLevel level) {
    return !maxLevel.isBelow(level);
  }

  /** The error for a server that does not support the cluster's level. */
  public static LeaseFsException tooOld(ServerId server, FeatureLevel level) {
    return invalid(
        server + " is too old for the cluster's feature level " + level,
        "start it with the version of LeaseFS that the leader runs");
  }
}
