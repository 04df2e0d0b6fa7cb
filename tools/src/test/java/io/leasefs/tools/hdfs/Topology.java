package io.leasefs.tools.hdfs;

import com.google.common.collect.Iterables;
import java.io.IOException;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The network of {@code leasefs-net}: servers on one switch, and as many clients on another. Limits
 * are in MiB/s of TCP payload.
 */
record Topology(int servers, int linkMegabits, int uplinkMegabits) {
  /** An Ethernet frame of 1514 bytes carries 1448. */
  private static final double MIB_PER_MEGABIT = 1e6 / 8 / (1 << 20) * 1448 / 1514;

  double link() {
    return linkMegabits * MIB_PER_MEGABIT;
  }

  double limit(Load load, double clients) {
    double offered = Math.min(clients * link(), uplinkMegabits * MIB_PER_MEGABIT);
    return switch (load) {
      case READS -> offered;
      case WRITES -> Math.min(offered, servers * link() / Options.REPLICAS);
      case APPENDS -> link();
    };
  }

  /** The powers of two, and all clients. */
  List<Integer> clientCounts() {
    return IntStream.rangeClosed(1, servers)
        .filter(n -> Integer.bitCount(n) == 1 || n == servers)
        .boxed()
        .toList();
  }

  List<String> serverHosts() {
    return hosts("cs");
  }

  List<String> clientHosts() {
    return hosts("client");
  }

  private List<String> hosts(String prefix) {
    return IntStream.rangeClosed(1, servers).mapToObj(i -> prefix + i).toList();
  }

  static List<String> onHost(String host, List<String> command) {
    return Stream.concat(Stream.of("leasefs-net", "on", host), command.stream()).toList();
  }

  /** Sets every link that carries data to a multiple of its rate. */
  void scaleRates(int factor) throws IOException, InterruptedException {
    setRate("uplink", factor * uplinkMegabits);
    for (String host : Iterables.concat(serverHosts(), clientHosts())) {
      setRate(host, factor * linkMegabits);
    }
  }

  private static void setRate(String link, int megabits) throws IOException, InterruptedException {
    if (new ProcessBuilder("leasefs-net", "rate", link, "" + megabits).inheritIO().start().waitFor()
        != 0) {
      throw new IOException("the rate of " + link + " cannot be set");
    }
  }
}
