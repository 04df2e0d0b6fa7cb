package io.leasefs.chunkserver.pipeline;

import java.nio.ByteBuffer;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Counts the references to each received payload, and recycles it when the last one is released.
 *
 * <p>The client stream or peer service that receives a payload {@linkplain #adopt adopts} it. The
 * replica's log, its disk queue and each peer queue {@linkplain #retain retain} it while they may
 * read it. Buffers are compared by identity. One that was never adopted, such as a record read back
 * from the disk, is ignored. Thread-safe.
 */
public final class PayloadReferences {
  private static final int STRIPES = 16;

  private final Consumer<ByteBuffer> recycle;

  /** Each map is guarded by itself. */
  private final List<Map<ByteBuffer, Integer>> stripes =
      Stream.<Map<ByteBuffer, Integer>>generate(IdentityHashMap::new).limit(STRIPES).toList();

  /**
   * Creates the counter. {@code recycle} receives each adopted payload that is no longer
   * referenced.
   */
  public PayloadReferences(Consumer<ByteBuffer> recycle) {
    this.recycle = recycle;
  }

  /** Takes the first reference to a payload that has just been received. */
  public void adopt(ByteBuffer payload) {
    if (payload.hasRemaining()) {
      Map<ByteBuffer, Integer> counts = stripe(payload);
      synchronized (counts) {
        counts.merge(payload, 1, Integer::sum);
      }
    }
  }

  /** Recycles a received payload that was not adopted. */
  public void discard(ByteBuffer payload) {
    recycle.accept(payload);
  }

  /** Takes another reference. An existing one must be held throughout the call. */
  public void retain(ByteBuffer payload) {
    if (payload.capacity() > 0) {
      Map<ByteBuffer, Integer> counts = stripe(payload);
      synchronized (counts) {
        counts.computeIfPresent(payload, (_, count) -> count + 1);
      }
    }
  }

  /** Gives up a reference taken by {@link #adopt} or {@link #retain}. */
  public void release(ByteBuffer payload) {
    if (payload.capacity() > 0 && releaseWasLast(payload)) {
      recycle.accept(payload);
    }
  }

  private boolean releaseWasLast(ByteBuffer payload) {
    Map<ByteBuffer, Integer> counts = stripe(payload);
    synchronized (counts) {
      Integer count = counts.remove(payload);
      if (count != null && count > 1) {
        counts.put(payload, count - 1);
      }
      return count != null && count == 1;
    }
  }

  private Map<ByteBuffer, Integer> stripe(ByteBuffer payload) {
    // Use the high bits of the hash, because IdentityHashMap uses the low ones.
    return stripes.get((System.identityHashCode(payload) >>> 16) % STRIPES);
  }
}
