package io.leasefs.common.api;

import static io.leasefs.common.error.LeaseFsException.invalid;

/** An atomic change that adds holes to a file, and marks it as sparse. */
public sealed interface HoleChange {
  /**
   * A hole cannot extend a file to more chunks. This bounds the memory that one request can take.
   */
  int MAX_CHUNKS = 1 << 18;

  /** Only marks the file. */
  HoleChange MARK = new Punch(0, 0);

  /** Makes the file at least this long. */
  record Extend(long lengthBytes) implements HoleChange {
    public Extend {
      checkRange(0, lengthBytes);
    }
  }

  /** Replaces the chunks that lie entirely within a range. The others keep their bytes. */
  record Punch(long start, long end) implements HoleChange {
    public Punch {
      checkRange(start, end);
    }
  }

  private static void checkRange(long start, long end) {
    if (start < 0 || end < start) {
      throw invalid("not a range of bytes: " + start + " to " + end);
    }
  }
}
