package io.leasefs.client.meta;

import io.leasefs.common.api.AdminApi;
import io.leasefs.common.api.IdentityApi;
import io.leasefs.common.security.Identity;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Sends requests about identities to the leader, with retries. */
final class RoutedIdentities implements IdentityApi {
  private final RoutedAdmin leader;

  RoutedIdentities(RoutedAdmin leader) {
    this.leader = leader;
  }

  @Override
  public CompletableFuture<Optional<Identity>> whoAmI() {
    return ask("identity", admin -> admin.identities().whoAmI());
  }

  @Override
  public CompletableFuture<Void> setRevoked(String name, boolean revoked) {
    return ask("revocation of " + name, admin -> admin.identities().setRevoked(name, revoked));
  }

  @Override
  public CompletableFuture<RevocationList> revoked(long knownVersion) {
    // Only the leader answers the first request, so the list is current.
    return ask(
        "list of revoked names",
        admin -> admin.status().thenCompose(status -> admin.identities().revoked(knownVersion)));
  }

  private <T> CompletableFuture<T> ask(
      String what, Function<AdminApi, CompletableFuture<T>> request) {
    return leader.ask(what, 0, request);
  }
}
