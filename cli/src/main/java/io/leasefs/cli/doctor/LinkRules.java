package io.leasefs.cli.doctor;

import com.google.common.net.InetAddresses;
import io.leasefs.cli.doctor.Finding.Check;
import io.leasefs.common.api.DiagnosticsApi.Link;
import io.leasefs.common.api.DiagnosticsApi.LinkState;
import io.leasefs.common.api.DiagnosticsApi.Target;
import io.leasefs.common.model.ServerAddress;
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
  static List<Finding> judge(Map<String, List<Link>> bySource, Set<String> excused) {
    record Failure(Target target, LinkState state) {}
    Map<Failure, SequencedMap<String, Link>> failures = new LinkedHashMap<>();
    bySource.forEach((source, links) -> {
      for (Link link : links) {
        if (link.state() != LinkState.OPEN) {
          failures
              .computeIfAbsent(new Failure(link.target(), link.state()), _ -> new TreeMap<>())
              .put(source, link);
        }
      }
    });
    return failures.values().stream()
        .map(links -> finding(links.firstEntry().getValue(), List.copyOf(links.keySet()), excused))
        .toList();
  }

  private static Finding finding(Link link, List<String> sources, Set<String> excused) {
    String name = link.target().name();
    String from = "from " + Finding.some(sources) + ": ";
    return switch (link.state()) {
      case UNREACHABLE ->
          excused.contains(name)
              ? Check.PORTS.warning(
                  name,
                  from + link.detail(),
                  "it is drained or in maintenance; start it when that work is done")
              : Check.PORTS.error(name, from + link.detail(), unreachableHint(link.target()));
      case REFUSED ->
          Check.CERTIFICATES.error(
              name,
              from + link.detail(),
              "each side needs a valid, unrevoked certificate from a CA that the other trusts, and the server's must list "
                  + link.target().address().host()
                  + "; see 'leasefs certs issue --help'");
      case STARTING ->
          Check.SERVERS.error(
              name, link.detail(), "check that it can reach a leading master; see its log");
      case DIRECT_BLOCKED ->
          Check.PORTS.error(
              name,
              "direct port, " + from + link.detail(),
              "set direct-read.port and allow it in the firewall; until then data uses gRPC, which is slower");
      case DIRECT_NOT_OFFERED ->
          Check.PORTS.notChecked(
              name,
              "direct port, " + from + "not offered at this address",
              "data uses gRPC, which is slower; this is normal behind a proxy or a mapped port");
      case OPEN -> throw new IllegalArgumentException("not a failure: " + link);
    };
  }

  private static String unreachableHint(Target target) {
    String firewall = "allow port " + target.address().port() + " in the firewall";
    if (target.equals(Target.masterAt(target.address()))) {
      return "start that master, " + firewall + ", or correct the caller's list of masters";
    }
    return isLoopback(target.address())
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
