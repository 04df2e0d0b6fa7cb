package io.leasefs.client.write.append;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkPosition;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The acknowledged parts of streams that a power failure could still take from the current chunk.
 * Later frames name the newest of them, and the chunk refuses those frames if it has lost that one
 * (protocol, section 6). So a stream never continues after a gap.
 */
final class UnsyncedAppends {
  /** A stream that is forgotten still learns of a loss when it syncs. */
  private static final int MAX_STREAMS = 1_024;

  private final Set<WriteStream> streams = new LinkedHashSet<>();
  private @Nullable ChunkHandle chunk;
  private ChunkPosition newest = ChunkPosition.NONE;
  private boolean confirmed;

  void add(WriteStream stream, ChunkHandle in, ChunkPosition position) {
    if (!in.equals(chunk)) {
      clear();
    }
    if (streams.add(stream) && streams.size() > MAX_STREAMS) {
      streams.remove(streams.iterator().next());
    }
    chunk = in;
    newest = newest.max(position);
    confirmed = false;
  }

  boolean isEmpty() {
    return chunk == null;
  }

  ChunkPosition newestIn(ChunkHandle handle) {
    return handle.equals(chunk) ? newest : ChunkPosition.NONE;
  }

  /** Whether the chunk must answer one more frame before the file may leave it. */
  boolean awaitsConfirmationBy(ChunkHandle handle) {
    return handle.equals(chunk) && !confirmed;
  }

  /** The chunk has answered a frame without reporting a loss, and gets no further ones. */
  void confirm() {
    confirmed = true;
  }

  /** The streams that would have a gap if the appends were lost. */
  List<WriteStream> streams() {
    return List.copyOf(streams);
  }

  /** The chunk is on disk up to this position. Answers need not arrive in order. */
  void clearThrough(ChunkPosition position) {
    if (newest.max(position).equals(position)) {
      clear();
    }
  }

  void clear() {
    streams.clear();
    chunk = null;
    newest = ChunkPosition.NONE;
  }
}
