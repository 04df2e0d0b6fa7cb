package io.leasefs.client.delegation;

import io.leasefs.common.model.FilePath;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Decides when to ask for a delegation: at the second change in a directory, and after a refusal or
 * a return only once a pause has passed. Only contention makes the pause grow. Reads no clock.
 */
final class RequestPolicy {
  private static final int MAX_DIRECTORIES = 1_024;
  private static final long RECENT_NANOS = 10_000_000_000L;
  private static final long FIRST_PAUSE_NANOS = 250_000_000L;
  private static final long MAX_PAUSE_NANOS = 60_000_000_000L;

  /** A directory that has not been contended for this long starts again with the first pause. */
  private static final long FORGET_NANOS = 2 * MAX_PAUSE_NANOS;

  private static final long SHORT_PAUSE_NANOS = 50_000_000L;

  /** Keeps the time for listing a tree again to a fraction of the time without it. */
  private static final long PAUSE_PER_NODE_NANOS = 100_000L;

  private static final class Directory {
    long postponedNanos;
    long shortPauseNanos;
    long usedNanos;
    long contendedNanos;
    long pauseNanos;
  }

  private final Map<FilePath, Directory> directories = new LinkedHashMap<>(16, 0.75f, true);

  /** Records a change in a directory that is not delegated. */
  boolean shouldAsk(FilePath path, long now) {
    Directory known = directories.get(path);
    boolean ask =
        known != null
            && now - known.usedNanos < RECENT_NANOS
            && (known.shortPauseNanos == 0 || now - known.postponedNanos >= known.shortPauseNanos)
            && (known.pauseNanos == 0 || now - known.contendedNanos >= known.pauseNanos);
    directory(path).usedNanos = now;
    return ask;
  }

  void contended(FilePath path, long now) {
    Directory directory = directory(path);
    directory.pauseNanos =
        directory.pauseNanos == 0 || now - directory.contendedNanos > FORGET_NANOS
            ? FIRST_PAUSE_NANOS
            : Math.min(MAX_PAUSE_NANOS, 4 * directory.pauseNanos);
    directory.contendedNanos = now;
    directory.usedNanos = now;
  }

  /** Leaves time for one request at the master, for which this many nodes have been dropped. */
  void postpone(FilePath path, int nodes, long now) {
    Directory directory = directory(path);
    directory.shortPauseNanos = SHORT_PAUSE_NANOS + nodes * PAUSE_PER_NODE_NANOS;
    directory.postponedNanos = now;
    directory.usedNanos = now;
  }

  private Directory directory(FilePath path) {
    Directory directory = directories.computeIfAbsent(path, key -> new Directory());
    if (directories.size() > MAX_DIRECTORIES) {
      directories.remove(directories.keySet().iterator().next());
    }
    return directory;
  }
}
