package io.leasefs.tools.torture.run;

import io.leasefs.client.FileReader;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsConfig;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.tools.evidence.Pacing;
import io.leasefs.tools.evidence.RecordWriters;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Clients that read one file while it is being written: one of each {@link ReaderKind}, each on its
 * own thread. Each reads from shortly before its last position to the end of the file, and
 * occasionally rereads an earlier part.
 *
 * <p>All times are this process's {@link System#nanoTime} (CLOCK_MONOTONIC). Writers and readers
 * are its threads, so their intervals are comparable. Clock faults affect only the servers'
 * processes.
 */
final class RecordReaders {
  /** Limits a read during faults. The next read may succeed. */
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  private static final long JOIN_MILLIS = 60_000;
  private static final int BUFFER_BYTES = 256 * RecordWriters.RECORD_BYTES;
  private static final int MAX_OVERLAP_RECORDS = 8;
  private static final int REREAD_ONE_IN = 8;
  private static final int LONG_RESTS_ONE_IN = 40;

  /** The longest pause, as a multiple of the usual pause between reads. */
  private static final int LONG_REST = 20;

  /** A new client costs most, because of its TLS handshakes. */
  private static final Pacing PACING = new Pacing(9, Duration.ofSeconds(4));

  private final LeaseFsConfig config;
  private final SeenFile seen;
  private final long restNanos;
  private final List<Thread> threads = new ArrayList<>();
  private final CountDownLatch stopping = new CountDownLatch(1);
  private final Map<ReaderKind, Long> newestCall = new ConcurrentHashMap<>();
  private final Map<ReaderKind, String> lastError = new ConcurrentHashMap<>();

  /**
   * Starts the readers.
   *
   * @param restNanos the typical pause between an answer and the next read
   * @param seed determines their pauses and what they reread
   */
  RecordReaders(LeaseFsConfig config, SeenFile seen, long restNanos, long seed) {
    this.config = config.withTimeout(TIMEOUT);
    this.seen = seen;
    this.restNanos = restNanos;
    Random seeds = new Random(seed);
    for (ReaderKind kind : ReaderKind.values()) {
      Reader reader = new Reader(kind, new Random(seeds.nextLong()));
      Thread thread = new Thread(reader::run, "reader " + kind + " of " + seen.file());
      thread.start();
      threads.add(thread);
    }
  }

  /** Describes each reader that has not completed a read that started after this time. */
  Stream<String> withoutReadSince(long from) {
    return Stream.of(ReaderKind.values())
        .filter(kind -> newestCall.getOrDefault(kind, from) - from <= 0)
        .map(kind ->
            "the reader \"" + kind + "\" of " + seen.file() + lastError.getOrDefault(kind, ""));
  }

  /** Returns what they have seen so far. */
  SeenFile seen() {
    return seen;
  }

  /** Stops all readers after their current read, and waits for them. */
  void stop() throws InterruptedException {
    stopping.countDown();
    for (Thread thread : threads) {
      thread.join(JOIN_MILLIS);
      if (thread.isAlive()) {
        seen.contradicts(thread.getName() + " does not end");
        thread.interrupt();
      }
    }
  }

  private final class Reader {
    private final ReaderKind kind;
    private final Random random;

    /** The highest offset that it has read to. */
    private long reached;

    private long restedAt = System.nanoTime();

    Reader(ReaderKind kind, Random random) {
      this.kind = kind;
      this.random = random;
    }

    void run() {
      try {
        while (rested()) {
          readAsOneClient();
        }
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }

    /**
     * Pauses, sometimes for long enough that its cached layout is stale. Returns false once
     * stopped.
     */
    private boolean rested() throws InterruptedException {
      boolean isLong = random.nextInt(LONG_RESTS_ONE_IN) == 0;
      long maxNanos = isLong ? LONG_REST * restNanos : 3 * restNanos / 2;
      long nanos = Math.max((long) (random.nextDouble() * maxNanos), PACING.nanosAfter(restedAt));
      boolean stopped = stopping.await(nanos, TimeUnit.NANOSECONDS);
      restedAt = System.nanoTime();
      return !stopped;
    }

    private void readAsOneClient() throws InterruptedException {
      long called = System.nanoTime();
      try (LeaseFs client = LeaseFs.connect(config);
          FileReader reader = client.open(seen.file(), kind.mode())) {
        toTheEnd(reader, called);
        while (kind != ReaderKind.FRESH && rested()) {
          readOnce(reader);
        }
      } catch (LeaseFsException e) {
        failed(e);
      }
    }

    private void readOnce(FileReader reader) {
      try {
        toTheEnd(reader, System.nanoTime());
        if (random.nextInt(REREAD_ONE_IN) == 0) {
          reread(reader);
        }
      } catch (LeaseFsException e) {
        failed(e); // keeps its layout, like any client that retries
      }
    }

    /** Reads to the end from shortly before the last position, to detect a loss of those bytes. */
    private void toTheEnd(FileReader reader, long called) {
      long back = (1L + random.nextInt(MAX_OVERLAP_RECORDS)) * RecordWriters.RECORD_BYTES;
      long at = Math.max(0, reached - back);
      byte[] buffer = new byte[BUFFER_BYTES];
      int got;
      do {
        got = read(reader, at, buffer);
        at += got;
      } while (got == buffer.length);
      ended(called, at);
      reached = Math.max(reached, at);
    }

    /** Rereads an earlier range. A short read means that data was lost. */
    private void reread(FileReader reader) {
      long place = random.nextLong(Math.max(1, reached / RecordWriters.RECORD_BYTES));
      long at = place * RecordWriters.RECORD_BYTES;
      byte[] buffer = new byte[(int) Math.min(BUFFER_BYTES, reached - at)];
      long called = System.nanoTime();
      int got = read(reader, at, buffer);
      if (got < buffer.length) {
        ended(called, at + got);
      }
    }

    /** Reads and records the bytes at an offset. A short read means the end of the file. */
    private int read(FileReader reader, long at, byte[] buffer) {
      int got = Math.max(0, reader.read(at, ByteBuffer.wrap(buffer)));
      for (int from = 0;
          from + RecordWriters.RECORD_BYTES <= got;
          from += RecordWriters.RECORD_BYTES) {
        seen.saw(kind, RecordWriters.parse(seen.file(), buffer, from, at + from));
      }
      if (got % RecordWriters.RECORD_BYTES != 0) {
        seen.contradicts(kind + ": the file ends within a record, at " + (at + got));
      }
      return got;
    }

    private void failed(LeaseFsException e) {
      seen.failed();
      lastError.put(kind, " (" + e.getMessage() + ")");
    }

    private void ended(long called, long end) {
      seen.ended(new SeenFile.Look(kind, called, System.nanoTime(), end));
      newestCall.put(kind, called);
      lastError.remove(kind);
    }
  }
}
