package io.leasefs.common.api;

import io.leasefs.common.security.Identity;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Identities and their revocation. Every call is safe to repeat. */
public interface IdentityApi {
  /** A name whose certificates are refused, and the wall time since when. */
  record Revocation(String name, long revokedMillis) {}

  /** The revoked names in order. The version changes with them, and is 0 in a new cluster. */
  record RevocationList(long version, List<Revocation> entries) {
    public RevocationList {
      entries = List.copyOf(entries);
    }

    public List<String> names() {
      return entries.stream().map(Revocation::name).toList();
    }
  }

  /** The caller as the master sees it; empty without TLS. */
  CompletableFuture<Optional<Identity>> whoAmI();

  /** Revokes every certificate with this name, or undoes that. */
  CompletableFuture<Void> setRevoked(String name, boolean revoked);

  /** Lists the revoked names, unless the list still has {@code knownVersion}. Pass 0 at first. */
  CompletableFuture<RevocationList> revoked(long knownVersion);

  /**
   * Like {@link #revoked}, for a chunkserver whose list is newer than the master's. A master that
   * has lost log entries revokes those names again; any other ignores them.
   */
  @Internal
  default CompletableFuture<RevocationList> offer(RevocationList held) {
    return revoked(held.version());
  }
}
