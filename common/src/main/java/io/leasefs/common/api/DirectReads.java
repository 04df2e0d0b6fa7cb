package io.leasefs.common.api;

import io.leasefs.common.checksum.Checksums;
import io.leasefs.common.edge.DiskFile;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.DataRange;
import io.leasefs.common.model.ServerAddress;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Blocking reads of sealed chunks that bypass gRPC. They are only an optimization: after any
 * refusal or failure the client uses {@link ChunkApi#read}, which diagnoses and reports the
 * problem.
 */
public interface DirectReads {
  /** The longest range in a batch. */
  int MAX_BATCHED_BYTES = Frame.PIECE;

  /** A range of up to this length gains nothing from being prefetched. */
  int MAX_SHORT_BYTES = 4 * Frame.PIECE;

  /** Offers no direct reads. */
  DirectReads NONE =
      new DirectReads() {
        @Override
        public boolean isOffered(ServerAddress server) {
          return false;
        }

        @Override
        public @Nullable RangeReader open(
            ServerAddress server, ChunkRange range, long timeoutNanos) {
          return null;
        }
      };

  /** The bytes from {@code offset} up to {@code end} of the chunk with this seal. */
  record ChunkRange(ChunkHandle chunk, ChunkSeal seal, long offset, long end) {}

  /** Whether the server is known to take direct reads. Asks it in the background if necessary. */
  boolean isOffered(ServerAddress server);

  /** The shortest time that a connection has taken to open, or 0 before the first. */
  default long roundTripNanos() {
    return 0;
  }

  /**
   * Starts reading a range, or returns null if no connection is available.
   *
   * @param timeoutNanos how long the server may be silent
   */
  @Nullable RangeReader open(ServerAddress server, ChunkRange range, long timeoutNanos);

  /**
   * Requests short ranges without waiting for each reply, and passes on their verified bytes in
   * order. Passes on nothing if no connection is available.
   *
   * @param ranges each of 1 to {@link #MAX_BATCHED_BYTES} bytes
   * @throws java.net.SocketTimeoutException if the server is silent
   */
  default void readBatch(
      ServerAddress server,
      List<ChunkRange> ranges,
      long timeoutNanos,
      BiConsumer<ChunkRange, byte[]> receiver)
      throws IOException {}

  /**
   * Reads a range of up to 1 MiB on another thread. Returns null if the server offers no direct
   * reads. The future completes with whether all of the range was passed on.
   *
   * @param receiver gets the verified bytes in order, and returns false to end the read
   */
  default @Nullable CompletableFuture<Boolean> readInBackground(
      ServerAddress server, ChunkRange range, Predicate<ByteBuffer> receiver) {
    return null;
  }

  /** Returns a view that sends an access token with each request, as secure mode requires. */
  default DirectReads withAccessTokens(AccessTokens tokens) {
    return this;
  }

  /** Supplies tokens for reading chunks. It is asked for each request, so it should cache them. */
  interface AccessTokens {
    CompletableFuture<String> forRead(ChunkHandle chunk);
  }

  /** Reads one range in order. Not thread-safe. */
  interface RangeReader extends AutoCloseable {
    /**
     * Copies verified bytes until the target is full or the range ends. After a failure, the bytes
     * copied so far are valid and the reader can only be closed.
     *
     * @param readAheadBytes how much more to request
     * @throws java.net.SocketTimeoutException if the server is silent
     */
    void read(ByteBuffer target, long readAheadBytes) throws IOException;

    /**
     * Like {@link #read}, but may return early once it has copied some bytes and this long has
     * passed.
     */
    default void readFor(ByteBuffer target, long readAheadBytes, long nanos) throws IOException {
      read(target, readAheadBytes);
    }

    /** Returns how many bytes can be read without I/O. */
    int buffered();

    @Override
    void close();
  }

  /** The chunkserver's side. Thread-safe; blocks on the disk and on the client. */
  interface Provider {
    /** Sends the range with one call of {@code reply}, or returns false and sends nothing. */
    boolean serve(ChunkRange range, RangeReply reply) throws IOException;
  }

  /** Sends a requested range, with one checksum per 64 KiB counted from its start. */
  interface RangeReply {
    /**
     * Returns a range of this chunk that the client has requested, and that the disk should load
     * now.
     */
    default Optional<DataRange> upcoming() {
      return Optional.empty();
    }

    void send(Checksums checksums, ByteBuffer bytes) throws IOException;

    /** Sends the range from a file that holds the whole chunk. */
    void send(Checksums checksums, DiskFile file) throws IOException;
  }
}
