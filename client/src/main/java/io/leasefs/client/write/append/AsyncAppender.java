package io.leasefs.client.write.append;

import io.leasefs.client.edge.Futures;
import io.leasefs.common.api.Frame;
import io.leasefs.common.api.HoleChange;
import io.leasefs.common.api.MasterApi.Publication;
import io.leasefs.common.checksum.Checksums;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.SealedChunk;
import java.nio.ByteBuffer;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The non-blocking interface for appending to an open file. Appends take effect exactly once, in
 * call order. Thread-safe.
 */
public final class AsyncAppender {
  private final OpenFiles owner;
  private final AppendDriver writes;
  private final FileStatus status;
  private final long openNumber;
  private final long token;
  private final WriteStream stream = new WriteStream();
  private final AtomicBoolean ended = new AtomicBoolean();
  private final AtomicLong cutBytes = new AtomicLong();

  /** The opening to close at the master. After a session loss, that of the newest session. */
  private volatile long toClose;

  AsyncAppender(
      OpenFiles owner, AppendDriver writes, FileStatus status, long openNumber, long token) {
    this.token = token;
    this.owner = owner;
    this.writes = writes;
    this.status = status;
    this.openNumber = openNumber;
    this.toClose = openNumber;
  }

  /** Returns the file's status at the time it was opened. */
  public FileStatus status() {
    return status;
  }

  /**
   * Appends one record.
   *
   * @param payload at most 1 MiB; must not change until the append completes
   */
  public CompletableFuture<Written> append(ByteBuffer payload) {
    return append(payload, Checksums.of(payload, Frame.PIECE), false);
  }

  /**
   * Appends one record with precomputed checksums.
   *
   * @param endsChunk whether this record also seals the chunk, as before a close
   */
  public CompletableFuture<Written> append(
      ByteBuffer payload, Checksums checksums, boolean endsChunk) {
    return writes.append(payload, checksums, endsChunk, null, token);
  }

  /**
   * Appends the next part of a stream. After one part fails, all later ones do, so the file holds a
   * prefix of the stream.
   */
  public CompletableFuture<Written> appendNext(
      ByteBuffer payload, Checksums checksums, boolean endsChunk) {
    return owner.measured(
        payload.remaining(), writes.append(payload, checksums, endsChunk, stream, token));
  }

  /** Appends all frames of {@link #cut}. After a failure, the file may hold some of them. */
  public CompletableFuture<Written> appendCut(ByteBuffer part, boolean endsChunk) {
    CompletableFuture<Written> all =
        CompletableFuture.completedFuture(new Written(Optional.empty(), Optional.empty(), true));
    for (Iterator<ByteBuffer> frames = cut(part).iterator(); frames.hasNext(); ) {
      ByteBuffer frame = frames.next();
      all =
          all.thenCombine(
              appendNext(frame, Checksums.of(frame, Frame.PIECE), endsChunk && !frames.hasNext()),
              (earlier, last) ->
                  new Written(last.result(), last.seal(), earlier.sentOnce() && last.sentOnce()));
    }
    return all;
  }

  /** Cuts a part of a stream that need not be atomic into the frames for {@link #appendNext}. */
  public List<ByteBuffer> cut(ByteBuffer part) {
    return owner.rate.cut(part, cutBytes.getAndAdd(part.remaining()), status.chunkBytes());
  }

  /**
   * Seals the last chunk after all earlier appends, as part of the stream. The result has no seal
   * if the file has no chunk.
   */
  public CompletableFuture<Written> seal() {
    return writes.seal(stream, token);
  }

  /** Whether the stream must end with {@link #seal} or {@link #finish}, to be on disk at close. */
  public boolean syncsOnClose() {
    return status.durability() == Durability.ON_CLOSE;
  }

  /** Has the stream's parts fsynced, and leaves the chunk open. Requires {@link #syncsOnClose}. */
  public CompletableFuture<Written> finish() {
    return writes.sync(stream, token);
  }

  /** Call it while no append is in flight. */
  public CompletableFuture<Void> makeHole(HoleChange hole) {
    return writes.makeHole(hole);
  }

  /** Like {@link #close(Optional, boolean)}, for a writer that has sealed nothing. */
  public CompletableFuture<FileStatus> closeWithoutSeal() {
    return close(Optional.empty(), /* endSession= */ false);
  }

  /**
   * Closes this opening and abandons writes in flight. May be retried after a failure.
   *
   * @param seal the seal of the last chunk, if this writer sealed it
   * @param endSession whether this is the last operation of a short-lived process
   */
  public CompletableFuture<FileStatus> close(Optional<SealedChunk> seal, boolean endSession) {
    return close(seal, Optional.empty(), endSession);
  }

  /** Closes this opening and, if there is a publication, renames the file in the same step. */
  public CompletableFuture<FileStatus> close(
      Optional<SealedChunk> seal, Optional<Publication> publication, boolean endSession) {
    leave();
    return owner.close(status, toClose, seal, publication, endSession);
  }

  /** Closes this opening, and reports when the application last wrote. May be retried. */
  public CompletableFuture<FileStatus> closeWritten(
      Optional<SealedChunk> seal, Optional<Long> writtenMillis) {
    if (writtenMillis.isEmpty()) {
      return close(seal, false);
    }
    leave();
    return owner.closeWritten(status, toClose, seal, writtenMillis.get());
  }

  /** Whether this opening keeps other writers out. */
  public boolean isExclusive() {
    return writes.isExclusive();
  }

  /** Identifies this opening at the master. */
  public long openNumber() {
    return openNumber;
  }

  /**
   * Ends this appender when a small-file batch closes its opening. An opening that replaced it in a
   * later session is closed here.
   */
  public void closedInBatch() {
    leave();
    if (toClose != openNumber) {
      Futures.ignore(close(Optional.empty(), false));
    }
  }

  private void leave() {
    if (ended.compareAndSet(false, true)) {
      toClose = owner.leave(writes, openNumber);
      writes.end();
    }
  }

  /** Describes the file's write state, for traces. */
  @Override
  public String toString() {
    return writes.toString();
  }
}
