package io.leasefs.chunkserver.store;

import io.leasefs.chunkserver.store.chunk.ReplicaContent;
import io.leasefs.chunkserver.store.chunk.SealedReplica;
import io.leasefs.chunkserver.store.directory.ChunkNames;
import io.leasefs.common.edge.Disk;
import io.leasefs.common.model.ChunkHandle;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the other replicas of one disk that have a corrupt block of a replica too. Repairing one
 * replica gives it a new block, and leaves the corrupt one to the others.
 *
 * <p>Nothing records which replicas share blocks, but a shared block has the same offset in each.
 * The search therefore verifies that offset in every replica with a data file, which is a small
 * part of what the {@link Scrubber} reads. A restart ends the search, and leaves the rest to the
 * scrubber.
 *
 * <p>Any thread may call {@link #add}, and one at a time {@link #step}. Both block on the disk.
 */
public final class SharedDamageSearch {
  private static final Logger LOG = LoggerFactory.getLogger(SharedDamageSearch.class);
  private static final int STEP_BLOCKS = 32;
  private static final int STEP_REPLICAS = 10_000;

  private final ChunkStore store;
  private final Disk disk;

  /** The blocks for the next pass. Guarded by this. */
  private final BitSet waiting = new BitSet();

  // Used only by step.
  private final BitSet blocks = new BitSet();
  private ChunkHandle cursor = new ChunkHandle(0);

  SharedDamageSearch(ChunkStore store, Disk disk) {
    this.store = store;
    this.disk = disk;
  }

  /** Notes the corrupt blocks of a replica. Call it before they are repaired. */
  public void add(ChunkHandle chunk, List<Long> corrupt) throws IOException {
    if (!corrupt.isEmpty() && disk.hasSharedBlocks(new ChunkNames(chunk).data())) {
      synchronized (this) {
        corrupt.forEach(block -> waiting.set(Math.toIntExact(block)));
      }
    }
  }

  /** Continues the search, if there is one, and returns the corrupt replicas that it has found. */
  public List<ReplicaContent> step() {
    if (blocks.isEmpty()) {
      beginPass();
    }
    List<ReplicaContent> found = new ArrayList<>();
    int read = 0;
    for (int seen = 0; seen < STEP_REPLICAS && read < STEP_BLOCKS && advance(); seen++) {
      ReplicaContent content = store.healthyContent(cursor);
      if (content != null && mayShare(content) && !store.corrupt().contains(cursor)) {
        read += blocks.cardinality();
        ReplicaContent followed = store.follow(content);
        if (isCorrupt(followed)) {
          found.add(followed);
        }
      }
    }
    return found;
  }

  private synchronized void beginPass() {
    blocks.or(waiting);
    waiting.clear();
    cursor = new ChunkHandle(0);
  }

  /** Moves to the next replica; returns false at the end of the pass. */
  private boolean advance() {
    Optional<ChunkHandle> next = blocks.isEmpty() ? Optional.empty() : store.handleAfter(cursor);
    next.ifPresentOrElse(handle -> cursor = handle, blocks::clear);
    return next.isPresent();
  }

  private static boolean mayShare(ReplicaContent content) {
    return !(content instanceof SealedReplica sealed && sealed.isPacked());
  }

  private boolean isCorrupt(ReplicaContent content) {
    try {
      for (int block : blocks.stream().toArray()) {
        if (!content.badBlocks(block, 1).isEmpty()) {
          return true;
        }
      }
    } catch (IOException e) {
      LOG.warn("replica is left to the scrubber chunk={} error={}", cursor, e.getMessage());
    }
    return false;
  }
}
