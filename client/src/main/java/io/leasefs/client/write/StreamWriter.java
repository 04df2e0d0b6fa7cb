package io.leasefs.client.write;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.client.activity.StreamCounter;
import io.leasefs.client.blocking.Waits;
import io.leasefs.client.buffer.BoundedBufferPool.Loan;
import io.leasefs.client.buffer.StreamBuffers;
import io.leasefs.client.file.FileContext;
import io.leasefs.client.write.append.AsyncAppender;
import io.leasefs.client.write.append.WriteCore;
import io.leasefs.client.write.append.Written;
import io.leasefs.client.write.frame.FileSync;
import io.leasefs.client.write.small.SmallFileClient;
import io.leasefs.common.api.Frame;
import io.leasefs.common.api.HoleChange;
import io.leasefs.common.api.MasterApi.Publication;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.checksum.Checksums;
import io.leasefs.common.checksum.Zeros;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.AppendResult;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.SealedChunk;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Buffers a stream of bytes into frames and keeps several in flight. Thread-safe; calls run one at
 * a time.
 */
public final class StreamWriter implements AutoCloseable {
  private static final int MIN_BUFFER_BYTES = 256;

  /** Chunkservers leave a frame of this many zeros unallocated. */
  private static final int ZERO_FRAME_BYTES = 256 << 10;

  private final AsyncAppender appender;
  private final FileSync fileSync;
  private final StreamCounter counter;
  private final SmallFileClient smallFiles;
  private final UnclosedWriters openWriters;
  private final RecentFiles recent;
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
  private boolean sparse;
  private long written;
  private long acknowledged;
  private long inDoubt;

  /** Set if this belongs to a put, whose commit or abort alone closes the file. */
  private @Nullable FilePath putTarget;

  /** Asks the master whether it has discarded the hidden file of the put. */
  private BooleanSupplier putWasDiscarded = () -> false;

  /** The application has called {@link #close()}. */
  private boolean streamClosed;

  private volatile boolean waiting;

  /** Set while the file is new and none of its bytes has left the buffer. */
  private boolean mayBeSmall;

  private int buffersUnderWay;

  private record UnderWay(CompletableFuture<Written> future, int bytes, boolean endsBuffer) {
    static UnderWay withoutData(CompletableFuture<Written> future) {
      return new UnderWay(future, 0, /* endsBuffer= */ false);
    }
  }

  /**
   * How a buffer is sent.
   *
   * @param mayCut whether it may become several frames
   */
  private record Framing(boolean endsChunk, boolean needsPermit, boolean mayCut) {
    static final Framing WHOLE =
        new Framing(/* endsChunk= */ false, /* needsPermit= */ false, /* mayCut= */ false);

    static Framing ofFullBuffer(boolean needsPermit, boolean mayCut) {
      return new Framing(/* endsChunk= */ false, needsPermit, mayCut);
    }

    static Framing sealing(boolean mayCut) {
      return new Framing(/* endsChunk= */ true, /* needsPermit= */ false, mayCut);
    }
  }

  StreamWriter(
      AsyncAppender appender,
      FileContext context,
      UnclosedWriters openWriters,
      RecentFiles recent,
      boolean sealsAtClose,
      boolean endsSession) {
    this.appender = appender;
    this.status = appender.status();
    this.fileSync = context.fileSync(appender);
    this.counter = new StreamCounter(context.edges().activity(), status.path());
    this.smallFiles = context.smallFiles();
    this.openWriters = openWriters;
    this.recent = recent;
    this.buffers = context.buffers();
    this.maxUnderWay = context.framesInFlight();
    this.sealsAtClose = sealsAtClose;
    this.endsSession = endsSession;
  }

  public FileStatus status() {
    return status;
  }

  void setStatus(FileStatus exact) {
    status = exact;
  }

  public synchronized long written() {
    return written;
  }

  public synchronized long acknowledged() {
    return acknowledged;
  }

  public synchronized long inDoubt() {
    return inDoubt;
  }

  public synchronized void write(int b) {
    room(1).put((byte) b);
    written++;
    counter.wrote(1);
  }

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
      counter.wrote(part);
    }
  }

  public synchronized void write(ByteBuffer bytes) {
    while (bytes.hasRemaining()) {
      ByteBuffer buffer = room(bytes.remaining());
      int part = Math.min(bytes.remaining(), buffer.remaining());
      buffer.put(bytes.slice(bytes.position(), part));
      bytes.position(bytes.position() + part);
      written += part;
      counter.wrote(part);
    }
  }

  public synchronized void writeHole(long bytes) {
    check();
    if (bytes < 0 || status().lengthBytes() > 0) {
      throw reported(
          invalid(status().path() + ": a hole needs a new file and a length of 0 or more"));
    }
    if (bytes < Frame.PIECE) {
      write(Zeros.of((int) bytes));
    } else if (bytes >= Frame.MAX_PAYLOAD) {
      makeHole(new HoleChange.Extend(written + bytes));
      written += bytes;
      acknowledged += bytes;
    } else {
      if (!sparse) {
        makeHole(HoleChange.MARK);
        sparse = true;
      }
      sendZeros(bytes);
    }
  }

  private void makeHole(HoleChange hole) {
    mayBeSmall = false;
    flush();
    try {
      await(appender.makeHole(hole));
    } catch (LeaseFsException failed) {
      failure = failed;
      inDoubt += hole instanceof HoleChange.Extend to ? to.lengthBytes() - written : 0;
      throwFailure();
    }
  }

  private void sendZeros(long bytes) {
    if (current != null) {
      sendWhole(current);
    }
    for (long left = bytes; left > 0; left -= ZERO_FRAME_BYTES) {
      while (buffersUnderWay >= maxUnderWay) {
        settleFirst();
      }
      check();
      int part = (int) Math.min(left, ZERO_FRAME_BYTES);
      written += part;
      sendWhole(Loan.unpooled(Zeros.of(part).position(part)));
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
      send(loan, Framing.ofFullBuffer(loan.equals(unpooled), sealsAtClose));
    }
    while (buffersUnderWay >= maxUnderWay) {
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
    if (mayBeSmall && needed <= SmallFiles.MAX_FILE_BYTES) {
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

  /** What an application flushes may be a record, so it stays one frame. */
  private void sendWhole(Loan loan) {
    send(loan, Framing.WHOLE);
  }

  private void send(Loan loan, Framing framing) {
    mayBeSmall = false;
    current = null;
    ByteBuffer payload = loan.buffer().flip();
    sentSinceFlush += payload.remaining();
    List<ByteBuffer> frames = framing.mayCut() ? appender.cut(payload) : List.of(payload);
    CompletableFuture<Boolean> reusable = CompletableFuture.completedFuture(true);
    for (int i = 0; i < frames.size(); i++) {
      boolean last = i == frames.size() - 1;
      int bytes = frames.get(i).remaining();
      CompletableFuture<Written> frame =
          append(frames.get(i), framing.endsChunk() && last, framing.needsPermit());
      // After a resend or a failure, a transport may still be reading the buffer.
      reusable =
          reusable.thenCombine(
              frame.handle((done, failed) -> failed == null && done.sentOnce()),
              Boolean::logicalAnd);
      underWay.add(
          new UnderWay(
              last ? endLoan(loan, reusable).thenCompose(ended -> frame) : frame, bytes, last));
    }
    buffersUnderWay++;
    while (!underWay.isEmpty() && underWay.peekFirst().future().isDone()) {
      settleFirst();
    }
  }

  /** A loan ends when its frames complete, so that an idle writer holds no acknowledged bytes. */
  private static CompletableFuture<Void> endLoan(Loan loan, CompletableFuture<Boolean> reusable) {
    return reusable.thenAccept(reuse -> {
      if (reuse) {
        loan.release();
      } else {
        loan.discard();
      }
    });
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
    buffersUnderWay -= first.endsBuffer() ? 1 : 0;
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
    long startNanos = counter.now();
    try {
      return Waits.change(future);
    } catch (LeaseFsException failed) {
      boolean discarded =
          failed.code() == ErrorCode.NOT_FOUND && failure == null && putWasDiscarded.getAsBoolean();
      throw discarded ? HiddenSibling.discarded(status().path(), failed) : failed;
    } finally {
      counter.waitedSince(startNanos);
      waiting = false;
    }
  }

  private void check() {
    if (closed || streamClosed) {
      throw reported(invalid(status().path() + ": the writer is closed"));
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

  public synchronized void flush() {
    if (streamClosed) {
      throwFailure();
      return; // Wrappers flush when they close, even if this stream was closed first.
    }
    check();
    if (current != null) {
      sendWhole(current);
    }
    sentSinceFlush = 0;
    while (!underWay.isEmpty()) {
      settleFirst();
    }
    counter.flush();
    throwFailure();
  }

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

  @Override
  public synchronized void close() {
    streamClosed = true;
    if (putTarget == null) {
      close(Optional.empty());
    }
  }

  /** Leaves closing the file to a put. */
  synchronized void stage(FilePath target, BooleanSupplier wasDiscarded) {
    putTarget = target;
    putWasDiscarded = wasDiscarded;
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
  public synchronized FileStatus publish(Publication publication) {
    if (closed) {
      throwFailure();
      if (!publishing) {
        throw invalid("the put was aborted");
      }
    }
    close(Optional.of(publication));
    return closedAs().orElseThrow();
  }

  /** Closes the file of a put under its hidden name. */
  public synchronized FileStatus closeUnpublished() {
    if (closed) {
      throwFailure();
      throw invalid("the put has ended");
    }
    close(Optional.empty());
    return closedAs().orElseThrow();
  }

  /** Whether the rename has been requested. Until then it cannot have happened. */
  public synchronized boolean isPublishing() {
    return publishing;
  }

  private synchronized void close(Optional<Publication> publication) {
    if (!closed) {
      try {
        closeOnce(publication);
      } finally {
        counter.flush();
      }
    }
  }

  private void closeOnce(Optional<Publication> publication) {
    closed = true;
    openWriters.remove(this);
    recent.closed(failure == null ? written : 0);
    if (mayBeSmall
        && failure == null
        && written <= SmallFiles.MAX_FILE_BYTES
        && closeSmall(publication)) {
      return;
    }
    if (failure == null && current != null) {
      send(current, sealsAtClose ? Framing.sealing(status().lengthBytes() == 0) : Framing.WHOLE);
    } else if (failure == null && sealsAtClose && written > 0) {
      underWay.add(UnderWay.withoutData(appender.seal()));
    }
    if (failure == null && !sealsAtClose && written > 0 && appender.syncsOnClose()) {
      underWay.add(UnderWay.withoutData(appender.finish()));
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
  synchronized StreamWriter allowingSmallFile() {
    mayBeSmall = true;
    return this;
  }

  /** Returns false if the file is still open, because the master declined or the attempt failed. */
  private boolean closeSmall(Optional<Publication> publication) {
    if (written == 0 && publication.isEmpty() && !endsSession) {
      deferredClose = smallFiles.closeLater(appender);
      return true;
    }
    ByteBuffer content =
        current == null ? ByteBuffer.allocate(0) : current.buffer().duplicate().flip();
    AtomicBoolean committing = new AtomicBoolean();
    try {
      closedAs =
          await(
                  smallFiles.close(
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

  public synchronized Optional<FileStatus> closedAs() {
    if (closedAs == null && deferredClose != null) {
      closedAs = deferredClose.exceptionally(unanswered -> status()).join();
    }
    return Optional.ofNullable(closedAs);
  }
}
