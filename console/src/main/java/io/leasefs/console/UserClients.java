package io.leasefs.console;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.security.Identity;
import io.leasefs.server.admin.AdminRequest;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.LongSupplier;

/**
 * Lends a client that acts as the caller of a request, so that the master checks that user's
 * permissions. Without TLS there is one client for everybody. Thread-safe.
 */
final class UserClients implements AutoCloseable {
  static final int MAX_CLIENTS = 8;
  static final long IDLE_NANOS = 60_000_000_000L;

  private final Function<Optional<Identity>, LeaseFs> connect;
  private final LongSupplier nanos;

  /** Least recently used first. Guarded by this, like the fields of each entry. */
  private final Map<Optional<Identity>, Entry> clients =
      new LinkedHashMap<>(16, 0.75f, /* accessOrder= */ true);

  private static final class Entry {
    final LeaseFs client;
    int loans;
    long returnedNanos;

    Entry(LeaseFs client) {
      this.client = client;
    }
  }

  /** Keeps a client open. Close it exactly once. */
  final class Loan implements AutoCloseable {
    private final Entry entry;

    private Loan(Entry entry) {
      this.entry = entry;
    }

    LeaseFs client() {
      return entry.client;
    }

    @Override
    public void close() {
      synchronized (UserClients.this) {
        entry.loans--;
        entry.returnedNanos = nanos.getAsLong();
      }
    }
  }

  UserClients(Function<Optional<Identity>, LeaseFs> connect, LongSupplier nanos) {
    this.connect = connect;
    this.nanos = nanos;
  }

  <T> T call(AdminRequest request, Function<LeaseFs, T> work) {
    try (Loan loan = borrow(request.caller())) {
      return work.apply(loan.client());
    }
  }

  /** Fails with BUSY if {@link #MAX_CLIENTS} other users have a request in progress. */
  Loan borrow(Optional<Identity> user) {
    List<LeaseFs> evicted = new ArrayList<>();
    try {
      synchronized (this) {
        Entry entry = clients.get(user);
        if (entry == null) {
          if (clients.size() == MAX_CLIENTS) {
            evicted.addAll(removeIdle(0, 1));
          }
          if (clients.size() == MAX_CLIENTS) {
            throw new LeaseFsException(
                ErrorCode.BUSY,
                "the console is serving " + MAX_CLIENTS + " other users",
                "try again");
          }
          entry = new Entry(connect.apply(user));
          clients.put(user, entry);
        }
        entry.loans++;
        return new Loan(entry);
      }
    } finally {
      evicted.forEach(LeaseFs::close);
    }
  }

  /** Frees the threads and buffers of clients that have not been used for a while. */
  void closeIdle() {
    removeIdle(IDLE_NANOS, MAX_CLIENTS).forEach(LeaseFs::close);
  }

  private synchronized List<LeaseFs> removeIdle(long idleNanos, int limit) {
    long now = nanos.getAsLong();
    List<Entry> idle =
        clients.values().stream()
            .filter(entry -> entry.loans == 0 && now - entry.returnedNanos >= idleNanos)
            .limit(limit)
            .toList();
    clients.values().removeAll(idle);
    return idle.stream().map(entry -> entry.client).toList();
  }

  @Override
  public void close() {
    List<Entry> all;
    synchronized (this) {
      all = List.copyOf(clients.values());
      clients.clear();
    }
    all.forEach(entry -> entry.client.close());
  }
}
