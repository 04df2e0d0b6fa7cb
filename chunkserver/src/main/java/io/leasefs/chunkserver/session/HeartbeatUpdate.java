package io.leasefs.chunkserver.session;

import io.leasefs.common.api.Heartbeat.FailedMember;
import io.leasefs.common.api.Heartbeat.LeaseName;
import io.leasefs.common.api.Heartbeat.ReplicaReport;
import io.leasefs.common.api.Heartbeat.SealAnswer;
import io.leasefs.common.api.Heartbeat.VerifyAnswer;
import io.leasefs.common.api.Heartbeat.VersionStarted;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ReplicaId;

/**
 * An update for the master. Every heartbeat repeats it until one that carried it is answered. A
 * newer update about the same subject replaces an older one.
 */
public sealed interface HeartbeatUpdate {
  /** A lease was released: nothing is pending, and nothing more will be acknowledged under it. */
  record Released(LeaseName lease) implements HeartbeatUpdate {}

  /**
   * The answer to a seal command: the replica has durably promised to reject older versions, and
   * describes its log.
   */
  record Sealed(SealAnswer answer) implements HeartbeatUpdate {}

  /** A replica has durably stored the record that starts a version. */
  record Started(VersionStarted started) implements HeartbeatUpdate {}

  /** The primary reports a failed member. */
  record Failed(FailedMember failed) implements HeartbeatUpdate {}

  /**
   * A replica was created by a chunk's first mutation, its lease grant, or a seal command. This is
   * not urgent, because the master's log already lists the replica. But a late creation may come
   * after the log has dropped it, and the master can only delete replicas that it knows about.
   */
  record Created(ReplicaReport report) implements HeartbeatUpdate {}

  /** A replica was added or changed its state, or a learner made progress. */
  record Changed(ReplicaReport report) implements HeartbeatUpdate {}

  /** The answer to a verify command. */
  record Verified(VerifyAnswer answer) implements HeartbeatUpdate {}

  /** A replica was deleted. */
  record Gone(ChunkHandle chunk, ReplicaId replica) implements HeartbeatUpdate {}
}
