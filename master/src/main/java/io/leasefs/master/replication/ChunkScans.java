package io.leasefs.master.replication;

import io.leasefs.common.model.ChunkHandle;
import java.util.ArrayDeque;
import java.util.List;
import java.util.function.Consumer;

/** Walks large collections of chunks without copying them. The scans take turns, a page each. */
final class ChunkScans {
  static final ChunkHandle START = new ChunkHandle(0);

  private static final int PAGE = 2_000;

  /** A sorted collection, which may change during a scan. */
  interface Source {
    List<ChunkHandle> after(ChunkHandle chunk, int limit);
  }

  /** A scan that can be run any number of times. */
  final class Scan {
    private final Source source;
    private ChunkHandle cursor = START;
    private boolean running;
    private boolean again;

    private Scan(Source source) {
      this.source = source;
    }

    /** A pass that has begun is finished first, so that frequent calls cannot starve its end. */
    void start() {
      again = !cursor.equals(START);
      if (!running) {
        running = true;
        turns.add(this);
      }
    }

    boolean isRunning() {
      return running;
    }

    /** Visits the next page, and returns its size. */
    private int advance(int limit) {
      List<ChunkHandle> page = source.after(cursor, limit);
      page.forEach(visitor);
      if (page.size() == limit) {
        cursor = page.getLast();
      } else {
        cursor = START;
        running = again;
        again = false;
      }
      return page.size();
    }
  }

  private final ArrayDeque<Scan> turns = new ArrayDeque<>();
  private final Consumer<ChunkHandle> visitor;

  ChunkScans(Consumer<ChunkHandle> visitor) {
    this.visitor = visitor;
  }

  Scan of(Source source) {
    return new Scan(source);
  }

  /** Visits at most a page of chunks in all. */
  void advance() {
    for (int room = PAGE; room > 0 && !turns.isEmpty(); ) {
      Scan scan = turns.removeFirst();
      room -= scan.advance(room);
      if (scan.running) {
        turns.add(scan);
      }
    }
  }

  boolean isRunning() {
    return !turns.isEmpty();
  }
}
