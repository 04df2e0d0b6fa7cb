package io.leasefs.master.state.session;

import io.leasefs.common.api.SessionChanges;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.Endpoints;
import io.leasefs.common.model.Lineage;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import io.leasefs.master.state.format.StateSink;
import io.leasefs.master.state.format.StateSource;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Servers as registered, and all live sessions. */
public final class SessionTable {
  private final NavigableMap<ServerId, ServerEntry> servers = new TreeMap<>();
  private final NavigableMap<SessionId, SessionEntry> sessions = new TreeMap<>();

  /** The last registration of every disk that has reported a lineage, including replaced disks. */
  private final NavigableMap<DiskId, LastRegistration> disks = new TreeMap<>();

  /** The wall-clock time of each clean stop, until the server registers again. */
  private final NavigableMap<ServerId, Long> stops = new TreeMap<>();

  private final Reservations reservations = new Reservations();
  private final SpareTable spares = new SpareTable(reservations);
  private final MaintenanceTable maintenance = new MaintenanceTable();
  private final RecentEnds recentEnds = new RecentEnds();
  private long digest;

  /** Null until it is needed. Concurrent readers may each build it. */
  private volatile @Nullable HostIndex hosts;

  private record LastRegistration(long incarnation, long mark) {}

  public Reservations reservations() {
    return reservations;
  }

  public MaintenanceTable maintenance() {
    return maintenance;
  }

  public SpareTable spares() {
    return spares;
  }

  public @Nullable ServerEntry server(ServerId server) {
    return servers.get(server);
  }

  public NavigableMap<ServerId, ServerEntry> servers() {
    return servers;
  }

  /** The servers by host. It is built again only after one has been added, removed or moved. */
  public HostIndex hosts() {
    HostIndex index = hosts;
    if (index == null) {
      index = new HostIndex(servers.values());
      hosts = index;
    }
    return index;
  }

  public @Nullable SessionEntry session(SessionId session) {
    return sessions.get(session);
  }

  public NavigableMap<SessionId, SessionEntry> sessions() {
    return sessions;
  }

  public RecentEnds recentEnds() {
    return recentEnds;
  }

  /** The {@link SessionChanges#digest} of the live sessions. */
  public long digest() {
    return digest;
  }

  public void put(ServerEntry server) {
    ServerEntry old = servers.put(server.server(), server);
    if (old == null
        || !old.endpoints().equals(server.endpoints())
        || !old.rack().equals(server.rack())) {
      hosts = null;
    }
    if (old != null && old.incarnation() != server.incarnation()) {
      stops.remove(server.server());
    }
  }

  public void stopped(ServerId server, long wallMillis) {
    stops.put(server, wallMillis);
  }

  public Optional<Long> stoppedMillis(ServerId server) {
    return Optional.ofNullable(stops.get(server));
  }

  public void remove(ServerId server) {
    stops.remove(server);
    servers.remove(server);
    hosts = null;
    maintenance.remove(server);
  }

  public void add(SessionEntry session) {
    sessions.put(session.session(), session);
    digest += SessionChanges.digestOf(session.session());
  }

  public void end(SessionId session, long ordinal) {
    sessions.remove(session);
    digest -= SessionChanges.digestOf(session);
    recentEnds.add(session, ordinal);
    reservations.endSession(session);
    spares.endSession(session);
  }

  /** Records that the disk was registered with this incarnation. */
  public void registered(DiskId disk, long incarnation, Lineage lineage) {
    if (!lineage.equals(Lineage.UNKNOWN)) {
      disks.put(disk, new LastRegistration(incarnation, lineage.mark()));
    }
  }

  /** Whether this lineage lacks the disk's last registration. */
  public boolean isOldImage(DiskId disk, Lineage lineage) {
    LastRegistration last = disks.get(disk);
    return last != null && !lineage.includes(last.incarnation, last.mark);
  }

  /** Whether this incarnation is the registered one and its session is alive. */
  public boolean isAlive(ServerId server, long incarnation) {
    ServerEntry entry = servers.get(server);
    return entry != null && entry.incarnation() == incarnation && entry.session().isPresent();
  }

  public void write(StateSink sink) {
    sink.number(servers.size());
    for (ServerEntry server : servers.values()) {
      sink.text(server.server().name());
      write(sink, server.endpoints().internal());
      write(sink, server.endpoints().external());
      sink.text(server.rack());
      sink.number(server.incarnation());
      sink.number(server.nonce());
      sink.text(server.bootId());
      sink.list(server.disks(), disk -> sink.text(disk.text()));
      sink.optional(server.session(), session -> sink.number(session.value()));
      sink.flag(server.draining());
      sink.number(server.registeredMillis());
    }
    sink.number(sessions.size());
    for (SessionEntry session : sessions.values()) {
      sink.number(session.session().value());
      sink.number(session.ttlNanos());
      sink.optional(session.server(), server -> sink.text(server.name()));
      sink.number(session.incarnation());
      sink.optional(
          session.client(),
          client -> {
            sink.number(client.high());
            sink.number(client.low());
          });
    }
    sink.number(disks.size());
    disks.forEach((disk, last) -> {
      sink.text(disk.text());
      sink.number(last.incarnation);
      sink.number(last.mark);
    });
    reservations.write(sink);
    spares.write(sink);
    sink.number(stops.size());
    stops.forEach((server, millis) -> {
      sink.text(server.name());
      sink.number(millis);
    });
  }

  private static void write(StateSink sink, ServerAddress address) {
    sink.text(address.host());
    sink.number(address.port());
  }

  private static ServerAddress readAddress(StateSource source) {
    return new ServerAddress(source.text(), (int) source.number());
  }

  public static SessionTable read(StateSource source) {
    SessionTable table = new SessionTable();
    for (long left = source.number(); left > 0; left--) {
      table.put(
          new ServerEntry(
              new ServerId(source.text()),
              new Endpoints(readAddress(source), readAddress(source)),
              source.text(),
              source.number(),
              source.number(),
              source.text(),
              source.list(() -> new DiskId(source.text())),
              source.optional(() -> new SessionId(source.number())),
              source.flag(),
              source.number()));
    }
    for (long left = source.number(); left > 0; left--) {
      table.add(
          new SessionEntry(
              new SessionId(source.number()),
              source.number(),
              source.optional(() -> new ServerId(source.text())),
              source.number(),
              source.optional(() -> new ClientId(source.number(), source.number()))));
    }
    for (long left = source.format() >= 2 ? source.number() : 0; left > 0; left--) {
      table.disks.put(
          new DiskId(source.text()), new LastRegistration(source.number(), source.number()));
    }
    if (source.format() >= 3) {
      table.reservations.readFrom(source);
    }
    table.spares.readFrom(source);
    source.repeatSince(11, () -> table.stopped(new ServerId(source.text()), source.number()));
    return table;
  }

  public void invariant() {
    check(digest == sessions.keySet().stream().mapToLong(SessionChanges::digestOf).sum(), "digest");
    check(sessions.keySet().containsAll(reservations.owners()), "reservation of an ended session");
    check(sessions.keySet().containsAll(spares.holders()), "spare leased to an ended session");
    for (ServerEntry server : servers.values()) {
      if (server.session().isPresent()) {
        SessionEntry session = sessions.get(server.session().get());
        check(
            session != null
                && session.server().equals(Optional.of(server.server()))
                && session.incarnation() == server.incarnation(),
            "session of " + server.server());
      }
    }
    for (SessionEntry session : sessions.values()) {
      check(session.server().isPresent() != session.client().isPresent(), "owner of a session");
      if (session.server().isPresent()) {
        ServerEntry server = servers.get(session.server().get());
        check(
            server != null && server.session().equals(Optional.of(session.session())),
            "server of session " + session.session());
      }
    }
  }

  private static void check(boolean holds, String what) {
    if (!holds) {
      throw new IllegalStateException("sessions: " + what);
    }
  }
}
