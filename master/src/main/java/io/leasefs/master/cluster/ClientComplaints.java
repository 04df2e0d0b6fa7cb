package io.leasefs.master.cluster;

/**
 * Tells whether clients keep reporting failed writes to one chunkserver. A client may be wrong or
 * lie, so this only warns the operator, and has no effect on what the server is used for.
 */
public final class ClientComplaints {
  private static final long SUSTAINED_NANOS = 20_000_000_000L;
  private static final long MAX_GAP_NANOS = 60_000_000_000L;
  private static final int MIN_REPORTS = 3;

  private long reports;
  private long firstNanos;
  private long lastNanos;

  public void add(long now) {
    if (reports == 0 || now - lastNanos > MAX_GAP_NANOS) {
      reports = 0;
      firstNanos = now;
    }
    reports++;
    lastNanos = now;
  }

  public boolean areSustained(long now) {
    return reports >= MIN_REPORTS
        && lastNanos - firstNanos >= SUSTAINED_NANOS
        && now - lastNanos <= MAX_GAP_NANOS;
  }
}
