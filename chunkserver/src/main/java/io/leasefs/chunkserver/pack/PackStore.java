package io.leasefs.chunkserver.pack;

import io.leasefs.common.edge.Disk;
import io.leasefs.common.edge.DiskFile;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.Loops;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Stores the sealed replicas of one disk as records in shared pack files.
 *
 * <p>Thread-safe. Lookups use memory only, and reads block on the disk. Changes are queued for a
 * single writer, so that concurrent appends share one write and one fsync. Callers bound the bytes
 * that they have in flight.
 */
public final class PackStore {
  public static final String DIRECTORY = Pack.DIRECTORY;

  private static final int GROUP_BYTES = 1 << 20;

  /** An append of up to this size that needs no fsync does not wake a disk thread. */
  private static final int SMALL_APPEND_BYTES = 64 << 10;

  private record Append(
      List<PackRecord> records, boolean force, CompletableFuture<List<PackEntry>> done) {
    long bytes() {
      return Loops.sum(records, PackRecord::bytes);
    }
  }

  private final SealedIndex index = new SealedIndex();
  private final PackSet packs;
  private final PackCompactor compactor;
  private final Executor executor;
  private final Executor smallAppends;
  private final LongSupplier clock;

  // Guarded by this.
  private final ArrayDeque<Append> appends = new ArrayDeque<>();
  private final List<PackEntry> deletions = new ArrayList<>();
  private boolean flushDue;
  private boolean compactionDue;
  private boolean running;
  private boolean closed;

  /**
   * Loads the index files. Of the packs themselves it reads only the records written since the last
   * flush.
   *
   * @param files opens an existing file on demand, within the server's limit on open files
   * @param executor runs the writer, which blocks on the disk
   * @param smallAppends starts the writer for a small append without an fsync, which rarely blocks
   */
  public PackStore(
      Disk disk,
      Function<String, DiskFile> files,
      Executor executor,
      Executor smallAppends,
      LongSupplier clock)
      throws IOException {
    this.packs = new PackSet(disk, files);
    this.compactor = new PackCompactor(disk, packs, index);
    this.executor = executor;
    this.smallAppends = smallAppends;
    this.clock = clock;
    packs.load(index);
  }

  /** Whether the disk has any pack files. */
  public static boolean existsOn(Disk disk) throws IOException {
    return !disk.list(Pack.DIRECTORY).isEmpty();
  }

  public @Nullable PackEntry find(ChunkHandle handle) {
    return index.get(handle);
  }

  /** Returns up to {@code limit} entries with handles above the given one, in ascending order. */
  public List<PackEntry> after(long handle, int limit) {
    return index.after(handle, limit);
  }

  public long count() {
    return index.size();
  }

  /** The size of the records that are not deleted, and of the content in them. */
  public record Totals(long recordBytes, long contentBytes) {}

  public Totals totals() {
    return index.totals();
  }

  /** Sets who is told of a record that compaction cannot read, and why. */
  public void onBadSector(BiConsumer<ChunkHandle, String> listener) {
    compactor.onBadSector(listener);
  }

  /** The number of packs compacted since startup. */
  public long compactions() {
    return compactor.compactions();
  }

  /**
   * Reads the replica's protocol state and block checksums from its record; empty if they are
   * corrupt.
   */
  public Optional<ByteBuffer> readState(PackEntry entry) throws IOException {
    ByteBuffer state = packs.packOf(entry).read(entry.stateOffset(), entry.stateBytes());
    return PackCodec.endsWithChecksum(state)
        ? Optional.of(state.limit(state.limit() - Integer.BYTES))
        : Optional.empty();
  }

  /** Fills the target with packed content, which the caller verifies. */
  public void readContent(PackEntry entry, ByteBuffer target, long offset) throws IOException {
    packs.packOf(entry).read(target, entry.stateOffset() + entry.stateBytes() + offset);
  }

  /**
   * Appends records. The caller must pass each resulting entry to {@link #publish} or {@link
   * #discard}. If the server restarts before that, the record counts as published.
   *
   * @param force whether to wait for an fsync; otherwise they are durable after the next {@link
   *     #maintain}
   * @return completed on the writer's thread; fails with an {@link IOException}
   */
  public CompletableFuture<List<PackEntry>> append(List<PackRecord> records, boolean force) {
    Append append = new Append(records, force, new CompletableFuture<>());
    boolean small = !force && append.bytes() <= SMALL_APPEND_BYTES;
    if (!submit(small ? smallAppends : executor, () -> appends.add(append))) {
      append.done().completeExceptionally(new IOException("the server is stopping"));
    }
    return append.done();
  }

  /** Makes a record durable now. Blocks. */
  public void force(PackEntry entry) throws IOException {
    packs.force(entry);
  }

  /** Adds an appended record to the index in memory, so that lookups find it. */
  public void publish(PackEntry entry) {
    Optional.ofNullable(index.put(entry)).ifPresent(this::discard);
  }

  /** Deletes a record that is not in the index in memory. */
  public void discard(PackEntry entry) {
    var _ = submit(executor, () -> deletions.add(entry));
  }

  /** Deletes a replica and returns its entry. A crash before the next flush may bring it back. */
  public @Nullable PackEntry remove(ChunkHandle handle) {
    PackEntry entry = index.remove(handle);
    if (entry != null) {
      discard(entry);
    }
    return entry;
  }

  /** Starts a flush, and then reclaims space. To be called about every second. */
  public void maintain() {
    var _ =
        submit(
            executor,
            () -> {
              flushDue = true;
              compactionDue = true;
            });
  }

  /** Rewrites the unsynced records, after a flush of the whole disk has failed. Blocks. */
  public void writeBackFailed() {
    packs.writeBackFailed();
    maintain();
  }

  /** Flushes and closes the files. Blocks. */
  public void close() throws IOException {
    synchronized (this) {
      closed = true;
    }
    packs.delete(takeDeletions());
    packs.close();
  }

  /** Queues work and wakes the writer; returns false once the store is closed. */
  private boolean submit(Executor starter, Runnable enqueue) {
    synchronized (this) {
      if (closed) {
        return false;
      }
      enqueue.run();
      if (running) {
        return true;
      }
      running = true;
    }
    starter.execute(this::run);
    return true;
  }

  private void run() {
    boolean flush;
    boolean compact;
    synchronized (this) {
      flush = flushDue && !closed;
      compact = compactionDue && !closed;
      flushDue = false;
      compactionDue = false;
    }
    boolean moreToCompact = false;
    try {
      packs.delete(takeDeletions());
      write(takeAppends());
      if (flush) {
        packs.flush();
      }
      moreToCompact = compact && compactor.step(clock.getAsLong());
    } finally {
      if (continues(moreToCompact)) {
        executor.execute(this::run);
      }
    }
  }

  private synchronized boolean continues(boolean moreToCompact) {
    compactionDue |= moreToCompact;
    running = flushDue || compactionDue || !appends.isEmpty() || !deletions.isEmpty();
    return running;
  }

  private synchronized List<PackEntry> takeDeletions() {
    List<PackEntry> taken = List.copyOf(deletions);
    deletions.clear();
    return taken;
  }

  private synchronized List<Append> takeAppends() {
    List<Append> group = new ArrayList<>();
    for (long bytes = 0; bytes < GROUP_BYTES && !appends.isEmpty(); ) {
      group.add(appends.remove());
      bytes += group.getLast().bytes();
    }
    return group;
  }

  private void write(List<Append> group) {
    if (group.isEmpty()) {
      return;
    }
    List<PackRecord> records = new ArrayList<>();
    group.forEach(append -> records.addAll(append.records()));
    List<PackEntry> entries;
    try {
      entries = packs.append(records, Loops.any(group, Append::force));
    } catch (IOException e) {
      group.forEach(append -> append.done().completeExceptionally(e));
      return;
    }
    int next = 0;
    for (Append append : group) {
      append.done().complete(entries.subList(next, next + append.records().size()));
      next += append.records().size();
    }
  }
}
