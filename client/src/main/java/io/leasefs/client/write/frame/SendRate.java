package io.leasefs.client.write.frame;

import io.leasefs.common.api.Frame;
import io.leasefs.common.checksum.Zeros;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * Measures a client's acknowledged bytes per second while it has any in flight. Thread-safe, with
 * no clock.
 */
public final class SendRate {
  private static final double HORIZON_NANOS = 250e6;

  /** Each member of a chain forwards a frame only when it is complete, which adds this delay. */
  private static final double FRAME_SECONDS = 0.01;

  /** A frame of this share of its chunk, and of the stream so far, delays neither noticeably. */
  private static final int FRAMES_PER_CHUNK = 64;

  private static final int FRAMES_PER_STREAM = 8;

  private final int minFrameBytes;
  private final int maxFrameBytes;
  private int inFlight;
  private long measuredAt;
  private double recentBytes;
  private double recentNanos;

  public SendRate() {
    this(Frame.PIECE, Frame.MAX_PAYLOAD);
  }

  /** Both limits are powers of two. */
  public SendRate(int minFrameBytes, int maxFrameBytes) {
    this.minFrameBytes = minFrameBytes;
    this.maxFrameBytes = maxFrameBytes;
  }

  public synchronized void sent(long now) {
    if (inFlight++ == 0) {
      measuredAt = now;
    }
  }

  /** Ends one {@link #sent}. After a failure, {@code bytes} is 0 and the time does not count. */
  public synchronized void answered(int bytes, long now) {
    inFlight--;
    long elapsed = bytes == 0 ? 0 : Math.max(0, now - measuredAt);
    double weight = StrictMath.exp(-elapsed / HORIZON_NANOS);
    recentBytes = recentBytes * weight + bytes;
    recentNanos = recentNanos * weight + elapsed;
    measuredAt = now;
  }

  /** Infinite before the first measurement. */
  public synchronized double bytesPerSecond() {
    return recentNanos == 0 ? Double.POSITIVE_INFINITY : recentBytes * 1e9 / recentNanos;
  }

  /**
   * Cuts a part of a stream into at least one frame, of a size that suits the rate.
   *
   * @param streamBytes the length of the stream before this part
   */
  public List<ByteBuffer> cut(ByteBuffer part, long streamBytes, long chunkBytes) {
    double negligible =
        Math.min((double) streamBytes / FRAMES_PER_STREAM, (double) chunkBytes / FRAMES_PER_CHUNK);
    int wanted =
        (int) Math.min(maxFrameBytes, Math.max(negligible, bytesPerSecond() * FRAME_SECONDS));
    int size = Integer.highestOneBit(Math.max(minFrameBytes, wanted));
    // Chunkservers would take small frames of zeros for padding, and allocate no space for them.
    if (part.remaining() <= size || Zeros.areAll(part)) {
      return List.of(part);
    }
    List<ByteBuffer> frames = new ArrayList<>();
    for (int at = part.position(); at < part.limit(); at += size) {
      frames.add(part.slice(at, Math.min(size, part.limit() - at)));
    }
    return Collections.unmodifiableList(frames);
  }
}
