package io.leasefs.chunkserver.session;

import io.leasefs.common.api.Heartbeat;
import java.util.ArrayDeque;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The highest Raft term and log position (ordinal) of the masters that this server has seen. The
 * term fences deposed leaders, so a response is held back until its term is on disk. The ordinal
 * lets a master detect that its log was rolled back.
 */
final class LogPosition {
  /**
   * How often the ordinal is stored. Rarely is enough, because the newer ordinals that matter are
   * also on disk as chunk handles and replica ids.
   */
  private static final long STORE_ORDINAL_NANOS = 10_000_000_000L;

  private final Consumer<SessionAction> actions;

  /**
   * Responses that wait for their term to be stored. The queue is bounded because the connection
   * times out while none of them is processed.
   */
  private final ArrayDeque<Heartbeat.Response> held = new ArrayDeque<>();

  private long term;
  private long storingTerm;
  private long ordinal;
  private long storedOrdinal;
  private long ordinalStoredAt = Long.MIN_VALUE / 2;

  LogPosition(long term, long ordinal, Consumer<SessionAction> actions) {
    this.term = term;
    this.ordinal = ordinal;
    this.storedOrdinal = ordinal;
    this.actions = actions;
  }

  /** The highest term on disk. */
  long term() {
    return term;
  }

  long ordinal() {
    return ordinal;
  }

  void offer(Heartbeat.Response response) {
    held.add(response);
  }

  /** The next response that may be processed. Responses of older terms are dropped. */
  Heartbeat.@Nullable Response poll() {
    while (!held.isEmpty() && held.getFirst().term() < term) {
      held.removeFirst();
    }
    if (held.isEmpty() || held.getFirst().term() == term) {
      return held.poll();
    }
    if (held.getFirst().term() > storingTerm) {
      storingTerm = held.getFirst().term();
      actions.accept(new SessionAction.StoreTerm(storingTerm));
    }
    return null;
  }

  void termStored(long stored) {
    term = Math.max(term, stored);
  }

  void disconnected() {
    held.clear();
    storingTerm = 0;
  }

  void sawOrdinal(long seen) {
    ordinal = Math.max(ordinal, seen);
  }

  void storeOrdinalIfDue(long now) {
    if (ordinal > storedOrdinal && now - ordinalStoredAt >= STORE_ORDINAL_NANOS) {
      storedOrdinal = ordinal;
      ordinalStoredAt = now;
      actions.accept(new SessionAction.StoreOrdinal(ordinal));
    }
  }
}
