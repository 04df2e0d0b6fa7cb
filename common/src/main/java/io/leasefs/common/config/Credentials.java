package io.leasefs.common.config;

import static io.leasefs.common.error.LeaseFsException.invalid;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * The PEM files with which a process takes part in a secure cluster. They are read again when they
 * change.
 *
 * @param cert its certificate, followed by any intermediate certificates
 * @param key its unencrypted RSA or EC private key
 * @param ca the certificates of the authorities that it trusts
 */
public record Credentials(Path cert, Path key, Path ca) {
  /** The files that {@code leasefs certs} writes: NAME.crt, NAME.key and ca.crt. */
  public static Credentials in(Path directory, String name) {
    return new Credentials(
        directory.resolve(name + ".crt"),
        directory.resolve(name + ".key"),
        directory.resolve("ca.crt"));
  }

  /** Combines three settings. Fails with INVALID_ARGUMENT unless all or none are present. */
  public static Optional<Credentials> of(
      Optional<Path> cert, Optional<Path> key, Optional<Path> ca) {
    if (cert.isEmpty() && key.isEmpty() && ca.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        new Credentials(required(cert, "cert"), required(key, "key"), required(ca, "ca")));
  }

  /** These files as flags of a server or a command. */
  public List<String> flags() {
    return List.of(
        "--tls-cert", cert.toString(), "--tls-key", key.toString(), "--tls-ca", ca.toString());
  }

  private static Path required(Optional<Path> file, String name) {
    return file.orElseThrow(() ->
        invalid(
            "--tls-" + name + " is missing",
            "TLS needs all of --tls-cert, --tls-key and --tls-ca"));
  }
}
