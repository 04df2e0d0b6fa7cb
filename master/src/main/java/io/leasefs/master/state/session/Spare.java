package io.leasefs.master.state.session;

import static com.google.common.base.Preconditions.checkArgument;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.SessionId;
import io.leasefs.master.log.Operation.Placement;
import io.leasefs.master.state.chunk.ChunkEntry;
import java.util.List;

/**
 * A chunk that a stream writes to before it is added to the stream's file (protocol, section 5).
 *
 * @param chunk the record that it will have in the file, at version 1 and with a lease
 * @param predecessor the only chunk that it may follow
 * @param fenceFloor the file's fencing token when the spare was allocated
 */
public record Spare(
    ChunkEntry chunk,
    SessionId writer,
    ChunkHandle predecessor,
    long fenceFloor,
    List<Placement> placements) {
  public Spare {
    checkArgument(chunk.lease().isPresent(), "spare %s has no lease", chunk.handle());
    placements = List.copyOf(placements);
  }

  public ChunkEntry.Lease lease() {
    return chunk.lease().orElseThrow();
  }

  public Spare withChunk(ChunkEntry changed) {
    return new Spare(changed, writer, predecessor, fenceFloor, placements);
  }
}
