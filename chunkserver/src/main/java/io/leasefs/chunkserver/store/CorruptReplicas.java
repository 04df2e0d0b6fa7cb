package io.leasefs.chunkserver.store;

import io.leasefs.chunkserver.store.chunk.ReplicaContent;
import io.leasefs.chunkserver.store.journal.BlockTable;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.edge.Disk;
import io.leasefs.common.edge.TransientDiskException;
import io.leasefs.common.model.ChunkHandle;
import java.io.IOException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Remembers, also across restarts, which replicas of one disk were found corrupt.
 *
 * <p>The stored list is only a hint. It may be out of date, because a write of it has failed, an
 * older release has repaired a replica, or a read error has passed. After a start or an outage of
 * the disk, a listed replica is therefore a <i>suspect</i>, and counts as corrupt only once a read
 * has failed again.
 *
 * <p>Thread-safe. The lock is never held during a call to the disk or the store.
 */
public final class CorruptReplicas {
  private static final Logger LOG = LoggerFactory.getLogger(CorruptReplicas.class);

  /** For how long suspects may keep their disk from entering service. */
  static final long VERIFY_NANOS = 10_000_000_000L;

  private final ChunkStore store;
  private final Disk disk;
  private final Clock clock;
  private final AtomicBoolean saving = new AtomicBoolean();
  private volatile boolean outdated;
  private volatile boolean saveHasFailed;

  // Guarded by this.
  private final Set<ChunkHandle> listed = new TreeSet<>();

  /** A subset of {@link #listed}, in the order of verification. */
  private final LinkedHashSet<ChunkHandle> suspects = new LinkedHashSet<>();

  CorruptReplicas(ChunkStore store, Disk disk, Clock clock) {
    this.store = store;
    this.disk = disk;
    this.clock = clock;
  }

  /** Reads the stored list and verifies its replicas. */
  void load() {
    try {
      List<ChunkHandle> stored = CorruptRecord.read(disk);
      synchronized (this) {
        listed.addAll(stored);
      }
    } catch (IOException e) {
      LOG.warn("list of corrupt replicas cannot be read error={}", e.getMessage());
    }
    verifyAll();
  }

  public synchronized boolean contains(ChunkHandle chunk) {
    return listed.contains(chunk) && !suspects.contains(chunk);
  }

  /** Lists a replica unless the list is full, and starts to store that. Does not block. */
  public void add(ChunkHandle chunk) {
    synchronized (this) {
      suspects.remove(chunk);
      if (listed.size() >= CorruptRecord.MAX_CHUNKS || !listed.add(chunk)) {
        return;
      }
      outdated = true;
    }
    store.execute(this::save);
  }

  /** Forgets a replica that is intact or deleted. Does not block. */
  public synchronized void remove(ChunkHandle chunk) {
    suspects.remove(chunk);
    if (listed.remove(chunk)) {
      outdated = true;
    }
  }

  /** Stores the list if it has changed. The next call retries a failure. */
  void save() {
    while (outdated && store.health().failure().isEmpty() && saving.compareAndSet(false, true)) {
      try {
        CorruptRecord.write(disk, takeChanged());
        saveHasFailed = false;
      } catch (IOException e) {
        if (!saveHasFailed) {
          LOG.warn("list of corrupt replicas cannot be written error={}", e.getMessage());
        }
        saveHasFailed = true;
        outdated = true;
        return;
      } finally {
        saving.set(false);
      }
    }
  }

  private synchronized List<ChunkHandle> takeChanged() {
    outdated = false;
    return List.copyOf(listed);
  }

  /**
   * Verifies all listed replicas before their disk enters service. Those for which the time does
   * not suffice are left to {@link #verifyNext}.
   */
  public void verifyAll() {
    List<ChunkHandle> chunks;
    synchronized (this) {
      suspects.addAll(listed);
      chunks = List.copyOf(suspects);
    }
    long start = clock.nanos();
    for (ChunkHandle chunk : chunks) {
      if (clock.nanos() - start < VERIFY_NANOS) {
        verifyBeforeUse(chunk);
      }
    }
  }

  /** Verifies a replica, if it is listed, before its state machine is built. */
  void verifyBeforeUse(ChunkHandle chunk) {
    if (suspect(chunk) && !lacksSealChecksum(chunk) && verify(chunk) != null) {
      synchronized (this) {
        suspects.remove(chunk);
      }
    }
  }

  private synchronized boolean suspect(ChunkHandle chunk) {
    if (listed.contains(chunk)) {
      suspects.add(chunk);
    }
    return suspects.contains(chunk);
  }

  /** A damaged replica would not compute that checksum, without which it cannot serve any block. */
  private boolean lacksSealChecksum(ChunkHandle chunk) {
    return store
        .chunk(chunk)
        .map(StoredChunk::image)
        .filter(image -> image.endsInSeal())
        .filter(image -> image.snapshot().seal().flatMap(point -> point.seal()).isEmpty())
        .isPresent();
  }

  /** Verifies one suspect, and returns it if it is corrupt. The caller then {@link #add}s it. */
  public Optional<ReplicaContent> verifyNext() {
    ChunkHandle chunk;
    synchronized (this) {
      if (suspects.isEmpty()) {
        return Optional.empty();
      }
      chunk = suspects.getFirst();
      suspects.addLast(chunk);
    }
    return Optional.ofNullable(verify(chunk));
  }

  /**
   * Returns a suspect's content if it is corrupt, and forgets the suspect if it is intact or gone.
   * One that cannot be read at present stays a suspect.
   */
  private @Nullable ReplicaContent verify(ChunkHandle chunk) {
    StoredChunk stored = store.chunk(chunk).orElse(null);
    if (stored != null && stored.queue().isFailed()) {
      return null;
    }
    ReplicaContent content = stored != null ? stored : store.packed(chunk);
    try {
      if (content != null && hasBadBlock(content)) {
        return content;
      }
      clearSuspect(chunk);
      return null;
    } catch (IOException e) {
      return e instanceof TransientDiskException || content == null || content.isMovedOrDeleted()
          ? null
          : content;
    }
  }

  /** Stops at the first, because each bad sector can take seconds. */
  private static boolean hasBadBlock(ReplicaContent content) throws IOException {
    // The read of an empty replica still verifies its pack record.
    int blocks = Math.max(1, BlockTable.blocks(content.committedLength()));
    for (int block = 0; block < blocks; block++) {
      if (!content.badBlocks(block, 1).isEmpty()) {
        return true;
      }
    }
    return false;
  }

  private synchronized void clearSuspect(ChunkHandle chunk) {
    if (suspects.contains(chunk)) {
      remove(chunk);
    }
  }
}
