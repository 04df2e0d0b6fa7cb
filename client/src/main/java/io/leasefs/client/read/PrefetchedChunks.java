package io.leasefs.client.read;

import io.leasefs.client.edge.ClientEdges;
import io.leasefs.common.api.DirectReads;
import io.leasefs.common.api.DirectReads.ChunkRange;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.Location;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.peer.WaitTimer;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Holds small sealed chunks that were fetched in batches, until they are read or newer ones need
 * the room. A handle and a seal identify immutable bytes, so a reader gets from here exactly what a
 * replica would send it. Thread-safe.
 */
public final class PrefetchedChunks {
  static final int MAX_CHUNKS = 1_024;
  static final int MAX_BYTES = 8 << 20;

  private record Key(ChunkHandle handle, ChunkSeal seal) {
    static Key of(ChunkLayout chunk) {
      return new Key(chunk.handle(), chunk.seal().orElseThrow());
    }
  }

  private final ClientEdges edges;
  private final ReplicaSelector selector;

  // Guarded by this. Oldest first.
  private final Map<Key, byte[]> chunks = new LinkedHashMap<>();
  private volatile int bytes;

  PrefetchedChunks(ClientEdges edges, ReplicaSelector selector) {
    this.edges = edges;
    this.selector = selector;
  }

  /** Whether a chunk is sealed, located and small enough to be fetched. */
  public static boolean accepts(ChunkLayout chunk) {
    long length = chunk.withoutPlaceholder().seal().map(ChunkSeal::lengthBytes).orElse(0L);
    return length > 0 && length <= DirectReads.MAX_BATCHED_BYTES && !chunk.locations().isEmpty();
  }

  /**
   * Fetches accepted chunks on the calling thread, with one batch for each server. It gives up at
   * the first failure, which the ordinary read of that chunk will diagnose.
   */
  public void fetch(List<ChunkLayout> wanted) {
    Map<ServerAddress, List<ChunkRange>> batches = new LinkedHashMap<>();
    for (ChunkLayout chunk : wanted) {
      ChunkSeal seal = chunk.seal().orElseThrow();
      batches
          .computeIfAbsent(server(chunk, batches), server -> new ArrayList<>())
          .add(new ChunkRange(chunk.handle(), seal, 0, seal.lengthBytes()));
    }
    DirectReads direct = edges.network().directReads();
    for (var batch : batches.entrySet()) {
      WaitTimer timer = edges.activity().chunkServer(batch.getKey());
      timer.begin();
      try {
        direct.readBatch(
            batch.getKey(), batch.getValue(), selector.directSilenceNanos(), this::put);
      } catch (SocketTimeoutException slow) {
        selector.abandoned(
            batch.getKey(), batch.getValue().stream().mapToLong(ChunkRange::end).sum());
        return;
      } catch (IOException failed) {
        return;
      } finally {
        timer.end();
      }
    }
  }

  /** Prefers a server that has a batch already, because batches are fetched one after another. */
  private ServerAddress server(ChunkLayout chunk, Map<ServerAddress, ?> batches) {
    List<Location> nearest = selector.sources(chunk, false);
    return nearest.stream()
        .map(Location::address)
        .filter(batches::containsKey)
        .findFirst()
        .orElse(nearest.get(0).address());
  }

  public synchronized boolean contains(ChunkLayout chunk) {
    return chunks.containsKey(Key.of(chunk));
  }

  boolean isEmpty() {
    return bytes == 0;
  }

  /** Copies from an offset in a sealed chunk, and returns the count; 0 if it is not here. */
  synchronized int read(ChunkLayout chunk, long offset, ByteBuffer target) {
    byte[] content = chunks.get(Key.of(chunk));
    if (content == null) {
      return 0;
    }
    int count = (int) Math.min(target.remaining(), content.length - offset);
    target.put(content, (int) offset, count);
    if (offset + count == content.length) {
      removed(chunks.remove(Key.of(chunk)));
    }
    return count;
  }

  private synchronized void put(ChunkRange range, byte[] content) {
    removed(chunks.put(new Key(range.chunk(), range.seal()), content));
    bytes += content.length;
    while (bytes > edges.memory().of(MAX_BYTES) || chunks.size() > MAX_CHUNKS) {
      removed(chunks.remove(chunks.keySet().iterator().next()));
    }
  }

  private synchronized void removed(byte @Nullable [] content) {
    bytes -= content == null ? 0 : content.length;
  }
}
