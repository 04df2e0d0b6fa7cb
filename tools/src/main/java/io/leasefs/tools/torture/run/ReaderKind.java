package io.leasefs.tools.torture.run;

import io.leasefs.common.api.ChunkApi.ReadMode;

/** The ways to read a file, and the guarantee of each (protocol section 7). */
enum ReaderKind {
  /** Opens the file once and follows it, so its layout may be up to one lease TTL old. */
  KEPT("kept open", ReadMode.DEFAULT),
  /** Uses a new client for each read, like {@code leasefs cat}. */
  FRESH("opened anew", ReadMode.DEFAULT),
  STRICT("strict", ReadMode.STRICT),
  STALE_OK("stale ok", ReadMode.STALE_OK);

  /** The read may return any earlier state. */
  static final long ANY_AGE = Long.MAX_VALUE;

  private final String text;
  private final ReadMode mode;

  ReaderKind(String text, ReadMode mode) {
    this.text = text;
    this.mode = mode;
  }

  ReadMode mode() {
    return mode;
  }

  /**
   * Returns the maximum staleness of a read at the time of its call. After an early seal, a reader
   * with an older layout may see the chunk end too early until the gate opens (protocol section 4).
   * The old primary serves it while its lease lasts. That is less than T_G after the version
   * change, and so after the first acknowledgement that the old primary cannot know of.
   *
   * @param writesOn whether appends continue in a new chunk, which causes early seals
   */
  long oldestNanos(boolean writesOn, long grantorNanos) {
    return switch (this) {
      case KEPT -> writesOn ? grantorNanos : 0;
      case FRESH, STRICT -> 0;
      case STALE_OK -> ANY_AGE;
    };
  }

  @Override
  public String toString() {
    return text;
  }
}
