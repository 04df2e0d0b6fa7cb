package io.leasefs.master.cluster;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.LinkedHashMultimap;
import com.google.common.collect.ListMultimap;
import com.google.common.collect.SetMultimap;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ServerId;
import java.util.List;

/**
 * The chunks that have a lease and can grow, by member. An idle primary releases its lease, so
 * these are being written. Chunks with a fixed length are left out, because hundreds of them may be
 * open and idle.
 */
public final class WriteStreams {
  private final SetMultimap<ServerId, ChunkHandle> chunks = LinkedHashMultimap.create();
  private final ListMultimap<ChunkHandle, Member> members = ArrayListMultimap.create();

  public void opened(ChunkHandle chunk, List<Member> chain) {
    closed(chunk);
    members.putAll(chunk, chain);
    chain.forEach(member -> chunks.put(member.server(), chunk));
  }

  public void closed(ChunkHandle chunk) {
    members.removeAll(chunk).forEach(member -> chunks.remove(member.server(), chunk));
  }

  public int at(ServerId server) {
    return chunks.get(server).size();
  }

  public List<ChunkHandle> through(ServerId server) {
    return List.copyOf(chunks.get(server));
  }
}
