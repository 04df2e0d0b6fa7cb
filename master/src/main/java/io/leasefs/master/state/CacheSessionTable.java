package io.leasefs.master.state;

import com.google.common.collect.TreeMultimap;
import io.leasefs.common.api.ClientKey;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.SessionId;
import io.leasefs.master.log.Operation;
import io.leasefs.master.state.format.StateSink;
import io.leasefs.master.state.format.StateSource;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The logged cache sessions, which tell a new leader whom it must wait for. */
final class CacheSessionTable {
  private final Map<SessionId, CacheSessionEntry> sessions = new TreeMap<>();

  private final TreeMultimap<ClientKey, CacheSessionEntry> byClient =
      TreeMultimap.create(
          Comparator.naturalOrder(), Comparator.comparing(CacheSessionEntry::session));

  void add(CacheSessionEntry entry) {
    sessions.put(entry.session(), entry);
    byClient.put(ClientKey.of(entry.client()), entry);
  }

  void remove(SessionId session) {
    CacheSessionEntry entry = sessions.remove(session);
    if (entry != null) {
      byClient.remove(ClientKey.of(entry.client()), entry);
    }
  }

  List<CacheSessionEntry> of(ClientId client) {
    return of(ClientKey.of(client));
  }

  List<CacheSessionEntry> of(ClientKey client) {
    return List.copyOf(byClient.get(client));
  }

  @Nullable ClientKey ceiling(ClientKey from) {
    return byClient.keySet().ceiling(from);
  }

  /** Rejects a change from an earlier term: it was not checked against the current leases. */
  void checkTerm(Operation operation, long entryTerm) {
    if (!sessions.isEmpty() && operation instanceof Operation.NamespaceOperation change) {
      Terms.checkSame(change.call().term(), entryTerm);
    }
  }

  Optional<CacheSessionEntry> find(SessionId session) {
    return Optional.ofNullable(sessions.get(session));
  }

  boolean isEmpty() {
    return sessions.isEmpty();
  }

  List<CacheSessionEntry> all() {
    return List.copyOf(sessions.values());
  }

  void write(StateSink sink) {
    sink.number(sessions.size());
    for (CacheSessionEntry entry : sessions.values()) {
      sink.number(entry.session().value());
      sink.number(entry.client().high());
      sink.number(entry.client().low());
      sink.text(entry.name());
      sink.number(entry.ttlNanos());
      sink.optional(entry.firstId(), id -> sink.number(id.value()));
    }
  }

  void read(StateSource source) {
    for (long left = source.format() >= 4 ? source.number() : 0; left > 0; left--) {
      add(
          new CacheSessionEntry(
              new SessionId(source.number()),
              new ClientId(source.number(), source.number()),
              source.text(),
              source.number(),
              source.format() >= 7
                  ? source.optional(() -> new FileId(source.number()))
                  : Optional.empty()));
    }
  }
}
