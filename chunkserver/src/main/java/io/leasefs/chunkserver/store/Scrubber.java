package io.leasefs.chunkserver.store;

import static java.util.Objects.requireNonNull;

import io.leasefs.chunkserver.store.chunk.ReplicaContent;
import io.leasefs.chunkserver.store.journal.BlockTable;
import io.leasefs.common.edge.TransientDiskException;
import io.leasefs.common.model.ChunkHandle;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Verifies the idle replicas of a data directory at a limited rate, round after round, and reports
 * corruption. A round continues after a restart. One thread at a time; {@link #step} blocks on the
 * disk.
 */
public final class Scrubber {
  private static final int STEP_BLOCKS = 16;
  private static final int STEP_BYTES = STEP_BLOCKS * BlockTable.BLOCK;

  /** A replica counts as at least this many bytes, which limits the seeks for small ones. */
  private static final int MIN_COST_BYTES = 16 << 10;

  private static final long MIN_BYTES_PER_SECOND = 4L << 20;
  private static final long MAX_QUIET_NANOS = 10_000_000_000L;
  private static final long SECOND = 1_000_000_000L;

  /** A crash repeats this much work. A clean stop saves the position too. */
  private static final long SAVE_NANOS = 60 * SECOND;

  /**
   * A corrupt replica.
   *
   * @param blocks numbers of 64 KiB blocks; empty if the replica could not be read
   */
  public record Finding(ChunkHandle chunk, List<Long> blocks, String why) {
    public Finding {
      blocks = List.copyOf(blocks);
    }
  }

  private final ChunkStore store;
  private final ScrubRecord record;
  private final LongSupplier bytesPerSecond;
  private final long roundNanos;
  private final long quietNanos;
  private final BiConsumer<ReplicaContent, Finding> findings;

  private long roundBeganAt = Long.MIN_VALUE;
  private long rounds;
  private long saveAt = Long.MIN_VALUE;
  private ChunkHandle cursor;
  private @Nullable ReplicaContent current;
  private long nextBlock;
  private final List<Long> bad = new ArrayList<>();

  /**
   * Creates a scrubber.
   *
   * @param roundNanos the minimum time between the starts of two rounds; a replica written within
   *     this time, or ten seconds if that is shorter, waits for the next round
   * @param findings called by {@link #step}, at most once per replica and round
   */
  public Scrubber(
      ChunkStore store,
      LongSupplier bytesPerSecond,
      long roundNanos,
      BiConsumer<ReplicaContent, Finding> findings) {
    this.record = store.scrubRecord();
    this.cursor = record.load();
    this.store = store;
    this.bytesPerSecond = bytesPerSecond;
    this.roundNanos = roundNanos;
    this.quietNanos = Math.min(roundNanos, MAX_QUIET_NANOS);
    this.findings = findings;
  }

  /** Verifies about 1 MiB and returns the nanoseconds to wait before the next step. */
  public long step(long now) {
    if (roundBeganAt == Long.MIN_VALUE) {
      roundBeganAt = now;
    }
    if (store.progress().isUnresponsive()) {
      return SECOND;
    }
    long bytes = 0;
    while (bytes < STEP_BYTES && (current != null || advance())) {
      bytes += Math.max(MIN_COST_BYTES, verifySome(requireNonNull(current)));
    }
    if (bytes > 0) {
      record.advance(current == null ? cursor : new ChunkHandle(cursor.value() - 1));
      if (now >= saveAt) {
        saveAt = now + SAVE_NANOS;
        record.save();
      }
      return bytes * SECOND / bytesPerSecond.getAsLong();
    }
    rounds++;
    // A disk that has failed lists no replicas.
    if (store.health().failure().isEmpty()) {
      record.roundEnded();
    }
    cursor = new ChunkHandle(0);
    long wait = Math.max(SECOND, roundBeganAt + roundNanos - now);
    roundBeganAt = now + wait;
    return wait;
  }

  /** The bytes per second that verify this much within the period, but at least 4 MiB. */
  public static long rateFor(long usedBytes, long replicas, long periodNanos) {
    long cost = usedBytes + replicas * MIN_COST_BYTES;
    return Math.max(MIN_BYTES_PER_SECOND, Math.ceilDiv(cost, Math.max(1, periodNanos / SECOND)));
  }

  /** Makes the next step begin a new round. */
  public void startOver() {
    cursor = new ChunkHandle(0);
    current = null;
    roundBeganAt = Long.MIN_VALUE;
  }

  /** Whether a round has ever ended on this disk. Any thread. */
  public boolean hasCompleted() {
    return record.hasCompleted();
  }

  /** The time since the last round ended, or else since the first began. Any thread. */
  public long ageSeconds() {
    return record.ageSeconds();
  }

  /** Moves to the next idle replica; returns false at the end of the round. */
  private boolean advance() {
    for (Optional<ChunkHandle> next = store.handleAfter(cursor);
        next.isPresent();
        next = store.handleAfter(cursor)) {
      cursor = next.get();
      ReplicaContent content = store.healthyContent(cursor);
      if (content != null
          && (!(content instanceof StoredChunk open) || open.queue().isQuiet(quietNanos))) {
        if (content instanceof StoredChunk open) {
          open.queue().verifyFilesExist();
        }
        current = store.follow(content);
        nextBlock = 0;
        bad.clear();
        return true;
      }
    }
    return false;
  }

  /** Returns the bytes read. */
  private long verifySome(ReplicaContent content) {
    long remaining = content.committedLength() - nextBlock * BlockTable.BLOCK;
    current = null;
    try {
      bad.addAll(content.badBlocks(nextBlock, STEP_BLOCKS));
      nextBlock += STEP_BLOCKS;
      if (remaining > STEP_BYTES) {
        current = content;
      } else if (!bad.isEmpty()) {
        findings.accept(
            content, new Finding(cursor, bad, bad.size() + " blocks do not match their checksums"));
      }
    } catch (IOException e) {
      // A transient error says nothing about the replica; the next round tries again.
      if (!(e instanceof TransientDiskException) && !content.isMovedOrDeleted()) {
        findings.accept(content, new Finding(cursor, List.of(), String.valueOf(e.getMessage())));
      }
    }
    return Math.min(remaining, STEP_BYTES);
  }

  /** The number of completed rounds. */
  public long rounds() {
    return rounds;
  }
}
