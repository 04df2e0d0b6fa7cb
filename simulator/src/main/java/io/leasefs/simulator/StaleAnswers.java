package io.leasefs.simulator;

import io.leasefs.common.api.PeerMessage;
import io.leasefs.common.model.ChunkHandle;
import java.util.HashMap;
import java.util.Map;

/**
 * A fault of one way between two peers: now and then the answer to a reader's question is lost, and
 * the answer to the question before it comes once more, as it does where that was asked twice.
 */
final class StaleAnswers {
  private static final int ONE_IN = 4;

  private final Wires wires;
  private final Map<ChunkHandle, PeerMessage.CommittedAnswer> last = new HashMap<>();

  StaleAnswers(Wires wires) {
    this.wires = wires;
  }

  /** What arrives for this message; a question that is repeated gets its own answer. */
  PeerMessage arriving(PeerMessage message) {
    if (!(message instanceof PeerMessage.CommittedAnswer answer) || !wires.doubles()) {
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
