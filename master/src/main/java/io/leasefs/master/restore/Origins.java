package io.leasefs.master.restore;

import io.leasefs.common.api.Heartbeat.ReplicaReport;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkOrigin;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.ErasureScheme;
import io.leasefs.common.model.FileId;
import io.leasefs.master.cluster.ReplicaMap;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.term.StateReads;
import java.util.ArrayList;
import java.util.List;

/** Chooses the origin that a new replica records. Control loop only. */
public final class Origins {
  private final StateReads metadata;
  private final ReplicaMap replicas;

  public Origins(StateReads metadata, ReplicaMap replicas) {
    this.metadata = metadata;
    this.replicas = replicas;
  }

  /** For a copy on write of this chunk, as it appears in the file. A hole is never lost. */
  public ChunkOrigin ofCopy(ChunkEntry source) {
    return OriginCodec.encode(source.isHole() ? Origin.UNKNOWN : position(source));
  }

  /** For the parity at this index of a stripe. */
  public ChunkOrigin ofParity(ErasureScheme scheme, int index, List<ChunkHandle> data) {
    List<Origin.Coded> coded = new ArrayList<>();
    for (ChunkHandle handle : data) {
      ChunkEntry chunk = metadata.chunk(handle);
      if (chunk == null || !chunk.isSealed()) {
        return ChunkOrigin.NONE;
      }
      coded.add(
          new Origin.Coded(
              handle,
              chunk.active().version(),
              chunk.active().firstSerial(),
              chunk.seal().orElseThrow(),
              inherited(chunk)));
    }
    return OriginCodec.encode(new Origin.Parity(scheme, index, coded));
  }

  /** Describes a further replica of a logged chunk. */
  public ChunkSpec specOf(ChunkEntry chunk) {
    ChunkHandle handle = chunk.handle();
    return chunk
        .spec()
        .withOrigin(
            metadata
                .stripe(handle)
                .filter(stripe -> !stripe.data().contains(handle))
                .map(stripe ->
                    ofParity(stripe.scheme(), stripe.members().indexOf(handle), stripe.data()))
                .orElseGet(() -> OriginCodec.encode(inherited(chunk))));
  }

  /** Only replicas show whether a chunk has replaced another, so that is assumed without one. */
  private Origin inherited(ChunkEntry chunk) {
    List<Origin> reported =
        replicas.of(chunk.handle()).values().stream()
            .filter(report -> !report.replica().equals(ReplicaReport.UNKNOWN))
            .map(report -> OriginCodec.decode(report.spec()))
            // The commit has checked the writer's permissions.
            .map(one ->
                one instanceof Origin.Claim claim && chunk.index() == 0 ? claim.rewrite() : one)
            .toList();
    if (reported.isEmpty()) {
      return position(chunk);
    }
    return reported.stream()
        .filter(one ->
            one instanceof Origin.Replacement known && known.file().equals(chunk.spec().file()))
        .findFirst()
        .orElse(Origin.UNKNOWN);
  }

  private Origin position(ChunkEntry chunk) {
    FileId file = chunk.spec().file();
    return metadata.read(view ->
        chunk.hasOwner()
                && view.file(file)
                    .filter(now ->
                        chunk.index() < now.chunks().size()
                            && now.chunks().get(chunk.index()).equals(chunk.handle()))
                    .isPresent()
            ? new Origin.Copy(file, view.fileOffset(file, chunk.index()))
            : Origin.UNKNOWN);
  }
}
