package io.leasefs.console;

import io.leasefs.common.model.ClusterEvent;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.function.UnaryOperator;

/** The timeline's rows for delegations, locks and cache sessions, from events. Not thread-safe. */
final class ClientLanes {
  static final int MAX_KEPT = 1_000;
  static final int MAX_BARS = 50;

  /** For each kind. */
  static final int MAX_SHOWN = 4;

  static final int MAX_SHOWN_OF_ONE_CLIENT = 12;

  enum Kind {
    DELEGATION,
    LOCK,
    CACHE
  }

  /**
   * One tenure. It is {@code expired} if its holder stopped renewing it.
   *
   * @param client the holder's id, if the leader recorded it
   */
  record Bar(
      String holder,
      Optional<String> client,
      long from,
      Optional<Long> recalled,
      Optional<Long> to,
      boolean expired) {
    Bar recalledAt(long millis) {
      return new Bar(holder, client, from, Optional.of(millis), to, expired);
    }

    Bar endedAt(long millis, boolean ranOut) {
      return new Bar(holder, client, from, recalled, Optional.of(millis), ranOut);
    }
  }

  /** {@code name} is that of a directory, a lock or a caching client. */
  record Row(Kind kind, String name, List<Bar> bars) {
    /** A copy with the bars of one client, or of all. */
    Row of(Optional<String> client) {
      return new Row(
          kind,
          name,
          bars.stream().filter(bar -> client.isEmpty() || client.equals(bar.client())).toList());
    }

    boolean reaches(long millis) {
      return !bars.isEmpty() && bars.getLast().to().orElse(millis) >= millis;
    }
  }

  /** Several clients may have one name, so a cache has a row for each session. */
  private record Key(Kind kind, String id) {}

  /** The least recently active first. */
  private final SequencedMap<Key, Row> rows = new LinkedHashMap<>();

  void add(ClusterEvent event) {
    long now = event.wallMillis();
    UnaryOperator<Bar> givenUp = bar -> bar.endedAt(now, /* ranOut= */ false);
    UnaryOperator<Bar> expired = bar -> bar.endedAt(now, /* ranOut= */ true);
    switch (event.kind()) {
      case DELEGATION_GRANTED -> begin(Kind.DELEGATION, event);
      case DELEGATION_RECALLED -> change(key(Kind.DELEGATION, event), bar -> bar.recalledAt(now));
      case DELEGATION_RETURNED -> change(key(Kind.DELEGATION, event), givenUp);
      case DELEGATION_EXPIRED -> change(key(Kind.DELEGATION, event), expired);
      case LOCK_GRANTED -> begin(Kind.LOCK, event);
      case LOCK_RELEASED -> change(key(Kind.LOCK, event), givenUp);
      case LOCK_EXPIRED -> change(key(Kind.LOCK, event), expired);
      case CACHE_SESSION_OPENED -> begin(Kind.CACHE, event);
      case CACHE_SESSION_CLOSED -> change(key(Kind.CACHE, event), givenUp);
      case CACHE_SESSION_EXPIRED -> change(key(Kind.CACHE, event), expired);
      // A new leader records no end for an earlier grant.
      case MASTER_READY -> List.copyOf(rows.keySet()).forEach(key -> change(key, givenUp));
      default -> {}
    }
  }

  /**
   * The most recently active rows of each kind that reach into this period, of one client or all.
   */
  List<Row> since(long millis, Optional<String> client) {
    List<Row> shown = new ArrayList<>();
    for (Kind kind : Kind.values()) {
      rows.reversed().values().stream()
          .filter(row -> row.kind() == kind && row.reaches(millis))
          .map(row -> row.of(client))
          .filter(row -> row.reaches(millis))
          .limit(client.isEmpty() ? MAX_SHOWN : MAX_SHOWN_OF_ONE_CLIENT)
          .sorted(Comparator.comparing(Row::name))
          .forEach(shown::add);
    }
    return shown;
  }

  private void begin(Kind kind, ClusterEvent event) {
    Map<String, String> fields = event.fields();
    String holder = fields.getOrDefault("holder", "");
    Key key = key(kind, event);
    Row row =
        rows.getOrDefault(
            key, new Row(kind, fields.getOrDefault("name", holder), new ArrayList<>()));
    Optional<String> client = Optional.ofNullable(fields.get("client"));
    row.bars()
        .add(
            new Bar(
                holder,
                client,
                event.wallMillis(),
                Optional.empty(),
                Optional.empty(),
                /* expired= */ false));
    if (row.bars().size() > MAX_BARS) {
      row.bars().removeFirst();
    }
    rows.putLast(key, row);
    if (rows.size() > MAX_KEPT) {
      rows.pollFirstEntry();
    }
  }

  /** Changes the last bar of a row, unless it has ended. */
  private void change(Key key, UnaryOperator<Bar> change) {
    Row row = rows.get(key);
    if (row != null && row.bars().getLast().to().isEmpty()) {
      row.bars().add(change.apply(row.bars().removeLast()));
      rows.putLast(key, row);
    }
  }

  private static Key key(Kind kind, ClusterEvent event) {
    return new Key(kind, event.fields().getOrDefault(kind == Kind.CACHE ? "session" : "name", ""));
  }
}
