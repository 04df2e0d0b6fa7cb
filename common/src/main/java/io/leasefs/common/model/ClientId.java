package io.leasefs.common.model;

import java.util.HexFormat;

/** Identifies a client process: 128 bits, given by the user or chosen at random on each start. */
public record ClientId(long high, long low) implements Comparable<ClientId> {
  @Override
  public int compareTo(ClientId other) {
    int first = Long.compareUnsigned(high, other.high);
    return first != 0 ? first : Long.compareUnsigned(low, other.low);
  }

  @Override
  public String toString() {
    HexFormat hex = HexFormat.of();
    return hex.toHexDigits(high) + hex.toHexDigits(low);
  }
}
