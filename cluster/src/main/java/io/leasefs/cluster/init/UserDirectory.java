package io.leasefs.cluster.init;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.cli.context.ContextFile;
import io.leasefs.cli.context.ExportedContext;
import io.leasefs.common.config.Credentials;
import io.leasefs.common.json.JsonText;
import io.leasefs.common.security.Identity;
import io.leasefs.common.security.Role;
import io.leasefs.server.certs.AtomicFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** The users of a cluster. Each has NAME.crt, NAME.key and NAME.context in one directory. */
record UserDirectory(Path root) {
  /** Refuses the names of servers, because revoking a name affects everybody who has it. */
  static Identity identity(String name, List<String> groups) {
    if (name.matches("(?i:ca)|admin|s3|(cs|master)[0-9]+")) {
      throw invalid("the name '" + name + "' is reserved", "choose another name for the user");
    }
    return new Identity(name, Role.USER, groups);
  }

  /** Issues a certificate to a new user, or to one who is given other groups. */
  void add(Identity user, ClusterCertificates certificates) {
    if (!Files.exists(Credentials.in(root, user.name()).cert())) {
      certificates.provide(user, List.of(), root);
      return;
    }
    Identity known = read(user.name());
    if (!user.groups().isEmpty() && !Set.copyOf(user.groups()).equals(Set.copyOf(known.groups()))) {
      certificates.issue(new Identity(user.name(), known.role(), user.groups()), List.of(), root);
    }
  }

  /** Brings each user's certificate and exported context up to date. */
  void complete(ContextFile.Context cluster, ClusterCertificates certificates) throws IOException {
    for (String name : names()) {
      Identity user = read(name);
      certificates.provide(user, List.of(), root);
      var pems = ExportedContext.Pems.read(Credentials.in(root, name));
      var exported = new ExportedContext(cluster.masters(), cluster.cluster(), Optional.of(pems));
      AtomicFiles.replace(contextOf(name), JsonText.pretty(exported.json()) + "\n", "rw-------");
    }
  }

  Path contextOf(String name) {
    return root.resolve(name + ".context");
  }

  List<String> names() throws IOException {
    if (!Files.exists(root)) {
      return List.of();
    }
    try (Stream<Path> files = Files.list(root)) {
      return files
          .map(file -> String.valueOf(file.getFileName()))
          .filter(file -> file.endsWith(".crt") && !file.equals("ca.crt"))
          .map(file -> file.substring(0, file.lastIndexOf('.')))
          .sorted()
          .toList();
    }
  }

  private Identity read(String name) {
    Path file = Credentials.in(root, name).cert();
    Identity user = Identity.of(ClusterCertificates.read(file));
    if (!user.name().equals(name)) {
      throw invalid(file + " is the certificate of " + user, "name it and its key after the user");
    }
    return user;
  }
}
