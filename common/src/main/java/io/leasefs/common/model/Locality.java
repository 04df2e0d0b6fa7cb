package io.leasefs.common.model;

import io.leasefs.common.error.LeaseFsException;
import java.util.List;
import java.util.Locale;

/**
 * Where a client runs. It affects only which servers are preferred.
 *
 * @param hostNames the names and addresses of its host, in lower case
 * @param rack empty if it is unknown
 */
public record Locality(List<String> hostNames, String rack) {
  /** The locality of a client that names neither its host nor its rack. */
  public static final Locality UNKNOWN = new Locality(List.of(), "");

  public static final int SAME_HOST = 0;
  public static final int SAME_RACK = 1;
  public static final int ELSEWHERE = 2;

  private static final int MAX_NAMES = 32;

  public Locality {
    hostNames = List.copyOf(hostNames.subList(0, Math.min(MAX_NAMES, hostNames.size())));
  }

  /** Returns a rack's name, or fails with INVALID_ARGUMENT if no chunkserver can have it. */
  public static String checkRack(String name) {
    if (name.isBlank()) {
      throw LeaseFsException.invalid("the rack's name is empty");
    }
    if (name.chars().anyMatch(c -> c < ' ')) {
      throw LeaseFsException.invalid("the rack's name contains a control character");
    }
    return name;
  }

  /** The host's first name other than localhost, which is an address if it has no name. */
  public String hostName() {
    return hostNames.stream().filter(name -> !name.equals("localhost")).findFirst().orElse("");
  }

  public Locality withRack(String other) {
    return new Locality(hostNames, other);
  }

  /** Whether a server that advertises this address runs on the client's host. */
  public boolean isHostOf(ServerAddress server) {
    String host = server.host().toLowerCase(Locale.ROOT);
    int dot = host.indexOf('.');
    return hostNames.contains(host) || (dot > 0 && hostNames.contains(host.substring(0, dot)));
  }

  /** Returns {@link #SAME_HOST}, {@link #SAME_RACK} or {@link #ELSEWHERE}. */
  public int distance(ServerAddress server, String serverRack) {
    if (isHostOf(server)) {
      return SAME_HOST;
    }
    return !rack.isEmpty() && rack.equals(serverRack) ? SAME_RACK : ELSEWHERE;
  }

  public int distance(Location replica) {
    return distance(replica.address(), replica.rack());
  }
}
