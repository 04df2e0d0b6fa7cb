package io.leasefs.master.activity;

import com.google.common.collect.Iterators;
import io.leasefs.common.api.ActivityReport;
import io.leasefs.common.api.ClientKey;
import io.leasefs.common.api.ClientWaits;
import io.leasefs.common.api.DirectoryLoads;
import io.leasefs.common.api.Load;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.FilePath;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Iterator;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The clients that have been active in the last minute of this term.
 *
 * <p>Each is filed under the user whose certificate its requests came with, so nobody can add to
 * another user's figures. Both the number of clients and the size of their reports are limited. A
 * user may take no more of either than then remains free, which always leaves room for others.
 *
 * <p>Thread-safe, and uses no task of the control loop. A request of a known client takes only that
 * client's lock.
 */
public final class ActivityTable {
  static final int MAX_CLIENTS = 65_536;
  static final long MAX_DETAIL_BYTES = 32L << 20;

  /** The longest directory that a report without details keeps. */
  private static final int SHORT_PATH_CHARS = 64;

  private static final class User {
    final Map<ClientKey, ClientActivity> clients = new ConcurrentHashMap<>();
    long detailBytes;
  }

  private final Clock clock;
  private final Map<String, User> users = new ConcurrentHashMap<>();

  // Guarded by this, as are all changes to the users.
  private final Queue<ClientActivity> sweep = new ArrayDeque<>();
  private long detailBytes;

  public ActivityTable(Clock clock) {
    this.clock = clock;
  }

  /** Counts a request, which arrived at this time, when it is answered. */
  public void request(String user, ClientId client, CompletableFuture<?> reply, long startNanos) {
    ClientActivity entry = findOrAdd(user, ClientKey.of(client));
    if (entry != null) {
      var _ = reply.whenComplete((_, _) -> entry.answered(startNanos, clock.nanos()));
    }
  }

  /** Counts the time until a request's reply as a wait for other clients' leases. */
  public void recalling(String user, ClientId client, CompletableFuture<?> reply) {
    ClientActivity entry = findOrAdd(user, ClientKey.of(client));
    if (entry != null) {
      entry.recalls.begin();
      var _ = reply.whenComplete((_, _) -> entry.recalls.end());
    }
  }

  /** Stores a report. Without room for its details, it keeps the totals and two directories. */
  public synchronized void report(String user, ClientId client, ActivityReport report) {
    forgetExpired();
    ClientActivity entry = findOrAdd(user, ClientKey.of(client));
    User owner = users.get(user);
    if (entry == null || owner == null || !entry.isNew(report)) {
      return;
    }
    charge(owner, entry, -entry.chargedBytes);
    int needed = ClientActivity.bytesOf(report) + ClientActivity.bytesOf(report.waits());
    boolean fits = owner.detailBytes + detailBytes + 2L * needed <= MAX_DETAIL_BYTES;
    entry.reported(fits ? report : withoutDetails(report), clock.nanos());
    charge(owner, entry, entry.detailBytes());
  }

  /** The clients of one user, or of all. Later changes may or may not appear. */
  Iterator<ClientActivity> clients(Optional<String> user, Optional<ClientKey> client) {
    Iterator<User> owners =
        user.map(name -> Stream.ofNullable(users.get(name)).iterator())
            .orElseGet(() -> users.values().iterator());
    return Iterators.concat(
        Iterators.transform(
            owners,
            owner ->
                client
                    .map(key -> Stream.ofNullable(owner.clients.get(key)).iterator())
                    .orElseGet(() -> owner.clients.values().iterator())));
  }

  synchronized int size() {
    return sweep.size();
  }

  synchronized long detailBytes() {
    return detailBytes;
  }

  private @Nullable ClientActivity findOrAdd(String user, ClientKey client) {
    User owner = users.get(user);
    ClientActivity known = owner == null ? null : owner.clients.get(client);
    return known != null ? known : add(user, client);
  }

  private synchronized @Nullable ClientActivity add(String user, ClientKey client) {
    forgetExpired();
    User owner = users.getOrDefault(user, new User());
    ClientActivity entry = owner.clients.get(client);
    if (entry == null && owner.clients.size() + sweep.size() < MAX_CLIENTS) {
      entry = new ClientActivity(user, client, clock);
      owner.clients.put(client, entry);
      users.put(user, owner);
      sweep.add(entry);
    }
    return entry;
  }

  /** Looks at the next few clients, which is enough to keep up with the additions. */
  private void forgetExpired() {
    long now = clock.nanos();
    for (int i = Math.min(4, sweep.size()); i > 0; i--) {
      ClientActivity entry = sweep.remove();
      User owner = users.get(entry.user);
      if (owner == null || !entry.isExpired(now)) {
        sweep.add(entry);
        continue;
      }
      charge(owner, entry, -entry.chargedBytes);
      owner.clients.remove(entry.client);
      if (owner.clients.isEmpty()) {
        users.remove(entry.user);
      }
    }
  }

  private void charge(User owner, ClientActivity entry, int bytes) {
    entry.chargedBytes += bytes;
    owner.detailBytes += bytes;
    detailBytes += bytes;
  }

  private static ActivityReport withoutDetails(ActivityReport report) {
    Map<FilePath, Load> directories = new HashMap<>();
    DirectoryLoads.fold(report.directories(), 2, Load::weight)
        .forEach((path, load) ->
            directories.merge(
                path.text().length() <= SHORT_PATH_CHARS ? path : FilePath.ROOT, load, Load::plus));
    return new ActivityReport(
        report.number(),
        report.spanNanos(),
        report.closing(),
        report.total(),
        directories,
        Map.of(),
        new ClientWaits(report.waits().master(), report.waits().locks(), Map.of()));
  }
}
