package io.leasefs.chunkserver.copy;

import io.leasefs.common.api.ChunkApi.CopyPart;
import io.leasefs.common.api.ChunkApi.Sink;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/** Writes the parts of one pull on the chunk's executor, with backpressure from the disk. */
final class PartReceiver implements Sink<CopyPart> {
  private static final long MAX_WAITING_BYTES = 4L << 20;

  private final CopyTarget target;
  private final Executor executor;
  private final LongConsumer onLength;
  private final ByteArrayOutputStream image = new ByteArrayOutputStream();
  private final AtomicLong waitingBytes = new AtomicLong();
  private final AtomicLong bytes = new AtomicLong();
  private volatile @Nullable Exception broken;
  private volatile boolean closed;
  private volatile Runnable listener = () -> {};

  PartReceiver(CopyTarget target, Executor executor, LongConsumer onLength) {
    this.target = target;
    this.executor = executor;
    this.onLength = onLength;
  }

  @Override
  public void accept(CopyPart part) {
    ByteBuffer payload = ByteBuffer.allocate(part.payload().remaining());
    payload.put(part.payload().duplicate()).flip();
    waitingBytes.addAndGet(payload.remaining());
    executor.execute(() -> {
      try {
        take(part, payload);
        onLength.accept(target.length());
      } catch (IOException | RuntimeException e) {
        broken = e;
      }
      waitingBytes.addAndGet(-payload.remaining());
      listener.run();
    });
  }

  private void take(CopyPart part, ByteBuffer payload) throws IOException {
    if (!isOpen()) {
      return;
    }
    if (part.image()) {
      byte[] piece = new byte[payload.remaining()];
      payload.duplicate().get(piece);
      image.writeBytes(piece);
    } else if (!payload.hasRemaining()) {
      target.writeOmitted(part.offset(), part.checksums());
    } else {
      target.write(part.offset(), part.checksums(), payload);
      bytes.addAndGet(payload.remaining());
    }
  }

  @Override
  public boolean isReady() {
    return waitingBytes.get() <= MAX_WAITING_BYTES;
  }

  @Override
  public boolean isOpen() {
    return broken == null && !closed;
  }

  /** Drops the parts that still arrive after the pull has failed. */
  void close() {
    closed = true;
  }

  @Override
  public void onReady(Runnable task) {
    listener = task;
  }

  long bytes() {
    return bytes.get();
  }

  ByteBuffer image() {
    return ByteBuffer.wrap(image.toByteArray());
  }

  void throwIfBroken() throws IOException {
    Exception failure = broken;
    if (failure instanceof IOException e) {
      throw e;
    }
    if (failure instanceof RuntimeException e) {
      throw e;
    }
  }
}
