package io.leasefs.master.gc;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ReplicaId;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.log.Operation.AddStripe;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.chunk.Stripe;
import java.util.List;

/** Stored data that a component of the master wants to give up, with the reason. */
public sealed interface Removal {
  RemovalReason reason();

  ChunkHandle chunk();

  /** A member, learner or orphan of a chunk that is in the log. */
  record OfReplica(RemovalReason reason, ChunkEntry entry, ServerId server, ReplicaId replica)
      implements Removal {
    public OfReplica(RemovalReason reason, ChunkEntry entry, Member member) {
      this(reason, entry, member.server(), member.replica());
    }

    @Override
    public ChunkHandle chunk() {
      return entry.handle();
    }
  }

  /** A replica of a chunk that is not in the log. */
  record OfUnknownChunk(RemovalReason reason, ChunkHandle chunk, ServerId server)
      implements Removal {}

  /** All replicas of a new stripe's data chunks, except those that the stripe keeps. */
  record ForStripe(List<AddStripe.Replica> kept) implements Removal {
    @Override
    public RemovalReason reason() {
      return RemovalReason.ENCODED;
    }

    @Override
    public ChunkHandle chunk() {
      return kept.getFirst().chunk();
    }
  }

  /** The parity of a stripe, and those of its data chunks that no file has. */
  record OfStripe(RemovalReason reason, Stripe stripe) implements Removal {
    @Override
    public ChunkHandle chunk() {
      return stripe.id();
    }
  }
}
