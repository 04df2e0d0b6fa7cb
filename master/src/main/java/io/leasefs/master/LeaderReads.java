package io.leasefs.master;

import io.leasefs.master.replicated.ReplicatedState;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.chunk.Stripe;
import io.leasefs.master.state.inode.FileEntry;
import io.leasefs.master.term.StateReads;
import java.util.Optional;
import java.util.function.Function;

/**
 * The replicated state as a master's components read it.
 *
 * @param singleReplicaGoal how many replicas to keep for a file that asks for one. It is above one
 *     in a cluster that has grown from one chunkserver, whose files could not ask for more. A
 *     member of a stripe still has one.
 */
record LeaderReads(ReplicatedState state, int singleReplicaGoal) implements StateReads {
  @Override
  public <T> T read(Function<StateView, T> reads) {
    return state.read(reads);
  }

  @Override
  public Optional<FileEntry> file(ChunkEntry entry) {
    Optional<FileEntry> keeper = StateReads.super.file(entry);
    if (singleReplicaGoal == 1) {
      return keeper;
    }
    boolean replicated = stripe(entry.handle()).map(Stripe::dissolving).orElse(true);
    return keeper.map(file ->
        replicated && file.replication() == 1 ? file.withReplication(singleReplicaGoal) : file);
  }
}
