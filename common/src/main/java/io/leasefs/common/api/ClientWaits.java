package io.leasefs.common.api;

import io.leasefs.common.model.ServerAddress;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * What a client has waited for in a period, by its own clock.
 *
 * @param master includes the time for which the master held a request back for a recall
 * @param chunkServers the {@value #MAX_SERVERS} with the longest waits, the longest first
 */
@Internal
public record ClientWaits(Wait master, Wait locks, Map<ServerAddress, Wait> chunkServers) {
  public static final int MAX_SERVERS = 8;
  public static final ClientWaits NONE = new ClientWaits(Wait.NONE, Wait.NONE, Map.of());

  public ClientWaits {
    chunkServers = Ranking.largest(chunkServers, MAX_SERVERS, Wait::nanos);
  }

  public ClientWaits plus(ClientWaits other) {
    Map<ServerAddress, Wait> servers = new LinkedHashMap<>(chunkServers);
    other.chunkServers.forEach((server, wait) -> servers.merge(server, wait, Wait::plus));
    return new ClientWaits(master.plus(other.master), locks.plus(other.locks), servers);
  }

  /** The time of all these waits. */
  public long nanos() {
    return chunkServers.values().stream().reduce(master.plus(locks), Wait::plus).nanos();
  }

  public boolean isEmpty() {
    return master.isEmpty() && locks.isEmpty() && chunkServers.isEmpty();
  }
}
