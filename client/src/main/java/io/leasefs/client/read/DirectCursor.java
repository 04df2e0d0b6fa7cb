package io.leasefs.client.read;

import io.leasefs.common.api.ChunkApi.ReadMode;
import io.leasefs.common.api.DirectReads;
import io.leasefs.common.api.Frame;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.ServerAddress;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads a file's sealed chunks through {@link DirectReads}, on the calling thread. It neither
 * retries nor fails: the caller gets what is missing from {@link AsyncReader}. That tries the same
 * replica first unless it was slow, so corruption is still reported. Not thread-safe.
 */
public final class DirectCursor implements AutoCloseable {
  private final FileId file;
  private final AsyncReader.Source source;
  private final LongSupplier oldestUsable;
  private final DirectReads direct;
  private final ReplicaSelector selector;
  private final long maxReadAheadBytes;
  private @Nullable Transfer transfer;
  private @Nullable ChunkHandle declined;
  private long runStart;
  private long position;

  private record Transfer(
      ChunkLayout chunk, ServerAddress server, long end, DirectReads.RangeReader reader) {}

  DirectCursor(
      FileId file, AsyncReader.Source source, LongSupplier oldestUsable, long maxReadAheadBytes) {
    this.oldestUsable = oldestUsable;
    this.file = file;
    this.source = source;
    this.direct = source.edges().network().directReads();
    this.selector = source.reads().selector();
    this.maxReadAheadBytes = maxReadAheadBytes;
  }

  /** Whether a read at this offset is expected to succeed. */
  public boolean canRead(long at) {
    ChunkLayout chunk = sealedChunk(at);
    return chunk != null && direct.isOffered(server(chunk));
  }

  /**
   * Reads from one chunk and returns the number of bytes read, which may be 0.
   *
   * @param limit the file offset at which the caller will stop reading
   */
  public int read(long at, long limit, ByteBuffer target) {
    if (at != position) {
      boolean shortSeek = transfer != null && Math.abs(at - position) < Frame.PIECE;
      close();
      runStart = at;
      position = at;
      if (shortSeek) {
        return 0; // More short seeks are likely, and the caller's buffer serves them without
        // requests.
      }
    }
    Transfer current = transfer;
    int copied = current == null ? readPrefetched(target) : 0;
    if (copied > 0) {
      position += copied;
      return copied;
    }
    if (current == null || current.reader().buffered() < target.remaining()) {
      current = transferByCurrentLayout(limit);
    }
    if (current == null) {
      return 0;
    }
    int before = target.position();
    try {
      current
          .reader()
          .read(target, Math.min(maxReadAheadBytes, (at - runStart) / Frame.PIECE * Frame.PIECE));
    } catch (SocketTimeoutException slow) {
      selector.abandoned(
          current.server(), target.remaining() + Math.min(maxReadAheadBytes, at - runStart));
      decline(current.chunk());
    } catch (IOException failed) {
      decline(current.chunk());
    }
    int count = target.position() - before;
    selector.hedges.earn(count);
    position += count;
    if (position == current.end()) {
      close();
    }
    return count;
  }

  private int readPrefetched(ByteBuffer target) {
    PrefetchedChunks prefetched = source.reads().prefetched();
    ChunkLayout chunk = prefetched.isEmpty() ? null : sealedChunk(position);
    return chunk == null ? 0 : prefetched.read(chunk, position - chunk.fileOffset(), target);
  }

  private @Nullable Transfer transferByCurrentLayout(long limit) {
    ChunkLayout chunk = Thread.currentThread().isInterrupted() ? null : sealedChunk(position);
    if (transfer != null && transfer.chunk().equals(chunk)) {
      return transfer;
    }
    close();
    if (chunk == null) {
      return null;
    }
    ServerAddress server = server(chunk);
    if (!direct.isOffered(server)) {
      return null;
    }
    ChunkSeal seal = chunk.seal().orElseThrow();
    long base = chunk.fileOffset();
    long end = Math.min(limit, base + seal.lengthBytes());
    DirectReads.RangeReader reader =
        direct.open(
            server,
            new DirectReads.ChunkRange(chunk.handle(), seal, position - base, end - base),
            selector.directSilenceNanos());
    if (reader == null) {
      decline(chunk);
    } else {
      transfer = new Transfer(chunk, server, end, reader);
    }
    return transfer;
  }

  private @Nullable ChunkLayout sealedChunk(long at) {
    long notBefore = oldestUsable.getAsLong();
    ChunkLayout chunk = source.cache().find(file, at, notBefore).chunk().orElse(null);
    return chunk == null
            || chunk.withoutPlaceholder().seal().isEmpty()
            || chunk.locations().isEmpty()
            || selector.isBypassed(chunk)
            || chunk.handle().equals(declined)
        ? null
        : chunk;
  }

  private ServerAddress server(ChunkLayout chunk) {
    return selector.candidates(chunk, ReadMode.DEFAULT).get(0).address();
  }

  private void decline(ChunkLayout chunk) {
    declined = chunk.handle();
    close();
  }

  /** Releases the connection. A later read takes another. */
  @Override
  public void close() {
    if (transfer != null) {
      transfer.reader().close();
      transfer = null;
    }
  }
}
