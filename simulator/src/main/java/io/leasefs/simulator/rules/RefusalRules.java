package io.leasefs.simulator.rules;

import io.leasefs.chunkserver.replica.ReplicaCore;
import io.leasefs.chunkserver.replica.ReplicaImage;
import io.leasefs.chunkserver.replica.ReplicaImage.Snapshot;
import io.leasefs.common.api.ChunkApi.NamedAnswer;
import io.leasefs.common.api.Frame;
import io.leasefs.common.api.FrameAnswer;
import io.leasefs.common.api.MutationKind;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.SessionId;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.Exemption;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Checks that a NOT_APPLIED answer is based on committed state when it is sent (protocol section
 * 5). This needs its own check, because a premature answer nearly always becomes true soon after.
 */
final class RefusalRules {
  record FrameId(ChunkHandle chunk, long session, long sequence) {}

  private final EventLoop loop;

  /** The sequence number that each ABORT targets, by the ABORT's own frame id. */
  private final Map<FrameId, Long> aborted = new HashMap<>();

  RefusalRules(EventLoop loop) {
    this.loop = loop;
  }

  /** Called when a frame arrives at a chunkserver. */
  void arrives(Frame frame) {
    if (frame.kind() == MutationKind.ABORT) {
      aborted.put(
          new FrameId(frame.chunk(), frame.session().value(), frame.sequence()), frame.offset());
    }
  }

  /** Called when a replica sends an answer. */
  void leaves(@Nullable ReplicaCore teller, NamedAnswer answer) {
    if (teller == null || !(answer.answer() instanceof FrameAnswer.NotApplied)) {
      return;
    }
    FrameId name = new FrameId(answer.chunk(), answer.session(), answer.sequence());
    long sequence = aborted.getOrDefault(name, answer.sequence());
    Snapshot committed = teller.snapshot();
    // While a task was paused, its chunk may have been reopened or its replica replaced.
    if (!isDecided(committed, new SessionId(answer.session()), sequence)
        && !loop.exempts(Exemption.I9_PAUSED, loop.hasBeenStopped())) {
      loop.violated(
          "I9", teller.self() + " says " + answer + ", and has committed only " + committed);
    }
  }

  /** The commit that decides a sequence may also raise the floor over it, or forget its session. */
  private static boolean isDecided(Snapshot committed, SessionId session, long sequence) {
    if (committed.seal().isPresent()
        || committed.deadSessions().contains(session)
        || (session.value() < committed.forgottenBelow()
            && !committed.forgottenExceptions().contains(session))) {
      return true;
    }
    for (ReplicaImage.Row row : committed.rows()) {
      if (row.session().equals(session)) {
        return sequence < row.floor()
            || row.results().stream().anyMatch(one -> one.sequence() == sequence && !one.applied());
      }
    }
    return false;
  }
}
