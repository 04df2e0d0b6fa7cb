package io.leasefs.cluster.init;

import static io.leasefs.common.error.LeaseFsException.invalid;

import com.google.common.net.InetAddresses;
import com.google.common.net.InternetDomainName;
import io.leasefs.common.config.TextFiles;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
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

/**
 * The hosts of a cluster. In its file, each is a line of {@code NUMBER HOST [master]}.
 *
 * @param lastNumber the highest number ever used, because a removed server may be revoked or return
 */
record Inventory(List<Host> hosts, int lastNumber) {
  static final Inventory EMPTY = new Inventory(List.of(), 0);

  /** A comment, so that release 0.5 can read the file. */
  private static final String LAST_NUMBER = "# last number used: ";

  private static final int MAX_MASTER_ID = 99;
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

    /** Fails if one of this host's servers is among those of the cluster. */
    void checkHasLeft(Set<String> servers) {
      if (servers.contains(chunkServer())) {
        throw new LeaseFsException(
            ErrorCode.NOT_EMPTY,
            name + ": " + chunkServer() + " is still in the cluster",
            "run 'leasefs node drain %s --wait', stop it, and run 'leasefs node rm %s'"
                .formatted(chunkServer(), chunkServer()));
      }
      if (hasMaster && servers.contains(master())) {
        throw new LeaseFsException(
            ErrorCode.NOT_EMPTY,
            name + ": " + master() + " is still in the cluster",
            "run 'leasefs masters rm " + number + "', and stop it");
      }
    }

    String address(int port) {
      return new ServerAddress(name, port).toString();
    }
  }

  static Inventory read(Path file) throws IOException {
    List<Host> hosts = new ArrayList<>();
    int last = 0;
    for (String line : TextFiles.read(file).lines().map(String::strip).toList()) {
      Matcher fields = LINE.matcher(line);
      if (fields.matches()) {
        hosts.add(
            new Host(Integer.parseInt(fields.group(1)), fields.group(2), fields.group(3) != null));
        last = Math.max(last, hosts.getLast().number());
      } else if (line.matches(LAST_NUMBER + "[0-9]{1,6}")) {
        last = Math.max(last, Integer.parseInt(line.substring(LAST_NUMBER.length())));
      } else if (!line.isEmpty() && !line.startsWith("#")) {
        throw invalid(file + ": cannot read the line '" + line + "'", "write NUMBER HOST [master]");
      }
    }
    if (hosts.stream().noneMatch(Host::hasMaster)) {
      throw invalid(file + ": lists no master", "restore that file");
    }
    return new Inventory(hosts, last);
  }

  /**
   * Adds the hosts that are new. Only a new cluster gets masters: later ones must join the group.
   */
  Inventory with(List<String> names) {
    int masters = names.size() >= MASTERS ? MASTERS : 1;
    int number = lastNumber;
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
    return new Inventory(all, number);
  }

  /** Gives these known hosts a master. */
  Inventory withMasters(List<String> names) {
    List<Host> all = new ArrayList<>(hosts);
    for (Host host : named(names)) {
      if (host.number() > MAX_MASTER_ID) {
        throw invalid(
            "%s has the number %d, but a master's id is at most %d"
                .formatted(host.name(), host.number(), MAX_MASTER_ID),
            "choose a host with a lower number in the file 'inventory'");
      }
      all.set(hosts.indexOf(host), new Host(host.number(), host.name(), true));
    }
    return new Inventory(all, lastNumber);
  }

  Inventory without(List<String> names) {
    List<Host> rest = new ArrayList<>(hosts);
    rest.removeAll(named(names));
    if (rest.stream().noneMatch(Host::hasMaster)) {
      throw invalid(
          "no master would remain", "first add one with 'leasefs init --with-master HOST'");
    }
    return new Inventory(rest, lastNumber);
  }

  List<Host> named(List<String> names) {
    return names.stream().map(this::named).toList();
  }

  private Host named(String name) {
    return hosts.stream()
        .filter(host -> host.name().equalsIgnoreCase(name))
        .findFirst()
        .orElseThrow(() ->
            new LeaseFsException(
                ErrorCode.NOT_FOUND,
                "no host named '" + name + "'",
                "'leasefs init' lists the hosts"));
  }

  List<Host> masters() {
    return hosts.stream().filter(Host::hasMaster).toList();
  }

  String text() {
    return hosts.stream()
        .map(host -> host.number() + " " + host.name() + (host.hasMaster() ? " master\n" : "\n"))
        .collect(
            Collectors.joining(
                "", "# The hosts that 'leasefs init' knows.\n", LAST_NUMBER + lastNumber + "\n"));
  }
}
