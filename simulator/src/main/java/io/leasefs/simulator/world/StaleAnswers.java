package io.leasefs.simulator.world;

import io.leasefs.common.api.PeerMessage;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.simulator.runtime.SimulatedNetwork;
import java.util.HashMap;
import java.util.Map;

/**
 * A fault in one direction between two peers. It occasionally replaces the answer to a query for
 * the committed length with the previous query's answer, as if one were lost and the other
 * duplicated.
 */
final class StaleAnswers {
  private static final int ONE_IN = 4;

  private final SimulatedNetwork network;
  private final Map<ChunkHandle, PeerMessage.CommittedAnswer> last = new HashMap<>();

  StaleAnswers(SimulatedNetwork network) {
    this.network = network;
  }

  /** Returns the message to deliver in place of this one. A repeated query gets its own answer. */
  PeerMessage arriving(PeerMessage message) {
    if (!(message instanceof PeerMessage.CommittedAnswer answer) || !network.doubles()) {
      return message;
    }
    PeerMessage.CommittedAnswer before = last.put(answer.chunk(), answer);
    return before != null
            && before.queryNumber() < answer.queryNumber()
            && before.queryNumber() % ONE_IN == 1
        ? before
        : answer;
  }
}
