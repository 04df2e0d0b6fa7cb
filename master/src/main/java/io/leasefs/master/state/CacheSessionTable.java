package io.leasefs.master.state;

import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.SessionId;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationResult.Done;
import io.leasefs.master.log.OperationResult.Value;
import io.leasefs.master.state.format.StateSink;
import io.leasefs.master.state.format.StateSource;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The logged cache sessions, which tell a new leader whom it must wait for. */
final class CacheSessionTable {
  private final Map<SessionId, CacheSessionEntry> sessions = new TreeMap<>();
  private final IdentityTable identities;

  CacheSessionTable(IdentityTable identities) {
    this.identities = identities;
  }

  Value open(Operation.OpenCacheSession operation, long ordinal, long entryTerm) {
    SessionChanges.checkTerm(operation.term(), entryTerm);
    add(
        new CacheSessionEntry(
            new SessionId(ordinal), operation.client(), operation.name(), operation.ttlNanos()));
    identities.addSession(
        new SessionId(ordinal), IdentityTable.SessionKind.CACHE, operation.creator());
    return Done.DONE;
  }

  Value end(Operation.EndCacheSessions operation) {
    operation.sessions().forEach(sessions::remove);
    operation.sessions().forEach(identities::removeSession);
    return Done.DONE;
  }

  /** Rejects a change from an earlier term: it was not checked against the current leases. */
  void checkTerm(Operation operation, long entryTerm) {
    if (!sessions.isEmpty() && operation instanceof Operation.NamespaceOperation change) {
      SessionChanges.checkTerm(change.call().term(), entryTerm);
    }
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
    }
  }

  void read(StateSource source) {
    for (long left = source.format() >= 4 ? source.number() : 0; left > 0; left--) {
      add(
          new CacheSessionEntry(
              new SessionId(source.number()),
              new ClientId(source.number(), source.number()),
              source.text(),
              source.number()));
    }
  }

  private void add(CacheSessionEntry entry) {
    sessions.put(entry.session(), entry);
  }
}
