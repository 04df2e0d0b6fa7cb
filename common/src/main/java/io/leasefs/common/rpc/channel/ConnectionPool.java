package io.leasefs.common.rpc.channel;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.HashMultimap;
import com.google.common.collect.ListMultimap;
import com.google.common.collect.SetMultimap;
import io.leasefs.common.rpc.tls.Tls;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Bounds and reuses connections to direct ports, and closes those that are not used between two
 * sweeps. A connection that was made with a replaced certificate is not reused. Thread-safe.
 *
 * @param <S> identifies a server
 */
public final class ConnectionPool<S, C extends ConnectionPool.Member> {
  /** Twice this is less than a server's idle limit, so it never closes a pooled connection. */
  private static final long SWEEP_NANOS = TimeUnit.SECONDS.toNanos(10);

  private static final int MAX_PAUSED_SERVERS = 4_096;

  /** A connection. Neither method may block. */
  public interface Member extends AutoCloseable {
    /** Closes a connection that nobody is using. */
    @Override
    void close();

    /** Closes a connection that its borrower seems to have forgotten, or returns false. */
    boolean reclaim();
  }

  private record Key<S>(S server, long tlsVersion) {}

  private final Channels channels;
  private final int maxPerServer;
  private final int maxTotal;

  // Guarded by this, like the state of the slots.
  private final SetMultimap<Key<S>, Slot> slots = HashMultimap.create();
  private final ListMultimap<Key<S>, Slot> idle = ArrayListMultimap.create();
  private final Cache<Key<S>, Long> pausedUntil =
      CacheBuilder.newBuilder().maximumSize(MAX_PAUSED_SERVERS).build();
  private long returns;
  private boolean sweepScheduled;
  private boolean closed;

  public ConnectionPool(Channels channels, int maxPerServer, int maxTotal) {
    this.channels = channels;
    this.maxPerServer = maxPerServer;
    this.maxTotal = maxTotal;
  }

  /** Lends the connection to this server that was returned last, if there is one. */
  public synchronized @Nullable Slot takeIdle(S server) {
    List<Slot> waiting = idle.get(key(server));
    if (waiting.isEmpty()) {
      return null;
    }
    Slot slot = waiting.remove(waiting.size() - 1);
    slot.markUsed();
    return slot;
  }

  /**
   * Returns an empty slot for a new connection, or null if a limit or a pause forbids one. A full
   * pool closes the connection that has been idle the longest.
   */
  public synchronized @Nullable Slot reserve(S server, int maxConnecting) {
    Key<S> key = key(server);
    Long due = pausedUntil.getIfPresent(key);
    if (closed
        || (due != null && System.nanoTime() - due < 0)
        || slots.get(key).size() >= maxPerServer
        || slots.get(key).stream().filter(slot -> slot.connection == null).count() >= maxConnecting
        || slots.size() - idle.size() >= maxTotal) {
      return null;
    }
    if (slots.size() >= maxTotal) {
      Collections.min(idle.values(), Comparator.comparingLong(slot -> slot.returned)).discard();
    }
    Slot slot = new Slot(key);
    slots.put(key, slot);
    scheduleSweep();
    return slot;
  }

  private Key<S> key(S server) {
    Tls tls = channels.tls();
    return new Key<>(server, tls == null ? 0 : tls.version());
  }

  private void scheduleSweep() {
    if (!sweepScheduled && !closed && !slots.isEmpty()) {
      var unused = channels.timers().schedule(this::sweep, SWEEP_NANOS, TimeUnit.NANOSECONDS);
      sweepScheduled = true;
    }
  }

  /** Closes the connections that were not used since the last sweep. */
  public synchronized void sweep() {
    sweepScheduled = false;
    for (Slot slot : List.copyOf(slots.values())) {
      if (slot.used && !closed) {
        slot.used = false;
      } else if (idle.containsEntry(slot.key, slot)) {
        slot.discard();
      } else if (slot.connection != null && slot.connection.reclaim()) {
        slot.release();
      }
    }
    scheduleSweep();
  }

  /** Must be called before the threads of the channels end. */
  public synchronized void close() {
    closed = true;
    sweep();
  }

  /** The place of one connection, from before it is opened until it is closed. */
  public final class Slot {
    private final Key<S> key;
    private volatile @Nullable C connection;
    private volatile boolean used = true;
    private boolean released;
    private long returned;

    private Slot(Key<S> key) {
      this.key = key;
    }

    public void fill(C opened) {
      connection = opened;
    }

    public C connection() {
      return Objects.requireNonNull(connection);
    }

    public void markUsed() {
      used = true;
    }

    /** Makes the connection available to the next borrower, unless it has left the pool. */
    public void giveBack() {
      synchronized (ConnectionPool.this) {
        if (closed) {
          discard();
        } else if (!released) {
          returned = returns++;
          idle.put(key, this);
        }
      }
    }

    /** Closes the connection and frees the slot, unless it has left the pool. */
    public void discard() {
      synchronized (ConnectionPool.this) {
        if (!released && connection != null) {
          connection.close();
        }
        release();
      }
    }

    /** Frees the slot of a connection that is closed. */
    void release() {
      synchronized (ConnectionPool.this) {
        released = true;
        slots.remove(key, this);
        idle.remove(key, this);
      }
    }

    /** Frees the slot of a connection that could not be opened, and delays the next attempt. */
    void abandon(long pauseNanos) {
      synchronized (ConnectionPool.this) {
        release();
        pausedUntil.put(key, System.nanoTime() + pauseNanos);
      }
    }

    public boolean isReleased() {
      synchronized (ConnectionPool.this) {
        return released;
      }
    }
  }
}
