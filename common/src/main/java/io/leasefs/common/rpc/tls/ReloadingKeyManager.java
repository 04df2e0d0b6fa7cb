package io.leasefs.common.rpc.tls;

import io.leasefs.common.config.Credentials;
import io.leasefs.common.error.LeaseFsException;
import java.net.Socket;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedKeyManager;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Presents the newest valid version of the files. An alias names a version, so a handshake never
 * combines the certificate of one with the key of another. Thread-safe.
 */
final class ReloadingKeyManager extends X509ExtendedKeyManager {
  private static final Logger log = LoggerFactory.getLogger(ReloadingKeyManager.class);

  private final Credentials files;
  private volatile KeyMaterial current;
  private volatile KeyMaterial previous;
  final Reloader reloader = new Reloader("TLS files", this::read);
  private List<String> hosts = List.of();

  ReloadingKeyManager(Credentials files) {
    this(files, new KeyMaterial(KeyMaterial.Source.read(files), 0));
    reloader.start();
  }

  /** Presents this version and does not poll. */
  private ReloadingKeyManager(Credentials files, KeyMaterial material) {
    this.files = files;
    current = material;
    previous = material;
  }

  KeyMaterial current() {
    return current;
  }

  /** See {@link Tls#serveAt}. */
  synchronized Optional<String> serveAt(List<String> advertisedHosts) {
    hosts = List.copyOf(advertisedHosts);
    return problem(current);
  }

  private Optional<String> problem(KeyMaterial candidate) {
    return candidate
        .problem()
        .or(() ->
            TrialHandshake.failure(
                new Tls(files, new ReloadingKeyManager(files, candidate)), hosts));
  }

  private synchronized void read() {
    KeyMaterial.Source source = KeyMaterial.Source.read(files);
    if (source.equals(current.source)) {
      return;
    }
    KeyMaterial next = new KeyMaterial(source, current.version + 1);
    if (next.identity.role() != current.identity.role()
        || !next.identity.name().equals(current.identity.name())) {
      throw LeaseFsException.invalid(
          files.cert() + " is for " + next.identity + ", not for " + current.identity);
    }
    Optional<String> problem = problem(next);
    if (problem.isPresent()) {
      throw LeaseFsException.invalid(problem.get());
    }
    previous = current;
    current = next;
    log.info("TLS files reloaded cert={} expires={}", files.cert(), next.expiry());
  }

  private String alias() {
    return Long.toString(current.version);
  }

  private KeyMaterial named(String alias) {
    KeyMaterial newest = current;
    return alias.equals(Long.toString(newest.version)) ? newest : previous;
  }

  @Override
  public X509Certificate[] getCertificateChain(String alias) {
    return named(alias).chain();
  }

  @Override
  public PrivateKey getPrivateKey(String alias) {
    return named(alias).key;
  }

  @Override
  public String[] getClientAliases(String type, Principal[] issuers) {
    return new String[] {alias()};
  }

  @Override
  public String chooseClientAlias(String[] types, Principal[] issuers, Socket socket) {
    return alias();
  }

  @Override
  public String chooseEngineClientAlias(String[] types, Principal[] issuers, SSLEngine engine) {
    return alias();
  }

  @Override
  public String[] getServerAliases(String type, Principal[] issuers) {
    return new String[] {alias()};
  }

  @Override
  public String chooseServerAlias(String type, Principal[] issuers, Socket socket) {
    return alias();
  }

  @Override
  public String chooseEngineServerAlias(String type, Principal[] issuers, SSLEngine engine) {
    return alias();
  }
}
