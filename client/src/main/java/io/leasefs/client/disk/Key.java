package io.leasefs.client.disk;

import java.nio.ByteBuffer;

/**
 * An offset in a content that never changes.
 *
 * @param high the first half of a hash that names the content
 * @param low its second half
 */
record Key(long high, long low, long offset) implements Comparable<Key> {
  static final int BYTES = 3 * Long.BYTES;

  Key at(long otherOffset) {
    return new Key(high, low, otherOffset);
  }

  boolean hasContentOf(Key other) {
    return high == other.high && low == other.low;
  }

  ByteBuffer putInto(ByteBuffer target) {
    return target.putLong(high).putLong(low).putLong(offset);
  }

  @Override
  public int compareTo(Key other) {
    int content =
        high != other.high ? Long.compare(high, other.high) : Long.compare(low, other.low);
    return content != 0 ? content : Long.compare(offset, other.offset);
  }
}
