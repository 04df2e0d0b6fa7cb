package io.leasefs.master.reconfig;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.LinkedHashMultimap;
import com.google.common.collect.ListMultimap;
import com.google.common.collect.SetMultimap;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.state.chunk.ChunkEntry;
import java.util.ArrayList;
import java.util.List;

/** Indexes some chunks by the servers of their members and learners. */
final class ChunksByServer {
  private final SetMultimap<ServerId, ChunkHandle> chunks = LinkedHashMultimap.create();
  private final ListMultimap<ChunkHandle, ServerId> servers = ArrayListMultimap.create();

  void put(ChunkEntry entry) {
    List<ServerId> now = new ArrayList<>();
    entry.active().members().forEach(member -> now.add(member.server()));
    entry.learners().forEach(learner -> now.add(learner.member().server()));
    remove(entry.handle());
    servers.putAll(entry.handle(), now);
    now.forEach(server -> chunks.put(server, entry.handle()));
  }

  void remove(ChunkHandle chunk) {
    servers.removeAll(chunk).forEach(server -> chunks.remove(server, chunk));
  }

  List<ChunkHandle> at(ServerId server) {
    return List.copyOf(chunks.get(server));
  }
}
