package io.leasefs.simulator.history;

import io.leasefs.simulator.history.FileHistory.Operation;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Checks whether a file's history is linearizable: whether each operation can have taken effect at
 * one instant between its call and its answer. The model is an append-only file. An append adds its
 * record at the end and returns the offset, and a read returns all records.
 *
 * <h2>Search</h2>
 *
 * <p>Following Wing and Gong (1993), the search is depth first through the orders that the calls
 * and answers allow. Following Lowe (2017), a state with the same linearized operations and the
 * same content is searched only once, and an operation is linearized only when an answer requires
 * it ("just in time"). An unanswered append may take effect at any time after its call, or never.
 *
 * <h2>Optimizations</h2>
 *
 * <p>Written content never changes, so once an answer or a read has shown a record's offset, no
 * other record is tried there. A read changes nothing, so it is linearized as soon as the content
 * matches what it saw. Contents are nodes of one tree, and equal contents are the same node.
 */
public final class Linearizability {
  /** The most operations that an explanation lists. */
  private static final int MAX_LISTED = 12;

  /** The search budget for each attempt to shorten an explanation. */
  private static final long SHRINK_BUDGET = 10_000;

  /** The outcome of a check. */
  public enum Kind {
    LINEARIZABLE,
    NOT_LINEARIZABLE,
    /** The search exceeded its budget. */
    UNKNOWN
  }

  /**
   * The result of a check.
   *
   * @param steps how many operations were linearized during the search
   * @param explanation a small set of operations that no order explains, if the check failed
   */
  public record Verdict(Kind kind, long steps, String explanation) {}

  /** A file's content: its parent node's content followed by one record. */
  private static final class Content {
    private final int id;
    private final long length;
    private final int append;
    private final @Nullable Content sibling;
    private @Nullable Content child;

    /** The reads that saw exactly this content. */
    private final List<Integer> reads = new ArrayList<>();

    private Content(int id, long length, int append, @Nullable Content sibling) {
      this.id = id;
      this.length = length;
      this.append = append;
      this.sibling = sibling;
    }
  }

  /** A search state: the next event, the content, and the operations already linearized. */
  private record Point(int event, int content, BitSet done) {}

  private record Branch(int event, Content content, BitSet done) {}

  private final List<Operation> operations;
  private long budget;
  private final Content empty = new Content(0, 0, -1, null);
  private final @Nullable Content[] seenBy;
  private final TreeMap<Long, Integer> placed = new TreeMap<>();
  private final long[] places;

  /** Appends whose offset is unknown. */
  private final List<Integer> unplaced = new ArrayList<>();

  /**
   * Calls and answers in order, each encoded as twice the operation's index, plus 1 for an answer.
   */
  private final int[] events;

  private int contents = 1;
  private long steps;
  private @Nullable String contradiction;

  private Linearizability(FileHistory history, long budget) {
    this.operations = history.operations();
    this.budget = budget;
    this.seenBy = new Content[operations.size()];
    this.places = new long[operations.size()];
    Arrays.fill(places, -1);
    learn();
    this.events = inOrder();
  }

  /**
   * Checks a history.
   *
   * @param budget how many operations may be linearized before the search gives up; counted in
   *     steps instead of time, so that the result is deterministic
   */
  public static Verdict check(FileHistory history, long budget) {
    return new Linearizability(history, budget).judge();
  }

  private Verdict judge() {
    if (contradiction != null) {
      return new Verdict(Kind.NOT_LINEARIZABLE, 0, contradiction);
    }
    Kind kind = search(new BitSet());
    long needed = steps;
    return new Verdict(kind, needed, kind == Kind.NOT_LINEARIZABLE ? explanation() : "");
  }

  // ---- known offsets ------------------------------------------------------------------------

  private void learn() {
    for (int i = 0; i < operations.size(); i++) {
      Operation operation = operations.get(i);
      if (operation.isRead() && operation.answered() != FileHistory.NEVER) {
        Content content = empty;
        for (int append : operation.content()) {
          recordOffset(append, content.length);
          content = extend(content, append);
        }
        seenBy[i] = content;
        content.reads.add(i);
      } else if (operation.offset() >= 0) {
        recordOffset(i, operation.offset());
      }
    }
    for (int i = 0; i < operations.size(); i++) {
      if (!operations.get(i).isRead() && places[i] < 0) {
        unplaced.add(i);
      }
    }
    Map.Entry<Long, Integer> before = null;
    for (Map.Entry<Long, Integer> each : placed.entrySet()) {
      if (before != null
          && before.getKey() + operations.get(before.getValue()).length() > each.getKey()) {
        overlap(before.getValue(), each.getValue());
      }
      before = each;
    }
  }

  private void recordOffset(int append, long place) {
    if (places[append] >= 0 && places[append] != place && contradiction == null) {
      contradiction = operations.get(append) + " lies at " + places[append] + " and at " + place;
    }
    places[append] = place;
    Integer other = placed.put(place, append);
    if (other != null && other != append) {
      overlap(other, append);
    }
  }

  private void overlap(int one, int other) {
    if (contradiction == null) {
      contradiction =
          operations.get(one)
              + " at "
              + places[one]
              + " and "
              + operations.get(other)
              + " at "
              + places[other]
              + " lie one over the other";
    }
  }

  private Content extend(Content content, int append) {
    for (Content each = content.child; each != null; each = each.sibling) {
      if (each.append == append) {
        return each;
      }
    }
    long length = content.length + operations.get(append).length();
    Content created = new Content(contents++, length, append, content.child);
    content.child = created;
    return created;
  }

  private int[] inOrder() {
    TreeMap<Long, Integer> ordered = new TreeMap<>();
    for (int i = 0; i < operations.size(); i++) {
      Operation operation = operations.get(i);
      ordered.put(operation.called(), 2 * i);
      if (operation.answered() != FileHistory.NEVER) {
        ordered.put(operation.answered(), 2 * i + 1);
      }
    }
    return ordered.values().stream().mapToInt(Integer::intValue).toArray();
  }

  // ---- search -------------------------------------------------------------------------------

  /**
   * Searches for a valid order.
   *
   * @param free unconstrained operations: these appends may happen at any time, and these reads are
   *     ignored
   */
  private Kind search(BitSet free) {
    Set<Point> reached = new HashSet<>();
    ArrayDeque<Branch> open = new ArrayDeque<>();
    BitSet first = new BitSet();
    finished(empty, first, 0, free);
    open.push(new Branch(0, empty, first));
    while (!open.isEmpty()) {
      Branch branch = open.pop();
      int event = branch.event();
      Content content = branch.content();
      BitSet done = branch.done();
      while (true) {
        event = needed(event, content, done, free);
        if (event == events.length) {
          return Kind.LINEARIZABLE;
        }
        if (steps++ >= budget) {
          return Kind.UNKNOWN;
        }
        List<Integer> next = candidates(event, content, done, free);
        if (next.size() != 1) {
          if (!next.isEmpty() && reached.add(new Point(event, content.id, (BitSet) done.clone()))) {
            for (int append : next.reversed()) {
              BitSet then = (BitSet) done.clone();
              open.push(new Branch(event, put(append, event, content, then, free), then));
            }
          }
          break;
        }
        content = put(next.getFirst(), event, content, done, free);
      }
    }
    return Kind.NOT_LINEARIZABLE;
  }

  /**
   * Returns the next answer to an operation not yet linearized, or the number of events if none.
   */
  private int needed(int from, Content content, BitSet done, BitSet free) {
    int event = from;
    for (; event < events.length; event++) {
      int operation = events[event] >> 1;
      boolean answer = (events[event] & 1) == 1;
      if (free.get(operation)) {
        continue;
      }
      if (!answer) {
        if (seenBy[operation] == content) {
          done.set(operation);
        }
      } else if (!done.get(operation)) {
        return event;
      } else if (operations.get(operation).isRead()) {
        done.clear(operation); // finished, so it must not distinguish search states
      }
    }
    return event;
  }

  /** Returns the appends that can follow this content before that event. */
  private List<Integer> candidates(int event, Content content, BitSet done, BitSet free) {
    int wanted = events[event] >> 1;
    Content seen = seenBy[wanted];
    if (seen == null ? places[wanted] < content.length : seen.length <= content.length) {
      return List.of(); // content only grows
    }
    Map.Entry<Long, Integer> known = placed.ceilingEntry(content.length);
    if (known != null && known.getKey() == content.length) {
      int append = known.getValue();
      return possible(append, event, done, free) ? List.of(append) : List.of();
    }
    long gap = known == null ? Long.MAX_VALUE : known.getKey() - content.length;
    List<Integer> next = new ArrayList<>();
    for (int append : unplaced) {
      if (operations.get(append).length() <= gap && possible(append, event, done, free)) {
        next.add(append);
      }
    }
    return Collections.unmodifiableList(next);
  }

  private boolean possible(int append, int event, BitSet done, BitSet free) {
    if (done.get(append)) {
      return false;
    }
    Operation operation = operations.get(append);
    return free.get(append)
        || (!operation.isRefused() && operation.called() <= instantOf(events[event]));
  }

  private long instantOf(int event) {
    Operation operation = operations.get(event >> 1);
    return (event & 1) == 1 ? operation.answered() : operation.called();
  }

  private Content put(int append, int event, Content content, BitSet done, BitSet free) {
    done.set(append);
    Content longer = extend(content, append);
    finished(longer, done, instantOf(events[event]), free);
    return longer;
  }

  /** Linearizes the reads that saw exactly this content and were called by then or may be stale. */
  private void finished(Content content, BitSet done, long instant, BitSet free) {
    for (int read : content.reads) {
      Operation operation = operations.get(read);
      boolean called = operation.mayBeOld() || operation.called() <= instant;
      if (called && operation.answered() >= instant && !free.get(read)) {
        done.set(read);
      }
    }
  }

  // ---- explanations -------------------------------------------------------------------------

  /** Describes a failure, omitting the operations without which there is still no valid order. */
  private String explanation() {
    BitSet free = new BitSet();
    int size = operations.size();
    budget = Math.min(budget, SHRINK_BUDGET);
    for (int piece = Math.max(1, size / 2); ; piece /= 2) {
      for (int from = 0; from < size; from += piece) {
        BitSet without = (BitSet) free.clone();
        without.set(from, Math.min(size, from + piece));
        steps = 0;
        if (without.cardinality() > free.cardinality()
            && search(without) == Kind.NOT_LINEARIZABLE) {
          free = without;
        }
      }
      if (piece == 1) {
        break;
      }
    }
    StringBuilder text = new StringBuilder("no order explains");
    int listed = 0;
    for (int i = 0; i < size && listed < MAX_LISTED; i++) {
      Operation operation = operations.get(i);
      if (!free.get(i)) {
        text.append(listed == 0 ? ": " : "; ").append(operation);
        text.append(!operation.isRead() && places[i] >= 0 ? " and lies at " + places[i] : "");
        listed++;
      }
    }
    return text.toString();
  }
}
