package io.leasefs.client.meta;

import io.leasefs.common.api.Caching;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.model.FileLayout;
import io.leasefs.common.model.FilePath;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The entries cached under one session. Thread-safe; a hit takes no lock. */
final class CacheSession {
  /**
   * A reading of both clocks. The monotonic one stops while the machine is suspended, so the wall
   * clock may also end a lease. It never extends one.
   */
  record Time(long nanos, long wallMillis) {
    static Time now(Clock clock) {
      return new Time(clock.nanos(), clock.wallMillis());
    }
  }

  /**
   * A leased lookup.
   *
   * @param found empty if the path does not exist
   * @param located whether chunks were requested, which needs permission to read the file
   */
  record Entry(Optional<FileLayout> found, boolean located, long fetchedNanos) {}

  final Caching.Session id;
  private final Clock clock;
  private final Consumer<FilePath> dropped;
  private final Map<String, Entry> entries = new ConcurrentHashMap<>();
  private volatile Time renewed;
  private long revocations;
  private boolean ended;

  CacheSession(Caching.Session id, Clock clock, Time requested, Consumer<FilePath> dropped) {
    this.id = id;
    this.dropped = dropped;
    this.clock = clock;
    this.renewed = requested;
  }

  @Nullable Entry get(String path) {
    Entry entry = entries.get(path);
    return entry != null && isValid() ? entry : null;
  }

  /** Returns how long the entries stay valid without a renewal, by the stricter clock's margin. */
  long remainingNanos() {
    return Math.max(0, id.ttlNanos() / 10 * 9 - (clock.nanos() - renewed.nanos()));
  }

  /** The wall clock has no bound on its drift, so it gets a margin of a tenth. */
  private boolean isValid() {
    Time since = renewed;
    return clock.nanos() - since.nanos() < id.ttlNanos()
        && Math.abs(clock.wallMillis() - since.wallMillis()) < id.ttlNanos() / 1_000_000 / 10 * 9;
  }

  /** Keeps a leased reply, unless its revocation may have arrived first. */
  synchronized void put(FilePath path, Caching.Lookup reply, boolean located, long now) {
    if (reply.leased() && !ended && revocations <= reply.revocations()) {
      entries.put(path.text(), new Entry(reply.found(), located, now));
    }
  }

  synchronized void remove(FilePath path) {
    entries.remove(path.text());
    dropped.accept(path);
  }

  /** Applies a reply and returns the number of revocations to acknowledge. */
  synchronized long apply(Caching.Renewal reply, Time requested) {
    reply.revoked().forEach(this::remove);
    revocations += reply.revoked().size();
    if (reply.renewed()) {
      renewed = requested;
    }
    return revocations;
  }

  synchronized void end() {
    ended = true;
    entries.keySet().forEach(path -> remove(new FilePath(path)));
  }

  int size() {
    return entries.size();
  }
}
