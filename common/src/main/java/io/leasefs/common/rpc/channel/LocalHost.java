package io.leasefs.common.rpc.channel;

import com.google.common.net.InetAddresses;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.Locality;
import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Finds this host's names and addresses without a DNS lookup, which could take seconds. */
public final class LocalHost {
  private LocalHost() {}

  /** Without a configured rack, that of {@code LEASEFS_RACK} is used. */
  public static Locality locality(Optional<String> rack) {
    Set<String> names = new LinkedHashSet<>();
    String name = name().toLowerCase(Locale.ROOT);
    names.add("localhost");
    names.add(name);
    names.add(name.substring(0, Math.max(0, name.indexOf('.'))));
    names.remove("");
    names.addAll(addresses());
    return new Locality(List.copyOf(names), rack.orElseGet(() -> rackIn(System.getenv())).strip());
  }

  static String rackIn(Map<String, String> environment) {
    String name = environment.getOrDefault("LEASEFS_RACK", "").strip();
    try {
      return name.isEmpty() ? name : Locality.checkRack(name);
    } catch (LeaseFsException e) {
      throw e.saying("LEASEFS_RACK: " + e.getMessage());
    }
  }

  /** Empty if it is unknown. */
  public static String name() {
    try {
      return Files.readString(Path.of("/proc/sys/kernel/hostname")).strip();
    } catch (IOException notLinux) {
      return System.getenv().getOrDefault("HOSTNAME", "").strip();
    }
  }

  private static List<String> addresses() {
    List<String> found = new ArrayList<>();
    try {
      for (NetworkInterface device : Collections.list(NetworkInterface.getNetworkInterfaces())) {
        for (InetAddress address : Collections.list(device.getInetAddresses())) {
          if (!address.isLinkLocalAddress()) {
            // The copy has no scope, which an advertised address lacks too.
            found.add(InetAddresses.toAddrString(InetAddress.getByAddress(address.getAddress())));
          }
        }
      }
    } catch (IOException notPermitted) {
      // The host's name alone identifies it.
    }
    return found;
  }
}
