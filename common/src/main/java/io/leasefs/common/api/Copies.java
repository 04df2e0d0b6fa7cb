package io.leasefs.common.api;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.common.model.ChunkHandle;
import java.util.List;

/** The messages that control copies: repair, draining, rebalancing and erasure coding. */
public final class Copies {
  private Copies() {}

  /** How a copy shares links and disks with clients. */
  public enum Priority {
    /** Not limited: a writer waits for it, or one more failure would lose data. */
    URGENT,
    /** Keeps to the {@link Rate}. */
    NORMAL,
    /** Also pauses between its steps, because one of its servers has clients. */
    LOW
  }

  /**
   * The limit on what each chunkserver writes for copies that are not urgent.
   *
   * @param overridden whether an operator has replaced the master's setting
   * @param term the term of the last change, or 0
   * @param number orders the changes of one term
   */
  public record Rate(long bytesPerSecond, boolean overridden, long term, long number) {
    public static final Rate DEFAULT = configured(128 << 20);

    public Rate {
      if (bytesPerSecond < 1024) {
        throw invalid(
            "the copy rate must be at least 1KiB per second, not " + bytesPerSecond + " bytes");
      }
    }

    /** The rate of a master's setting. */
    public static Rate configured(long bytesPerSecond) {
      return new Rate(bytesPerSecond, false, 0, 0);
    }

    public boolean isNewerThan(Rate other) {
      return term != other.term ? term > other.term : number > other.number;
    }
  }

  /**
   * What a heartbeat says about copies and the traffic that they compete with.
   *
   * @param progressing the chunks whose copy or block repair advances or waits for its turn
   * @param servesClients whether clients have read or written in the last seconds
   * @param rate the newest that the server has received, from which a new leader learns it
   */
  public record Report(
      List<ChunkHandle> progressing, boolean servesClients, Rate rate, List<PeerRate> peerRates) {
    /** A report of no copies, at the default rate. */
    public static final Report NONE = new Report(List.of(), false, Rate.DEFAULT, List.of());
  }
}
