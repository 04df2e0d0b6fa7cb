package io.leasefs.chunkserver.pipeline;

import io.leasefs.common.api.PeerMessage;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ServerId;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Assigns each message to one of the streams to a peer, and counts the bytes that wait for them.
 *
 * <p>Control messages have a lane of their own, so they never queue behind data, and so have the
 * records of recoveries. A forwarded mutation's lane is the number of members that have yet to
 * receive it. A server stops reading lane n while too much waits for its own lanes n - 1. Lane 1
 * depends only on the disk, so this back-pressure cannot deadlock, however the chains overlap.
 * Thread-safe.
 */
final class Lanes {
  static final int CONTROL = 0;
  static final int RECOVERY = -1;

  private final long limitBytes;
  private final Map<Integer, FlightBudget> queued = new ConcurrentHashMap<>();

  Lanes(long limitBytes) {
    this.limitBytes = limitBytes;
  }

  static int of(PeerMessage message, ServerId receiver) {
    if (message instanceof PeerMessage.Recovery recovery) {
      // The version start is all that a target without a gap needs.
      return recovery.mutation().version() == recovery.version() ? CONTROL : RECOVERY;
    }
    if (!(message instanceof PeerMessage.Forward forward)) {
      return CONTROL;
    }
    List<Member> chain = forward.chain();
    int lane = 1;
    while (lane < chain.size() && !chain.get(chain.size() - lane).server().equals(receiver)) {
      lane++;
    }
    return lane;
  }

  /** The bytes that wait for this lane, to all peers. */
  FlightBudget queued(int lane) {
    return queued.computeIfAbsent(lane, _ -> new FlightBudget(limitBytes));
  }
}
