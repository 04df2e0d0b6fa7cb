package io.leasefs.simulator.history;

import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Checks without a search that one chunk's records took effect in the (version, serial) order that
 * their answers report. Each serial belongs to one record, versions and offsets grow with the
 * serial, no two records overlap, and a record sent after another was acknowledged has the larger
 * serial.
 */
public final class OrderCertificate {
  private record Place(Object record, long version, long offset, int length) {}

  private final TreeMap<Long, Place> bySerial = new TreeMap<>();

  /** The highest acknowledged serial, by the time at which it was reached. */
  private final TreeMap<Long, Long> highestAt = new TreeMap<>();

  /**
   * Records and checks an acknowledgement.
   *
   * @param submitted when the record was first sent, in nanoseconds of true time like {@code now}
   * @return the violation, if any
   */
  public Optional<String> acknowledged(
      Object record, long version, long serial, long offset, int length, long submitted, long now) {
    Place place = new Place(record, version, offset, length);
    Place same = bySerial.putIfAbsent(serial, place);
    if (same != null && !same.equals(place)) {
      return Optional.of("serial " + serial + " is of " + same + " and of " + place);
    }
    Map.Entry<Long, Place> before = bySerial.lowerEntry(serial);
    if (before != null && !follows(before.getValue(), place)) {
      return Optional.of(describe(serial, place) + " comes after " + describe(before));
    }
    Map.Entry<Long, Place> after = bySerial.higherEntry(serial);
    if (after != null && !follows(place, after.getValue())) {
      return Optional.of(describe(after) + " comes after " + describe(serial, place));
    }
    Map.Entry<Long, Long> known = highestAt.lowerEntry(submitted);
    if (known != null && known.getValue() >= serial) {
      return Optional.of(
          describe(serial, place)
              + " was sent after serial "
              + known.getValue()
              + " had been acknowledged");
    }
    Map.Entry<Long, Long> highest = highestAt.lastEntry();
    if (highest == null || highest.getValue() < serial) {
      highestAt.put(now, serial);
    }
    return Optional.empty();
  }

  private static boolean follows(Place first, Place second) {
    return first.version <= second.version && first.offset + first.length <= second.offset;
  }

  private static String describe(Map.Entry<Long, Place> entry) {
    return describe(entry.getKey(), entry.getValue());
  }

  private static String describe(long serial, Place place) {
    return "serial " + serial + ", " + place;
  }
}
