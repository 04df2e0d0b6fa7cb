package io.leasefs.master.clients;

import static io.leasefs.proto.v1.ClientStateProto.CLIENT_STATE_ACTIVE;
import static io.leasefs.proto.v1.ClientStateProto.CLIENT_STATE_CLOSED;
import static io.leasefs.proto.v1.ClientStateProto.CLIENT_STATE_SILENT;

import io.leasefs.common.api.Caching;
import io.leasefs.common.api.ClientDescription;
import io.leasefs.common.api.ClientKey;
import io.leasefs.common.api.Clients;
import io.leasefs.common.rpc.codec.ClientsCodec;
import io.leasefs.proto.v1.AnnounceRequest;
import io.leasefs.proto.v1.ClientStateProto;
import java.util.LinkedHashSet;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * What clients have told the leader of this term about themselves. Nothing here is logged.
 *
 * <p>A client that announces itself or renews a session is <em>lasting</em>. One that has only
 * greeted, as a short command does, or that has closed, is <em>brief</em>. The two kinds have
 * separate limits, so that a flood of commands cannot displace the mounts.
 *
 * <p>Thread-safe, so that signs of life need not wait for the control loop. Reads no clock.
 */
public final class ClientRegistry {
  static final int MAX_LASTING = 50_000;
  static final int MAX_BRIEF = 5_000;

  /** How long a silent client is remembered, if there is room. */
  static final long RETENTION_NANOS = 600_000_000_000L;

  static final long MIN_INTERVAL_NANOS = 5_000_000_000L;

  /** The interval grows by this much for each client, which allows 500 announcements a second. */
  private static final long INTERVAL_NANOS_PER_CLIENT = 2_000_000;

  /** A client is silent once it has missed this many signs of life. */
  private static final int MISSED = 3;

  /**
   * Where a request came from, as the master sees it.
   *
   * @param identity the name in the certificate; empty without TLS
   */
  public record Origin(String identity, String address) {}

  /**
   * One client.
   *
   * @param description with its age at {@code heardNanos}
   * @param sessionName that of its latest cache or delegation session, which may have ended
   * @param dueNanos when it becomes silent
   */
  public record Entry(
      ClientDescription description,
      String sessionName,
      Origin origin,
      long heardNanos,
      long dueNanos,
      boolean lasting,
      boolean closed) {

    ClientStateProto state(long now) {
      return closed
          ? CLIENT_STATE_CLOSED
          : now < dueNanos ? CLIENT_STATE_ACTIVE : CLIENT_STATE_SILENT;
    }

    ClientDescription descriptionAt(long now) {
      // Rounding both times keeps frequent renewals from losing a fraction each.
      return description.after(
          Math.floorDiv(now, 1_000_000) - Math.floorDiv(heardNanos, 1_000_000));
    }
  }

  private final NavigableMap<ClientKey, Entry> entries = new TreeMap<>();

  // Each begins with the client that has been silent for longest.
  private final SequencedSet<ClientKey> lasting = new LinkedHashSet<>();
  private final SequencedSet<ClientKey> brief = new LinkedHashSet<>();

  /** Records a greeting. */
  public synchronized void greeted(
      ClientKey client, ClientDescription description, Origin origin, long now) {
    long due = now + MISSED * Clients.FIRST_ANNOUNCEMENT_NANOS;
    record(
        client,
        new Entry(description, "", origin, now, due, /* lasting= */ false, /* closed= */ false));
  }

  /** Records an announcement, and returns the time until the next one. */
  public synchronized long announced(AnnounceRequest said, Origin origin, long now) {
    long interval = Math.max(MIN_INTERVAL_NANOS, lasting.size() * INTERVAL_NANOS_PER_CLIENT);
    long due = now + MISSED * interval;
    record(
        new ClientKey(said.getClient()),
        new Entry(
            ClientsCodec.toModel(said.getDescription()),
            "",
            origin,
            now,
            due,
            /* lasting= */ true,
            said.getClosing()));
    return interval;
  }

  /** Records the renewal of a session, which may reach a new leader before an announcement. */
  public synchronized void renewed(ClientKey client, Origin origin, long intervalNanos, long now) {
    long due = now + MISSED * intervalNanos;
    record(
        client,
        new Entry(
            ClientDescription.UNKNOWN,
            "",
            origin,
            now,
            due,
            /* lasting= */ true,
            /* closed= */ false));
  }

  /** Records the name of a cache or delegation session, even if the session is refused. */
  public synchronized void named(ClientKey client, String sessionName, Origin origin, long now) {
    if (sessionName.length() > Caching.MAX_NAME_CHARS) {
      return;
    }
    record(
        client,
        new Entry(
            ClientDescription.UNKNOWN,
            sessionName,
            origin,
            now,
            now,
            /* lasting= */ false,
            /* closed= */ false));
  }

  public synchronized Optional<Entry> find(ClientKey client, long now) {
    return Optional.ofNullable(entries.get(client)).filter(entry -> !isExpired(entry, now));
  }

  /** The lowest key that is not below this one. */
  synchronized @Nullable ClientKey ceiling(ClientKey from) {
    return entries.ceilingKey(from);
  }

  synchronized int size() {
    return entries.size();
  }

  private void record(ClientKey client, Entry heard) {
    long now = heard.heardNanos();
    forgetExpired(lasting, now);
    forgetExpired(brief, now);
    Entry known = entries.get(client);
    if (known != null
        && (known.closed() || !known.origin().identity().equals(heard.origin().identity()))) {
      return;
    }
    lasting.remove(client);
    brief.remove(client);
    Entry entry = known == null ? heard : merged(known, heard);
    entries.put(client, entry);
    (entry.lasting() && !entry.closed() && makeRoom(now) ? lasting : brief).add(client);
    if (brief.size() > MAX_BRIEF) {
      entries.remove(brief.removeFirst());
    }
  }

  private static Entry merged(Entry known, Entry heard) {
    boolean describes = !heard.description().release().isEmpty();
    return new Entry(
        describes ? heard.description() : known.descriptionAt(heard.heardNanos()),
        heard.sessionName().isEmpty() ? known.sessionName() : heard.sessionName(),
        heard.origin(),
        heard.heardNanos(),
        Math.max(known.dueNanos(), heard.dueNanos()),
        known.lasting() || heard.lasting(),
        heard.closed());
  }

  /** Whether there is room for a lasting client. Only a silent one gives way. */
  private boolean makeRoom(long now) {
    if (lasting.size() >= MAX_LASTING && oldest(lasting).state(now) == CLIENT_STATE_SILENT) {
      entries.remove(lasting.removeFirst());
    }
    return lasting.size() < MAX_LASTING;
  }

  /** Forgets two at most, which is enough to keep up with the additions. */
  private void forgetExpired(SequencedSet<ClientKey> keys, long now) {
    for (int i = 0; i < 2 && !keys.isEmpty() && isExpired(oldest(keys), now); i++) {
      entries.remove(keys.removeFirst());
    }
  }

  private Entry oldest(SequencedSet<ClientKey> keys) {
    return Objects.requireNonNull(entries.get(keys.getFirst()));
  }

  private static boolean isExpired(Entry entry, long now) {
    return now - entry.heardNanos() >= RETENTION_NANOS;
  }
}
