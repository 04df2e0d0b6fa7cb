package io.leasefs.master.cluster;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.LinkedHashMultimap;
import com.google.common.collect.ListMultimap;
import com.google.common.collect.SetMultimap;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ServerId;
import java.util.List;

/** Indexes some chunks by the servers of their replicas. */
public final class ChunksByServer {
  private final SetMultimap<ServerId, ChunkHandle> chunks = LinkedHashMultimap.create();
  private final ListMultimap<ChunkHandle, Member> replicas = ArrayListMultimap.create();

  public void put(ChunkHandle chunk, List<Member> current) {
    remove(chunk);
    replicas.putAll(chunk, current);
    current.forEach(replica -> chunks.put(replica.server(), chunk));
  }

  public void remove(ChunkHandle chunk) {
    replicas.removeAll(chunk).forEach(replica -> chunks.remove(replica.server(), chunk));
  }

  public int countAt(ServerId server) {
    return chunks.get(server).size();
  }

  public List<ChunkHandle> at(ServerId server) {
    return List.copyOf(chunks.get(server));
  }
}
