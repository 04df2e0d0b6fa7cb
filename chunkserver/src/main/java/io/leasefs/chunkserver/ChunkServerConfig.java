package io.leasefs.chunkserver;

import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import java.util.List;
import java.util.Optional;

/**
 * A chunkserver's identity and settings.
 *
 * @param name its name in the cluster
 * @param rack the rack that it is in
 * @param bootId the kernel's boot id
 * @param masters the addresses of the masters; never empty
 * @param forgetNanos how long the results of an ended client session are kept
 * @param acceptsOldImage whether to start from a disk restored from an old image, without its open
 *     replicas
 * @param flightBytes the payload from clients, and that from peers, above which streams apply
 *     backpressure; at twice this, frames are refused
 */
public record ChunkServerConfig(
    ServerId name,
    String rack,
    String bootId,
    List<ServerAddress> masters,
    DiskSettings disks,
    long forgetNanos,
    boolean acceptsOldImage,
    long flightBytes) {
  /**
   * How long the results of an ended client session's writes are kept. By then no client is still
   * retrying them.
   */
  private static final long FORGET_NANOS = 600_000_000_000L;

  private static final long MAX_FLIGHT_BYTES = 40L << 20;

  public ChunkServerConfig {
    masters = List.copyOf(masters);
  }

  /** The default settings. */
  public static ChunkServerConfig of(
      ServerId name, String rack, String bootId, List<ServerAddress> masters) {
    return new ChunkServerConfig(
        name,
        rack,
        bootId,
        masters,
        DiskSettings.DEFAULT,
        FORGET_NANOS,
        /* acceptsOldImage= */ false,
        MAX_FLIGHT_BYTES);
  }

  /** Returns a copy with different scrubber settings. */
  public ChunkServerConfig withScrubbing(long bytesPerSecond, long roundNanos) {
    return withDisks(
        new DiskSettings(
            Optional.of(bytesPerSecond),
            disks.scrubPeriodNanos(),
            roundNanos,
            disks.timeoutSeconds()));
  }

  public ChunkServerConfig withDisks(DiskSettings settings) {
    return new ChunkServerConfig(
        name, rack, bootId, masters, settings, forgetNanos, acceptsOldImage, flightBytes);
  }

  /** Returns a copy that keeps the results of ended sessions for this long. */
  public ChunkServerConfig withResultRetention(long nanos) {
    return new ChunkServerConfig(
        name, rack, bootId, masters, disks, nanos, acceptsOldImage, flightBytes);
  }

  /** Returns a copy that does or does not start from a disk that was restored from an old image. */
  public ChunkServerConfig acceptingOldImage(boolean accepts) {
    return new ChunkServerConfig(
        name, rack, bootId, masters, disks, forgetNanos, accepts, flightBytes);
  }

  /** Returns a copy whose payload in flight fits into a heap of this size. */
  ChunkServerConfig forHeap(long heapBytes) {
    return new ChunkServerConfig(
        name,
        rack,
        bootId,
        masters,
        disks,
        forgetNanos,
        acceptsOldImage,
        Math.min(MAX_FLIGHT_BYTES, heapBytes / 6));
  }

  /** The most bytes queued for one peer. */
  long peerQueueBytes() {
    return 2 * flightBytes + (16 << 20);
  }
}
