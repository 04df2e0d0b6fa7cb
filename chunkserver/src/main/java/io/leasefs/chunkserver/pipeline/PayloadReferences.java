package io.leasefs.chunkserver.pipeline;

import java.nio.ByteBuffer;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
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

  /** Takes back the payloads that are no longer referenced. */
  public interface Recycler {
    void recycle(ByteBuffer payload);

    /** If false, references to heap buffers need not be counted. */
    default boolean reusesHeapBuffers() {
      return true;
    }
  }

  private final Recycler recycler;
  private final boolean countsHeapBuffers;
  private final Runnable onActivity;

  /** Each map is guarded by itself. */
  private final List<Map<ByteBuffer, Integer>> stripes =
      Stream.<Map<ByteBuffer, Integer>>generate(IdentityHashMap::new).limit(STRIPES).toList();

  /** Creates a counter that also runs {@code onActivity} once for each received payload. */
  public PayloadReferences(Recycler recycler, Runnable onActivity) {
    this.recycler = recycler;
    this.countsHeapBuffers = recycler.reusesHeapBuffers();
    this.onActivity = onActivity;
  }

  /** Takes the first reference to a payload that has just been received. */
  public void adopt(ByteBuffer payload) {
    if (!payload.hasRemaining()) {
      return;
    }
    if (isCounted(payload)) {
      Map<ByteBuffer, Integer> counts = stripe(payload);
      synchronized (counts) {
        counts.merge(payload, 1, Integer::sum);
      }
    } else {
      onActivity.run();
    }
  }

  /** Recycles a received payload that was not adopted. */
  public void discard(ByteBuffer payload) {
    recycler.recycle(payload);
    onActivity.run();
  }

  /** Takes another reference. An existing one must be held throughout the call. */
  public void retain(ByteBuffer payload) {
    if (isCounted(payload)) {
      Map<ByteBuffer, Integer> counts = stripe(payload);
      synchronized (counts) {
        counts.computeIfPresent(payload, (_, count) -> count + 1);
      }
    }
  }

  /** Gives up a reference taken by {@link #adopt} or {@link #retain}. */
  public void release(ByteBuffer payload) {
    if (isCounted(payload) && releaseWasLast(payload)) {
      discard(payload);
    }
  }

  private boolean isCounted(ByteBuffer payload) {
    return payload.capacity() > 0 && (countsHeapBuffers || !payload.hasArray());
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
