package io.leasefs.client;

import io.leasefs.client.blocking.Waits;
import io.leasefs.client.buffer.BoundedBufferPool.Loan;
import io.leasefs.client.buffer.StreamBuffers;
import io.leasefs.client.data.AsyncAppender;
import io.leasefs.client.data.FileSync;
import io.leasefs.client.data.WriteCore;
import io.leasefs.client.data.Written;
import io.leasefs.client.small.SmallFileClient;
import io.leasefs.client.write.HiddenSibling;
import io.leasefs.client.write.OpenWriters;
import io.leasefs.common.api.Frame;
import io.leasefs.common.api.MasterApi.Publication;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.checksum.Checksums;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.AppendResult;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.SealedChunk;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Appends a stream of bytes to a file. Writes are buffered into 1 MiB frames, several of which are
 * in flight at once. The buffer grows with use. While the client's shared buffers are all in use, a
 * writer sends 64 KiB frames, one at a time and in turn with other such writers; it never waits for
 * an idle writer.
 *
 * <p>Thread-safe; calls run one at a time. Failures are unchecked {@link LeaseFsException}s; {@link
 * LeaseFsOutputStream} throws {@code IOException} instead. After a failure or an interrupted wait
 * the writer accepts no more bytes, and the file holds a prefix of what was written.
 */
public final class FileWriter extends OutputStream {
  private static final int MIN_BUFFER_BYTES = 256;

  private final AsyncAppender appender;
  private final FileSync fileSync;
  private final OpenWriters openWriters;
  private final StreamBuffers buffers;
  private final int maxUnderWay;
  private final boolean sealsAtClose;
  private final boolean endsSession;
  private volatile FileStatus status;

  private final ArrayDeque<UnderWay> underWay = new ArrayDeque<>();

  /** Holds the bytes that have not been sent; null if there are none. */
  private @Nullable Loan current;

  /** This writer's own small buffer, which is reused from frame to frame. */
  private @Nullable Loan unpooled;

  private long sentSinceFlush;
  private @Nullable LeaseFsException failure;
  private Optional<SealedChunk> seal = Optional.empty();
  private @Nullable FileStatus closedAs;
  private @Nullable CompletableFuture<FileStatus> deferredClose;
  private Optional<AppendResult> newest = Optional.empty();
  private boolean closed;
  private boolean publishing;
  private long written;
  private long acknowledged;
  private long inDoubt;

  /** Set if this belongs to an {@link AtomicPut}, whose commit or abort alone closes the file. */
  private @Nullable FilePath putTarget;

  /** The application has called {@link #close()}. */
  private boolean streamClosed;

  private volatile boolean waiting;

  /** Set while the file is new and none of its bytes has left the buffer. */
  private @Nullable SmallFileClient smallFiles;

  private record UnderWay(CompletableFuture<Written> future, int bytes) {}

  FileWriter(
      AsyncAppender appender,
      FileSync fileSync,
      OpenWriters openWriters,
      StreamBuffers buffers,
      int maxUnderWay,
      boolean sealsAtClose,
      boolean endsSession) {
    this.appender = appender;
    this.status = appender.status();
    this.fileSync = fileSync;
    this.openWriters = openWriters;
    this.buffers = buffers;
    this.maxUnderWay = maxUnderWay;
    this.sealsAtClose = sealsAtClose;
    this.endsSession = endsSession;
  }

  /** Returns the file's status at the time it was opened. */
  public FileStatus status() {
    return status;
  }

  void setStatus(FileStatus exact) {
    status = exact;
  }

  /** Returns the file's id, which does not change on rename. */
  public FileId file() {
    return appender.status().id();
  }

  /** Returns the number of bytes passed to this writer, acknowledged or not. */
  public synchronized long written() {
    return written;
  }

  /** Returns the number of bytes from this writer that are known to be in the file. */
  public synchronized long acknowledged() {
    return acknowledged;
  }

  /** Once closed, returns how many bytes after the acknowledged ones may also be in the file. */
  public synchronized long inDoubt() {
    return inDoubt;
  }

  @Override
  public synchronized void write(int b) {
    room(1).put((byte) b);
    written++;
  }

  @Override
  public synchronized void write(byte[] bytes, int from, int length) {
    Objects.checkFromIndexSize(from, length, bytes.length);
    int at = from;
    int left = length;
    while (left > 0) {
      ByteBuffer buffer = room(left);
      int part = Math.min(left, buffer.remaining());
      buffer.put(bytes, at, part);
      at += part;
      left -= part;
      written += part;
    }
  }

  @Override
  public void write(byte[] bytes) {
    write(bytes, 0, bytes.length);
  }

  /** Writes the buffer's remaining bytes and advances its position. */
  public synchronized void write(ByteBuffer bytes) {
    while (bytes.hasRemaining()) {
      ByteBuffer buffer = room(bytes.remaining());
      int part = Math.min(bytes.remaining(), buffer.remaining());
      ByteBuffer slice = bytes.duplicate();
      slice.limit(slice.position() + part);
      buffer.put(slice);
      bytes.position(bytes.position() + part);
      written += part;
    }
  }

  /**
   * Returns a buffer with room for at least one of the wanted bytes. A full buffer is sent only
   * now, so that the last frame can carry the seal at close.
   */
  private ByteBuffer room(int wanted) {
    check();
    Loan loan = current;
    if (loan != null && loan.buffer().hasRemaining()) {
      return loan.buffer();
    }
    if (loan != null) {
      Loan larger = tryGrow(loan, wanted);
      if (larger != null) {
        return use(larger);
      }
      send(loan, false, loan.equals(unpooled));
    }
    while (underWay.size() >= maxUnderWay) {
      settleFirst();
    }
    check();
    int needed = sentSinceFlush > 0 ? Frame.MAX_PAYLOAD : wanted;
    Loan pooled = tryTakePooled(needed);
    return use(pooled != null ? pooled : takeUnpooled(needed));
  }

  /** Moves a full buffer's content to a larger one. Returns null if it must be sent instead. */
  private @Nullable Loan tryGrow(Loan full, int wanted) {
    int held = full.buffer().position();
    if (held == maxFrameBytes()) {
      return null;
    }
    int needed = held + Math.min(wanted, Frame.MAX_PAYLOAD);
    Loan larger = tryTakePooled(needed);
    if (larger == null && held < StreamBuffers.MAX_UNPOOLED_BYTES) {
      larger = takeUnpooled(needed);
    }
    if (larger != null) {
      larger.buffer().put(full.buffer().flip());
      full.release();
    }
    return larger;
  }

  private ByteBuffer use(Loan loan) {
    current = loan;
    return loan.buffer().limit(Math.min(loan.buffer().capacity(), maxFrameBytes()));
  }

  /** Frames end at multiples of 1 MiB from the last flush, also after some smaller frames. */
  private int maxFrameBytes() {
    return Frame.MAX_PAYLOAD - (int) (sentSinceFlush % Frame.MAX_PAYLOAD);
  }

  /**
   * Returns null if a small buffer is enough, or if no shared one is free even after all frames of
   * this writer have completed.
   */
  private @Nullable Loan tryTakePooled(int needed) {
    if (needed <= StreamBuffers.MAX_UNPOOLED_BYTES) {
      return null;
    }
    if (smallFiles != null && needed <= SmallFiles.MAX_FILE_BYTES) {
      Loan loan = buffers.smallFiles().tryTake();
      if (loan != null) {
        return loan;
      }
    }
    Loan loan = buffers.frames().tryTake();
    while (loan == null && !underWay.isEmpty()) {
      settleFirst();
      check();
      loan = buffers.frames().tryTake();
    }
    return loan;
  }

  /** Call only while no frame is in flight, because the previous small buffer is reused. */
  private Loan takeUnpooled(int needed) {
    int bytes = Math.max(MIN_BUFFER_BYTES, Math.min(StreamBuffers.MAX_UNPOOLED_BYTES, needed));
    if (unpooled == null || unpooled.buffer().capacity() < bytes) {
      unpooled = Loan.unpooled(ByteBuffer.allocate(Integer.highestOneBit(2 * bytes - 1)));
    }
    unpooled.buffer().clear();
    return unpooled;
  }

  private void send(Loan loan, boolean endsChunk, boolean needsPermit) {
    smallFiles = null;
    current = null;
    ByteBuffer payload = loan.buffer().flip();
    int bytes = payload.remaining();
    sentSinceFlush += bytes;
    // The loan ends when the frame completes, so that an idle writer holds no acknowledged frames.
    // After a resend or a failure, a transport may still be reading the buffer.
    CompletableFuture<Written> completed =
        append(payload, endsChunk, needsPermit)
            .whenComplete(
                (done, failed) -> {
                  if (failed == null && done.sentOnce()) {
                    loan.release();
                  } else {
                    loan.discard();
                  }
                });
    underWay.add(new UnderWay(completed, bytes));
    while (!underWay.isEmpty() && underWay.peekFirst().future().isDone()) {
      settleFirst();
    }
  }

  private CompletableFuture<Written> append(
      ByteBuffer payload, boolean endsChunk, boolean needsPermit) {
    Checksums checksums = Checksums.of(payload, Frame.PIECE);
    if (!needsPermit) {
      return appender.appendNext(payload, checksums, endsChunk);
    }
    waiting = true;
    try {
      return buffers
          .unpooledFrames()
          .send(() -> appender.appendNext(payload, checksums, endsChunk));
    } finally {
      waiting = false;
    }
  }

  /** Drops any bytes that have not been sent. */
  private void releaseBuffers() {
    if (current != null) {
      current.release();
    }
    current = null;
    unpooled = null;
  }

  private void settleFirst() {
    UnderWay first = underWay.removeFirst();
    try {
      Written done = await(first.future());
      seal = done.seal();
      if (done.result().isPresent()) {
        newest = done.result();
      }
      acknowledged += first.bytes();
      if (!done.sentOnce()) {
        unpooled = null; // A transport may still be reading it.
      }
    } catch (LeaseFsException failed) {
      if (Thread.currentThread().isInterrupted() || WriteCore.leavesDoubt(failed.code())) {
        inDoubt += first.bytes();
      }
      if (failure == null) {
        failure = failed;
      }
    }
  }

  private <T> T await(CompletableFuture<T> future) {
    waiting = true;
    try {
      return Waits.change(future);
    } finally {
      waiting = false;
    }
  }

  private void check() {
    if (closed || streamClosed) {
      throw reported(
          new LeaseFsException(
              ErrorCode.INVALID_ARGUMENT, status().path() + ": the writer is closed"));
    }
    throwFailure();
  }

  private void throwFailure() {
    if (failure != null) {
      throw reported(failure);
    }
  }

  /** Returns a copy with the caller's stack trace. For a put, it names the target. */
  private LeaseFsException reported(LeaseFsException cause) {
    return putTarget == null
        ? cause.saying(String.valueOf(cause.getMessage()))
        : HiddenSibling.withTarget(cause, status().path(), putTarget);
  }

  /**
   * Waits until every replica has all bytes written so far and readers can see them, like HDFS
   * {@code hflush}.
   */
  @Override
  public synchronized void flush() {
    if (streamClosed) {
      throwFailure();
      return; // Wrappers flush when they close, even if this stream was closed first.
    }
    check();
    if (current != null) {
      send(current, false, false);
    }
    sentSinceFlush = 0;
    while (!underWay.isEmpty()) {
      settleFirst();
    }
    throwFailure();
  }

  /**
   * Flushes, then waits until the replicas of all the file's chunks have fsynced them, like HDFS
   * {@code hsync}. The bytes then survive a power failure of the whole cluster, whatever the file's
   * {@link Durability}.
   */
  public synchronized void sync() {
    check();
    flush();
    if (status().durability() != Durability.SYNCED) {
      try {
        await(fileSync.sync(newest));
      } catch (LeaseFsException failed) {
        failure = failed;
        throwFailure();
      }
    }
  }

  /**
   * Flushes and closes the file. The writer is closed even if this fails; closing again has no
   * effect. For the writer of an {@link AtomicPut} this only ends the stream, and the commit does
   * the rest.
   */
  @Override
  public synchronized void close() {
    streamClosed = true;
    if (putTarget == null) {
      close(Optional.empty());
    }
  }

  /** Leaves closing the file to an {@link AtomicPut}. */
  synchronized void stage(FilePath target) {
    putTarget = target;
  }

  /**
   * The client is closing. A thread blocked in this writer is not waited for: it gets the failure.
   */
  void closeWithClient() {
    if (waiting) {
      return;
    }
    synchronized (this) {
      // An uncommitted put is discarded with the session.
      if (putTarget == null) {
        close();
      }
    }
  }

  /** Closes the file and renames it in the same step. If the rename fails, only closes it. */
  synchronized FileStatus publish(Publication publication) {
    if (closed) {
      throwFailure();
      if (!publishing) {
        throw new LeaseFsException(ErrorCode.INVALID_ARGUMENT, "the put was aborted");
      }
    }
    close(Optional.of(publication));
    return closedAs().orElseThrow();
  }

  /** Closes the file of an {@link AtomicPut} under its hidden name. */
  synchronized FileStatus closeUnpublished() {
    if (closed) {
      throwFailure();
      throw new LeaseFsException(ErrorCode.INVALID_ARGUMENT, "the put has ended");
    }
    close(Optional.empty());
    return closedAs().orElseThrow();
  }

  /** Whether the rename has been requested. Until then it cannot have happened. */
  synchronized boolean isPublishing() {
    return publishing;
  }

  private synchronized void close(Optional<Publication> publication) {
    if (closed) {
      return;
    }
    closed = true;
    openWriters.remove(this);
    if (smallFiles != null
        && failure == null
        && written <= SmallFiles.MAX_FILE_BYTES
        && closeSmall(smallFiles, publication)) {
      return;
    }
    if (failure == null && current != null) {
      send(current, sealsAtClose, false);
    } else if (failure == null && sealsAtClose && written > 0) {
      underWay.add(new UnderWay(appender.seal(), 0));
    }
    releaseBuffers();
    while (!underWay.isEmpty()) {
      settleFirst();
    }
    if (failure != null || !sealsAtClose) {
      seal = Optional.empty();
    }
    publishing |= failure == null && publication.isPresent();
    try {
      closedAs = closeOpening(failure == null ? publication : Optional.empty());
    } catch (LeaseFsException failed) {
      if (failure == null) {
        failure = failed;
      } else {
        LeaseFsException both = reported(failure);
        both.addSuppressed(failed);
        throw both;
      }
    }
    throwFailure();
  }

  /** Lets a new file that is still wholly buffered at close take the small-file path. */
  synchronized void allowSmall(SmallFileClient client) {
    smallFiles = client;
  }

  /** Returns false if the file is still open, because the master declined or the attempt failed. */
  private boolean closeSmall(SmallFileClient client, Optional<Publication> publication) {
    if (written == 0 && publication.isEmpty() && !endsSession) {
      deferredClose = client.closeLater(appender);
      return true;
    }
    ByteBuffer content =
        current == null ? ByteBuffer.allocate(0) : current.buffer().duplicate().flip();
    AtomicBoolean committing = new AtomicBoolean();
    try {
      closedAs =
          await(
                  client.close(
                      appender, content, publication, endsSession, () -> committing.set(true)))
              .orElse(null);
    } catch (LeaseFsException failed) {
      failure = failed;
      if (committing.get() || Thread.currentThread().isInterrupted()) {
        inDoubt = written;
        publishing = publication.isPresent();
      }
    }
    if (closedAs == null) {
      return false;
    }
    acknowledged = written;
    publishing = publication.isPresent();
    releaseBuffers();
    return true;
  }

  /** Closes without the seal if another writer has reopened the chunk that this one sealed. */
  private FileStatus closeOpening(Optional<Publication> publication) {
    try {
      return await(appender.close(seal, publication, endsSession));
    } catch (LeaseFsException failed) {
      if (seal.isPresent() && failed.code() == ErrorCode.STALE_VERSION) {
        seal = Optional.empty();
        return closeOpening(publication);
      }
      if (publication.isPresent()) {
        try {
          FileStatus unused = closeOpening(Optional.empty());
        } catch (LeaseFsException again) {
          failed.addSuppressed(again); // The master closes it when the session ends.
        }
      }
      throw failed;
    }
  }

  /** Closes without flushing. Unacknowledged bytes may or may not be in the file. Never throws. */
  public synchronized void abort() {
    if (closed) {
      return;
    }
    closed = true;
    openWriters.remove(this);
    for (UnderWay frame : underWay) {
      inDoubt += frame.bytes();
    }
    underWay.clear();
    releaseBuffers();
    try {
      closedAs = await(appender.close(Optional.empty(), endsSession));
    } catch (LeaseFsException ignored) {
      // The master closes it when the session ends.
    }
  }

  /** Returns the file's status after closing, or empty if it has not been closed. */
  public synchronized Optional<FileStatus> closedAs() {
    if (closedAs == null && deferredClose != null) {
      closedAs = deferredClose.exceptionally(unanswered -> status()).join();
    }
    return Optional.ofNullable(closedAs);
  }
}
