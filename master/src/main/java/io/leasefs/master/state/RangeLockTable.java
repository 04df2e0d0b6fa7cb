package io.leasefs.master.state;

import static com.google.common.base.Preconditions.checkState;

import io.leasefs.common.model.LockRange;
import io.leasefs.common.model.SessionId;
import io.leasefs.master.state.format.StateSink;
import io.leasefs.master.state.format.StateSnapshot;
import io.leasefs.master.state.format.StateSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/** The logged state of range locks. The public methods only read. */
public final class RangeLockTable {
  private record Owner(SessionId session, long id) {
    static final Comparator<Owner> ORDER =
        Comparator.comparing(Owner::session).thenComparingLong(Owner::id);
  }

  private record Row(String name, SessionId session, LockRange range) {}

  private final NavigableMap<String, NavigableMap<Owner, List<LockRange>>> byName = new TreeMap<>();
  private final Map<SessionId, Set<String>> namesBySession = new HashMap<>();
  private int count;

  RangeLockTable() {}

  /** Returns another owner's range that excludes this one. Its process is 0 in another session. */
  public Optional<LockRange> conflict(String name, SessionId session, LockRange wanted) {
    Owner asking = new Owner(session, wanted.owner());
    for (var entry : owners(name).entrySet()) {
      for (LockRange held : entry.getValue()) {
        if (held.excludes(wanted) && !entry.getKey().equals(asking)) {
          return Optional.of(
              entry.getKey().session().equals(session)
                  ? held
                  : new LockRange(0, 0, held.mode(), held.first(), held.last()));
        }
      }
    }
    return Optional.empty();
  }

  /** Whether the range's owner holds all of it in exactly its mode. */
  public boolean isSet(String name, SessionId session, LockRange range) {
    List<LockRange> held = owners(name).getOrDefault(new Owner(session, range.owner()), List.of());
    return range.applyTo(held).equals(held);
  }

  /** Whether setting this range would increase the number of ranges. */
  public boolean addsRange(String name, SessionId session, LockRange range) {
    List<LockRange> held = owners(name).getOrDefault(new Owner(session, range.owner()), List.of());
    return range.applyTo(held).size() > held.size();
  }

  public int count() {
    return count;
  }

  public int count(String name) {
    return owners(name).values().stream().mapToInt(List::size).sum();
  }

  /** The names that have ranges, in order. */
  public Iterable<String> namesAfter(String after) {
    return Collections.unmodifiableSet(byName.tailMap(after, false).keySet());
  }

  /** The names of which the session holds ranges, in order. */
  public List<String> namesOf(SessionId session) {
    return namesBySession.getOrDefault(session, Set.of()).stream().sorted().toList();
  }

  /** The number of ranges of a name that each session holds. */
  public Map<SessionId, Integer> countsBySession(String name) {
    Map<SessionId, Integer> counts = new TreeMap<>();
    owners(name).forEach((owner, held) -> counts.merge(owner.session(), held.size(), Integer::sum));
    return counts;
  }

  /** Sets a range unless it has a conflict. */
  void set(String name, SessionId session, LockRange range) {
    if (conflict(name, session, range).isPresent()) {
      return;
    }
    NavigableMap<Owner, List<LockRange>> owners = owners(name);
    Owner owner = new Owner(session, range.owner());
    List<LockRange> before = owners.getOrDefault(owner, List.of());
    List<LockRange> after = range.applyTo(before);
    count += after.size() - before.size();
    owners.compute(owner, (_, _) -> after.isEmpty() ? null : after);
    byName.compute(name, (_, _) -> owners.isEmpty() ? null : owners);
    Set<String> names = namesBySession.computeIfAbsent(session, _ -> new HashSet<>());
    if (ofSession(owners, session).isEmpty()) {
      names.remove(name);
    } else {
      names.add(name);
    }
  }

  void endSession(SessionId session) {
    for (String name : namesBySession.getOrDefault(session, Set.of())) {
      NavigableMap<Owner, List<LockRange>> owners = owners(name);
      Map<Owner, List<LockRange>> ended = ofSession(owners, session);
      ended.values().forEach(ranges -> count -= ranges.size());
      ended.clear();
      if (owners.isEmpty()) {
        byName.remove(name);
      }
    }
    namesBySession.remove(session);
  }

  private NavigableMap<Owner, List<LockRange>> owners(String name) {
    NavigableMap<Owner, List<LockRange>> owners = byName.get(name);
    return owners == null ? new TreeMap<>(Owner.ORDER) : owners;
  }

  private static Map<Owner, List<LockRange>> ofSession(
      NavigableMap<Owner, List<LockRange>> owners, SessionId session) {
    return owners.subMap(
        new Owner(session, Long.MIN_VALUE), true, new Owner(session, Long.MAX_VALUE), true);
  }

  private List<Row> rows() {
    List<Row> rows = new ArrayList<>();
    byName.forEach((name, owners) ->
        owners.forEach((owner, ranges) ->
            ranges.forEach(range -> rows.add(new Row(name, owner.session(), range)))));
    return rows;
  }

  void capture(StateSnapshot snapshot) {
    snapshot.addList(rows(), RangeLockTable::writeRow);
  }

  private static void writeRow(StateSink sink, Row row) {
    sink.text(row.name());
    sink.number(row.session().value());
    sink.number(row.range().owner());
    sink.number(row.range().process());
    sink.flag(row.range().mode() == LockRange.Mode.EXCLUSIVE);
    sink.number(row.range().first());
    sink.number(row.range().last());
  }

  void read(StateSource source) {
    for (long left = source.number(); left > 0; left--) {
      set(
          source.text(),
          new SessionId(source.number()),
          new LockRange(
              source.number(),
              (int) source.number(),
              source.flag() ? LockRange.Mode.EXCLUSIVE : LockRange.Mode.SHARED,
              source.number(),
              source.number()));
    }
  }

  void invariant(Set<SessionId> sessions) {
    List<Row> rows = rows();
    checkState(rows.size() == count, "range locks are miscounted");
    for (Row row : rows) {
      checkState(sessions.contains(row.session()), "range of an ended session: %s", row);
      checkState(
          conflict(row.name(), row.session(), row.range()).isEmpty(), "conflicting range: %s", row);
    }
  }
}
