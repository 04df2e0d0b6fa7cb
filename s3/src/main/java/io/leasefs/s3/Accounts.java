package io.leasefs.s3;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.config.Credentials;
import io.leasefs.common.rpc.tls.Pem;
import io.leasefs.common.security.Identity;
import io.leasefs.s3.store.ObjectStore;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/** One client of the cluster for each identity, and the store that each access key uses. */
final class Accounts implements AutoCloseable {
  private final Map<Optional<Credentials>, LeaseFs> clients = new LinkedHashMap<>();
  private final Map<String, ObjectStore> stores = new HashMap<>();

  /** Fails if the cluster does not answer or refuses an identity. */
  Accounts(GatewayConfig config) {
    try {
      for (AccessKey key : config.keys()) {
        LeaseFs fs =
            clients.computeIfAbsent(
                key.identity(),
                identity ->
                    LeaseFs.connect(
                        identity.map(config.cluster()::withCredentials).orElse(config.cluster())));
        String user =
            key.identity().or(config.cluster()::credentials).map(Accounts::userOf).orElse("");
        stores.put(key.id(), new ObjectStore(fs, user, config.skipTrash()));
      }
    } catch (RuntimeException e) {
      close();
      throw e;
    }
  }

  private static String userOf(Credentials credentials) {
    return Identity.of(Pem.read(credentials.cert()).certificates().getFirst()).name();
  }

  ObjectStore store(String accessKey) {
    return Objects.requireNonNull(stores.get(accessKey));
  }

  List<LeaseFs> clients() {
    return List.copyOf(clients.values());
  }

  @Override
  public void close() {
    clients.values().forEach(LeaseFs::close);
  }
}
