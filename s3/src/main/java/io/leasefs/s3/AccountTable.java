package io.leasefs.s3;

import io.leasefs.client.InternalAccess;
import io.leasefs.client.LeaseFsConfig;
import io.leasefs.client.buffer.SharedMemory;
import io.leasefs.client.meta.Patience;
import io.leasefs.common.config.Credentials;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.rpc.tls.Pem;
import io.leasefs.common.security.Identity;
import io.leasefs.s3.access.User;
import io.leasefs.s3.store.ObjectStore;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The current accounts, with one client of the cluster for each identity. Thread-safe. */
final class AccountTable implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(AccountTable.class);

  /** Requests in progress get this long before the client of a removed identity is closed. */
  private static final Executor AFTER_REQUESTS =
      CompletableFuture.delayedExecutor(10, TimeUnit.SECONDS, Thread::startVirtualThread);

  private final GatewayConfig config;
  private final SharedMemory memory = new SharedMemory(Runtime.getRuntime().maxMemory());
  private volatile Accounts current;

  /** Completes when a client has been evicted or has met another cluster. */
  final CompletableFuture<LeaseFsException> unusable = new CompletableFuture<>();

  // Guarded by this.
  private final Map<Optional<Credentials>, User> users = new HashMap<>();
  private final Map<User, ObjectStore> stores = new HashMap<>();
  private List<AccessKey> keys;
  private boolean closed;

  /** Fails if the files of an identity cannot be used. */
  AccountTable(GatewayConfig config) {
    this.config = config;
    keys = config.keys();
    try {
      current = accounts(keys);
    } catch (RuntimeException e) {
      close();
      throw e;
    }
  }

  Accounts current() {
    return current;
  }

  synchronized boolean isInUse(Credentials identity) {
    return users.containsKey(Optional.of(identity));
  }

  /**
   * Applies these keys to new requests, and reports those whose identity cannot be used. Returns
   * whether the keys have changed.
   */
  synchronized boolean replace(List<AccessKey> listed, Consumer<LeaseFsException> problems) {
    if (closed) {
      return false;
    }
    List<AccessKey> next = new ArrayList<>();
    for (AccessKey key : listed) {
      try {
        users.computeIfAbsent(key.identity(), this::connect);
        next.add(key);
      } catch (LeaseFsException e) {
        problems.accept(e);
      }
    }
    if (next.equals(keys)) {
      return false;
    }
    current = accounts(next);
    keys = next;
    LOG.info("access keys reloaded keys={}", next.size());
    return true;
  }

  private Accounts accounts(List<AccessKey> next) {
    Map<Optional<Credentials>, User> needed = new LinkedHashMap<>();
    for (AccessKey key : next) {
      needed.put(key.identity(), users.computeIfAbsent(key.identity(), this::connect));
    }
    // The gateway's own identity reads the settings of buckets that no key's identity may read.
    needed.put(Optional.empty(), users.computeIfAbsent(Optional.empty(), this::connect));
    Accounts accounts = new Accounts(config, next, needed, this::storeOf);
    users.forEach((identity, user) -> {
      if (!needed.containsKey(identity)) {
        stores.remove(user);
        AFTER_REQUESTS.execute(() -> disconnect(user));
      }
    });
    users.keySet().retainAll(needed.keySet());
    return accounts;
  }

  /** A client holds the writer of each store until it closes, so a reload must add none. */
  private ObjectStore storeOf(User user) {
    String name = user.identity().map(Identity::name).orElse("");
    return stores.computeIfAbsent(
        user, _ -> new ObjectStore(user.client(), name, config.skipTrash()));
  }

  private User connect(Optional<Credentials> identity) {
    LeaseFsConfig cluster =
        identity.map(config.cluster()::withCredentials).orElse(config.cluster());
    User user =
        new User(
            cluster.credentials().map(AccountTable::identityOf),
            InternalAccess.connect(cluster, Patience.UNTIL_THE_LIMIT, memory));
    InternalAccess.activity(user.client()).leaveCountingToFrontEnd();
    var _ = InternalAccess.unusable(user.client()).thenAccept(unusable::complete);
    memory.addClient();
    return user;
  }

  private static Identity identityOf(Credentials credentials) {
    return Identity.of(Pem.read(credentials.cert()).certificates().getFirst());
  }

  private void disconnect(User user) {
    memory.removeClient();
    try {
      user.client().close();
    } catch (LeaseFsException e) {
      LOG.warn("uploads were cut off: {}", e.getMessage());
    }
  }

  @Override
  public synchronized void close() {
    closed = true;
    users.values().forEach(this::disconnect);
    users.clear();
  }
}
