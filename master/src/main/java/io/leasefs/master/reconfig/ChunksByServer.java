package io.leasefs.master.reconfig;

import com.google.common.collect.LinkedHashMultimap;
import com.google.common.collect.SetMultimap;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.state.chunk.ChunkEntry;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Indexes some chunks by the servers of their members and learners. */
final class ChunksByServer {
  private final SetMultimap<ServerId, ChunkHandle> chunks = LinkedHashMultimap.create();
  private final Map<ChunkHandle, List<ServerId>> servers = new HashMap<>();

  void put(ChunkEntry entry) {
    List<ServerId> now = new ArrayList<>();
    entry.active().members().forEach(member -> now.add(member.server()));
    entry.learners().forEach(learner -> now.add(learner.member().server()));
    remove(entry.handle());
    servers.put(entry.handle(), now);
    now.forEach(server -> chunks.put(server, entry.handle()));
  }

  void remove(ChunkHandle chunk) {
    List<ServerId> before = servers.remove(chunk);
    if (before != null) {
      before.forEach(server -> chunks.remove(server, chunk));
    }
  }

  List<ChunkHandle> at(ServerId server) {
    return List.copyOf(chunks.get(server));
  }
}
