package io.leasefs.common.model;

import io.leasefs.common.error.LeaseFsException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A Reed-Solomon code. A stripe of {@code data + parity} chunks survives {@code parity} losses. */
public record ErasureScheme(int data, int parity) {
  private static final Pattern NAME = Pattern.compile("rs-([0-9]{1,3})-([0-9]{1,3})");

  public ErasureScheme {
    if (data < 2 || data > 10 || parity < 2 || parity > 4) {
      throw invalid("rs-" + data + "-" + parity);
    }
  }

  /** Parses a name such as {@code rs-6-3}. */
  public static ErasureScheme parse(String name) {
    Matcher parts = NAME.matcher(name);
    if (!parts.matches()) {
      throw invalid(name);
    }
    return new ErasureScheme(Integer.parseInt(parts.group(1)), Integer.parseInt(parts.group(2)));
  }

  /** The number of chunks in a stripe, each of which needs its own chunkserver. */
  public int width() {
    return data + parity;
  }

  private static LeaseFsException invalid(String name) {
    return LeaseFsException.invalid(
        "'" + name + "': not an erasure coding scheme",
        "use rs-3-2, rs-6-3, rs-10-4, or another with 2 to 10 data and 2 to 4 parity chunks");
  }

  @Override
  public String toString() {
    return "rs-" + data + "-" + parity;
  }
}
