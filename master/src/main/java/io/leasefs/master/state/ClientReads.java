package io.leasefs.master.state;

import com.google.common.collect.Collections2;
import io.leasefs.common.api.ClientKey;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.SessionId;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/** Reads the logged sessions by client. It must not be kept beyond the read of its view. */
public final class ClientReads {
  private final StateView view;

  public ClientReads(StateView view) {
    this.view = view;
  }

  /** The lowest key, from this one on, of a client that has a session or recently had one. */
  public Optional<ClientKey> ceiling(ClientKey from) {
    return Stream.of(
            view.history.ceiling(from), view.cacheSessions.ceiling(from), view.locks.ceiling(from))
        .filter(Objects::nonNull)
        .min(Comparator.naturalOrder());
  }

  public List<SessionId> writeSessions(ClientKey client) {
    return view.history.sessionsOf(client.value());
  }

  /** The sessions of its cache leases and of its delegations. */
  public List<CacheSessionEntry> cacheSessions(ClientKey client) {
    return view.cacheSessions.of(client);
  }

  /** Like {@link StateView#openFiles}, without a copy. */
  public Collection<FileId> openFiles(SessionId session) {
    return Collections.unmodifiableCollection(view.namespace.writers.openFiles(session));
  }

  /** The files that stay usable for this session even if they are deleted. */
  public Collection<FileId> heldFiles(SessionId session) {
    return Collections2.transform(view.namespace.holds.heldBy(session), FileId::new);
  }

  public Collection<SessionId> holders(FileId file) {
    return Collections.unmodifiableCollection(view.namespace.deleted.holders(file));
  }
}
