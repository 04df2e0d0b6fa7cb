package io.leasefs.master.gc;

import io.leasefs.common.api.AdminApi.CopyName;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.cluster.ChunkSet;
import it.unimi.dsi.fastutil.longs.Long2LongAVLTreeMap;
import it.unimi.dsi.fastutil.longs.Long2LongSortedMap;
import it.unimi.dsi.fastutil.longs.Long2LongSortedMaps;
import it.unimi.dsi.fastutil.longs.LongIterator;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/** The replicas in quarantine, ordered by server and chunk, with the time each one entered it. */
final class QuarantineIndex {
  private final TreeMap<ServerId, Long2LongSortedMap> byServer = new TreeMap<>();
  private final ChunkSet chunks = new ChunkSet();

  /** Sets the servers whose replica of the chunk is in quarantine. */
  void set(ChunkHandle chunk, Set<ServerId> servers, long now) {
    if (chunks.contains(chunk)) {
      byServer.forEach((server, since) -> {
        if (!servers.contains(server)) {
          since.remove(chunk.value());
        }
      });
      byServer.values().removeIf(Map::isEmpty);
    }
    chunks.set(chunk, !servers.isEmpty());
    for (ServerId server : servers) {
      byServer
          .computeIfAbsent(server, _ -> new Long2LongAVLTreeMap())
          .putIfAbsent(chunk.value(), now);
    }
  }

  /** How long the replica has been in quarantine; zero if it is not. */
  long ageNanos(ServerId server, ChunkHandle chunk, long now) {
    Long2LongSortedMap since = byServer.get(server);
    return since == null ? 0 : now - since.getOrDefault(chunk.value(), now);
  }

  /** The replica after the given one, or the first. */
  Optional<CopyName> next(Optional<CopyName> after) {
    Map.Entry<ServerId, Long2LongSortedMap> next = byServer.firstEntry();
    if (after.isPresent()) {
      ServerId server = after.get().server();
      LongIterator higher =
          byServer
              .getOrDefault(server, Long2LongSortedMaps.EMPTY_MAP)
              .keySet()
              .iterator(after.get().chunk().value());
      if (higher.hasNext()) {
        return Optional.of(new CopyName(server, new ChunkHandle(higher.nextLong())));
      }
      next = byServer.higherEntry(server);
    }
    return Optional.ofNullable(next)
        .map(first ->
            new CopyName(first.getKey(), new ChunkHandle(first.getValue().firstLongKey())));
  }

  long size() {
    return byServer.values().stream().mapToLong(Map::size).sum();
  }
}
