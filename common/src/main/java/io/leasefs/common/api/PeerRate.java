package io.leasefs.common.api;

import io.leasefs.common.model.ServerId;

/**
 * How fast a peer has stored the mutations that a chunkserver forwarded to it in one period.
 *
 * @param bytesPerSecond over the whole period
 * @param busyPermille the part of the period in which it had unacknowledged mutations
 */
public record PeerRate(ServerId peer, long bytesPerSecond, int busyPermille) {
  /** The time for a smaller mutation shows a latency, not a rate. */
  public static boolean isMeasured(Mutation mutation) {
    return mutation.payloadBytes() >= Frame.PIECE;
  }
}
