package io.leasefs.client.write.frame;

import io.leasefs.common.api.FrameAnswer;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.FileLayout;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Caches the layouts of one file's writable chunks, by file offset (protocol, section 8).
 *
 * <p>A stale entry is safe to use. A chunk is sealed or gets a new version before it is truncated,
 * moved or fenced, and its replicas then reject frames of the cached version. But if another client
 * has removed the chunk, an unanswered write has an unknown outcome. An entry therefore lasts long
 * only within a <i>tenure</i>, a numbered period in which no other client can change the file.
 * Tenure 0 means that one can. Thread-safe.
 */
public final class WritableChunks {
  /**
   * The lookup that replaces an expired entry tells the master that the chunk is in use. This must
   * stay well below the 3 s after which the master may seal an idle chunk.
   */
  static final long LIFETIME_NANOS = 1_000_000_000L;

  /** Ends well before the 50 s for which the master normally keeps an idle chunk open. */
  static final long TENURE_LIFETIME_NANOS = 30_000_000_000L;

  /**
   * After this many uses, an entry has the short lifetime. The master then learns that the chunk is
   * busy, and seals others first if too many are idle.
   */
  static final int BUSY_USES = 16;

  static final int MAX_ENTRIES = 256;

  private static final class Entry {
    final ChunkLayout chunk;
    final long requestedAt;
    final long tenure;
    int uses;

    Entry(ChunkLayout chunk, long requestedAt, long tenure) {
      this.chunk = chunk;
      this.requestedAt = requestedAt;
      this.tenure = tenure;
    }

    boolean isExpired(long now, long currentTenure) {
      boolean lasts = tenure != 0 && tenure == currentTenure && uses < BUSY_USES;
      return now - requestedAt >= (lasts ? TENURE_LIFETIME_NANOS : LIFETIME_NANOS);
    }
  }

  private final TreeMap<Long, Entry> entries = new TreeMap<>();

  /** The file's last chunk while it is open, and the length that the master has logged. */
  private @Nullable FileLayout tail;

  /** Returns the file offset at which the chunk ends or, if it can grow, is full. */
  public static long end(ChunkLayout chunk) {
    return chunk.fileOffset()
        + chunk.seal().map(ChunkSeal::lengthBytes).orElse(chunk.spec().capacityBytes());
  }

  /** Returns the chunk that holds the offset, unless its entry has expired. */
  public synchronized Optional<ChunkLayout> find(long offset, long now, long tenure) {
    Map.Entry<Long, Entry> floor = entries.floorEntry(offset);
    Entry entry = floor == null ? null : floor.getValue();
    if (entry == null || entry.isExpired(now, tenure) || offset >= end(entry.chunk)) {
      return Optional.empty();
    }
    entry.uses++;
    return Optional.of(entry.chunk);
  }

  /**
   * Adds a chunk that has a primary, unless the cache is full of recent entries.
   *
   * @param tenure as of the request
   */
  public synchronized void add(ChunkLayout chunk, long requestedAt, long tenure) {
    entries.subMap(chunk.fileOffset(), end(chunk)).clear();
    if (entries.size() >= MAX_ENTRIES) {
      entries.values().removeIf(entry -> requestedAt - entry.requestedAt >= LIFETIME_NANOS);
    }
    if (entries.size() < MAX_ENTRIES) {
      entries.put(chunk.fileOffset(), new Entry(chunk, requestedAt, tenure));
    }
  }

  public synchronized void clear() {
    entries.clear();
    tail = null;
  }

  public synchronized void setTail(FileLayout openLastChunk) {
    tail = openLastChunk;
  }

  /**
   * Returns the open last chunk if it can be cut at this length. The logged length is constant
   * within a version, and must stay a lower bound.
   */
  public synchronized Optional<ChunkLayout> tailToCut(long length) {
    return Optional.ofNullable(tail)
        .filter(layout -> length >= layout.status().lengthBytes())
        .map(layout -> layout.chunks().get(0))
        .filter(chunk -> length > chunk.fileOffset() && length < end(chunk));
  }

  /**
   * Whether the chunk is still in this version and the master knows of no fault that would stop a
   * frame.
   */
  public static boolean isUndisturbed(ChunkLayout chunk, long version) {
    return chunk.configuration().version() == version
        && (chunk.primary().isPresent() || chunk.withoutPlaceholder().seal().isPresent())
        && chunk.locations().size() >= chunk.configuration().members().size();
  }

  /** Whether a working server gives this answer to a frame that a seal or a move has overtaken. */
  public static boolean showsChange(FrameAnswer answer) {
    if (answer instanceof FrameAnswer.Refused refused) {
      return refused.code() == ErrorCode.STALE_VERSION
          || refused.code() == ErrorCode.NOT_PRIMARY
          || refused.code() == ErrorCode.NOT_FOUND;
    }
    return answer instanceof FrameAnswer.NotApplied || answer instanceof FrameAnswer.ChunkFull;
  }
}
