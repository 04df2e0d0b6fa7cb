package io.leasefs.master.state;

import io.leasefs.common.api.IdentityApi.Revocation;
import io.leasefs.common.api.IdentityApi.RevocationList;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.SessionId;
import io.leasefs.common.security.Identity;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.state.format.StateSink;
import io.leasefs.master.state.format.StateSource;
import io.leasefs.master.state.session.RequestHistory;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * The logged state of identities: who created each client id and session, and who is revoked. What
 * is created without TLS has no owner. The public methods only read.
 */
public final class IdentityTable {
  public static final int MAX_REVOKED = 10_000;

  /** The kinds of client session, and how many of each one identity may have by default. */
  public enum SessionKind {
    WRITE(20_000),
    LOCK(20_000),
    CACHE(1_024);

    private final int limit;

    SessionKind(int limit) {
      this.limit = limit;
    }
  }

  private record Owner(String name, SessionKind kind) {}

  private final Map<ClientId, String> clients = new TreeMap<>();
  private final Map<SessionId, Owner> sessions = new TreeMap<>();
  private final Map<Owner, Integer> sessionCounts = new HashMap<>();
  private final Map<String, Revocation> revoked = new TreeMap<>();
  private long revokedVersion;

  IdentityTable() {}

  /** The name of the identity that created a live write, lock or cache session. */
  public Optional<String> owner(SessionId session) {
    return Optional.ofNullable(sessions.get(session)).map(Owner::name);
  }

  /** Fails with PERMISSION unless the caller created this client id, which must be in use. */
  public void checkClient(ClientId client, Optional<Identity> caller) {
    if (caller.isPresent() && !caller.get().name().equals(clients.get(client))) {
      throw new LeaseFsException(
          ErrorCode.PERMISSION, "client id " + client + " does not belong to " + caller.get());
    }
  }

  /** Fails with NO_SPACE if the caller may not open another session. */
  public void checkRoom(SessionKind kind, Optional<Identity> caller) {
    checkRoom(kind, caller, kind.limit);
  }

  /** The same, with another limit than the default. */
  public void checkRoom(SessionKind kind, Optional<Identity> caller, int limit) {
    if (caller.isPresent()
        && sessionCounts.getOrDefault(new Owner(caller.get().name(), kind), 0) >= limit) {
      throw new LeaseFsException(
          ErrorCode.NO_SPACE,
          caller.get()
              + " has reached the limit of "
              + limit
              + " "
              + kind.name().toLowerCase(Locale.ROOT)
              + " sessions",
          "close unused clients, or share one client between threads");
    }
  }

  public boolean isRevoked(String name) {
    return revoked.containsKey(name);
  }

  /** The ordinal of the last change to the revoked names, or 0. */
  public long version() {
    return revokedVersion;
  }

  /** The list has no entries if its version is {@code knownVersion}. */
  public RevocationList revoked(long knownVersion) {
    return new RevocationList(
        revokedVersion, knownVersion == revokedVersion ? List.of() : List.copyOf(revoked.values()));
  }

  void addClient(ClientId client, Optional<Identity> creator) {
    creator.ifPresent(identity -> clients.put(client, identity.name()));
  }

  void removeClients(Predicate<ClientId> forgotten) {
    clients.keySet().removeIf(forgotten);
  }

  void addSession(SessionId session, SessionKind kind, Optional<Identity> creator) {
    creator.ifPresent(identity -> put(session, new Owner(identity.name(), kind)));
  }

  private void put(SessionId session, Owner owner) {
    sessions.put(session, owner);
    sessionCounts.merge(owner, 1, Integer::sum);
  }

  void removeSession(SessionId session) {
    Owner owner = sessions.remove(session);
    if (owner != null) {
      sessionCounts.computeIfPresent(owner, (_, count) -> count == 1 ? null : count - 1);
    }
  }

  OperationResult.Value apply(Operation.SetRevoked operation, long ordinal) {
    String name = operation.name();
    if (!operation.revoked()) {
      revoked.remove(name);
    } else if (revoked.size() < MAX_REVOKED || isRevoked(name)) {
      revoked.putIfAbsent(name, new Revocation(name, operation.wallMillis()));
    } else {
      throw new LeaseFsException(
          ErrorCode.NO_SPACE,
          MAX_REVOKED
              + " names are revoked already; restore those whose certificates have expired");
    }
    revokedVersion = ordinal;
    return OperationResult.Done.DONE;
  }

  void write(StateSink sink) {
    sink.number(clients.size());
    clients.forEach((client, name) -> {
      sink.number(client.high());
      sink.number(client.low());
      sink.text(name);
    });
    sink.number(sessions.size());
    sessions.forEach((session, owner) -> {
      sink.number(session.value());
      sink.text(owner.name());
      sink.text(owner.kind().name());
    });
    sink.number(revokedVersion);
    sink.number(revoked.size());
    for (Revocation entry : revoked.values()) {
      sink.text(entry.name());
      sink.number(entry.revokedMillis());
    }
  }

  void read(StateSource source) {
    if (source.format() < 5) {
      return;
    }
    source.repeat(() -> clients.put(new ClientId(source.number(), source.number()), source.text()));
    for (long left = source.number(); left > 0; left--) {
      put(
          new SessionId(source.number()),
          new Owner(source.text(), SessionKind.valueOf(source.text())));
    }
    revokedVersion = source.number();
    for (long left = source.number(); left > 0; left--) {
      Revocation entry = new Revocation(source.text(), source.number());
      revoked.put(entry.name(), entry);
    }
  }

  void invariant(Set<SessionId> live, RequestHistory history) {
    if (!live.containsAll(sessions.keySet())
        || clients.keySet().stream().anyMatch(client -> history.client(client) == null)) {
      throw new IllegalStateException("an ended session or a forgotten client still has an owner");
    }
  }
}
