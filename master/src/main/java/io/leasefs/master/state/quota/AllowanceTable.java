package io.leasefs.master.state.quota;

import io.leasefs.common.api.Delegating;
import io.leasefs.common.api.Delegating.Allowance;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.SessionId;
import io.leasefs.master.state.format.StateSink;
import io.leasefs.master.state.format.StateSource;
import io.leasefs.master.state.inode.Inode;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The room in quotas that is reserved for the holders of delegations. An allowance stays reserved
 * in full while it is spent, so it is an upper bound on what its holder has yet to send.
 *
 * <p>Whatever moves a delegated directory or changes the quotas above it recalls the delegation
 * first, so its path and those quotas are fixed while the allowance is in use.
 */
public final class AllowanceTable {
  /** Replaced delegations keep their allowances until their successor has one. */
  private static final int MAX_PER_SESSION = 4 * Delegating.MAX_HELD;

  /** An allowance, and the ids of the directories in whose quotas it is reserved. */
  private record Entry(Allowance amount, List<Long> quotas) {}

  private record Total(int entries, long bytes, long files) {
    @Nullable Total plus(Total other) {
      return entries + other.entries == 0
          ? null
          : new Total(entries + other.entries, bytes + other.bytes, files + other.files);
    }
  }

  private final Map<SessionId, Map<FilePath, Entry>> bySession = new TreeMap<>();
  private final Map<Long, Total> byQuota = new HashMap<>();

  /** The directories for which a session has allowances. */
  public List<FilePath> directories(SessionId session) {
    return List.copyOf(entries(session).keySet());
  }

  Optional<Allowance> find(SessionId session, FilePath directory) {
    return Optional.ofNullable(entries(session).get(directory)).map(Entry::amount);
  }

  /** The sum of the allowances in a directory's quota; empty if there are none. */
  Optional<Allowance> reservedIn(Inode.Directory directory) {
    return Optional.ofNullable(byQuota.get(directory.id))
        .map(total -> new Allowance(total.bytes, total.files));
  }

  /** Raises an allowance, which takes the place of the session's others below its directory. */
  void raise(SessionId session, FilePath directory, Allowance atLeast, List<Long> quotas) {
    Allowance old = find(session, directory).orElse(Allowance.NONE);
    List<FilePath> replaced =
        directories(session).stream().filter(path -> path.isWithin(directory)).toList();
    if (entries(session).size() - replaced.size() >= MAX_PER_SESSION) {
      throw LeaseFsException.invalid("session " + session + " has too many allowances");
    }
    replaced.forEach(path -> release(session, path));
    var amount =
        new Allowance(
            Math.max(old.bytes(), atLeast.bytes()), Math.max(old.files(), atLeast.files()));
    add(session, directory, new Entry(amount, quotas));
  }

  public void release(SessionId session, FilePath directory) {
    Map<FilePath, Entry> entries = entries(session);
    Entry entry = entries.get(directory);
    if (entry != null) {
      count(entry, -1);
      entries.remove(directory);
      if (entries.isEmpty()) {
        bySession.remove(session);
      }
    }
  }

  public void releaseAll(SessionId session) {
    directories(session).forEach(directory -> release(session, directory));
  }

  private Map<FilePath, Entry> entries(SessionId session) {
    return bySession.getOrDefault(session, Map.of());
  }

  private void add(SessionId session, FilePath directory, Entry entry) {
    bySession.computeIfAbsent(session, _ -> new TreeMap<>()).put(directory, entry);
    count(entry, 1);
  }

  private void count(Entry entry, int sign) {
    Total change = new Total(sign, sign * entry.amount.bytes(), sign * entry.amount.files());
    entry.quotas.forEach(quota -> byQuota.merge(quota, change, Total::plus));
  }

  public void write(StateSink sink) {
    sink.number(bySession.values().stream().mapToInt(Map::size).sum());
    bySession.forEach((session, entries) ->
        entries.forEach((directory, entry) -> {
          sink.number(session.value());
          sink.text(directory.text());
          sink.number(entry.amount.bytes());
          sink.number(entry.amount.files());
          sink.numbers(entry.quotas);
        }));
  }

  public void read(StateSource source) {
    for (long left = source.format() >= 11 ? source.number() : 0; left > 0; left--) {
      SessionId session = new SessionId(source.number());
      FilePath directory = new FilePath(source.text());
      Allowance amount = new Allowance(source.number(), source.number());
      List<Long> quotas = source.list(source::number);
      add(session, directory, new Entry(amount, quotas));
    }
  }
}
