package io.leasefs.client.read;

import io.leasefs.common.api.ChunkApi.ReadMode;
import io.leasefs.common.api.DirectReads;
import io.leasefs.common.api.Frame;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.Location;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.peer.WaitTimer;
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
  private long declinedUntil;
  private long runStart;
  private long preparedTo;
  private long position;

  // What the transfer has received since its rate was last recorded.
  private long sampleBytes;
  private long sampleNanos;

  private record Transfer(
      ChunkLayout chunk, Location replica, long end, long bytes, DirectReads.RangeReader reader) {}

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
    return chunk != null && direct.isOffered(best(chunk, Long.MAX_VALUE).address());
  }

  boolean hasBuffered(int bytes) {
    return transfer != null && transfer.reader().buffered() >= bytes;
  }

  /** Connects to the replicas of the chunk at this offset in the background. */
  private void prepare(long at) {
    ChunkLayout chunk = sealedChunk(at);
    if (chunk != null) {
      for (Location replica : chunk.locations()) {
        boolean unused = direct.isOffered(replica.address());
      }
    }
  }

  /**
   * Records bytes that the caller has read in another way, so that read-ahead does not start over.
   */
  void skip(long at, int bytes) {
    if (at != position) {
      runStart = at;
    }
    position = at + bytes;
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
    boolean buffered = hasBuffered(target.remaining());
    if (!buffered) {
      current = transferByCurrentLayout(limit);
    }
    if (current == null) {
      return 0;
    }
    int before = target.position();
    // A caller that takes a short range in a few large pieces gets it with one request.
    boolean whole = limit - at <= ReadWindow.PART && target.remaining() >= ReadWindow.PART / 4;
    long runBytes = (at - runStart) / Frame.PIECE * Frame.PIECE;
    long readAheadBytes = Math.min(maxReadAheadBytes, whole ? ReadWindow.PART : runBytes);
    ServerAddress server = current.replica().address();
    try {
      if (buffered) {
        current.reader().read(target, 0);
      } else {
        receive(current, target, readAheadBytes);
      }
    } catch (SocketTimeoutException slow) {
      selector.abandoned(server, target.remaining() + readAheadBytes);
      decline(current.chunk());
      // The server may only be busy.
      declinedUntil = at + (target.position() - before) + ReadWindow.PART;
    } catch (IOException failed) {
      selector.directReadFailed(current.chunk().handle(), server);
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

  /** Reads until the target is full, the transfer ends, or its replica turns out to be slow. */
  private void receive(Transfer current, ByteBuffer target, long readAheadBytes)
      throws IOException {
    ServerAddress server = current.replica().address();
    long load = Math.min(current.bytes(), ReadWindow.PART);
    long left = current.end() - position;
    if (readAheadBytes >= ReadWindow.PART && preparedTo != current.end()) {
      preparedTo = current.end();
      prepare(position);
      prepare(preparedTo);
    }
    selector.addLoad(server, load);
    WaitTimer timer = source.edges().activity().chunkServer(server);
    timer.begin();
    try {
      while (transfer != null && left > 0 && target.hasRemaining()) {
        long startedAt = source.edges().clock().nanos();
        int room = target.remaining();
        int buffered = current.reader().buffered();
        current.reader().readFor(target, readAheadBytes, ReplicaSelector.SAMPLE_NANOS);
        long nanos = source.edges().clock().nanos() - startedAt;
        int count = room - target.remaining();
        left -= count;
        // This client's other reads from the server have had their share of its rate.
        sampleBytes +=
            (count + current.reader().buffered() - buffered) * selector.load(server) / load;
        sampleNanos += nanos;
        selector.recordDirectWait(nanos);
        if (sampleNanos >= ReplicaSelector.SAMPLE_NANOS || left == 0) {
          judge(current, left);
        }
      }
    } finally {
      timer.end();
      selector.addLoad(server, -load);
    }
  }

  private void judge(Transfer current, long leftBytes) {
    // The end of a long transfer may have been waiting in the socket.
    if (sampleNanos >= ReplicaSelector.SAMPLE_NANOS || sampleBytes >= current.bytes()) {
      selector.recordRate(current.replica(), current.bytes(), sampleBytes, sampleNanos, 1);
    }
    sampleBytes = 0;
    sampleNanos = 0;
    if (leftBytes >= ReplicaSelector.LONG_READ_BYTES
        && !selector.sources(current.chunk(), true).contains(current.replica())
        && direct.isOffered(best(current.chunk(), leftBytes).address())) {
      close();
    }
  }

  private int readPrefetched(ByteBuffer target) {
    PrefetchedChunks prefetched = source.reads().prefetched();
    ChunkLayout chunk = prefetched.isEmpty() ? null : sealedChunk(position);
    return chunk == null ? 0 : prefetched.read(chunk, position - chunk.fileOffset(), target);
  }

  private @Nullable Transfer transferByCurrentLayout(long limit) {
    ChunkLayout chunk = Thread.currentThread().isInterrupted() ? null : sealedChunk(position);
    if (transfer != null && transfer.chunk().equals(chunk) && transfer.end() <= limit) {
      return transfer;
    }
    close();
    if (chunk == null) {
      return null;
    }
    ChunkSeal seal = chunk.seal().orElseThrow();
    long base = chunk.fileOffset();
    long end = Math.min(limit, base + seal.lengthBytes());
    Location replica = best(chunk, end - position);
    ServerAddress server = replica.address();
    if (!direct.isOffered(server)) {
      return null;
    }
    DirectReads.RangeReader reader =
        direct.open(
            server,
            new DirectReads.ChunkRange(chunk.handle(), seal, position - base, end - base),
            selector.directSilenceNanos());
    if (reader == null) {
      decline(chunk);
    } else {
      transfer = new Transfer(chunk, replica, end, end - position, reader);
      sampleBytes = 0;
      sampleNanos = 0;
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
            || (chunk.handle().equals(declined) && at < declinedUntil)
        ? null
        : chunk;
  }

  private Location best(ChunkLayout chunk, long bytes) {
    return selector.candidates(chunk, ReadMode.DEFAULT, bytes).get(0);
  }

  private void decline(ChunkLayout chunk) {
    declined = chunk.handle();
    declinedUntil = Long.MAX_VALUE;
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
