package io.leasefs.cli.doctor;

import static io.leasefs.proto.v1.LinkStateProto.LINK_STATE_OPEN;

import com.google.common.net.InetAddresses;
import io.leasefs.cli.doctor.Finding.Check;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.rpc.Links;
import io.leasefs.proto.v1.LinkResultProto;
import io.leasefs.proto.v1.LinkStateProto;
import io.leasefs.proto.v1.LinkTargetProto;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** Chooses the connections to test, and judges the results. */
final class LinkRules {
  private static final int DISTANCES = 4;

  private LinkRules() {}

  /**
   * The servers that one of them connects to: eight, spread over the list, or all if there are
   * fewer. Each of those also connects to it.
   */
  static <T> List<T> peers(List<T> servers, int index) {
    Set<Integer> chosen = new TreeSet<>();
    for (int i = 0; i < DISTANCES; i++) {
      int distance = 1 + i * (servers.size() / 2 - 1) / (DISTANCES - 1);
      chosen.add(Math.floorMod(index + distance, servers.size()));
      chosen.add(Math.floorMod(index - distance, servers.size()));
    }
    chosen.remove(index);
    return chosen.stream().map(servers::get).toList();
  }

  /**
   * Returns one finding for each target and kind of failure.
   *
   * @param bySource the links of each chunkserver and of this client
   * @param excused the servers that may be down
   */
  static List<Finding> judge(Map<String, List<LinkResultProto>> bySource, Set<String> excused) {
    record Failure(LinkTargetProto target, LinkStateProto state) {}
    Map<Failure, SequencedMap<String, LinkResultProto>> failures = new LinkedHashMap<>();
    bySource.forEach((source, links) -> {
      for (LinkResultProto link : links) {
        if (link.getState() != LINK_STATE_OPEN) {
          failures
              .computeIfAbsent(new Failure(link.getTarget(), link.getState()), _ -> new TreeMap<>())
              .put(source, link);
        }
      }
    });
    return failures.values().stream()
        .map(links -> finding(links.firstEntry().getValue(), List.copyOf(links.keySet()), excused))
        .toList();
  }

  private static Finding finding(LinkResultProto link, List<String> sources, Set<String> excused) {
    String name = link.getTarget().getName();
    String from = "from " + Finding.some(sources) + ": ";
    return switch (link.getState()) {
      case LINK_STATE_UNREACHABLE ->
          excused.contains(name)
              ? Check.PORTS.warning(
                  name,
                  from + link.getDetail(),
                  "it is drained or in maintenance; start it when that work is done")
              : Check.PORTS.error(name, from + link.getDetail(), unreachableHint(link.getTarget()));
      case LINK_STATE_REFUSED ->
          Check.CERTIFICATES.error(
              name,
              from + link.getDetail(),
              "each side needs a valid, unrevoked certificate from a CA that the other trusts, and the server's must list "
                  + Links.address(link.getTarget()).host()
                  + "; see 'leasefs certs issue --help'");
      case LINK_STATE_STARTING ->
          Check.SERVERS.error(
              name, link.getDetail(), "check that it can reach a leading master; see its log");
      case LINK_STATE_DIRECT_BLOCKED ->
          Check.PORTS.error(
              name,
              "direct port, " + from + link.getDetail(),
              "set direct-read.port and allow it in the firewall; until then data uses gRPC, which is slower");
      case LINK_STATE_DIRECT_NOT_OFFERED ->
          Check.PORTS.notChecked(
              name,
              "direct port, " + from + "not offered at this address",
              "data uses gRPC, which is slower; this is normal behind a proxy or a mapped port");
      case LINK_STATE_OPEN, LINK_STATE_UNSPECIFIED, UNRECOGNIZED ->
          throw new IllegalArgumentException("not a failure: " + link);
    };
  }

  private static String unreachableHint(LinkTargetProto target) {
    String firewall = "allow port " + Links.address(target).port() + " in the firewall";
    if (target.equals(Links.masterAt(Links.address(target)))) {
      return "start that master, " + firewall + ", or correct the caller's list of masters";
    }
    return isLoopback(Links.address(target))
        ? "start the server, or set 'listen' and 'advertise' to addresses that other hosts reach"
        : "start the server, " + firewall + ", or correct its 'advertise' setting";
  }

  static boolean isLoopback(ServerAddress address) {
    String host = address.host();
    return InetAddresses.isInetAddress(host)
        ? InetAddresses.forString(host).isLoopbackAddress()
        : host.equals("localhost");
  }
}
