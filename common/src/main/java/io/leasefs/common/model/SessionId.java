package io.leasefs.common.model;

/**
 * Identifies the session of one process incarnation: the {@link Ordinal} of the log entry that
 * created it, or 0 for none.
 */
public record SessionId(long value) implements Comparable<SessionId> {
  public SessionId {
    if (value < 0) {
      throw new IllegalArgumentException("negative SessionId: " + value);
    }
  }

  @Override
  public int compareTo(SessionId other) {
    return Long.compare(value, other.value);
  }

  @Override
  public String toString() {
    return Long.toString(value);
  }
}
