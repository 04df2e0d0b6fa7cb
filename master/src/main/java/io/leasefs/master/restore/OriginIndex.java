package io.leasefs.master.restore;

import com.google.common.collect.LinkedHashMultimap;
import com.google.common.collect.SetMultimap;
import io.leasefs.common.api.Heartbeat.ReplicaReport;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.Ordinal;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.security.Identity;
import io.leasefs.master.cluster.ReplicaMap;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.chunk.ChunkReference;
import io.leasefs.master.term.StateReads;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Finds the copies and parity that only the lost log entries knew, by their origins. It grows with
 * the quarantine that a restore leaves, and lasts for one term. Control loop only.
 */
final class OriginIndex {
  private final SetMultimap<Origin, ChunkHandle> replacements = LinkedHashMultimap.create();
  private final Set<FileId> files = new HashSet<>();
  private final Map<ChunkHandle, Identity> writers = new HashMap<>();
  private final SetMultimap<ChunkHandle, ChunkHandle> parityByData = LinkedHashMultimap.create();
  private final StateReads metadata;
  private final ReplicaMap replicas;

  OriginIndex(StateReads metadata, ReplicaMap replicas) {
    this.metadata = metadata;
    this.replicas = replicas;
    if (metadata.read(view -> view.restores().hasResumed())) {
      replicas.listen(this::reported);
    }
  }

  /** The chunks outside the log that may have replaced this one in a file, newest first. */
  SortedMap<ChunkHandle, Origin> replacementsOf(ChunkEntry chunk, ChunkReference position) {
    SortedMap<ChunkHandle, Origin> found = new TreeMap<>(Comparator.reverseOrder());
    FileId file = position.file();
    if (!files.contains(file)) {
      return found;
    }
    List<Origin> origins = new ArrayList<>();
    if (position.index() == 0 && chunk.seal().filter(OriginIndex::isOfSmallFile).isPresent()) {
      origins.add(new Origin.Rewrite(file));
    }
    metadata
        .read(view ->
            view.file(file)
                .filter(now -> position.index() < now.chunks().size())
                .map(_ -> view.fileOffset(file, position.index())))
        .ifPresent(offset -> origins.add(new Origin.Copy(file, offset)));
    origins.forEach(origin -> replacements.get(origin).forEach(one -> found.put(one, origin)));
    found
        .keySet()
        .removeIf(one ->
            one.compareTo(chunk.handle()) <= 0
                || Ordinal.generation(one.value()) < Ordinal.generation(chunk.active().version())
                || metadata.chunk(one) != null
                || !isPermitted(one, file));
    return found;
  }

  /** The parity chunks outside the log that cover this one. */
  Set<ChunkHandle> parityOf(ChunkHandle data) {
    return parityByData.get(data);
  }

  private boolean isPermitted(ChunkHandle replacement, FileId file) {
    Identity writer = writers.get(replacement);
    return writer == null
        || metadata.read(view ->
            !view.identities().isRevoked(writer.name())
                && view.access(Optional.of(writer)).mayRewrite(file));
  }

  private static boolean isOfSmallFile(ChunkSeal seal) {
    return seal.serial() == 1 && seal.lengthBytes() <= SmallFiles.MAX_FILE_BYTES;
  }

  private void reported(ServerId server, ChunkHandle chunk) {
    replicas
        .find(chunk, server)
        .map(ReplicaReport::spec)
        .filter(spec -> !spec.origin().isEmpty() && metadata.chunk(chunk) == null)
        .filter(_ -> metadata.read(view -> view.restores().isOld(chunk.value())))
        .ifPresent(spec -> add(chunk, OriginCodec.decode(spec)));
  }

  private void add(ChunkHandle chunk, Origin origin) {
    if (origin instanceof Origin.Replacement replacement) {
      files.add(replacement.file());
      replacements.put(origin, chunk);
    } else if (origin instanceof Origin.Claim claim) {
      writers.put(chunk, claim.writer());
      add(chunk, claim.rewrite());
    } else if (origin instanceof Origin.Parity parity) {
      for (Origin.Coded data : parity.data()) {
        parityByData.put(data.chunk(), chunk);
        add(data.chunk(), data.origin());
      }
    }
  }
}
