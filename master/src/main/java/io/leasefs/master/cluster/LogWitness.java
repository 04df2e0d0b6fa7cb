package io.leasefs.master.cluster;

import io.leasefs.common.model.Ordinal;
import io.leasefs.common.model.ServerId;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongPredicate;

/**
 * Records how much of this cluster's log the chunkservers report having seen. They learned it from
 * a master that had applied it, so it was committed: a shorter log is an old copy or has lost its
 * tail. In memory; control loop only.
 */
public final class LogWitness {
  /**
   * The newest log position that one server has seen.
   *
   * @param ordinal the highest ordinal
   * @param term the highest leader term, prefixed by the generation like an ordinal
   */
  public record Heard(ServerId server, long ordinal, long term) {}

  private final Map<ServerId, Heard> heard = new HashMap<>();

  public void clear() {
    heard.clear();
  }

  /** Records what a server of this cluster has seen. */
  public void tell(ServerId server, long ordinal, long term) {
    heard.merge(
        server,
        new Heard(server, ordinal, term),
        (old, now) ->
            new Heard(server, Math.max(old.ordinal, now.ordinal), Math.max(old.term, now.term)));
  }

  /**
   * The server that is furthest ahead of a leader with this log position and term, if any. That
   * proves a loss only if the leader has applied everything committed before the server reported:
   * it is the only master, or has applied an entry that it appended since.
   */
  public Optional<Heard> ahead(long lastApplied, long term) {
    return heard.values().stream()
        .filter(one -> one.ordinal > lastApplied || one.term > term)
        .min(Comparator.comparingLong(Heard::ordinal).reversed().thenComparing(Heard::server));
  }

  /** A server whose highest ordinal passes the test. */
  public Optional<Heard> find(LongPredicate ordinal) {
    return heard.values().stream()
        .filter(one -> ordinal.test(one.ordinal))
        .min(Comparator.comparing(Heard::server));
  }

  /** A generation higher than {@code own} and than that of every ordinal and term reported. */
  public int nextGeneration(int own) {
    int highest = own;
    for (Heard one : heard.values()) {
      highest = Math.max(highest, Ordinal.generation(one.ordinal));
      highest = Math.max(highest, Ordinal.generation(one.term));
    }
    return highest + 1;
  }
}
