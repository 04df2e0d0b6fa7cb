package io.leasefs.client.meta;

import io.leasefs.common.api.IdentityApi;
import io.leasefs.common.security.Identity;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Sends requests about identities to the leader, with retries. */
final class RoutedIdentities implements IdentityApi {
  private final RoutedAdmin leader;

  RoutedIdentities(RoutedAdmin leader) {
    this.leader = leader;
  }

  @Override
  public CompletableFuture<Optional<Identity>> whoAmI() {
    return leader.ask("identity", 0, admin -> admin.identities().whoAmI());
  }

  @Override
  public CompletableFuture<Void> setRevoked(String name, boolean revoked) {
    return leader.ask(
        "revocation of " + name, 0, admin -> admin.identities().setRevoked(name, revoked));
  }

  @Override
  public CompletableFuture<RevocationList> revoked(long knownVersion) {
    // Only the leader answers the first request, so the list is current.
    return leader.ask(
        "list of revoked names",
        0,
        admin -> admin.status().thenCompose(status -> admin.identities().revoked(knownVersion)));
  }
}
