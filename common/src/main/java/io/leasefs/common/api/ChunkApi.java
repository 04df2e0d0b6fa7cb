package io.leasefs.common.api;

import io.leasefs.common.checksum.Checksums;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkPosition;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ClusterEvent;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.ReplicaId;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** A chunkserver's interface for clients and other chunkservers. */
public interface ChunkApi {
  /**
   * Opens a stream of frames to a primary. Answers arrive in any order, and each identifies its
   * frame.
   *
   * @param answers called for one answer at a time
   * @param broken called once when the stream ends; unanswered frames have an unknown outcome
   */
  FrameStream mutate(Consumer<NamedAnswer> answers, Consumer<String> broken);

  /** An answer and the frame it belongs to. */
  record NamedAnswer(ChunkHandle chunk, long session, long sequence, FrameAnswer answer) {}

  /** The flow control and the end of a stream, for the side that sends. */
  interface OutgoingStream {
    /** True while more may be sent without growing an unbounded queue. */
    boolean isReady();

    /**
     * Sets the one listener that runs whenever {@link #isReady} may have become true again. Set it
     * before the first send. It may run on any thread and must not block.
     */
    void onReady(Runnable task);

    void close();

    /** Ends the stream without waiting for what has not been sent yet. */
    default void abort() {
      close();
    }
  }

  /** The client's side of an open stream. */
  interface FrameStream extends OutgoingStream {
    /** Sends without blocking. The frame is dropped if the stream is broken. */
    void send(Frame frame);

    /** Sends with an access token; see {@link ChunkTokens}. */
    default void send(Frame frame, String accessToken) {
      send(frame);
    }
  }

  /**
   * Receives the parts of a read or a copy, one at a time. A lambda is a sink that is always ready.
   * The producer checks {@link #isReady} before each part and, if it is false, pauses until the
   * {@link #onReady} task runs, so a slow reader costs no memory. The read is aborted if the
   * producer ignores this.
   */
  interface Sink<T> extends Consumer<T> {
    /** Consumes or copies the part before returning, because its payload may be reused. */
    @Override
    void accept(T part);

    default boolean isReady() {
      return true;
    }

    /** False once the receiver has gone. The producer must then stop and fail its future. */
    default boolean isOpen() {
      return true;
    }

    /**
     * Sets the one listener that runs whenever the sink may have become ready again, and when it is
     * closed. Set it before the first part. It may run on any thread and must not block.
     */
    default void onReady(Runnable task) {}
  }

  /**
   * Reads committed bytes. Parts come in order, each with its own checksums. Fails with NOT_FOUND
   * (not here), STALE_VERSION, NOT_PRIMARY, CORRUPT, TIMED_OUT.
   */
  CompletableFuture<ReadEnd> read(ReadRequest request, Sink<ReadPart> parts);

  /**
   * A read of one chunk.
   *
   * @param version the configuration the reader knows
   * @param seal present if the layout says that the chunk is sealed
   * @param offset bytes from the chunk's start
   * @param lengthBytes the maximum length; fewer bytes are returned at the end of the chunk
   * @param mode the required consistency
   * @param findsData asks for {@link ReadEnd#data} instead of bytes
   * @param storedOnly whether only the server's own replica may be used
   * @param insteadOf the server of a coded chunk, if the reader asks one of its fallbacks
   */
  record ReadRequest(
      ChunkHandle chunk,
      long version,
      Optional<ChunkSeal> seal,
      long offset,
      long lengthBytes,
      ReadMode mode,
      boolean findsData,
      boolean storedOnly,
      Optional<ServerId> insteadOf) {

    public ReadRequest(
        ChunkHandle chunk,
        long version,
        Optional<ChunkSeal> seal,
        long offset,
        long lengthBytes,
        ReadMode mode) {
      this(
          chunk,
          version,
          seal,
          offset,
          lengthBytes,
          mode,
          false,
          /* storedOnly= */ false,
          Optional.empty());
    }
  }

  /** The consistency of a read. */
  enum ReadMode {
    /** Linearizable per chunk, relying on the primary's lease. */
    DEFAULT,
    /** Linearizable without relying on clocks: the chain confirms that its version is current. */
    STRICT,
    /** Committed bytes that may be stale. */
    STALE_OK
  }

  /** Bytes from {@code offset}; one CRC32C per 64 KiB piece counted from the part's start. */
  record ReadPart(long offset, Checksums checksums, ByteBuffer payload) {}

  /** The state of the chunk when the read was served. */
  record ReadEnd(long committedLength, long version, boolean sealed, Optional<DataRun> data) {
    public ReadEnd(long committedLength, long version, boolean sealed) {
      this(committedLength, version, sealed, Optional.empty());
    }
  }

  /**
   * The first blocks from a read's offset on that are not all zeros.
   *
   * @param end equal to {@code start} if the search has stopped there without finding any
   * @param dataBytes an estimate of such blocks' bytes in the whole chunk
   */
  record DataRun(long start, long end, long dataBytes) {}

  /**
   * Forces this server's replica to disk, with every mutation acknowledged in the given version or
   * before it. Fails with NOT_FOUND, or with STALE_VERSION if the replica may lack one of them.
   *
   * @param seal present if the chunk is sealed: any replica with this seal qualifies
   * @param follows the call fails with the reason WRITES_LOST if the chunk has lost this write
   */
  CompletableFuture<Void> sync(
      ChunkHandle chunk, long version, Optional<ChunkSeal> seal, ChunkPosition follows);

  /** Like {@link #sync}, for a chunkserver. It acknowledges no write, so it needs no site lease. */
  default CompletableFuture<Void> syncForPeer(
      ChunkHandle chunk, long version, Optional<ChunkSeal> seal) {
    return sync(chunk, version, seal, ChunkPosition.NONE);
  }

  /** Opens a stream to a peer; messages of one chunk keep their order. */
  PeerStream peer(Consumer<PeerMessage> answers, Consumer<String> broken);

  /** One side of an open stream between peers. */
  interface PeerStream extends OutgoingStream {
    /**
     * Identifies the sender and gives the addresses of the servers that its messages mention. It is
     * ordered with the messages, must come first, and is repeated when there are new addresses.
     */
    void introduce(ServerId from, Map<ServerId, ServerAddress> listening);

    /** Sends without blocking. The message is dropped if the stream is broken. */
    void send(PeerMessage message);
  }

  /** Copies a replica to a learner: first its state, then its data, then newer journal records. */
  CompletableFuture<CopyEnd> copy(CopyRequest request, Sink<CopyPart> parts);

  /**
   * Requests a copy starting at {@code fromSerial}, or the whole replica if that is 0.
   *
   * @param omitsZeros whether a part of whole pieces of zeros may come with only its checksums
   * @param rangeBytes if not 0, only this much of a sealed chunk is sent, and its state only with
   *     the last range. An older source sends everything
   */
  record CopyRequest(
      ChunkHandle chunk,
      long version,
      ReplicaId learner,
      long fromSerial,
      boolean omitsZeros,
      long rangeOffset,
      long rangeBytes,
      boolean partial) {}

  /**
   * Part of a copy: the replica's serialized state if {@code image} is set, or else data at an
   * offset.
   */
  record CopyPart(boolean image, long offset, Checksums checksums, ByteBuffer payload) {}

  /** The position that a completed copy has reached. */
  record CopyEnd(long committedSerial, long lengthBytes, Optional<ChunkSeal> seal) {}

  /**
   * Describes this server's replica of a chunk. With {@code verify}, it is read from disk and its
   * checksums are verified.
   */
  CompletableFuture<ReplicaStatus> inspect(ChunkHandle chunk, boolean verify);

  /**
   * The result of inspecting a replica.
   *
   * @param checksum CRC32C of the committed content; 0 if it was not requested
   * @param badBlocks the indexes of the 64 KiB blocks that fail their checksums
   */
  record ReplicaStatus(
      Heartbeat.ReplicaReport report,
      boolean primary,
      long leaseLeftNanos,
      int checksum,
      List<Long> badBlocks) {}

  /** Recorded events with number above {@code after}, oldest first, at most {@code limit}. */
  CompletableFuture<List<ClusterEvent>> events(long after, int limit);

  /**
   * Injects or clears a fault and returns the active faults; {@code ls} only lists them. Fails with
   * PERMISSION unless fault injection is enabled.
   */
  CompletableFuture<List<String>> fault(String command, List<String> arguments);

  /** Starts verifying all replicas of a disk, from the first. Does not wait for the result. */
  CompletableFuture<Void> scrub(DiskId disk);

  /**
   * Changes a disk durably.
   *
   * @param disk its absolute path on the server or, unless it is being added, its id
   */
  CompletableFuture<Void> changeDisk(DiskChange change, String disk);

  /**
   * Stores sealed replicas under reserved handles, each as durably as its spec demands. Never
   * overwrites a replica. After a failure, any of them may have been stored.
   *
   * @param chain other targets, along which the chunks are forwarded. The call completes when all
   *     have stored them, and fails with BUSY if one has not.
   */
  CompletableFuture<Void> storeChunks(
      DiskId disk, List<SmallFiles.Chunk> chunks, List<ServerId> chain);

  /**
   * Asks whether the server and its disks work. The call never queues behind data.
   *
   * @param from the calling chunkserver; empty for a client
   */
  CompletableFuture<ProbeAnswer> probe(Optional<ServerId> from);

  /**
   * Counts the bytes that this process has received from the server in data calls and streams,
   * including those of incomplete messages. It is 0 if the transport does not count them. Takes no
   * lock.
   */
  default long receivedBytes() {
    return 0;
  }

  /** Returns a view whose calls carry this access token; see {@link ChunkTokens}. */
  default ChunkApi withAccessToken(String token) {
    return this;
  }
}
