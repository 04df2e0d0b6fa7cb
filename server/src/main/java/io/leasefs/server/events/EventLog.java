package io.leasefs.server.events;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ClusterEvent;
import io.leasefs.common.model.EventKind;
import io.leasefs.common.model.ServerId;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * The events that one server recorded, numbered from 1. The newest are kept in memory, and each is
 * passed once, in order, to a listener such as {@link EventLines}. Thread-safe.
 */
public final class EventLog implements EventSink {
  /** The default number of events kept in memory. */
  public static final int DEFAULT_CAPACITY = 20_000;

  /** Learns of each decision about the removal of a replica, on the thread that made it. */
  public interface RemovalListener {
    void decided(String reason, boolean admitted);
  }

  private final ServerId recorder;
  private final LongSupplier monotonicNanos;
  private final LongSupplier wallMillis;
  private final int capacity;
  private final Consumer<ClusterEvent> listener;

  /** Guarded by this. */
  private final ArrayDeque<ClusterEvent> newest = new ArrayDeque<>();

  /** Guarded by this. */
  private long lastNumber;

  private volatile RemovalListener removals = (_, _) -> {};

  /**
   * Creates an empty log.
   *
   * @param monotonicNanos CLOCK_MONOTONIC ({@code System::nanoTime} on Linux), so that events of
   *     several processes on one machine can be compared
   * @param wallMillis the wall clock, used for display
   * @param capacity the maximum number of events kept in memory
   * @param listener receives each event in order, under this log's lock; it must be quick, must not
   *     throw, and must not call back
   */
  public EventLog(
      ServerId recorder,
      LongSupplier monotonicNanos,
      LongSupplier wallMillis,
      int capacity,
      Consumer<ClusterEvent> listener) {
    if (capacity < 1) {
      throw new IllegalArgumentException("capacity >= 1: " + capacity);
    }
    this.recorder = recorder;
    this.monotonicNanos = monotonicNanos;
    this.wallMillis = wallMillis;
    this.capacity = capacity;
    this.listener = listener;
  }

  /**
   * Loads the events of earlier runs, before any is recorded, without passing them to the listener.
   * Numbers continue from theirs, and are adjusted if an earlier run restarted at 1.
   */
  public synchronized void restore(List<ClusterEvent> earlier) {
    for (ClusterEvent event :
        earlier.subList(Math.max(0, earlier.size() - capacity), earlier.size())) {
      lastNumber = Math.max(lastNumber + 1, event.number());
      newest.addLast(
          new ClusterEvent(
              lastNumber,
              event.recorder(),
              event.wallMillis(),
              event.monotonicNanos(),
              event.kind(),
              event.subject(),
              event.chunk(),
              event.version(),
              event.fields()));
    }
  }

  @Override
  public synchronized void record(
      EventKind kind,
      Optional<ServerId> subject,
      Optional<ChunkHandle> chunk,
      long version,
      Map<String, String> fields) {
    ClusterEvent event =
        new ClusterEvent(
            ++lastNumber,
            recorder,
            wallMillis.getAsLong(),
            monotonicNanos.getAsLong(),
            kind,
            subject,
            chunk,
            version,
            fields);
    if (newest.size() == capacity) {
      newest.removeFirst();
    }
    newest.addLast(event);
    listener.accept(event);
  }

  public void onRemoval(RemovalListener listener) {
    removals = listener;
  }

  @Override
  public void removed(String reason) {
    removals.decided(reason, /* admitted= */ true);
  }

  @Override
  public void refusedRemoval(
      String reason, Optional<ServerId> holder, ChunkHandle chunk, boolean withEvent) {
    EventSink.super.refusedRemoval(reason, holder, chunk, withEvent);
    removals.decided(reason, /* admitted= */ false);
  }

  /** Events with a number above {@code after}, oldest first, at most {@code limit}. */
  public synchronized List<ClusterEvent> after(long after, int limit) {
    List<ClusterEvent> found = new ArrayList<>();
    for (ClusterEvent event : newest.reversed()) {
      if (event.number() <= after) {
        break;
      }
      found.add(event);
    }
    return found.reversed().stream().limit(Math.max(0, limit)).toList();
  }
}
