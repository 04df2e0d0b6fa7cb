package io.leasefs.common.error;

import java.util.Locale;

/**
 * Why a stream between two processes ended. Stream interfaces report this as one line of text,
 * which {@link #describe} writes and {@link #decode} reads.
 */
public enum StreamEnd {
  /** The connection was reset or refused, so the other process may have crashed. */
  RESET,
  /** The other side stopped answering. */
  TIMEOUT,
  /** The other side ended the stream with an error. */
  REFUSED,
  /** One side closed the stream, or the cause is unknown. */
  CLOSED;

  private final String prefix = name().toLowerCase(Locale.ROOT);

  /** Returns the line to report, such as {@code reset: connection refused}. */
  public String describe(String detail) {
    return prefix + ": " + detail;
  }

  /** Returns the cause that a reported line names. */
  public static StreamEnd decode(String line) {
    for (StreamEnd end : values()) {
      if (line.startsWith(end.prefix)) {
        return end;
      }
    }
    return CLOSED;
  }
}
