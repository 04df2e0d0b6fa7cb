package io.leasefs.master.state.clock;

import static com.google.common.base.Preconditions.checkState;

import com.google.common.collect.Sets;
import io.leasefs.master.state.format.StateSnapshot;
import io.leasefs.master.state.format.StateSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongUnaryOperator;

/**
 * The times on the {@link LockClock} until which some inodes are locked.
 *
 * <p>The clock's last logged reading is some seconds old, so a lock that counted from there would
 * end early. A lock therefore starts with the first reading that was taken after the lock had been
 * applied. A reading visits only the locks that it starts or ends.
 */
public final class LockDeadlines {
  /** A duration that has yet to start, and the ordinal of the entry that asked for it. */
  private record Request(long inode, long millis, long ordinal) {}

  private record End(long inode, long millis) {}

  private final NavigableMap<Long, Request> requested = new TreeMap<>();
  private final NavigableMap<Long, End> running = new TreeMap<>();
  private final NavigableSet<End> ends =
      new TreeSet<>(Comparator.comparingLong(End::millis).thenComparingLong(End::inode));

  private final LockClock clock;
  private final int endsPerReading;

  LockDeadlines(LockClock clock, int endsPerReading) {
    this.clock = clock;
    this.endsPerReading = endsPerReading;
  }

  public boolean isEmpty() {
    return requested.isEmpty() && running.isEmpty();
  }

  /** The number of locks that have started and are not yet forgotten. */
  public int runningCount() {
    return running.size();
  }

  /** The inodes in this table, as a view. */
  public Set<Long> inodes() {
    return Sets.union(requested.keySet(), running.keySet());
  }

  /** How long an inode stays locked; 0 if it is not locked. */
  public long leftMillis(long inode) {
    Request request = requested.get(inode);
    End end = running.get(inode);
    return Math.max(
        request == null ? 0 : request.millis, end == null ? 0 : end.millis - clock.millis());
  }

  /** Adds a lock. An existing one that lasts longer stays. */
  public void lock(long inode, long millis, long ordinal) {
    requested.merge(
        inode,
        new Request(inode, millis, ordinal),
        (old, _) -> new Request(inode, Math.max(old.millis, millis), ordinal));
  }

  public void remove(long inode) {
    requested.remove(inode);
    End end = running.remove(inode);
    if (end != null) {
      ends.remove(end);
    }
  }

  boolean awaits(long readingMillis) {
    return !requested.isEmpty() || hasEndBy(readingMillis);
  }

  void advance(long readAfter) {
    for (Request request : requested.values()) {
      if (request.ordinal <= readAfter) {
        extend(request.inode, clock.millis() + request.millis);
      }
    }
    requested.values().removeIf(request -> request.ordinal <= readAfter);
    for (int left = endsPerReading; left > 0 && hasEndBy(clock.millis()); left--) {
      running.remove(ends.removeFirst().inode);
    }
  }

  private boolean hasEndBy(long readingMillis) {
    return !ends.isEmpty() && ends.first().millis <= readingMillis;
  }

  private void extend(long inode, long endMillis) {
    End end = new End(inode, endMillis);
    End old = running.getOrDefault(inode, end);
    if (old.millis <= endMillis) {
      ends.remove(old);
      ends.add(end);
      running.put(inode, end);
    }
  }

  public void capture(StateSnapshot snapshot) {
    snapshot.addList(
        new ArrayList<>(running.values()),
        (sink, end) -> {
          sink.number(end.inode);
          sink.number(end.millis);
        });
    snapshot.addList(
        new ArrayList<>(requested.values()),
        (sink, request) -> {
          sink.number(request.inode);
          sink.number(request.millis);
          sink.number(request.ordinal);
        });
  }

  /** {@code checked} returns an id, or throws if it names no suitable inode. */
  public void read(StateSource source, LongUnaryOperator checked) {
    source.repeat(() -> extend(checked.applyAsLong(source.number()), source.number()));
    source.repeat(
        () -> lock(checked.applyAsLong(source.number()), source.number(), source.number()));
  }

  public void invariant() {
    checkState(ends.equals(new HashSet<>(running.values())), "%s, but %s", running, ends);
  }
}
