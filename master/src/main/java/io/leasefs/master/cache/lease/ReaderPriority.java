package io.leasefs.master.cache.lease;

import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.FilePath;
import io.leasefs.master.state.CacheSessionEntry;
import java.util.LinkedHashSet;
import java.util.NavigableMap;
import java.util.OptionalLong;
import java.util.SequencedSet;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Keeps a directory that was recalled for its readers from being delegated while they go on
 * reading. The former holder obtains the subdirectories that it changes instead. Reads no clock.
 *
 * <p>The master does not see the lookups that a cache answers, so it cannot tell a reader that has
 * finished from one that has cached everything. It therefore delegates the directory again after a
 * pause without lookups. The pause is short at first, and grows whenever the readers come back.
 */
final class ReaderPriority {
  private static final int MAX_DIRECTORIES = 1_024;
  private static final long FIRST_PAUSE_NANOS = 3_000_000_000L;
  private static final long MAX_PAUSE_NANOS = 60_000_000_000L;
  private static final int PAUSE_GROWTH = 5;

  /** Counted from the end of a pause. A refused client may take a minute to ask again. */
  private static final long FORGET_NANOS = 120_000_000_000L;

  /** The latest lookups in one recalled directory. */
  private static final class Reads {
    private final long pauseNanos;
    private CacheSessionEntry lastReader;
    private long lastNanos;

    /** The latest lookup of any client but the last reader. */
    private OptionalLong otherNanos = OptionalLong.empty();

    Reads(long pauseNanos, CacheSessionEntry reader, long now) {
      this.pauseNanos = pauseNanos;
      this.lastReader = reader;
      this.lastNanos = now;
    }

    void extend(CacheSessionEntry reader, long now) {
      if (now - lastNanos >= pauseNanos) {
        return;
      }
      if (!lastReader.isOf(reader.client())) {
        otherNanos = OptionalLong.of(lastNanos);
        lastReader = reader;
      }
      lastNanos = now;
    }

    boolean keepOut(ClientId client, long now) {
      OptionalLong foreign = lastReader.isOf(client) ? otherNanos : OptionalLong.of(lastNanos);
      return foreign.isPresent() && now - foreign.getAsLong() < pauseNanos;
    }

    boolean areRecent(long now) {
      return now - lastNanos < pauseNanos + FORGET_NANOS;
    }
  }

  private final NavigableMap<String, Reads> byDirectory = new TreeMap<>();
  private final SequencedSet<String> oldestFirst = new LinkedHashSet<>();

  /** A lookup of this reader has recalled the delegation of the directory. */
  void recalled(FilePath directory, CacheSessionEntry reader, long now) {
    Reads earlier = byDirectory.get(directory.text());
    long pauseNanos =
        earlier != null && earlier.areRecent(now)
            ? Math.min(MAX_PAUSE_NANOS, PAUSE_GROWTH * earlier.pauseNanos)
            : FIRST_PAUSE_NANOS;
    byDirectory.put(directory.text(), new Reads(pauseNanos, reader, now));
    oldestFirst.addLast(directory.text());
    if (oldestFirst.size() > MAX_DIRECTORIES) {
      byDirectory.remove(oldestFirst.removeFirst());
    }
  }

  /** A client has asked for a shared lease on a path that is not delegated. */
  void read(FilePath path, CacheSessionEntry reader, long now) {
    if (byDirectory.isEmpty()) {
      return;
    }
    String text = path.text();
    for (int end = text.length(); end >= 0; end = text.lastIndexOf('/', end - 1)) {
      Reads reads = byDirectory.get(text.substring(0, Math.max(1, end)));
      if (reads != null) {
        reads.extend(reader, now);
      }
    }
  }

  /** Whether other clients still read in a recalled directory at or below this one. */
  boolean refuses(FilePath directory, ClientId client, long now) {
    return Stream.concat(
            Stream.ofNullable(byDirectory.get(directory.text())),
            CacheLeaseTable.below(byDirectory, directory).values().stream())
        .anyMatch(reads -> reads.keepOut(client, now));
  }

  /** Whether the directory has lately been recalled for its readers. */
  boolean wasRecalled(FilePath directory, long now) {
    Reads reads = byDirectory.get(directory.text());
    return reads != null && reads.areRecent(now);
  }

  /** The same, but only once. */
  boolean wasRecalledOnce(FilePath directory, long now) {
    Reads reads = byDirectory.get(directory.text());
    return reads != null && reads.pauseNanos == FIRST_PAUSE_NANOS && reads.areRecent(now);
  }
}
