package io.leasefs.simulator.history;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Checks an arbitrarily long file history in windows with {@link Linearizability}, so that memory
 * and time grow linearly instead of quadratically.
 *
 * <h2>Why checking windows is equivalent to checking the whole</h2>
 *
 * <p>Written content never changes, so the records' offsets determine the order of the file's
 * states, and a read's length identifies the state that it saw. That order explains the history
 * unless some operation was answered before one that precedes it in the order was called (Herlihy
 * and Wing, 1990). If both are in one window, that window's check finds them. Otherwise the later
 * window does: it starts with one append that represents everything earlier and has the latest of
 * their call times.
 *
 * <p>Of the reads that saw the same state, only the last called and the first answered are kept. If
 * any other was answered too early or called too late, so was one of these.
 *
 * <p>If a window has a range with unknown content, any append with an unknown offset may fill it.
 * Each window decides that independently.
 */
public final class LongHistory {
  /**
   * An append.
   *
   * @param name its description, used only in reports
   * @param offset its offset, or negative if unknown
   * @param length at least 1
   * @param called nanoseconds since the start
   * @param answered nanoseconds since the start, or {@link FileHistory#NEVER} if unanswered
   */
  public record Append(Object name, long offset, long length, long called, long answered) {
    private long end() {
      return offset + length;
    }
  }

  /**
   * A read up to the end of the file.
   *
   * @param name its description, used only in reports
   * @param end the length that it saw
   * @param called nanoseconds since the start, minus the staleness that the read is allowed
   * @param answered nanoseconds since the start
   */
  public record Read(Object name, long end, long called, long answered) {}

  /**
   * The result of a check.
   *
   * @param windows how many windows were checked
   * @param undecided how many of them exceeded the budget
   * @param impossible what no order explains; later windows are not checked
   */
  public record Result(long windows, long undecided, Optional<String> impossible) {}

  /** One call or answer of an operation in a window. */
  private record Event(long at, boolean isAnswer, int operation) {}

  /** At the same instant calls precede answers, because the operations may have overlapped. */
  private static final Comparator<Event> ORDER =
      Comparator.comparingLong(Event::at).thenComparing(Event::isAnswer);

  private final List<Append> placed = new ArrayList<>();
  private final List<Append> unplaced = new ArrayList<>();
  private final List<Read> reads;
  private final int size;
  private final long budget;

  private long windows;
  private long undecided;
  private @Nullable String impossible;

  /** The offset at which the next window begins. */
  private long begin;

  /** The operation with the latest call in all earlier windows. */
  private @Nullable Object lastCalled;

  private long lastCall = Long.MIN_VALUE;

  private LongHistory(List<Append> appends, List<Read> reads, int size, long budget) {
    appends.forEach(append -> (append.offset() < 0 ? unplaced : placed).add(append));
    placed.sort(Comparator.comparingLong(Append::offset));
    this.reads = significant(reads);
    this.size = size;
    this.budget = budget;
  }

  /**
   * Checks a history.
   *
   * @param size the maximum number of appends in a window
   * @param budget the budget of each window; see {@link Linearizability#check}
   */
  public static Result check(List<Append> appends, List<Read> reads, int size, long budget) {
    LongHistory history = new LongHistory(appends, reads, size, budget);
    history.judge();
    return new Result(history.windows, history.undecided, Optional.ofNullable(history.impossible));
  }

  private static List<Read> significant(List<Read> reads) {
    TreeMap<Long, Read> calledLast = new TreeMap<>();
    TreeMap<Long, Read> answeredFirst = new TreeMap<>();
    for (Read read : reads) {
      calledLast.merge(read.end(), read, (a, b) -> b.called() > a.called() ? b : a);
      answeredFirst.merge(read.end(), read, (a, b) -> b.answered() < a.answered() ? b : a);
    }
    List<Read> significant = new ArrayList<>();
    for (Read read : calledLast.values()) {
      significant.add(read);
      Read first = answeredFirst.get(read.end());
      if (first != null && !first.equals(read)) {
        significant.add(first);
      }
    }
    return significant;
  }

  private void judge() {
    int append = 0;
    int read = 0;
    while (impossible == null && (append < placed.size() || read < reads.size())) {
      int nextAppend = Math.min(placed.size(), append + size);
      boolean isLast = nextAppend == placed.size();
      long end = isLast ? Long.MAX_VALUE : placed.get(nextAppend - 1).end();
      int nextRead = read;
      while (nextRead < reads.size() && reads.get(nextRead).end() <= end) {
        nextRead++;
      }
      List<Append> appends = placed.subList(append, nextAppend);
      List<Read> seen = reads.subList(read, nextRead);
      judge(appends, seen);
      appends.forEach(each -> before(each.name(), each.called()));
      seen.forEach(each -> before(each.name(), each.called()));
      begin = end;
      append = nextAppend;
      read = nextRead;
    }
  }

  private void before(Object name, long called) {
    if (called > lastCall) {
      lastCall = called;
      lastCalled = name;
    }
  }

  private void judge(List<Append> appends, List<Read> seen) {
    windows++;
    List<Append> inPlace = new ArrayList<>();
    if (begin > 0) {
      inPlace.add(new Append("all up to " + lastCalled, 0, begin, lastCall, FileHistory.NEVER));
    }
    inPlace.addAll(appends);
    for (Read read : seen) {
      int last = upTo(inPlace, read.end()) - 1;
      if (read.end() != (last < 0 ? 0 : inPlace.get(last).end())) {
        impossible = read.name() + " saw " + read.end() + " bytes, and no record ends there";
        return;
      }
    }
    Linearizability.Verdict verdict =
        Linearizability.check(
            window(inPlace, hasGap(inPlace) ? unplaced : List.of(), seen), budget);
    switch (verdict.kind()) {
      case LINEARIZABLE -> {}
      case UNKNOWN -> undecided++;
      case NOT_LINEARIZABLE -> impossible = verdict.explanation();
    }
  }

  private static boolean hasGap(List<Append> inPlace) {
    long end = 0;
    for (Append append : inPlace) {
      if (append.offset() > end) {
        return true;
      }
      end = append.end();
    }
    return false;
  }

  /**
   * Builds a window's history. Operations are indexed as placed appends, unplaced ones, then reads.
   */
  private static FileHistory window(List<Append> inPlace, List<Append> anywhere, List<Read> seen) {
    List<Append> appends = new ArrayList<>(inPlace);
    appends.addAll(anywhere);
    List<Event> events = new ArrayList<>();
    for (int i = 0; i < appends.size(); i++) {
      Append append = appends.get(i);
      events.add(new Event(append.called(), false, i));
      if (append.offset() >= 0) {
        events.add(new Event(append.answered(), true, i)); // NEVER sorts last
      }
    }
    for (int i = 0; i < seen.size(); i++) {
      events.add(new Event(seen.get(i).called(), false, appends.size() + i));
      events.add(new Event(seen.get(i).answered(), true, appends.size() + i));
    }
    events.sort(ORDER);
    int[] numbers = new int[appends.size() + seen.size()];
    int calls = 0;
    for (Event event : events) {
      if (!event.isAnswer()) {
        numbers[event.operation()] = calls++; // as FileHistory will number it
      }
    }
    List<Integer> content = new ArrayList<>();
    for (int i = 0; i < inPlace.size(); i++) {
      content.add(numbers[i]);
    }
    long[] now = {0};
    FileHistory history = new FileHistory(() -> now[0]);
    for (Event event : events) {
      now[0] = event.at() == FileHistory.NEVER ? now[0] : event.at();
      int operation = event.operation();
      boolean isRead = operation >= appends.size();
      if (!event.isAnswer()) {
        int _ =
            isRead
                ? history.read(seen.get(operation - appends.size()).name(), false)
                : history.append(appends.get(operation).name(), appends.get(operation).length());
      } else if (isRead) {
        long end = seen.get(operation - appends.size()).end();
        history.saw(numbers[operation], content.subList(0, upTo(inPlace, end)));
      } else {
        history.placed(numbers[operation], appends.get(operation).offset());
      }
    }
    return history;
  }

  /** Returns how many of the appends end at or before this offset. */
  private static int upTo(List<Append> inPlace, long end) {
    int from = 0;
    int to = inPlace.size();
    while (from < to) {
      int middle = (from + to) >>> 1;
      if (inPlace.get(middle).end() <= end) {
        from = middle + 1;
      } else {
        to = middle;
      }
    }
    return from;
  }
}
