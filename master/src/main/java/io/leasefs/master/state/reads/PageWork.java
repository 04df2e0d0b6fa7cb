package io.leasefs.master.state.reads;

/**
 * Bounds the work for one page of a listing. Work is counted in bytes of the reply, and so is what
 * is visited but not returned.
 */
final class PageWork {
  static final int LIMIT = 512 << 10;

  /** The work for an item of the reply, without its texts. */
  static final int ITEM = 200;

  private final long limit;
  private long done;

  PageWork() {
    this(LIMIT);
  }

  PageWork(long limit) {
    this.limit = limit;
  }

  void add(long work) {
    done += work;
  }

  boolean isUsedUp() {
    return done >= limit;
  }
}
