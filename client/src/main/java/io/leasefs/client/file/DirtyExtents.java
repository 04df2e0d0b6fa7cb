package io.leasefs.client.file;

import io.leasefs.client.buffer.StreamBuffers;
import io.leasefs.client.edge.Futures;
import io.leasefs.common.api.Frame;
import java.nio.ByteBuffer;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The write buffer of one file: either one extent of appends, or several extents that do not
 * overlap. A write replaces the buffered bytes that it covers, and small neighbours are merged.
 * Guarded by the {@link OpenFile}.
 *
 * <p>Several extents with more than 64 KiB in all need one of the client's permits until they are
 * acknowledged. That bounds the memory of a client with many open files.
 */
final class DirtyExtents {
  static final int MAX_EXTENTS = 256;
  private static final int MAX_BYTES = Frame.MAX_PAYLOAD;

  /** Creates an empty extent with room for this many bytes. */
  interface Factory {
    Extent create(long offset, int bytes, boolean expectsMore);
  }

  /**
   * What the buffer held.
   *
   * @param extents oldest first
   * @param mustWait whether memory is short, so that the writer must wait for the acknowledgements
   */
  record Batch(List<Extent> extents, boolean mustWait) {
    /** Completes when every extent has been acknowledged or has failed. */
    CompletableFuture<Void> whenOver() {
      return Futures.whenOver(Futures.forAll(extents, each -> each.acknowledged));
    }
  }

  private final Semaphore permits;
  private final Factory factory;
  private final Consumer<Extent> onMerged;
  private final TreeMap<Long, Extent> byOffset = new TreeMap<>();
  private final Set<Extent> byAge = new LinkedHashSet<>();
  private int bytes;
  private boolean hasPermit;
  private boolean deniedPermit;
  private boolean mustBeSent;

  /** The end of the last extent that a write has filled, where a long run continues. */
  private long filledEnd = Long.MIN_VALUE;

  /**
   * @param onMerged receives an extent that has become part of another one
   */
  DirtyExtents(Semaphore permits, Factory factory, Consumer<Extent> onMerged) {
    this.permits = permits;
    this.factory = factory;
    this.onMerged = onMerged;
  }

  int size() {
    return byAge.size();
  }

  boolean isEmpty() {
    return byAge.isEmpty();
  }

  /** Whether the caller must {@link #take} the extents before it adds more. */
  boolean mustBeSent() {
    return mustBeSent;
  }

  /**
   * Copies as much of the source as one extent accepts, and advances the source.
   *
   * @return that extent, or null if nothing was copied
   */
  @Nullable Extent add(long at, ByteBuffer source) {
    Extent extent = continuedAt(at);
    if (!isEmpty() && (extent == null || size() > 1) && !hasRoom(at, source.remaining())) {
      mustBeSent = true;
      return null;
    }
    Long next = byOffset.higherKey(at);
    int offered = (int) Math.min(source.remaining(), next == null ? Long.MAX_VALUE : next - at);
    if (extent == null) {
      extent = factory.create(at, offered, at == filledEnd);
      filledEnd = Long.MIN_VALUE;
      byOffset.put(at, extent);
      byAge.add(extent);
    }
    ByteBuffer part = source.slice(source.position(), offered);
    bytes -= extent.length();
    extent.add(at, part);
    bytes += extent.length();
    source.position(source.position() + part.position());
    if (part.hasRemaining() && extent.length() == Frame.MAX_PAYLOAD) {
      filledEnd = extent.isAppend() ? at : extent.end();
    }
    mustBeSent =
        part.hasRemaining()
            || (extent.lacksBuffer() && extent.length() >= StreamBuffers.MAX_UNPOOLED_BYTES);
    mergeWithNext(extent);
    return part.position() == 0 ? null : extent;
  }

  /** The extent that contains this offset or ends at it, if any. */
  private @Nullable Extent continuedAt(long at) {
    Map.Entry<Long, Extent> floor = byOffset.floorEntry(at);
    if (floor == null) {
      return null;
    }
    Extent extent = floor.getValue();
    return (extent.isAppend() ? at == Descriptor.APPEND : at <= extent.end()) ? extent : null;
  }

  private boolean hasRoom(long at, int more) {
    if (at == Descriptor.APPEND
        || byOffset.containsKey(Descriptor.APPEND)
        || size() >= MAX_EXTENTS
        || bytes + more > MAX_BYTES) {
      return false;
    }
    if (bytes + more > StreamBuffers.MAX_UNPOOLED_BYTES && !hasPermit) {
      hasPermit = permits.tryAcquire();
      deniedPermit = !hasPermit;
    }
    return !deniedPermit;
  }

  private void mergeWithNext(Extent extent) {
    Extent next = byOffset.get(extent.end());
    if (next != null && extent.absorb(next)) {
      byOffset.remove(next.offset);
      byAge.remove(next);
      onMerged.accept(next);
    }
  }

  /** Empties the buffer. The caller must send or drop every extent. */
  Batch take() {
    Batch batch =
        new Batch(List.copyOf(byAge), deniedPermit || byAge.stream().anyMatch(Extent::lacksBuffer));
    if (hasPermit) {
      Futures.ignore(batch.whenOver().thenRun(permits::release));
    }
    byOffset.clear();
    byAge.clear();
    bytes = 0;
    hasPermit = false;
    deniedPermit = false;
    mustBeSent = false;
    return batch;
  }
}
