package io.leasefs.tools.features;

import java.util.Locale;

/** A way to reach files. The local disk is the reference for the others. */
enum Interface {
  DISK,
  CLI,
  MOUNT,
  S3,
  JAVA,
  NIO,
  HADOOP;

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}
