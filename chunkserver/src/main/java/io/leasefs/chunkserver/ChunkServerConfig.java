package io.leasefs.chunkserver;

import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import java.util.List;

/**
 * A chunkserver's identity and limits.
 *
 * @param name its name in the cluster
 * @param rack the rack that it is in
 * @param bootId the kernel's boot id
 * @param masters the addresses of the masters; never empty
 * @param flightBytes payload in flight above which streams apply backpressure; at twice this,
 *     frames are refused
 * @param peerQueueBytes the maximum number of bytes queued for one peer
 * @param readThreads the maximum number of concurrent disk reads
 * @param openReads the maximum number of reads in progress
 * @param copies the maximum number of large chunks copied to this server at once
 * @param copyBytesPerSecond the rate limit of each copy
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
    long flightBytes,
    long peerQueueBytes,
    int readThreads,
    int openReads,
    int copies,
    long copyBytesPerSecond,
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

  /** The default limits, which fit in 256 MiB of heap and 256 MiB of direct memory. */
  public static ChunkServerConfig of(
      ServerId name, String rack, String bootId, List<ServerAddress> masters) {
    return new ChunkServerConfig(
        name,
        rack,
        bootId,
        masters,
        40L << 20,
        96L << 20,
        32,
        1_024,
        2,
        64L << 20,
        4L << 20,
        3_600_000_000_000L,
        FORGET_NANOS,
        false);
  }

  /** Returns a copy with different scrubber settings. */
  public ChunkServerConfig withScrubbing(long bytesPerSecond, long roundNanos) {
    return new ChunkServerConfig(
        name,
        rack,
        bootId,
        masters,
        flightBytes,
        peerQueueBytes,
        readThreads,
        openReads,
        copies,
        copyBytesPerSecond,
        bytesPerSecond,
        roundNanos,
        forgetNanos,
        acceptsOldImage);
  }

  /** Returns a copy that keeps the results of ended sessions for this long. */
  public ChunkServerConfig withResultRetention(long nanos) {
    return new ChunkServerConfig(
        name,
        rack,
        bootId,
        masters,
        flightBytes,
        peerQueueBytes,
        readThreads,
        openReads,
        copies,
        copyBytesPerSecond,
        scrubBytesPerSecond,
        scrubRoundNanos,
        nanos,
        acceptsOldImage);
  }

  /** Returns a copy that does or does not start from a disk that was restored from an old image. */
  public ChunkServerConfig acceptingOldImage(boolean accepts) {
    return new ChunkServerConfig(
        name,
        rack,
        bootId,
        masters,
        flightBytes,
        peerQueueBytes,
        readThreads,
        openReads,
        copies,
        copyBytesPerSecond,
        scrubBytesPerSecond,
        scrubRoundNanos,
        forgetNanos,
        accepts);
  }
}
