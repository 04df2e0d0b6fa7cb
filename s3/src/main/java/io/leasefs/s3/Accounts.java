package io.leasefs.s3;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.config.Credentials;
import io.leasefs.s3.access.Account;
import io.leasefs.s3.access.SettingsReader;
import io.leasefs.s3.access.User;
import io.leasefs.s3.auth.Authenticator;
import io.leasefs.s3.store.ObjectStore;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;

/** The account of each access key, for one version of the keys. Immutable. */
final class Accounts {
  private final Map<String, Account> accounts = new LinkedHashMap<>();
  private final Authenticator authenticator;
  private final SettingsReader settings;
  private final LeaseFs ownClient;

  Accounts(
      GatewayConfig config,
      List<AccessKey> keys,
      Map<Optional<Credentials>, User> users,
      Function<User, ObjectStore> stores) {
    for (AccessKey key : keys) {
      User user = Objects.requireNonNull(users.get(key.identity()));
      accounts.put(
          key.id(),
          new Account(
              key.id(),
              key.secret(),
              user,
              stores.apply(user),
              key.limits(),
              config.privateBuckets()));
    }
    authenticator =
        new Authenticator(
            keys.stream().collect(Collectors.toMap(AccessKey::id, AccessKey::secret)));
    settings = new SettingsReader(List.copyOf(users.values()), accounts);
    ownClient = Objects.requireNonNull(users.get(Optional.empty())).client();
  }

  Authenticator authenticator() {
    return authenticator;
  }

  Account account(String accessKey) {
    return Objects.requireNonNull(accounts.get(accessKey));
  }

  SettingsReader settings() {
    return settings;
  }

  /** The clients of the keys or, if there are none, the gateway's own. */
  List<LeaseFs> servingClients() {
    return accounts.isEmpty() ? List.of(ownClient) : clients();
  }

  /** The client with the gateway's own identity. */
  LeaseFs ownClient() {
    return ownClient;
  }

  /** The clients of the keys' identities. */
  List<LeaseFs> clients() {
    return accounts.values().stream().map(account -> account.user().client()).distinct().toList();
  }
}
