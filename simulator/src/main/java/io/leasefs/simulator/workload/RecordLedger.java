package io.leasefs.simulator.workload;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.AppendResult;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.simulator.history.FileHistory;
import io.leasefs.simulator.history.OrderCertificate;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.SplitMixRandom;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Tracks every appended record and its outcome. A file consists only of consecutive records, so
 * reading it shows which are present, where, and how often.
 */
public final class RecordLedger {
  /** The magic number, writer, writer's record number, and length. */
  static final int HEADER_BYTES = 16;

  private static final int MAGIC = 0x4c664673;

  /** One record. */
  public static final class Entry {
    private final FilePath file;
    private final int writer;
    private final int number;
    private final ByteBuffer bytes;
    private final long submitted;

    /** The fencing token it is written with, or 0 for none. */
    private final long token;

    /** The highest token that the file had been opened with when it was submitted. */
    private final long fence;

    /** Its number in the file's history. */
    private final int append;

    private long acknowledged = Long.MAX_VALUE;
    private long offset = -1;
    private boolean absent;

    /** The offset at which a reader saw it, or -1. It must stay there. */
    private long seen = -1;

    /** The number of the latest check that found it. */
    private long foundIn;

    private Entry(
        FilePath file,
        int writer,
        int number,
        ByteBuffer bytes,
        long submitted,
        long token,
        long fence,
        FileHistory history) {
      this.file = file;
      this.writer = writer;
      this.number = number;
      this.bytes = bytes;
      this.submitted = submitted;
      this.token = token;
      this.fence = fence;
      this.append = history.append(this, length());
    }

    public ByteBuffer bytes() {
      return bytes.duplicate();
    }

    public int length() {
      return bytes.remaining();
    }

    boolean isAcknowledged() {
      return offset >= 0;
    }

    private boolean mayBeAt(long at) {
      return !absent && (!isAcknowledged() || offset == at) && (seen < 0 || seen == at);
    }

    @Override
    public String toString() {
      return file + " writer " + writer + " record " + number + " of " + length() + " bytes";
    }
  }

  private final EventLoop loop;

  /** The order of each chunk's acknowledged records. */
  private final Map<ChunkHandle, OrderCertificate> orders = new HashMap<>();

  private final Map<FilePath, List<Entry>> records = new TreeMap<>();
  private final Map<FilePath, FileHistory> histories = new TreeMap<>();

  /** By writer and number. */
  private final Map<Long, Entry> byName = new HashMap<>();

  /** The highest token issued for each file. */
  private final Map<FilePath, Long> tokens = new TreeMap<>();

  /** The highest token with which each file was successfully opened. */
  private final Map<FilePath, Long> fences = new TreeMap<>();

  /** Files whose deletion was requested and that have not been restored. */
  private final Set<FilePath> gone = new TreeSet<>();

  private long checks;
  private long acknowledged;
  private long unknown;
  private long refused;

  public RecordLedger(EventLoop loop) {
    this.loop = loop;
  }

  public long acknowledged() {
    return acknowledged;
  }

  public long unknown() {
    return unknown;
  }

  public long refused() {
    return refused;
  }

  /** Returns the files that must exist. */
  public List<FilePath> files() {
    return records.keySet().stream().filter(file -> !gone.contains(file)).toList();
  }

  /** Records a deletion request, after which the file's records may be missing. */
  void mayBeGone(FilePath file) {
    gone.add(file);
  }

  /** Records that the file exists again and must have all its records. */
  void isBack(FilePath file) {
    gone.remove(file);
  }

  /** Returns a token higher than all earlier ones for this file. */
  long drawToken(FilePath file) {
    return tokens.merge(file, 1L, Long::sum);
  }

  /** Records an open with this token. Records submitted later with a lower one must be refused. */
  void opened(FilePath file, long token) {
    fences.merge(file, token, Math::max);
  }

  /** Creates a record to append without a fencing token. */
  public Entry submit(FilePath file, int writer, int number, int length) {
    return submit(file, writer, number, length, 0);
  }

  /**
   * Creates a record to append.
   *
   * @param token the fencing token that its writer opened the file with, or 0 for none
   */
  public Entry submit(FilePath file, int writer, int number, int length, long token) {
    ByteBuffer bytes = ByteBuffer.allocate(length);
    bytes.putInt(MAGIC).putInt(writer).putInt(number).putInt(length);
    new SplitMixRandom(writer * 1_000_003L + number).fill(bytes).flip();
    Entry record =
        new Entry(
            file,
            writer,
            number,
            bytes,
            loop.now(),
            token,
            fences.getOrDefault(file, 0L),
            history(file));
    records.computeIfAbsent(file, f -> new ArrayList<>()).add(record);
    byName.put(name(writer, number), record);
    return record;
  }

  /** The record was committed as the whole content of a small file. */
  void acknowledgedAsWholeFile(Entry record) {
    acknowledged++;
    record.acknowledged = loop.now();
    record.offset = 0;
    history(record.file).placed(record.append, 0);
    loop.remember(() -> "ACKNOWLEDGED " + record + " as a small file");
  }

  public void acknowledged(Entry record, AppendResult result) {
    acknowledged++;
    checkFence(record, "was acknowledged");
    record.acknowledged = loop.now();
    record.offset = result.fileOffset();
    history(record.file).placed(record.append, record.offset);
    orders
        .computeIfAbsent(result.chunk(), chunk -> new OrderCertificate())
        .acknowledged(
            record,
            result.version(),
            result.serial(),
            result.fileOffset(),
            record.length(),
            record.submitted,
            loop.now())
        .ifPresent(why -> loop.violated("I8", "chunk " + result.chunk() + ": " + why));
    loop.mix(result.fileOffset());
    loop.mix(result.serial());
    loop.remember(() ->
        "ACKNOWLEDGED "
            + record
            + " at "
            + result.fileOffset()
            + " chunk "
            + result.chunk()
            + " version "
            + result.version()
            + " serial "
            + result.serial());
  }

  /** I16: after a successful open, no record with a lower token is accepted. */
  private void checkFence(Entry record, String how) {
    if (record.token < record.fence) {
      loop.violated(
          "I16",
          "%s %s, with token %s, and was submitted when the file had been opened with %s"
              .formatted(record, how, record.token, record.fence));
    }
  }

  public void failed(Entry record, ErrorCode code) {
    // TIMED_OUT is only returned for a record that no server can have.
    record.absent = code == ErrorCode.TIMED_OUT;
    if (record.absent) {
      history(record.file).refused(record.append);
      refused++;
    } else {
      unknown++;
    }
    loop.note("FAILED " + code + " " + record);
  }

  // ---- file checks --------------------------------------------------------------------------

  private FileHistory history(FilePath file) {
    return histories.computeIfAbsent(file, f -> new FileHistory(loop::sinceTheBeginning));
  }

  /** Returns the operation history of each file. */
  public Collection<FileHistory> histories() {
    return histories.values();
  }

  /**
   * Records the start of a read of a whole file, and returns the read's number.
   *
   * @param mayBeOld whether the read may return any earlier state
   */
  int readBegins(FilePath file, Object reader, boolean mayBeOld) {
    return history(file).read(reader, mayBeOld);
  }

  /**
   * Returns the minimum length that a read starting now must see: the end of acknowledged records.
   */
  public long mustReach(FilePath file) {
    long end = 0;
    if (gone.contains(file)) {
      return end;
    }
    for (Entry record : records.getOrDefault(file, List.of())) {
      if (record.isAcknowledged()) {
        end = Math.max(end, record.offset + record.length());
      }
    }
    return end;
  }

  /**
   * Checks a file's bytes from offset 0.
   *
   * @param read the number of the read that returned them
   * @param whole whether all writing has finished
   */
  void check(FilePath file, int read, ByteBuffer content, boolean whole) {
    List<Entry> found = new ArrayList<>();
    checks++;
    int at = 0;
    while (at < content.limit()) {
      Entry record = recordAt(file, content, at);
      if (record == null) {
        loop.violated("I5", file + " has at " + at + " of " + content.limit() + " no record");
        return;
      }
      loop.evaluated("I5", "I9");
      if (record.foundIn == checks) {
        loop.violated("I9", record + " is there twice: at " + record.seen + " and at " + at);
        return;
      }
      record.foundIn = checks;
      if (record.seen >= 0 && record.seen != at) {
        loop.violated("I8", record + " was read at " + record.seen + " and then at " + at);
        return;
      }
      checkFence(record, "is there");
      record.seen = at;
      found.add(record);
      at += record.length();
    }
    for (Entry record : records.getOrDefault(file, List.of())) {
      boolean isThere = record.foundIn == checks;
      if (record.isAcknowledged()
          && (whole || record.offset < content.limit())
          && !(isThere && record.seen == record.offset)) {
        loop.violated(
            "I6",
            record
                + " acknowledged at "
                + record.offset
                + " is "
                + (isThere ? "at " + record.seen : "lost")
                + ", file of "
                + content.limit()
                + " bytes");
        return;
      }
      if (record.seen >= 0 && !isThere && (whole || record.seen < content.limit())) {
        loop.violated("I8", record + " was read at " + record.seen + " and is gone");
        return;
      }
      if (record.absent && isThere) {
        loop.violated("I9", record + " was said not to be there and is, at " + record.seen);
        return;
      }
    }
    checkOrder(found);
    history(file).saw(read, found.stream().map(record -> record.append).toList());
  }

  /** As {@link FileModel#whenHeld}. The file must keep the records at these offsets. */
  Interval whenHeld(FileStatus file, ByteBuffer content, Interval possible) {
    List<Entry> all = records.get(file.path());
    if (all == null) {
      return possible;
    }
    Set<Entry> missing = new HashSet<>(all);
    Interval held = possible;
    for (int at = 0; at < content.limit(); ) {
      Entry record = recordAt(file.path(), content, at);
      if (record == null || !missing.remove(record) || !record.mayBeAt(at)) {
        return Interval.EMPTY;
      }
      record.seen = at;
      held = held.intersect(new Interval(record.submitted, Interval.OPEN));
      at += record.length();
    }
    for (Entry record : missing) {
      held = held.intersect(new Interval(0, record.acknowledged));
    }
    return held;
  }

  /**
   * A restored file holds only its own records, each where it was acknowledged or read.
   *
   * @param complete false if the read failed, in which case it may have stopped inside a record
   */
  void checkRestored(FilePath file, ByteBuffer content, boolean complete) {
    for (int at = 0; records.containsKey(file) && at < content.limit(); ) {
      Entry record = recordAt(file, content, at);
      if (record == null && !complete && endsInsideRecord(file, content, at)) {
        return;
      }
      if (record == null || !record.mayBeAt(at)) {
        loop.violated(RestoreRules.NAME, file + " has at " + at + " a wrong record: " + record);
        return;
      }
      at += record.length();
    }
  }

  /** Whether the rest of the content is the beginning of a record that may be at this offset. */
  private boolean endsInsideRecord(FilePath file, ByteBuffer content, int at) {
    ByteBuffer rest = content.slice(at, content.limit() - at);
    return records.getOrDefault(file, List.of()).stream()
        .anyMatch(record -> record.mayBeAt(at) && record.bytes().mismatch(rest) == rest.limit());
  }

  private static long name(int writer, int number) {
    return ((long) writer << Integer.SIZE) + number;
  }

  private @Nullable Entry recordAt(FilePath file, ByteBuffer content, int at) {
    if (content.limit() - at < HEADER_BYTES || content.getInt(at) != MAGIC) {
      return null;
    }
    Entry record = byName.get(name(content.getInt(at + 4), content.getInt(at + 8)));
    if (record == null || !record.file.equals(file) || content.limit() - at < record.length()) {
      return null;
    }
    ByteBuffer there = content.duplicate().position(at).limit(at + record.length());
    return there.equals(record.bytes()) ? record : null;
  }

  /**
   * Checks that each writer's records are in order, that no record precedes one acknowledged before
   * it was submitted, and that tokens never decrease.
   */
  private void checkOrder(List<Entry> inPlace) {
    Map<Integer, Entry> newest = new TreeMap<>();
    long token = 0;
    for (Entry record : inPlace) {
      if (loop.evaluates("I16", token > 0) && record.token < token) {
        loop.violated(
            "I16", record + " with token " + record.token + " lies behind one with " + token);
        return;
      }
      token = record.token;
      Entry before = newest.put(record.writer, record);
      if (before == null) {
        continue;
      }
      loop.evaluated("I21");
      if (before.number > record.number) {
        loop.violated("I21", record + " comes after " + before);
        return;
      }
    }
    Entry earliest = null;
    for (int i = inPlace.size() - 1; i >= 0; i--) {
      Entry record = inPlace.get(i);
      if (earliest != null && earliest.acknowledged < record.submitted) {
        loop.violated(
            "I8", earliest + " was acknowledged before " + record + " began, and lies behind it");
        return;
      }
      if (earliest == null || record.acknowledged < earliest.acknowledged) {
        earliest = record;
      }
    }
  }
}
