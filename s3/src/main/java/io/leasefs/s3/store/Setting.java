package io.leasefs.s3.store;

import com.google.common.base.Ascii;

/** The settings of a bucket. Each is an extended attribute of its directory. */
public enum Setting {
  CORS,
  LIFECYCLE,
  /** Present once the ownership controls, which a new bucket has, are deleted. */
  NO_OWNERSHIP_CONTROLS,
  NOTIFICATION,
  POLICY,
  PUBLIC_ACCESS_BLOCK,
  TAGS;

  /** Its name in messages. */
  public String description() {
    return Ascii.toLowerCase(name()).replace('_', '-');
  }

  /** Whether gateways act on it in the background, which a copy of the bucket must not cause. */
  public boolean actsByItself() {
    return this == LIFECYCLE || this == NOTIFICATION;
  }

  String attribute() {
    return "s3.bucket." + description();
  }
}
