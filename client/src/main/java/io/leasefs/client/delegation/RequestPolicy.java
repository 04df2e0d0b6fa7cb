package io.leasefs.client.delegation;

import io.leasefs.common.model.FilePath;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Decides when to ask for a delegation: at the second change in a directory, and after a refusal or
 * a recall only once a growing pause has passed. Reads no clock.
 */
final class RequestPolicy {
  private static final int MAX_DIRECTORIES = 1_024;
  private static final long RECENT_NANOS = 10_000_000_000L;
  private static final long FIRST_PAUSE_NANOS = 250_000_000L;
  private static final long MAX_PAUSE_NANOS = 60_000_000_000L;

  /** A directory that has not been contended for this long starts again with the first pause. */
  private static final long FORGET_NANOS = 2 * MAX_PAUSE_NANOS;

  private static final class Directory {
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

  private Directory directory(FilePath path) {
    Directory directory = directories.computeIfAbsent(path, key -> new Directory());
    if (directories.size() > MAX_DIRECTORIES) {
      directories.remove(directories.keySet().iterator().next());
    }
    return directory;
  }
}
