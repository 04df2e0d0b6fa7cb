package io.leasefs.chunkserver.copy;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Limits the running copies of one kind. Urgent ones are counted separately, so that they never
 * wait for throttled ones. Not thread-safe.
 */
final class CopyQueue {
  private final int maxRunning;
  private final List<CopyJob> running = new ArrayList<>();
  private final Set<CopyJob> waiting = new LinkedHashSet<>();

  CopyQueue(int maxRunning) {
    this.maxRunning = maxRunning;
  }

  void add(CopyJob job) {
    waiting.add(job);
  }

  /** Returns the oldest job that may start now, and counts it as running. */
  @Nullable CopyJob start() {
    if (waiting.isEmpty()) {
      return null;
    }
    long urgent = running.stream().filter(CopyJob::isUrgent).count();
    for (CopyJob job : waiting) {
      if ((job.isUrgent() ? urgent : running.size()) < maxRunning) {
        waiting.remove(job);
        running.add(job);
        return job;
      }
    }
    return null;
  }

  /** Returns whether the job was waiting here. */
  boolean withdraw(CopyJob job) {
    return waiting.remove(job);
  }

  void finished(CopyJob job) {
    running.remove(job);
  }
}
