package io.leasefs.cluster.init;

import static io.leasefs.common.error.LeaseFsException.invalid;

import com.google.common.net.InetAddresses;
import com.google.common.net.InternetDomainName;
import io.leasefs.common.config.TextFiles;
import io.leasefs.common.model.ServerAddress;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** The hosts of a cluster. In its file, each is a line of {@code NUMBER HOST [master]}. */
record Inventory(List<Host> hosts) {
  static final Inventory EMPTY = new Inventory(List.of());

  private static final int MASTERS = 3;
  private static final Pattern LINE = Pattern.compile("([1-9][0-9]{0,5}) +(\\S+)( +master)?");

  /** A host, whose number is its master's id and part of its chunkserver's name. */
  record Host(int number, String name, boolean hasMaster) {
    Host {
      boolean valid =
          InetAddresses.isInetAddress(name)
              ? !name.contains("%") && !InetAddresses.forString(name).isAnyLocalAddress()
              : name.matches("[a-z0-9.-]*[a-z0-9]") && InternetDomainName.isValid(name);
      if (!valid) {
        throw invalid(
            "not the name or IP address of a host: '" + name + "'",
            "separate hosts with spaces, and write no user, port, brackets or underscores");
      }
    }

    boolean isLoopback() {
      return InetAddresses.isInetAddress(name)
          ? InetAddresses.forString(name).isLoopbackAddress()
          : name.equals("localhost");
    }

    String master() {
      return "master" + number;
    }

    String chunkServer() {
      return "cs" + number;
    }

    String address(int port) {
      return new ServerAddress(name, port).toString();
    }
  }

  static Inventory read(Path file) throws IOException {
    List<Host> hosts = new ArrayList<>();
    for (String line : TextFiles.read(file).lines().map(String::strip).toList()) {
      Matcher fields = LINE.matcher(line);
      if (fields.matches()) {
        hosts.add(
            new Host(Integer.parseInt(fields.group(1)), fields.group(2), fields.group(3) != null));
      } else if (!line.isEmpty() && !line.startsWith("#")) {
        throw invalid(file + ": cannot read the line '" + line + "'", "write NUMBER HOST [master]");
      }
    }
    if (hosts.stream().noneMatch(Host::hasMaster)) {
      throw invalid(file + ": lists no master", "restore that file");
    }
    return new Inventory(hosts);
  }

  /**
   * Adds the hosts that are new. Only a new cluster gets masters: later ones must join the group.
   */
  Inventory with(List<String> names) {
    int masters = names.size() >= MASTERS ? MASTERS : 1;
    int number = hosts.stream().mapToInt(Host::number).max().orElse(0);
    List<Host> all = new ArrayList<>(hosts);
    Set<String> seen = new HashSet<>();
    for (String typed : names) {
      String name = typed.toLowerCase(Locale.ROOT);
      if (!seen.add(name)) {
        throw invalid("the host " + name + " is given twice");
      }
      if (hosts.stream().noneMatch(host -> host.name().equals(name))) {
        number++;
        all.add(new Host(number, name, hosts.isEmpty() && number <= masters));
      }
    }
    List<Host> loopback = all.stream().filter(Host::isLoopback).toList();
    if (!loopback.isEmpty() && loopback.size() < all.size()) {
      throw invalid(
          "the other hosts cannot reach " + loopback.getFirst().name(),
          "a cluster of several machines needs each one's name or address on the network");
    }
    return new Inventory(all);
  }

  List<Host> masters() {
    return hosts.stream().filter(Host::hasMaster).toList();
  }

  String text() {
    return hosts.stream()
        .map(host -> host.number() + " " + host.name() + (host.hasMaster() ? " master\n" : "\n"))
        .collect(Collectors.joining("", "# The hosts that 'leasefs init' knows.\n", ""));
  }
}
