package io.leasefs.console;

import static io.leasefs.console.Leader.await;

import io.leasefs.common.api.AdminApi;
import io.leasefs.common.api.AdminApi.ChunkStatus;
import io.leasefs.common.api.Heartbeat.ReplicaState;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FileLayout;
import io.leasefs.common.model.ServerId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/**
 * One page of a file's chunks, with the state of each replica.
 *
 * @param next the index at which the following page starts, if there is one
 */
record ReplicaMap(List<Chunk> chunks, Optional<String> next) {
  private static final int PAGE = 50;

  record Chunk(
      int index,
      ChunkHandle handle,
      long version,
      Optional<Long> sealedBytes,
      Map<ServerId, Role> replicas) {}

  enum Role {
    PRIMARY,
    REPLICA,
    UNREACHABLE,
    CORRUPT,
    COPYING,
    STALE
  }

  static ReplicaMap of(Leader leader, FileId file, int from) {
    AdminApi admin = leader.admin();
    FileLayout layout = await(leader.files().layout(file, from, PAGE));
    List<ChunkLayout> stored = layout.storedChunks();
    List<CompletableFuture<ChunkStatus>> replies =
        stored.stream().map(chunk -> admin.chunk(chunk.handle())).toList();
    List<Chunk> chunks = new ArrayList<>();
    for (int i = 0; i < replies.size(); i++) {
      // A shared chunk knows only its index in the file that owns it.
      int index = stored.get(i).index();
      Leader.find(replies.get(i)).ifPresent(status -> chunks.add(chunk(index, status)));
    }
    return new ReplicaMap(
        chunks,
        layout.complete() ? Optional.empty() : Optional.of(Integer.toString(layout.nextIndex())));
  }

  private static Chunk chunk(int index, ChunkStatus status) {
    ChunkLayout layout = status.layout();
    Map<ServerId, Role> roles = new TreeMap<>();
    layout
        .configuration()
        .members()
        .forEach(member -> roles.put(member.server(), Role.UNREACHABLE));
    layout.locations().forEach(location -> roles.put(location.member().server(), Role.REPLICA));
    layout.primary().ifPresent(location -> roles.put(location.member().server(), Role.PRIMARY));
    for (AdminApi.KnownReplica replica : status.replicas()) {
      if (replica.state() == ReplicaState.DAMAGED) {
        roles.put(replica.server(), Role.CORRUPT);
      } else if (!replica.member()) {
        roles.put(
            replica.server(), replica.state() == ReplicaState.LEARNER ? Role.COPYING : Role.STALE);
      }
    }
    return new Chunk(
        index,
        layout.handle(),
        layout.configuration().version(),
        layout.seal().map(ChunkSeal::lengthBytes),
        roles);
  }
}
