package io.leasefs.s3.store;

import com.google.common.base.Ascii;

/** The settings of a bucket. Each is an extended attribute of its directory. */
public enum Setting {
  CORS,
  LIFECYCLE,
  /** Present once the ownership controls, which a new bucket has, are deleted. */
  NO_OWNERSHIP_CONTROLS,
  POLICY,
  PUBLIC_ACCESS_BLOCK,
  TAGS;

  /** Its name in messages. */
  public String description() {
    return Ascii.toLowerCase(name()).replace('_', '-');
  }

  String attribute() {
    return "s3.bucket." + description();
  }
}
