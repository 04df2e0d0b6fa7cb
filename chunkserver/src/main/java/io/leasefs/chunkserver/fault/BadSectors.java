package io.leasefs.chunkserver.fault;

import io.leasefs.chunkserver.store.directory.ChunkNames;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/** Injected unreadable sectors, at most one in a data file. Thread-safe. */
final class BadSectors {
  private static final int PER_COMMAND = 4;

  private final Map<String, Long> positions = new ConcurrentHashMap<>();
  private final AtomicInteger toBreak = new AtomicInteger();

  void arm() {
    toBreak.set(PER_COMMAND);
  }

  void clear() {
    toBreak.set(0);
    positions.clear();
  }

  boolean isActive() {
    return toBreak.get() > 0 || !positions.isEmpty();
  }

  void beforeRead(String file, long position, long count) throws IOException {
    if (toBreak.get() > 0
        && file.endsWith(ChunkNames.DATA)
        && positions.putIfAbsent(file, position) == null) {
      toBreak.decrementAndGet();
    }
    if (isBad(file, position, count)) {
      throw new IOException(file + " (injected fault): Input/output error");
    }
  }

  void overwritten(String file, long position, long count) {
    if (isBad(file, position, count)) {
      positions.remove(file);
    }
  }

  private boolean isBad(String file, long position, long count) {
    Long bad = positions.get(file);
    return bad != null && bad >= position && bad - position < count;
  }
}
