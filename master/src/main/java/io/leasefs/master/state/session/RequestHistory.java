package io.leasefs.master.state.session;

import static com.google.common.base.Preconditions.checkState;

import io.leasefs.common.api.ClientKey;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.RequestId;
import io.leasefs.common.model.SessionId;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.log.OperationResult.Rejected;
import io.leasefs.master.state.format.StateSink;
import io.leasefs.master.state.format.StateSource;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Clients, their sessions, and the results of their recent requests. */
public final class RequestHistory {
  /** The most results kept above a client's floor. */
  static final int WINDOW = 64;

  private static final class Client {
    final ClientId id;
    Optional<SessionId> session;
    long endedAt;
    long endedMillis;
    long floor = 1;
    final NavigableMap<Long, OperationResult> results = new TreeMap<>();

    Client(ClientId id, SessionId session) {
      this.id = id;
      this.session = Optional.of(session);
    }

    ClientEntry entry() {
      return new ClientEntry(id, session, endedAt, endedMillis);
    }
  }

  private final NavigableMap<ClientId, Client> clients = new TreeMap<>();

  public @Nullable ClientEntry client(ClientId id) {
    Client client = clients.get(id);
    return client == null ? null : client.entry();
  }

  public int size() {
    return clients.size();
  }

  public List<ClientEntry> ended() {
    List<ClientEntry> found = new ArrayList<>();
    for (Client client : clients.values()) {
      if (client.session.isEmpty()) {
        found.add(client.entry());
      }
    }
    return found;
  }

  /** The sessions of the clients whose ids begin with these 64 bits. */
  public List<SessionId> sessionsOf(long high) {
    return clients
        .subMap(new ClientId(high, 0), true, new ClientId(high, -1), true)
        .values()
        .stream()
        .flatMap(client -> client.session.stream())
        .toList();
  }

  /** The lowest key of a client that is not below this one. */
  public @Nullable ClientKey ceiling(ClientKey from) {
    ClientId found = clients.ceilingKey(new ClientId(from.value(), 0));
    return found == null ? null : ClientKey.of(found);
  }

  /** A new session of a new or returning client. */
  public void begin(ClientId id, SessionId session) {
    Client client = clients.get(id);
    if (client == null) {
      clients.put(id, new Client(id, session));
    } else {
      client.session = Optional.of(session);
      client.endedAt = 0;
      client.endedMillis = 0;
    }
  }

  public void end(ClientId id, long ordinal, long wallMillis) {
    Client client = clients.get(id);
    checkState(client != null, "session of an unknown client %s", id);
    client.session = Optional.empty();
    client.endedAt = ordinal;
    client.endedMillis = wallMillis;
  }

  public void forget(long endedThrough) {
    clients.values().removeIf(c -> c.session.isEmpty() && c.endedAt <= endedThrough);
  }

  /** The stored result, a rejection if it has been discarded, or null for a new request. */
  public @Nullable OperationResult find(RequestId id) {
    Client client = clients.get(id.client());
    if (client == null) {
      return null;
    }
    OperationResult result = client.results.get(id.sequence());
    if (result == null && id.sequence() < client.floor) {
      return new Rejected(
          ErrorCode.OUTCOME_UNKNOWN, "request " + id + " is below the floor " + client.floor);
    }
    return result;
  }

  /** Advances the client's floor. Returns false if the sequence is beyond the window. */
  public boolean admit(RequestId id) {
    Client client = clients.get(id.client());
    if (client == null) {
      return id.sequence() < id.floor() + WINDOW;
    }
    if (id.floor() > client.floor) {
      client.floor = id.floor();
      client.results.headMap(client.floor, false).clear();
    }
    return id.sequence() < client.floor + WINDOW;
  }

  public void record(RequestId id, OperationResult result) {
    Client client = clients.get(id.client());
    checkState(client != null, "result for an unknown client %s", id);
    client.results.put(id.sequence(), result);
  }

  // ---------------------------------------------------------------- checkpoint

  public void write(StateSink sink) {
    sink.number(clients.size());
    for (Client client : clients.values()) {
      sink.number(client.id.high());
      sink.number(client.id.low());
      sink.optional(client.session, session -> sink.number(session.value()));
      sink.number(client.endedAt);
      sink.number(client.endedMillis);
      sink.number(client.floor);
      sink.number(client.results.size());
      client.results.forEach((sequence, result) -> {
        sink.number(sequence);
        ResultCodec.write(sink, result);
      });
    }
  }

  public static RequestHistory read(StateSource source) {
    RequestHistory history = new RequestHistory();
    for (long left = source.number(); left > 0; left--) {
      ClientId id = new ClientId(source.number(), source.number());
      Client client = new Client(id, new SessionId(0));
      client.session = source.optional(() -> new SessionId(source.number()));
      client.endedAt = source.number();
      client.endedMillis = source.number();
      client.floor = source.number();
      source.repeat(() -> client.results.put(source.number(), ResultCodec.read(source)));
      history.clients.put(id, client);
    }
    return history;
  }

  public void invariant(SessionTable sessions) {
    long live = 0;
    for (Client client : clients.values()) {
      if (client.session.isPresent()) {
        live++;
        SessionEntry session = sessions.session(client.session.get());
        check(
            session != null && session.client().equals(Optional.of(client.id)),
            "session of client " + client.id);
      } else {
        check(client.endedAt > 0, "end of client " + client.id);
      }
      check(client.results.size() <= WINDOW, "results of client " + client.id);
      check(
          client.results.isEmpty() || client.results.firstKey() >= client.floor,
          "floor of client " + client.id);
    }
    long expected = sessions.sessions().values().stream().filter(s -> !s.isServer()).count();
    check(live == expected, live + " live clients, " + expected + " sessions");
  }

  private static void check(boolean holds, String what) {
    checkState(holds, "request history: %s", what);
  }
}
