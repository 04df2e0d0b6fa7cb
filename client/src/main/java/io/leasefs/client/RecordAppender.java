package io.leasefs.client;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.client.activity.ActivityMeter;
import io.leasefs.client.blocking.Callbacks;
import io.leasefs.client.blocking.Waits;
import io.leasefs.client.buffer.AppendPermits;
import io.leasefs.client.edge.Futures;
import io.leasefs.client.write.UnclosedWriters;
import io.leasefs.client.write.append.AsyncAppender;
import io.leasefs.client.write.append.Written;
import io.leasefs.common.api.Frame;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.AppendResult;
import io.leasefs.common.model.FileStatus;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Phaser;
import java.util.function.Consumer;

/**
 * Appends records to a file that many clients may append to at once. Each record is written exactly
 * once, contiguously and within one chunk, at an offset the cluster chooses.
 *
 * <p>Thread-safe; the records of one thread keep their order. An append that times out or is
 * interrupted fails with TIMED_OUT if the record is not in the file and with OUTCOME_UNKNOWN if it
 * may be. Other failures, such as FENCED, describe the last attempt only: an earlier one may have
 * been applied.
 */
public final class RecordAppender implements AutoCloseable {
  /** The maximum size of a record: 1 MiB. */
  public static final int MAX_RECORD_BYTES = Frame.MAX_PAYLOAD;

  private final AsyncAppender appender;
  private final Callbacks callbacks;
  private final UnclosedWriters openWriters;
  private final ActivityMeter meter;
  private final boolean endsSession;
  private final AppendPermits permits;
  private final Phaser underWay = new Phaser(1);
  private final Set<CompletableFuture<AppendResult>> undelivered = ConcurrentHashMap.newKeySet();
  private boolean closed;

  RecordAppender(
      AsyncAppender appender,
      Callbacks callbacks,
      UnclosedWriters openWriters,
      ActivityMeter meter,
      long maxBytesUnderWay,
      boolean endsSession) {
    this.appender = appender;
    this.callbacks = callbacks;
    this.openWriters = openWriters;
    this.meter = meter;
    this.endsSession = endsSession;
    this.permits = new AppendPermits(maxBytesUnderWay);
  }

  /** Returns the file's status at the time it was opened. */
  public FileStatus status() {
    return appender.status();
  }

  /**
   * Appends the buffer's remaining bytes as one record and returns its location. The buffer's
   * position does not change.
   */
  public AppendResult append(ByteBuffer record) {
    return Waits.change(submit(record, Runnable::run));
  }

  /** Appends the array as one record and returns its location. */
  public AppendResult append(byte[] record) {
    return append(ByteBuffer.wrap(record));
  }

  /**
   * Starts an append. Blocks only while 4,096 records or twice the write window are in flight. The
   * future completes on the client's callback thread; cancelling it does not withdraw the record.
   *
   * @param record copied before this method returns; its position does not change
   */
  public CompletableFuture<AppendResult> appendAsync(ByteBuffer record) {
    return submit(record, callbacks);
  }

  /** Starts an append, like {@link #appendAsync(ByteBuffer)}. */
  public CompletableFuture<AppendResult> appendAsync(byte[] record) {
    return appendAsync(ByteBuffer.wrap(record));
  }

  @SuppressWarnings("UndefinedEquals") // Futures are tracked by identity.
  private CompletableFuture<AppendResult> submit(ByteBuffer record, Executor completer) {
    int length = record.remaining();
    if (length > MAX_RECORD_BYTES) {
      throw new LeaseFsException(
          ErrorCode.RECORD_TOO_LARGE,
          status().path() + ": a record of " + length + " bytes; at most " + MAX_RECORD_BYTES,
          "split it, or write a file");
    }
    ByteBuffer copy = ByteBuffer.allocate(length).put(record.duplicate()).flip();
    try {
      permits.acquire(length);
    } catch (InterruptedException cause) {
      throw Waits.interrupted(ErrorCode.TIMED_OUT, cause);
    }
    CompletableFuture<AppendResult> result = new CompletableFuture<>();
    long startNanos = meter.beginCall();
    CompletableFuture<Written> written;
    synchronized (this) {
      if (closed) {
        permits.release(length);
        throw invalid(status().path() + ": the appender is closed");
      }
      underWay.register();
      undelivered.add(result);
      written = appender.append(copy);
    }
    Consumer<Runnable> deliver =
        completion -> {
          underWay.arriveAndDeregister();
          completer.execute(() -> {
            permits.release(length);
            completion.run();
            undelivered.remove(result);
          });
        };
    Futures.onDone(
        written,
        done -> {
          meter.endCall(startNanos, status().path().text(), 0, length);
          deliver.accept(() -> result.complete(done.result().orElseThrow()));
        },
        failure -> deliver.accept(() -> result.completeExceptionally(failure)));
    return result;
  }

  /**
   * Waits until every append's future is complete, then closes the file. Closing again has no
   * effect. If interrupted, it abandons pending records and fails with OUTCOME_UNKNOWN.
   */
  @Override
  public void close() {
    synchronized (this) {
      if (closed) {
        return;
      }
      closed = true;
    }
    openWriters.remove(this);
    try {
      int unused = underWay.awaitAdvanceInterruptibly(underWay.arrive());
      for (CompletableFuture<AppendResult> result : undelivered) {
        awaitDelivery(result);
      }
    } catch (InterruptedException cause) {
      Futures.ignore(appender.close(Optional.empty(), endsSession));
      throw Waits.interrupted(ErrorCode.OUTCOME_UNKNOWN, cause);
    }
    FileStatus ignored = Waits.change(appender.close(Optional.empty(), endsSession));
  }

  private static void awaitDelivery(CompletableFuture<?> result) throws InterruptedException {
    try {
      result.get();
    } catch (ExecutionException | CancellationException reported) {
      // The record's own future reports it.
    }
  }
}
