package io.leasefs.client;

import io.leasefs.client.activity.ActivityMeter;
import io.leasefs.client.blocking.IoExceptions;
import io.leasefs.client.blocking.Waits;
import io.leasefs.client.edge.Futures;
import io.leasefs.client.write.UnclosedWriters;
import io.leasefs.client.write.overwrite.AsyncEditor;
import io.leasefs.common.api.Frame;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.AppendResult;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.SeekableByteChannel;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;

/**
 * Reads, overwrites, extends and truncates a file. Any number of channels and appenders may have
 * the same file open.
 *
 * <p>No data is buffered or cached: a write is replicated when it returns, and a read sees every
 * change that finished before it began. A write of up to 1 MiB within one chunk is atomic; other
 * writes are a series of such parts, in ascending order. A write that starts past the end fails;
 * {@link LeaseFs#extend} adds a hole.
 *
 * <p>Thread-safe; changes run one at a time. The cause of an {@link IOException} is a {@link
 * LeaseFsException} with the error code. Interrupting a change closes the channel.
 */
public final class LeaseFsChannel implements SeekableByteChannel {
  private final AsyncEditor editor;
  private final FileReader reader;
  private final UnclosedWriters openWriters;
  private final ActivityMeter meter;
  private final Runnable onChange;
  private final AtomicBoolean closed = new AtomicBoolean();
  private long position;
  private Optional<AppendResult> lastWrite = Optional.empty();

  LeaseFsChannel(
      AsyncEditor editor,
      FileReader reader,
      UnclosedWriters openWriters,
      ActivityMeter meter,
      Runnable onChange) {
    this.meter = meter;
    this.editor = editor;
    this.reader = reader;
    this.openWriters = openWriters;
    this.onChange = onChange;
  }

  @Override
  public synchronized int read(ByteBuffer target) throws IOException {
    int start = target.position();
    try {
      return read(target, position);
    } finally {
      position += target.position() - start;
    }
  }

  /**
   * Reads at an offset without moving the channel's position. Returns -1 at the end of the file.
   */
  public int read(ByteBuffer target, long offset) throws IOException {
    return checked(() -> reader.read(offset, target));
  }

  @Override
  public synchronized int write(ByteBuffer source) throws IOException {
    int start = source.position();
    try {
      return write(source, position);
    } finally {
      position += source.position() - start;
    }
  }

  /**
   * Writes all remaining bytes at an offset without moving the channel's position. After a failure,
   * the buffer's position marks the end of what was acknowledged; after OUTCOME_UNKNOWN or FENCED,
   * the next part may have been written too.
   */
  public synchronized int write(ByteBuffer source, long offset) throws IOException {
    requireNotNegative(offset);
    return checked(() -> {
      int written = 0;
      while (source.hasRemaining()) {
        // A frame can outlive this call, so it must not share the caller's memory.
        byte[] copy = new byte[Math.min(source.remaining(), Frame.MAX_PAYLOAD)];
        source.get(source.position(), copy);
        long startNanos = meter.beginCall();
        AsyncEditor.Part part = await(editor.write(offset + written, ByteBuffer.wrap(copy)));
        meter.endCall(startNanos, editor.path().text(), 0, part.bytes());
        lastWrite = part.place();
        source.position(source.position() + part.bytes());
        written += part.bytes();
      }
      return written;
    });
  }

  /**
   * Waits until the replicas have fsynced everything that this channel has written. The bytes then
   * survive a power failure of the whole cluster, whatever the file's durability.
   */
  public synchronized void sync() throws IOException {
    checked(() -> await(editor.sync().thenApply(done -> true)));
  }

  /**
   * Returns where the primary ordered the last part that this channel wrote. Of two overlapping
   * writes, the one with the larger serial wins. Empty before the first write, and possibly if a
   * concurrent truncate removed that part.
   */
  public synchronized Optional<AppendResult> lastWrite() {
    return lastWrite;
  }

  @Override
  public synchronized long position() throws IOException {
    return checked(() -> position);
  }

  @Override
  public synchronized LeaseFsChannel position(long newPosition) throws IOException {
    requireNotNegative(newPosition);
    position = checked(() -> newPosition);
    return this;
  }

  @Override
  public long size() throws IOException {
    return checked(reader::length);
  }

  /** Shortens the file atomically. A file that is not longer than {@code size} is left as it is. */
  @Override
  public synchronized LeaseFsChannel truncate(long size) throws IOException {
    requireNotNegative(size);
    if (size < size()) {
      try {
        truncateUnchecked(size);
      } catch (LeaseFsException failure) {
        // INVALID_ARGUMENT: another client has just made the file shorter still.
        if (failure.code() != ErrorCode.INVALID_ARGUMENT) {
          throw IoExceptions.of(failure);
        }
      }
    }
    position = Math.min(position, size);
    return this;
  }

  void truncateUnchecked(long size) {
    await(editor.truncate(size));
  }

  @Override
  public boolean isOpen() {
    return !closed.get();
  }

  @Override
  public void close() throws IOException {
    IoExceptions.run(this::closeUnchecked);
  }

  synchronized void closeUnchecked() {
    Waits.change(beginClose());
  }

  private CompletableFuture<Void> beginClose() {
    if (closed.getAndSet(true)) {
      return CompletableFuture.completedFuture(null);
    }
    openWriters.remove(this);
    reader.close();
    CompletableFuture<Void> synced = editor.finish();
    return CompletableFuture.allOf(
        synced, synced.exceptionally(failure -> null).thenCompose(over -> editor.close()));
  }

  private <T> T await(CompletableFuture<T> change) {
    try {
      return Waits.change(change);
    } finally {
      onChange.run();
      if (!change.isDone()) {
        // The interrupted change is still running and could overtake a later one.
        Futures.ignore(beginClose());
      }
    }
  }

  private <T> T checked(Supplier<T> call) throws IOException {
    if (closed.get()) {
      throw new ClosedChannelException();
    }
    return IoExceptions.call(call);
  }

  private static void requireNotNegative(long value) {
    if (value < 0) {
      throw new IllegalArgumentException("negative position or size: " + value);
    }
  }
}
