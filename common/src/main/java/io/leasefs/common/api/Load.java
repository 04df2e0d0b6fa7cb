package io.leasefs.common.api;

/**
 * An amount of work: a count in a report, and a rate per second in a sample. Clients supply these
 * numbers, so each is forced into a range in which sums stay finite.
 *
 * @param nanos the time that the operations took together
 */
@Internal
public record Load(double operations, double readBytes, double writtenBytes, double nanos) {
  public static final Load NONE = new Load(0, 0, 0, 0);

  /** This many bytes weigh as much as one operation. */
  public static final int BYTES_PER_OPERATION = 64 << 10;

  private static final double MAX = 1e18;

  public Load {
    operations = inRange(operations);
    readBytes = inRange(readBytes);
    writtenBytes = inRange(writtenBytes);
    nanos = inRange(nanos);
  }

  private static double inRange(double value) {
    return value > 0 ? Math.min(value, MAX) : 0;
  }

  public Load plus(Load other) {
    return new Load(
        operations + other.operations,
        readBytes + other.readBytes,
        writtenBytes + other.writtenBytes,
        nanos + other.nanos);
  }

  /** Turns the counts of a period into rates. */
  public Load perSecond(long spanNanos) {
    double seconds = spanNanos / 1e9;
    return new Load(
        operations / seconds, readBytes / seconds, writtenBytes / seconds, nanos / seconds);
  }

  public double bytes() {
    return readBytes + writtenBytes;
  }

  /** One number by which a stream of bytes can be compared with many small operations. */
  public double weight() {
    return operations + bytes() / BYTES_PER_OPERATION;
  }

  /** The mean time of an operation, or 0 if there was none. */
  public double latencyNanos() {
    return operations == 0 ? 0 : nanos / operations;
  }

  public boolean isEmpty() {
    return equals(NONE);
  }
}
