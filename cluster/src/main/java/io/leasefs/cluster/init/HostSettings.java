package io.leasefs.cluster.init;

import com.google.common.net.InetAddresses;
import io.leasefs.cluster.init.Inventory.Host;
import io.leasefs.common.config.Credentials;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.server.config.ConfigEditor;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/** The configuration files of one host, with the paths of the Debian package. */
record HostSettings(Inventory inventory, Host host, DiskOptions disks) {
  static final int S3_PORT = 9000;

  /** All gateways have this identity, so that each can continue the uploads of another. */
  static final String GATEWAY = "s3";

  private static final int MASTER_PORT = 9800;
  private static final int MASTER_ADMIN_PORT = 9801;
  private static final int RAFT_PORT = 9803;
  private static final int MASTER_DIRECT_PORT = 9804;
  private static final int CHUNKSERVER_PORT = 9810;
  private static final int CHUNKSERVER_ADMIN_PORT = 9811;
  private static final int DIRECT_PORT = 9812;
  private static final int S3_ADMIN_PORT = 9001;
  private static final Path CERTIFICATES = Path.of("/etc/leasefs/tls");

  /** Twice the usual number of masters, because their hosts may have lost all their disks. */
  private static final int ASKED_CHUNKSERVERS = 6;

  /** Settings that a new server does not take from another host. */
  private static final Pattern OWN =
      Pattern.compile(
          "id|data|peers|master|admin|domain|keys|.*\\.(dir|file)|cluster-file"
              + "|(listen|advertise|tls|https|restore)(\\..*)?");

  /** Adds the settings of another host's file, because any master or gateway may get a request. */
  static String inherit(String text, Path other) {
    Map<String, String> shared = ConfigEditor.settings(other);
    shared.keySet().removeIf(OWN.asMatchPredicate());
    StringBuilder result = new StringBuilder();
    for (String line : text.lines().toList()) {
      String name = line.substring(0, line.indexOf(':'));
      String value = shared.remove(name);
      result.append(value == null ? line + "\n" : line(name, value));
    }
    shared.forEach((name, value) -> result.append(line(name, value)));
    return result.toString();
  }

  String master() {
    return line("id", host.number())
        + line("data", disks.master())
        + line("peers", String.join(",", peers(inventory)))
        + line("listen", everywhere(MASTER_PORT))
        + line("advertise", host.address(MASTER_PORT))
        + line("listen.raft", everywhere(RAFT_PORT))
        + line("admin", everywhere(MASTER_ADMIN_PORT))
        + line("advertise.admin", host.address(MASTER_ADMIN_PORT))
        + line("backup.dir", disks.backups())
        + (inventory.hosts().size() == 1 ? line("replication", 1) : "")
        + tls(host.master());
  }

  /** Release 0.5 refuses unknown settings in master.conf, but ignores unknown variables. */
  String masterVariables() {
    List<String> asked =
        inventory.hosts().stream()
            .limit(ASKED_CHUNKSERVERS)
            .map(other -> other.address(CHUNKSERVER_ADMIN_PORT))
            .toList();
    return """
    # 'leasefs init' rewrites this file. To override a variable, set it in master.env.
    LEASEFS_DIRECT_PORT=%s
    LEASEFS_NEW_CLUSTER_ASK=%s
    """
        .formatted(MASTER_DIRECT_PORT, String.join(",", asked));
  }

  String chunkServer() {
    List<String> extra = disks.chunks().stream().skip(1).toList();
    return line("name", host.chunkServer())
        + line("data", disks.chunks().getFirst())
        + (extra.isEmpty() ? "" : line("extra-data", String.join(",", extra)))
        + masters()
        + line("listen", everywhere(CHUNKSERVER_PORT))
        + line("advertise", host.address(CHUNKSERVER_PORT))
        + line("admin", everywhere(CHUNKSERVER_ADMIN_PORT))
        + line("direct-read.port", DIRECT_PORT)
        + tls(host.chunkServer());
  }

  /** The admin port is on loopback, because a gateway's has no authentication. */
  String gateway() {
    Credentials https = Credentials.in(CERTIFICATES, GATEWAY);
    return masters()
        + line("listen", everywhere(S3_PORT))
        + (InetAddresses.isInetAddress(host.name()) ? "" : line("domain", host.name()))
        + line("admin", "127.0.0.1:" + S3_ADMIN_PORT)
        + line("keys", "/etc/leasefs/s3.keys")
        + line("private-buckets", true)
        + line("https.cert", https.cert())
        + line("https.key", https.key())
        + tls(GATEWAY);
  }

  static List<String> masterAddresses(Inventory inventory) {
    return inventory.masters().stream().map(master -> master.address(MASTER_PORT)).toList();
  }

  static ListChange changeOfMasters(Inventory before, Inventory after) {
    return ListChange.between(masterAddresses(before), masterAddresses(after));
  }

  static List<String> peers(Inventory inventory) {
    return inventory.masters().stream()
        .map(peer -> peer.number() + "=" + peer.address(RAFT_PORT))
        .toList();
  }

  private String masters() {
    return line("master", String.join(",", masterAddresses(inventory)));
  }

  private ServerAddress everywhere(int port) {
    return new ServerAddress(host.name().contains(":") ? "::" : "0.0.0.0", port);
  }

  private static String tls(String name) {
    Credentials files = Credentials.in(CERTIFICATES, name);
    return line("tls.cert", files.cert())
        + line("tls.key", files.key())
        + line("tls.ca", files.ca());
  }

  private static String line(String key, Object value) {
    return ConfigEditor.line(key, value.toString()) + "\n";
  }
}
