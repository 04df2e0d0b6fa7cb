package io.leasefs.master.reconfig;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.ListMultimap;
import com.google.common.collect.SetMultimap;
import com.google.common.collect.TreeMultimap;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.cluster.ServerRegistry.Server;
import io.leasefs.master.term.ServerView;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The dead or unreachable servers that open chunks wait for after a restart or power cut (protocol,
 * section 6).
 *
 * <p>An operator gives such a server up by draining it while it is awaited. The logged draining
 * state alone is not enough, because an ordinary drain may have begun before the outage, with no
 * warning of a loss. The decision is not logged, so a new leader asks again if a chunk still waits.
 *
 * <p>Control loop only.
 */
public final class AwaitedServers {
  /**
   * One awaited server, described without paths, because every user may see the status.
   *
   * @param command gives up the writes that only this server has
   */
  public record Awaited(ServerId server, int chunks, String cause, String command) {}

  private final ListMultimap<ChunkHandle, ServerId> byChunk = ArrayListMultimap.create();
  private final SetMultimap<ServerId, ChunkHandle> byServer = TreeMultimap.create();

  /** Identifies one outage of a server, which ends when it restarts or a peer reaches it. */
  private record Outage(long incarnation, long reachedNanos) {
    static Outage of(Server server) {
      return new Outage(server.incarnation(), server.reachedNanos());
    }
  }

  /** The outage in which each server was given up. It counts again once it has returned. */
  private final Map<ServerId, Outage> givenUp = new HashMap<>();

  private final ServerView servers;

  AwaitedServers(ServerView servers) {
    this.servers = servers;
  }

  /** Ordered by server. Takes constant time for each. */
  public List<Awaited> all() {
    return byServer.keySet().stream().map(this::describe).toList();
  }

  /** Whether the chunk would recover if its dead members were given up. */
  boolean blocks(ChunkHandle chunk) {
    return byChunk.containsKey(chunk);
  }

  /** Called when an operator's drain of the server, or its end, has been logged. */
  public void drainChanged(ServerId id) {
    givenUp.keySet().removeIf(known -> servers.find(known) == null);
    Server server = servers.find(id);
    if (server == null || !servers.status(server).mayBeGivenUp()) {
      givenUp.remove(id);
    } else if (byServer.containsKey(id)) {
      givenUp.put(id, Outage.of(server));
    }
  }

  boolean isGivenUp(ServerId id) {
    Server server = servers.find(id);
    return server != null && Outage.of(server).equals(givenUp.get(id));
  }

  /** Replaces the servers that the chunk waits for. */
  void set(ChunkHandle chunk, List<ServerId> awaited) {
    byChunk.replaceValues(chunk, awaited).forEach(server -> byServer.remove(server, chunk));
    awaited.forEach(server -> byServer.put(server, chunk));
  }

  private Awaited describe(ServerId server) {
    Set<ChunkHandle> chunks = byServer.get(server);
    String cause =
        (chunks.size() == 1 ? "1 open chunk waits" : chunks.size() + " open chunks wait")
            + " for "
            + server
            + ", which is "
            + (servers.status(server).isUnreachable() ? "unreachable" : "down")
            + " and may have writes that the other replicas lack after a restart or power cut"
            + " ('leasefs fsck' lists the files)";
    return new Awaited(server, chunks.size(), cause, "leasefs node drain " + server);
  }
}
