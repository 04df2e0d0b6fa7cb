package io.leasefs.simulator.history;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.LongSupplier;

/**
 * The client operations on one file and their results. The order in which these methods are called
 * defines the order of calls and answers.
 */
public final class FileHistory {
  /** The answer time of an unanswered operation. */
  public static final long NEVER = Long.MAX_VALUE;

  /** One append or one read of the whole file. */
  public static final class Operation {
    private final Object name;
    private final boolean read;
    private final boolean mayBeOld;
    private final long length;
    private final long called;
    private final long calledAt;
    private long answeredAt;
    private long answered = NEVER;
    private long offset = -1;
    private boolean refused;
    private List<Integer> content = List.of();

    private Operation(
        Object name, boolean read, boolean mayBeOld, long length, long called, long calledAt) {
      this.name = name;
      this.read = read;
      this.mayBeOld = mayBeOld;
      this.length = length;
      this.called = called;
      this.calledAt = calledAt;
    }

    boolean isRead() {
      return read;
    }

    /** Returns whether the read may return any earlier state of the file. */
    boolean mayBeOld() {
      return mayBeOld;
    }

    /** Returns the length of an append's record, in bytes. */
    long length() {
      return length;
    }

    /** Returns the logical time of the call, before which the operation has no effect. */
    long called() {
      return called;
    }

    /** Returns the logical time of the answer, or {@link #NEVER} if it may still take effect. */
    long answered() {
      return answered;
    }

    /** Returns an append's acknowledged offset, or a negative value if it has none. */
    long offset() {
      return offset;
    }

    /** Returns whether the append definitely failed. */
    boolean isRefused() {
      return refused;
    }

    /** The appends whose records a read has seen, in their order in the file. */
    List<Integer> content() {
      return content;
    }

    private static String at(long nanos) {
      return String.format(Locale.ROOT, "%.6f", nanos / 1e9);
    }

    @Override
    public String toString() {
      if (refused) {
        return name + " [" + at(calledAt) + ", refused]";
      }
      if (answered == NEVER) {
        return name + " [" + at(calledAt) + ", not answered]";
      }
      return name
          + (mayBeOld ? ", which may be old" : "")
          + (" [" + at(calledAt) + " to " + at(answeredAt) + "]")
          + (read ? " saw " + content.size() + " records" : " was told " + offset);
    }
  }

  private final LongSupplier clock;
  private final List<Operation> operations = new ArrayList<>();
  private long instant;

  /**
   * Creates an empty history.
   *
   * @param clock nanoseconds since the start, used only in reports
   */
  public FileHistory(LongSupplier clock) {
    this.clock = clock;
  }

  /**
   * Records the call of an append.
   *
   * @param name its description, used only in reports
   * @param length the length of its record, at least 1
   * @return the operation's number
   */
  public int append(Object name, long length) {
    if (length < 1) {
      throw new IllegalArgumentException("length " + length);
    }
    operations.add(new Operation(name, false, false, length, ++instant, clock.getAsLong()));
    return operations.size() - 1;
  }

  /** Records an append's acknowledgement. */
  public void placed(int append, long offset) {
    Operation operation = operations.get(append);
    operation.answered = ++instant;
    operation.answeredAt = clock.getAsLong();
    operation.offset = offset;
  }

  /** Records that an append definitely failed, so that its record must never be in the file. */
  public void refused(int append) {
    operations.get(append).refused = true;
  }

  /**
   * Records the call of a read of the whole file.
   *
   * @param mayBeOld whether it may return any earlier state
   */
  public int read(Object name, boolean mayBeOld) {
    operations.add(new Operation(name, true, mayBeOld, 0, ++instant, clock.getAsLong()));
    return operations.size() - 1;
  }

  /** Records that a read returned the records of these appends. */
  public void saw(int read, List<Integer> appends) {
    Operation operation = operations.get(read);
    operation.answered = ++instant;
    operation.answeredAt = clock.getAsLong();
    operation.content = List.copyOf(appends);
  }

  List<Operation> operations() {
    return operations;
  }
}
