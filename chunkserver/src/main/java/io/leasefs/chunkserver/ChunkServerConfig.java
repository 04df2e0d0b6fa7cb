package io.leasefs.chunkserver;

import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import java.util.List;

/**
 * A chunkserver's identity and settings.
 *
 * @param name its name in the cluster
 * @param rack the rack that it is in
 * @param bootId the kernel's boot id
 * @param masters the addresses of the masters; never empty
 * @param scrubBytesPerSecond the rate of background verification; 0 disables it
 * @param scrubRoundNanos the minimum time between the starts of two scrubber rounds
 * @param forgetNanos how long the results of an ended client session are kept
 * @param acceptsOldImage whether to start from a disk restored from an old image, without its open
 *     replicas
 */
public record ChunkServerConfig(
    ServerId name,
    String rack,
    String bootId,
    List<ServerAddress> masters,
    long scrubBytesPerSecond,
    long scrubRoundNanos,
    long forgetNanos,
    boolean acceptsOldImage) {
  /**
   * How long the results of an ended client session's writes are kept. By then no client is still
   * retrying them.
   */
  private static final long FORGET_NANOS = 600_000_000_000L;

  public ChunkServerConfig {
    masters = List.copyOf(masters);
  }

  /** The default settings. */
  public static ChunkServerConfig of(
      ServerId name, String rack, String bootId, List<ServerAddress> masters) {
    return new ChunkServerConfig(
        name, rack, bootId, masters, 4L << 20, 3_600_000_000_000L, FORGET_NANOS, false);
  }

  /** Returns a copy with different scrubber settings. */
  public ChunkServerConfig withScrubbing(long bytesPerSecond, long roundNanos) {
    return new ChunkServerConfig(
        name, rack, bootId, masters, bytesPerSecond, roundNanos, forgetNanos, acceptsOldImage);
  }

  /** Returns a copy that keeps the results of ended sessions for this long. */
  public ChunkServerConfig withResultRetention(long nanos) {
    return new ChunkServerConfig(
        name, rack, bootId, masters, scrubBytesPerSecond, scrubRoundNanos, nanos, acceptsOldImage);
  }

  /** Returns a copy that does or does not start from a disk that was restored from an old image. */
  public ChunkServerConfig acceptingOldImage(boolean accepts) {
    return new ChunkServerConfig(
        name, rack, bootId, masters, scrubBytesPerSecond, scrubRoundNanos, forgetNanos, accepts);
  }
}
