package io.leasefs.cluster.init;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.cli.context.ContextFile;
import io.leasefs.cluster.init.Inventory.Host;
import io.leasefs.common.config.Credentials;
import io.leasefs.common.config.PrivateDirectories;
import io.leasefs.common.config.TextFiles;
import io.leasefs.common.security.Identity;
import io.leasefs.common.security.Role;
import io.leasefs.s3.AccessKey;
import io.leasefs.server.certs.AtomicFiles;
import io.leasefs.server.certs.CertificateAuthority;
import io.leasefs.server.config.ConfigEditor;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * The directory that {@code leasefs init} fills. The operator's edits in it are kept.
 *
 * <pre>
 * inventory        the hosts
 * ca/              the CA
 * admin/           the administrator's certificate
 * s3.keys, s3.env  the gateways' keys; the first of them as variables for clients
 * hosts/HOST/      that host's /etc/leasefs
 * users/           the users' certificates and exported contexts
 * removed/         the files of former hosts
 * </pre>
 */
final class ClusterDirectory {
  private static final String ADMIN = "admin";

  private final Path root;
  private final Path inventoryFile;

  ClusterDirectory(Path root) {
    this.root = root.toAbsolutePath().normalize();
    this.inventoryFile = this.root.resolve("inventory");
  }

  Inventory inventory() throws IOException {
    if (Files.exists(inventoryFile)) {
      return Inventory.read(inventoryFile);
    }
    if (Files.exists(root.resolve("hosts"))) {
      throw invalid(inventoryFile + " is missing", "restore it, or pass another --dir");
    }
    return Inventory.EMPTY;
  }

  Credentials administrator() {
    return Credentials.in(root.resolve(ADMIN), ADMIN);
  }

  /** Whether the context was written for this cluster, here or before the directory was moved. */
  boolean isClusterOf(ContextFile.Context context, Inventory inventory) {
    if (inventory.hosts().isEmpty() || context.credentials().isEmpty()) {
      return false;
    }
    Credentials used = context.credentials().get();
    return used.equals(administrator())
        || (used.cert().endsWith(root.relativize(administrator().cert()))
            && Files.notExists(used.cert())
            && context.masters().equals(HostSettings.masterAddresses(inventory)));
  }

  /** Corrects the only absolute path in the directory. */
  void movedFrom(Credentials former) throws IOException {
    replaceInVariables(quoted(former.ca()), quoted(administrator().ca()));
  }

  private void replaceInVariables(String old, String replacement) throws IOException {
    Path variables = root.resolve("s3.env");
    if (Files.exists(variables)) {
      String text = TextFiles.read(variables);
      AtomicFiles.replace(variables, text.replace(old, replacement), "rw-------");
    }
  }

  UserDirectory users() {
    return new UserDirectory(root.resolve("users"));
  }

  Path of(Host host) {
    return root.resolve("hosts").resolve(host.name());
  }

  /** Opens the CA, or creates it with the directory of a new cluster. */
  ClusterCertificates certificates(ClusterCertificates.Renewal renewal, Consumer<String> warnings)
      throws IOException {
    Path ca = root.resolve("ca");
    if (Files.exists(inventoryFile) && !CertificateAuthority.existsIn(ca)) {
      throw invalid(ca + " contains no CA", "restore it; the cluster would not trust a new one");
    }
    PrivateDirectories.create(root);
    return new ClusterCertificates(ca, renewal, warnings);
  }

  /** Updates the files that name hosts. The inventory is last, so a failed run can be repeated. */
  void change(Inventory before, Inventory after) throws IOException {
    ListChange peers = ListChange.between(HostSettings.peers(before), HostSettings.peers(after));
    ListChange masters = HostSettings.changeOfMasters(before, after);
    for (Host host : before.hosts()) {
      if (after.hosts().stream().anyMatch(kept -> kept.number() == host.number())) {
        peers.applyTo(of(host).resolve("master.conf"), "peers");
        masters.applyTo(of(host).resolve("chunkserver.conf"), "master");
        masters.applyTo(of(host).resolve("s3.conf"), "master");
        if (before.hosts().size() == 1 && after.hosts().size() > 1) {
          letReplicationGrow(of(host).resolve("master.conf"));
        }
      } else {
        replaceInVariables(endpoint(host), endpoint(after.masters().getFirst()));
        if (Files.exists(of(host))) {
          Path removed = Files.createDirectories(root.resolve("removed"));
          Files.move(of(host), removed.resolve(host.number() + "-" + host.name()));
        }
      }
    }
    if (!after.equals(before)) {
      AtomicFiles.replace(inventoryFile, after.text(), "rw-r--r--");
    }
  }

  /** Gives new and existing files the usual number of replicas, which one host could not hold. */
  private static void letReplicationGrow(Path settings) throws IOException {
    if (Files.exists(settings)
        && ConfigEditor.items(settings, "replication").equals(List.of("1"))) {
      Path file = settings.toRealPath();
      AtomicFiles.replace(
          file, ConfigEditor.with(file, "replication.grow", List.of("true")), "rw-------");
      AtomicFiles.replace(file, ConfigEditor.without(file, "replication"), "rw-------");
    }
  }

  /** Writes the files that are missing, and those that the operator does not edit. */
  void complete(
      Inventory inventory, Function<Host, DiskOptions> disks, ClusterCertificates certificates)
      throws IOException {
    certificates.provide(new Identity(ADMIN, Role.ADMIN), List.of(), root.resolve(ADMIN));
    createAccessKey(inventory.masters().getFirst());
    for (Host host : inventory.hosts()) {
      completeHost(certificates, new HostSettings(inventory, host, disks.apply(host)));
    }
  }

  private void completeHost(ClusterCertificates certificates, HostSettings settings)
      throws IOException {
    Host host = settings.host();
    Path tls = of(host).resolve("tls");
    List<String> names = List.of(host.name());
    certificates.provide(new Identity(host.chunkServer(), Role.CHUNKSERVER), names, tls);
    create(of(host).resolve("chunkserver.conf"), settings.chunkServer());
    settings.disks().addTo(of(host).resolve("chunkserver.conf"));
    if (host.hasMaster()) {
      certificates.provide(new Identity(host.master(), Role.MASTER), names, tls);
      createLikeOthers(settings, "master.conf", settings.master());
      update(of(host).resolve("master.init.env"), settings.masterVariables());
      // A gateway is an administrator, so it runs only where a master's key gives as much access.
      certificates.provide(new Identity(HostSettings.GATEWAY, Role.ADMIN), names, tls);
      createLikeOthers(settings, "s3.conf", settings.gateway());
      Path keys = of(host).resolve("s3.keys");
      if (Files.notExists(keys, LinkOption.NOFOLLOW_LINKS)) {
        Files.createSymbolicLink(keys, Path.of("../../s3.keys"));
      }
    }
  }

  private void createLikeOthers(HostSettings settings, String name, String text)
      throws IOException {
    Path file = of(settings.host()).resolve(name);
    if (!Files.exists(file)) {
      Optional<Path> model =
          settings.inventory().masters().stream()
              .map(host -> of(host).resolve(name))
              .filter(Files::exists)
              .findFirst();
      create(file, model.map(other -> HostSettings.inherit(text, other)).orElse(text));
    }
  }

  private void createAccessKey(Host gateway) throws IOException {
    Path keys = root.resolve("s3.keys");
    Path variables = root.resolve("s3.env");
    if (Files.exists(keys)) {
      return;
    }
    if (Files.exists(variables)) {
      throw invalid(keys + " is missing", "restore it, or delete s3.env too for a new key");
    }
    AccessKey key = AccessKey.random();
    create(keys, key.id() + " " + key.secret() + " tls/" + HostSettings.GATEWAY + "\n");
    create(
        variables,
        """
        export AWS_ENDPOINT_URL='%s'
        export AWS_CA_BUNDLE=%s
        export AWS_DEFAULT_REGION=us-east-1
        export AWS_ACCESS_KEY_ID=%s
        export AWS_SECRET_ACCESS_KEY=%s
        """
            .formatted(endpoint(gateway), quoted(administrator().ca()), key.id(), key.secret()));
  }

  private static String quoted(Path path) {
    return "'" + path.toString().replace("'", "'\\''") + "'";
  }

  private static String endpoint(Host gateway) {
    return "https://" + gateway.address(HostSettings.S3_PORT);
  }

  private static void update(Path file, String text) throws IOException {
    if (!Files.exists(file) || !TextFiles.read(file).equals(text)) {
      AtomicFiles.replace(file, text, "rw-------");
    }
  }

  private static void create(Path file, String text) throws IOException {
    if (!Files.exists(file)) {
      AtomicFiles.replace(file, text, "rw-------");
    }
  }
}
