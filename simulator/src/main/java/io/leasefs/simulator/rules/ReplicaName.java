package io.leasefs.simulator.rules;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ReplicaId;
import io.leasefs.common.model.ServerId;

/** One replica of a chunk on a server. */
record ReplicaName(ServerId server, ChunkHandle chunk, ReplicaId replica) {
  static ReplicaName of(Member member, ChunkHandle chunk) {
    return new ReplicaName(member.server(), chunk, member.replica());
  }
}
