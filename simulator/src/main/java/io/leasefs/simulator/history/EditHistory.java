package io.leasefs.simulator.history;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongSupplier;

/**
 * The writes, appends, truncates, fences and reads of one file, and a check that they are
 * linearizable against a plain array (I22). The file consists of equal cells, each holding the id
 * of one write.
 */
public final class EditHistory {
  private static final long NEVER = Long.MAX_VALUE;

  /** What an operation claims. */
  public enum Kind {
    /** Sets {@code count} cells from {@code at} to {@code value}. */
    WRITE,
    /** A write whose chunk was truncated away; it may have been past the end. */
    DISCARDED_WRITE,
    /** Adds one cell, at {@code at} if it was answered. */
    APPEND,
    TRUNCATE,
    /** Adds cells of zeros until the file has at least {@code at}. */
    EXTEND,
    /** Clears the whole chunks among {@code count} cells from {@code at}. */
    PUNCH,
    FENCE,
    /** Cell {@code at} holds {@code value}. */
    READ,
    /** The file has {@code at} cells. */
    LENGTH,
    /** The file has fewer than {@code at} cells. */
    SHORTER,
    /** A snapshot holds the whole file. */
    SNAPSHOT
  }

  /** An operation, with positions in cells. */
  public record Call(Kind kind, int at, int count, int value, long token) {
    boolean observes() {
      return kind == Kind.READ
          || kind == Kind.LENGTH
          || kind == Kind.SHORTER
          || kind == Kind.SNAPSHOT;
    }
  }

  /**
   * @param cells what a snapshot holds
   */
  private record Timed(Call call, long start, long end, List<Integer> cells) {
    Timed(Call call, long start, long end) {
      this(call, start, end, List.of());
    }
  }

  /** A logged punch, and the ascending chunk boundaries in its range. */
  private record Layout(long time, int at, int count, List<Integer> boundaries) {}

  private record State(List<Integer> cells, long fence) {}

  private record Visit(BitSet done, State state) {}

  private final List<Timed> operations = new ArrayList<>();
  private final List<Layout> layouts = new ArrayList<>();
  private final LongSupplier clock;
  private long instant;

  public EditHistory(LongSupplier clock) {
    this.clock = clock;
  }

  /** The clock's time, advanced if necessary so that no two calls return the same. */
  public long now() {
    instant = Math.max(instant + 1, clock.getAsLong());
    return instant;
  }

  /** Records that the file had exactly these cells at some time between the two. */
  public void snapshot(long start, long end, List<Integer> cells) {
    operations.add(new Timed(new Call(Kind.SNAPSHOT, 0, cells.size(), 0, 0), start, end, cells));
  }

  /** Records that a punch is logged now, with these chunk boundaries in its range. */
  public void punchLogged(int at, int count, List<Integer> boundaries) {
    layouts.add(new Layout(now(), at, count, boundaries));
  }

  public boolean hasAnswers() {
    return operations.stream().anyMatch(one -> one.end != NEVER);
  }

  /** Records a change that may take effect at any later time, or never; returns its start. */
  public long begin(Call call) {
    operations.add(new Timed(call, now(), NEVER));
    return instant;
  }

  /** Records that the change begun at this time has no effect. */
  public void cancel(long start) {
    operations.removeIf(one -> one.start == start && one.end == NEVER);
  }

  /** Records what happened between the start and now. */
  public void end(long start, Call call) {
    cancel(start);
    operations.add(new Timed(call, start, now()));
  }

  /** Whether some order explains all answers; empty if the search exceeds {@code maxStates}. */
  public Optional<Boolean> isLinearizable(int maxStates) {
    Set<Visit> seen = new HashSet<>();
    // Unanswered changes are tried last, because most of them never took effect.
    operations.sort(Comparator.comparingLong(Timed::end));
    boolean found = search(new BitSet(), new State(List.of(), 0), seen, maxStates);
    return found || seen.size() < maxStates ? Optional.of(found) : Optional.empty();
  }

  private boolean search(BitSet done, State state, Set<Visit> seen, int maxStates) {
    int count = operations.size();
    // An observation that is possible now can always be taken first.
    for (int i = done.nextClearBit(0); i < count; i = done.nextClearBit(i + 1)) {
      Timed one = operations.get(i);
      if (one.call.observes() && one.start < firstEnd(done) && !after(one, state).isEmpty()) {
        done.set(i);
        i = -1;
      }
    }
    if (firstEnd(done) == NEVER) {
      return true;
    }
    if (seen.size() >= maxStates || !seen.add(new Visit(done, state))) {
      return false;
    }
    for (int i = done.nextClearBit(0); i < count; i = done.nextClearBit(i + 1)) {
      if (operations.get(i).start < firstEnd(done)) {
        for (State next : after(operations.get(i), state)) {
          BitSet more = (BitSet) done.clone();
          more.set(i);
          if (search(more, next, seen, maxStates)) {
            return true;
          }
        }
      }
    }
    return false;
  }

  private long firstEnd(BitSet done) {
    int first = done.nextClearBit(0);
    return first < operations.size() ? operations.get(first).end : NEVER;
  }

  /** The states that the operation can lead to; none if it is impossible in this one. */
  private List<State> after(Timed operation, State state) {
    Call call = operation.call;
    int size = state.cells.size();
    boolean answered = operation.end != NEVER;
    boolean allowed = call.token >= state.fence;
    boolean possible =
        switch (call.kind) {
          case WRITE, TRUNCATE -> allowed && call.at <= size;
          case DISCARDED_WRITE, EXTEND, PUNCH -> allowed;
          case APPEND -> allowed && (!answered || call.at == size);
          case FENCE -> true;
          case READ -> call.at < size && state.cells.get(call.at) == call.value;
          case LENGTH -> call.at == size;
          case SHORTER -> size < call.at;
          case SNAPSHOT -> state.cells.equals(operation.cells);
        };
    if (!possible) {
      return List.of();
    }
    return switch (call.kind) {
      case WRITE, DISCARDED_WRITE -> {
        // An unanswered write may have been cut at a chunk boundary.
        List<State> states = new ArrayList<>();
        for (int count = answered ? call.count : 1; count <= call.count; count++) {
          states.add(call.at > size ? state : written(state, call.at, count, call.value));
        }
        yield states;
      }
      case EXTEND -> List.of(written(state, size, Math.max(0, call.at - size), 0));
      case PUNCH -> punched(state, operation);
      case APPEND -> List.of(written(state, size, 1, call.value));
      case TRUNCATE ->
          List.of(new State(List.copyOf(state.cells.subList(0, call.at)), state.fence));
      case FENCE -> List.of(new State(state.cells, Math.max(state.fence, call.token)));
      case READ, LENGTH, SHORTER, SNAPSHOT -> List.of(state);
    };
  }

  /** Any log entry for the same range during the call may be its own. */
  private List<State> punched(State state, Timed punch) {
    return layouts.stream()
        .filter(one -> one.at == punch.call.at && one.count == punch.call.count)
        .filter(one -> punch.start < one.time && one.time < punch.end)
        .map(Layout::boundaries)
        .filter(ends -> ends.size() < 2 || ends.getLast() <= state.cells.size())
        .map(ends ->
            ends.size() < 2
                ? state
                : written(state, ends.getFirst(), ends.getLast() - ends.getFirst(), 0))
        .toList();
  }

  private static State written(State state, int at, int count, int value) {
    List<Integer> cells = new ArrayList<>(state.cells);
    cells.subList(at, Math.min(cells.size(), at + count)).clear();
    cells.addAll(at, Collections.nCopies(count, value));
    return new State(cells, state.fence);
  }

  @Override
  public String toString() {
    StringBuilder text = new StringBuilder();
    for (Timed one : operations) {
      text.append('\n')
          .append(one.start)
          .append("..")
          .append(one.end == NEVER ? "?" : one.end)
          .append(' ')
          .append(one.call)
          .append(one.cells.isEmpty() ? "" : one.cells);
    }
    return text.toString();
  }
}
