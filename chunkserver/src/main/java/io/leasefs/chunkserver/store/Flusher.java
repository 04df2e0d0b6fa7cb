package io.leasefs.chunkserver.store;

import static java.util.Objects.requireNonNull;

import io.leasefs.chunkserver.pack.PackStore;
import io.leasefs.chunkserver.store.chunk.ActionQueue.Extent;
import io.leasefs.chunkserver.store.chunk.WriteBack;
import io.leasefs.chunkserver.store.directory.DescriptorCache;
import io.leasefs.common.edge.Clock;
import java.io.IOException;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Flushes a disk in the background, so that unsynced changes are durable within 5 s, or earlier if
 * its {@link WriteBack} asks for that. Thread-safe.
 */
final class Flusher {
  private static final Logger LOG = LoggerFactory.getLogger(Flusher.class);

  private static final long INTERVAL_NANOS = 4_000_000_000L;

  private final DescriptorCache openFiles;
  private final PackStore packs;
  private final Supplier<List<StoredChunk>> chunks;
  private final Executor executor;
  private final Clock clock;
  final WriteBack writeBack;
  private final AtomicBoolean deletions = new AtomicBoolean();

  // Guarded by this.
  private long flushedAt;
  private boolean flushing;

  Flusher(
      DescriptorCache openFiles,
      PackStore packs,
      Supplier<List<StoredChunk>> chunks,
      Executor executor,
      Clock clock) {
    this.openFiles = openFiles;
    this.packs = packs;
    this.chunks = chunks;
    this.executor = executor;
    this.clock = clock;
    this.flushedAt = clock.nanos();
    this.writeBack = new WriteBack(clock, () -> executor.execute(this::tick));
  }

  void filesDeleted() {
    deletions.set(true);
  }

  /** Starts a flush if one is due and anything has changed. */
  void tick() {
    long now = clock.nanos();
    synchronized (this) {
      boolean early = writeBack.isFlushDue() || writeBack.hasWaitingSeals();
      if (flushing || (!early && now - flushedAt < INTERVAL_NANOS)) {
        return;
      }
      flushedAt = now;
      flushing = true;
    }
    writeBack.flushBegins();
    Flush flush = new Flush(dirtyChunks());
    if (deletions.getAndSet(false) || !flush.dirty.isEmpty()) {
      flush.begin();
    } else {
      done();
    }
  }

  List<StoredChunk> dirtyChunks() {
    return chunks.get().stream().filter(chunk -> chunk.queue().isDirty()).toList();
  }

  /** Makes everything durable, including the records that follow the flush of a seal. Blocks. */
  void flushAtStop() throws IOException {
    List<StoredChunk> sealed =
        chunks.get().stream().filter(chunk -> chunk.queue().sealAwaitsFlush()).toList();
    openFiles.forceAll();
    if (!sealed.isEmpty()) {
      sealed.forEach(chunk -> chunk.queue().flushedAtStop());
      openFiles.forceAll();
    }
  }

  private void done() {
    synchronized (this) {
      flushing = false;
    }
    if (writeBack.isFlushDue()) {
      executor.execute(this::tick);
    }
  }

  /**
   * One flush. Records how far each dirty chunk has been written, syncs the disk, and then records
   * in each journal that it is durable that far.
   */
  private final class Flush {
    private final IdentityHashMap<StoredChunk, Extent> extents = new IdentityHashMap<>();
    private final List<StoredChunk> dirty;

    Flush(List<StoredChunk> dirty) {
      this.dirty = dirty;
    }

    void begin() {
      if (dirty.isEmpty()) {
        executor.execute(this::force);
      }
      for (StoredChunk chunk : dirty) {
        chunk.queue().beginFlush(extent -> add(chunk, extent));
      }
    }

    private synchronized void add(StoredChunk chunk, Extent extent) {
      extents.put(chunk, extent);
      if (extents.size() == dirty.size()) {
        executor.execute(this::force);
      }
    }

    private void force() {
      try {
        openFiles.forceAll();
        dirty.forEach(chunk -> chunk.queue().endFlush(requireNonNull(extents.get(chunk))));
      } catch (IOException e) {
        LOG.error("flush failed error={}", e.getMessage());
        packs.writeBackFailed();
        dirty.forEach(chunk -> chunk.queue().flushFailed(e));
        // Writes since the flush began may be lost too, and no later flush would report that.
        dirtyChunks().forEach(chunk -> chunk.queue().flushFailed(e));
      }
      done();
    }
  }
}
