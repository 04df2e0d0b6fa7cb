package io.leasefs.master.leader;

import io.leasefs.master.state.StateView;
import io.leasefs.master.term.Heap;
import io.leasefs.server.metrics.LiveHeap;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether the heap has room for a change.
 *
 * <p>Only a garbage collection tells how many bytes are live, so between two of them this class
 * keeps a high and a low estimate. A change is admitted while the high one is below its limit. It
 * is refused, and trash is evicted, only because of the low one, so garbage causes neither. When
 * the two are too far apart to decide, the class asks for a collection. Control loop only.
 */
public final class HeapLimit implements Heap {
  private static final Logger logger = LoggerFactory.getLogger(HeapLimit.class);

  /** Expendable trash entries may fill the heap up to this fraction. */
  private static final double CROWDED = 0.65;

  /** The limit for new things. */
  private static final double FULL = 0.8;

  /** The end of the reserve. The rest is for requests, checkpoints and the collector itself. */
  private static final double EXHAUSTED = 0.85;

  /** Less room than this is not worth a collection. */
  private static final double PRECISION = 0.01;

  /** A collector leaves about this much garbage in place, because it lies between live objects. */
  private static final double LEFT_IN_PLACE = 0.03;

  /** What the old generation gains beyond this may be live, although nobody was charged for it. */
  private static final double TRUSTED_GARBAGE = 0.1;

  /** While changes are refused, caches may shrink, so the heap is measured again this often. */
  private static final int RECHECK_TICKS = 10;

  // The least that each object takes, without its names and attributes.
  private static final int INODE_BYTES = 100;
  private static final int CHUNK_BYTES = 60;
  private static final int TRASH_ENTRY_BYTES = 500;
  private static final int OLD_VERSION_BYTES = 400;
  private static final int EVICTION_BYTES = TRASH_ENTRY_BYTES + INODE_BYTES + CHUNK_BYTES;

  /** What the JVM reports; see the methods of {@link LiveHeap}. */
  record Memory(
      long capacityBytes,
      LongSupplier oldBytes,
      LongSupplier usedBytes,
      Supplier<CompletableFuture<Long>> collector) {}

  private final Memory memory;
  private final LongSupplier objectBytes;

  /** The present value of {@link #objectBytes}. */
  private long objects;

  /** The high estimate, less {@link #objects}. */
  private long others;

  /** What the last collection has found to be live, and {@link #objects} at that time. */
  private long measured;

  private long measuredObjects;

  private @Nullable CompletableFuture<Long> collection;
  private long objectsBeforeCollection;
  private long chargedDuringCollection;
  private int ticksSinceCollection;
  private boolean refusedSinceCollection;
  private boolean nearlyFull;

  HeapLimit(Memory memory, LongSupplier objectBytes) {
    this.memory = memory;
    this.objectBytes = objectBytes;
  }

  /**
   * A limit for the heap of this JVM.
   *
   * @param objectBytes calls {@link #objectBytes(StateView)}
   */
  public static HeapLimit ofThisJvm(LongSupplier objectBytes) {
    LiveHeap heap = new LiveHeap();
    return new HeapLimit(
        new Memory(heap.capacityBytes(), heap::oldBytes, heap::usedBytes, heap::collect),
        objectBytes);
  }

  /** The least that the state takes. By this, deleting makes room before the next collection. */
  public static long objectBytes(StateView view) {
    return INODE_BYTES * view.inodeCount()
        + CHUNK_BYTES * view.chunkCount()
        + TRASH_ENTRY_BYTES * (long) view.trashCount()
        + OLD_VERSION_BYTES * (long) view.oldVersionCount();
  }

  @Override
  public void reset() {
    objects = objectBytes.getAsLong();
    others = memory.usedBytes.getAsLong() - objects;
    measured = 0;
    measuredObjects = objects;
    // A collection that is still running has missed what the other leader admitted.
    chargedDuringCollection = memory.capacityBytes;
    nearlyFull = false;
  }

  @Override
  public boolean isNearlyFull() {
    return nearlyFull;
  }

  @Override
  public Room room(Need need) {
    if (need == Need.NOTHING) {
      return Room.ENOUGH;
    }
    double limit = need == Need.ROOM ? FULL : EXHAUSTED;
    update();
    if (high() < bytes(limit)) {
      return Room.ENOUGH;
    }
    if (hasReached(limit)) {
      refusedSinceCollection = true;
      return Room.NONE;
    }
    capAtUsedBytes();
    if (high() < bytes(limit)) {
      return Room.ENOUGH;
    }
    collect();
    return Room.UNKNOWN;
  }

  @Override
  public void charge(long bytes) {
    others += bytes;
    chargedDuringCollection += bytes;
  }

  @Override
  public long maxExpendable(long present) {
    update();
    long shortage = low() - bytes(CROWDED);
    return shortage <= 0
        ? Long.MAX_VALUE
        : Math.max(0, present - (long) Math.ceil(shortage / (EVICTION_BYTES * weight())));
  }

  /** Collects when half of the known room may be gone, so that changes seldom have to wait. */
  @Override
  public void tick() {
    capAtUsedBytes();
    update();
    ticksSinceCollection++;
    long halfway = (low() + bytes(nearlyFull ? EXHAUSTED : FULL)) / 2;
    if (high() >= Math.max(halfway, Math.max(bytes(CROWDED), low() + bytes(PRECISION)))
        || (refusedSinceCollection && ticksSinceCollection >= RECHECK_TICKS)) {
      collect();
    }
  }

  private long high() {
    return Math.max(objects + others, memory.oldBytes.getAsLong() - bytes(TRUSTED_GARBAGE));
  }

  /** New objects are taken to be small, and those that are gone to have been of average size. */
  private long low() {
    long change = objects - measuredObjects;
    return Math.min(
        objects + others, measured + (change < 0 ? (long) (change * weight()) : change));
  }

  /** How many times their least size the objects had on average at the last collection. */
  private double weight() {
    return Math.max(1, (double) measured / Math.max(1, measuredObjects));
  }

  private boolean hasReached(double limit) {
    return low() >= bytes(limit - PRECISION);
  }

  private long bytes(double fraction) {
    return (long) (fraction * memory.capacityBytes);
  }

  /** Soon after a collection of the young generation, this corrects most charges for free. */
  private void capAtUsedBytes() {
    objects = objectBytes.getAsLong();
    others = Math.min(others, memory.usedBytes.getAsLong() - objects);
  }

  private void collect() {
    if (collection == null) {
      objectsBeforeCollection = objects;
      chargedDuringCollection = 0;
      collection = memory.collector.get();
    }
  }

  private void update() {
    objects = objectBytes.getAsLong();
    CompletableFuture<Long> done = collection;
    if (done != null && done.isDone()) {
      collection = null;
      accept(done.join());
    }
    if (nearlyFull != hasReached(FULL)) {
      nearlyFull = !nearlyFull;
      long percent = 100 * low() / memory.capacityBytes;
      if (nearlyFull) {
        logger.warn("the heap is nearly full, refusing new files usedPercent={}", percent);
      } else {
        logger.info("the heap has room again usedPercent={}", percent);
      }
    }
  }

  /** The result may or may not include what has changed while the collection was running. */
  private void accept(long live) {
    long added = chargedDuringCollection + Math.max(0, objects - objectsBeforeCollection);
    long high = Math.clamp(objects + others, live - bytes(LEFT_IN_PLACE), live + added);
    others = high - objects;
    measured = Math.max(0, Math.min(high, live - chargedDuringCollection));
    measuredObjects = Math.max(objects, objectsBeforeCollection);
    ticksSinceCollection = 0;
    refusedSinceCollection = false;
  }
}
