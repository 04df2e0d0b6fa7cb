package io.leasefs.chunkserver.store.chunk;

import io.leasefs.chunkserver.pack.PackRecord;
import io.leasefs.chunkserver.replica.ReplicaImage;
import io.leasefs.chunkserver.replica.ReplicaImage.SealPoint;
import io.leasefs.chunkserver.replica.ReplicaImage.Snapshot;
import io.leasefs.chunkserver.store.journal.BlockTable;
import io.leasefs.chunkserver.store.journal.Fragments;
import io.leasefs.common.api.Heartbeat.Certainty;
import io.leasefs.common.api.VersionStart;
import io.leasefs.common.checksum.Checksums;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ReplicaId;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;

/**
 * A sealed replica that arrives in one piece, and gets a pack record without having had a journal.
 *
 * @param snapshot has a seal that the content has been verified against
 */
public record WholeChunk(
    ChunkSpec spec, ReplicaId replica, long promised, Snapshot snapshot, ByteBuffer content) {
  /** One of the initial replicas of a small chunk, which is written and sealed in one step. */
  public static WholeChunk created(ChunkSpec spec, ChunkSeal seal, ByteBuffer content) {
    return new WholeChunk(
        spec, new ReplicaId(spec.handle().value()), 1, snapshot(seal.serial(), 1, seal), content);
  }

  /** The state of a sealed chunk that has had a single version and has nothing to deduplicate. */
  public static Snapshot snapshot(long serial, long version, ChunkSeal seal) {
    SealPoint point =
        new SealPoint(seal.serial(), seal.lengthBytes(), Optional.of(seal.checksum()));
    return new Snapshot(
        serial,
        seal.lengthBytes(),
        List.of(new VersionStart(version, 0)),
        List.of(),
        List.of(),
        0,
        List.of(),
        0,
        Optional.of(point));
  }

  /** Leaves out content of more than {@code maxPackedBytes}, which needs a data file. */
  public PackRecord toRecord(Member self, int maxPackedBytes) {
    Checksums blocks = Checksums.of(content, BlockTable.BLOCK);
    return SealedReplica.toRecord(
        ReplicaImage.committed(spec, self, promised, Certainty.CERTAIN, snapshot),
        Fragments.of(0, content, blocks),
        content.remaining() <= maxPackedBytes ? content : null);
  }
}
