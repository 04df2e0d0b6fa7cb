package io.leasefs.master.state.session;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.LinkedHashMultimap;
import com.google.common.collect.ListMultimap;
import com.google.common.collect.SetMultimap;
import io.leasefs.common.model.Locality;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;

/**
 * Finds the chunkservers on a client's host, as {@link Locality#isHostOf} defines it. Immutable.
 */
public final class HostIndex {
  private final ListMultimap<String, ServerId> servers = ArrayListMultimap.create();
  private final SetMultimap<String, String> racks = LinkedHashMultimap.create();

  public HostIndex(Collection<ServerEntry> all) {
    for (ServerEntry server : all) {
      Set<String> names = new HashSet<>(names(server.endpoints().internal()));
      names.addAll(names(server.endpoints().external()));
      for (String name : names) {
        servers.put(name, server.server());
        racks.put(name, server.rack());
      }
    }
  }

  /** The rack of the chunkservers on the client's host, unless there are none or they disagree. */
  public Optional<String> rackOf(Locality client) {
    Set<String> found = new HashSet<>();
    client.hostNames().forEach(name -> found.addAll(racks.get(name)));
    return found.size() == 1 ? Optional.of(found.iterator().next()) : Optional.empty();
  }

  /** A server appears once for each of its names that the client has. */
  public List<ServerId> serversOf(Locality client) {
    List<ServerId> found = new ArrayList<>();
    client.hostNames().forEach(name -> found.addAll(servers.get(name)));
    return found;
  }

  private static List<String> names(ServerAddress address) {
    String host = address.host().toLowerCase(Locale.ROOT);
    int dot = host.indexOf('.');
    return dot > 0 ? List.of(host, host.substring(0, dot)) : List.of(host);
  }
}
