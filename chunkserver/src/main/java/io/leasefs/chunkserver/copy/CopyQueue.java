package io.leasefs.chunkserver.copy;

import io.leasefs.common.api.Heartbeat.CopyCommand;
import io.leasefs.common.model.ChunkHandle;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The waiting and running copy commands, oldest first. Not thread-safe. */
final class CopyQueue {
  /** Further commands are dropped; the master repeats them. */
  private static final int MAX_WAITING = 4096;

  private final int maxRunning;
  private final Set<ChunkHandle> running = new HashSet<>();
  private final LinkedHashMap<ChunkHandle, CopyCommand> waiting = new LinkedHashMap<>();

  CopyQueue(int maxRunning) {
    this.maxRunning = maxRunning;
  }

  boolean contains(ChunkHandle chunk) {
    return running.contains(chunk) || waiting.containsKey(chunk);
  }

  void add(CopyCommand command) {
    if (waiting.size() < MAX_WAITING) {
      waiting.put(command.chunk(), command);
    }
  }

  /** Returns the next command if one may start now, and counts it as running. */
  @Nullable CopyCommand start() {
    if (running.size() >= maxRunning || waiting.isEmpty()) {
      return null;
    }
    CopyCommand next = waiting.pollFirstEntry().getValue();
    running.add(next.chunk());
    return next;
  }

  void finished(ChunkHandle chunk) {
    running.remove(chunk);
  }
}
