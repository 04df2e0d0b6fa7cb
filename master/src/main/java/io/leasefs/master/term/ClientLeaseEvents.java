package io.leasefs.master.term;

import io.leasefs.common.api.ClientKey;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.model.EventKind;
import io.leasefs.common.model.SessionId;
import io.leasefs.server.events.EventSink;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Records the events of one kind of lease that clients hold. Clients can take thousands a second,
 * so beyond a burst only one grant a second is recorded, together with all that follows it. Control
 * loop only.
 */
public final class ClientLeaseEvents {
  private static final int BURST = 100;
  private static final long NANOS_PER_GRANT = 1_000_000_000;
  private static final int MAX_FOLLOWED = 1_000;

  /** A lease, or with an empty name a whole session. */
  public record Subject(SessionId session, String name) {}

  /** The name that a client gave its session, and the client if the master knows it. */
  public record Holder(String name, Optional<ClientKey> client) {}

  private final Clock clock;
  private final EventSink events;

  /** The holder of each lease whose grant was recorded. */
  private final Map<Subject, Holder> followed = new HashMap<>();

  private long spentUntilNanos;

  public ClientLeaseEvents(TermContext context) {
    this.clock = context.clock();
    this.events = context.events();
    this.spentUntilNanos = context.term().startNanos();
  }

  /** Records a grant if the rate allows it, and returns whether it did. */
  public boolean granted(EventKind kind, Subject subject, Holder holder) {
    long now = clock.nanos();
    spentUntilNanos = Math.max(spentUntilNanos, now);
    if (spentUntilNanos - now >= BURST * NANOS_PER_GRANT || followed.size() >= MAX_FOLLOWED) {
      return false;
    }
    spentUntilNanos += NANOS_PER_GRANT;
    followed.put(subject, holder);
    record(kind, subject, holder);
    return true;
  }

  /** Records an event if the grant was recorded. */
  public void changed(EventKind kind, Subject subject) {
    Holder holder = followed.get(subject);
    if (holder != null) {
      record(kind, subject, holder);
    }
  }

  /** Records the last event if the grant was recorded, and returns whether it was. */
  public boolean ended(EventKind kind, Subject subject) {
    changed(kind, subject);
    return followed.remove(subject) != null;
  }

  /** Records an event whatever the rate. */
  public void record(EventKind kind, Subject subject, Holder holder) {
    Map<String, String> fields = new HashMap<>();
    fields.put("holder", holder.name());
    holder.client().ifPresent(client -> fields.put("client", client.toString()));
    fields.put("session", subject.session().toString());
    if (!subject.name().isEmpty()) {
      fields.put("name", subject.name());
    }
    events.record(kind, Optional.empty(), Optional.empty(), 0, fields);
  }
}
