package io.leasefs.cluster.init;

import static io.leasefs.common.error.LeaseFsException.invalid;

import com.google.common.collect.Comparators;
import io.leasefs.cli.context.ContextFile;
import io.leasefs.cluster.init.Inventory.Host;
import io.leasefs.common.config.Credentials;
import io.leasefs.common.security.Identity;
import io.leasefs.common.security.Role;
import io.leasefs.s3.AccessKey;
import io.leasefs.server.certs.AtomicFiles;
import io.leasefs.server.certs.CertificateAuthority;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.List;

/**
 * The directory that {@code leasefs init} fills. No key or setting in it is ever replaced.
 *
 * <pre>
 * inventory        the hosts
 * ca/              the CA
 * admin/           the administrator's certificate
 * s3.keys, s3.env  the gateways' keys; the first of them as variables for clients
 * hosts/HOST/      that host's /etc/leasefs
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
    Path variables = root.resolve("s3.env");
    if (Files.exists(variables)) {
      String text = Files.readString(variables);
      AtomicFiles.replace(
          variables, text.replace(quoted(former.ca()), quoted(administrator().ca())), "rw-------");
    }
  }

  Path of(Host host) {
    return root.resolve("hosts").resolve(host.name());
  }

  /** Saves the inventory, and writes the files that are missing. */
  void complete(Inventory inventory) throws IOException {
    Path ca = root.resolve("ca");
    if (Files.exists(inventoryFile) && !CertificateAuthority.existsIn(ca)) {
      throw invalid(ca + " contains no CA", "restore it; the cluster would not trust a new one");
    }
    Files.createDirectories(
        root, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
    CertificateAuthority authority = CertificateAuthority.openOrCreate(ca);
    if (authority.expiry().isBefore(Instant.now())) {
      throw invalid(
          "the CA in " + ca + " expired at " + authority.expiry(),
          "create a new one with 'leasefs certs init'");
    }
    AtomicFiles.replace(inventoryFile, inventory.text(), "rw-r--r--");
    issue(authority, new Identity(ADMIN, Role.ADMIN), List.of(), root.resolve(ADMIN));
    createAccessKey(inventory.masters().getFirst());
    for (Host host : inventory.hosts()) {
      completeHost(authority, new HostSettings(inventory, host));
    }
  }

  private void completeHost(CertificateAuthority authority, HostSettings settings)
      throws IOException {
    Host host = settings.host();
    Path tls = of(host).resolve("tls");
    List<String> names = List.of(host.name());
    issue(authority, new Identity(host.chunkServer(), Role.CHUNKSERVER), names, tls);
    create(of(host).resolve("chunkserver.conf"), settings.chunkServer());
    if (host.hasMaster()) {
      issue(authority, new Identity(host.master(), Role.MASTER), names, tls);
      create(of(host).resolve("master.conf"), settings.master());
      // A gateway is an administrator, so it runs only where a master's key gives as much access.
      issue(authority, new Identity(HostSettings.GATEWAY, Role.ADMIN), names, tls);
      create(of(host).resolve("s3.conf"), settings.gateway());
      Path keys = of(host).resolve("s3.keys");
      if (Files.notExists(keys, LinkOption.NOFOLLOW_LINKS)) {
        Files.createSymbolicLink(keys, Path.of("../../s3.keys"));
      }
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
        export AWS_ENDPOINT_URL='https://%s'
        export AWS_CA_BUNDLE=%s
        export AWS_DEFAULT_REGION=us-east-1
        export AWS_ACCESS_KEY_ID=%s
        export AWS_SECRET_ACCESS_KEY=%s
        """
            .formatted(
                gateway.address(HostSettings.S3_PORT),
                quoted(administrator().ca()),
                key.id(),
                key.secret()));
  }

  private static String quoted(Path path) {
    return "'" + path.toString().replace("'", "'\\''") + "'";
  }

  private static void issue(
      CertificateAuthority authority, Identity identity, List<String> hosts, Path directory) {
    Credentials files = Credentials.in(directory, identity.name());
    if (Files.exists(files.cert()) != Files.exists(files.key())) {
      throw invalid(
          "only one of " + files.cert() + " and its key exists",
          "restore the other, or delete both for a new certificate");
    }
    if (!Files.exists(files.key())) {
      Instant now = Instant.now();
      Instant expiry = Comparators.min(now.plus(CertificateAuthority.VALIDITY), authority.expiry());
      authority.issue(
          identity, hosts, now.minus(CertificateAuthority.BACKDATING), expiry, directory);
    }
  }

  private static void create(Path file, String text) throws IOException {
    if (!Files.exists(file)) {
      AtomicFiles.replace(file, text, "rw-------");
    }
  }
}
