package io.leasefs.s3;

import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsConfig;
import io.leasefs.common.config.Credentials;
import io.leasefs.common.rpc.tls.Pem;
import io.leasefs.common.security.Identity;
import io.leasefs.s3.access.Account;
import io.leasefs.s3.access.SettingsReader;
import io.leasefs.s3.access.User;
import io.leasefs.s3.store.ObjectStore;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/** One client of the cluster for each identity, and the account of each access key. */
final class Accounts implements AutoCloseable {
  private final Map<Optional<Credentials>, User> users = new LinkedHashMap<>();
  private final Map<String, Account> accounts = new LinkedHashMap<>();
  private final SettingsReader settings;

  /** Fails if the cluster does not answer or refuses an identity. */
  Accounts(GatewayConfig config) {
    try {
      for (AccessKey key : config.keys()) {
        User user = user(config.cluster(), key.identity());
        String name = user.identity().map(Identity::name).orElse("");
        accounts.put(
            key.id(),
            new Account(
                key.id(),
                key.secret(),
                user,
                new ObjectStore(user.client(), name, config.skipTrash()),
                key.limits(),
                config.privateBuckets()));
      }
      // The gateway's own identity reads the settings of buckets that no key's identity may read.
      var _ = user(config.cluster(), Optional.empty());
      settings = new SettingsReader(List.copyOf(users.values()), accounts);
    } catch (RuntimeException e) {
      close();
      throw e;
    }
  }

  private User user(LeaseFsConfig cluster, Optional<Credentials> identity) {
    LeaseFsConfig config = identity.map(cluster::withCredentials).orElse(cluster);
    return users.computeIfAbsent(
        identity,
        _ -> new User(config.credentials().map(Accounts::identityOf), LeaseFs.connect(config)));
  }

  private static Identity identityOf(Credentials credentials) {
    return Identity.of(Pem.read(credentials.cert()).certificates().getFirst());
  }

  Account account(String accessKey) {
    return Objects.requireNonNull(accounts.get(accessKey));
  }

  SettingsReader settings() {
    return settings;
  }

  /** The clients of the keys' identities. */
  List<LeaseFs> clients() {
    return accounts.values().stream().map(account -> account.user().client()).distinct().toList();
  }

  @Override
  public void close() {
    users.values().forEach(user -> user.client().close());
  }
}
