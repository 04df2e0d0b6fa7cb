package io.leasefs.simulator.workload;

import io.leasefs.common.api.ChunkApi.NamedAnswer;
import io.leasefs.common.api.Frame;
import io.leasefs.common.api.FrameAnswer;
import io.leasefs.common.api.MutationKind;
import io.leasefs.common.checksum.Checksums;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.LeaseGrant;
import io.leasefs.common.model.SessionId;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.SplitMixRandom;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The model of a file that successive {@link RawWriter} processes change with every kind of
 * mutation.
 *
 * <p>Each payload is random and unique, so the file's bytes identify the operations that wrote
 * them. The answers give the order of operations: by chunk, and within a chunk by serial. Each byte
 * read must come from the last covering operation that was answered before the read began, from one
 * later in the order, or from one still unanswered. An operation that was answered "not applied"
 * must never be read or applied later.
 */
public final class RawFile {
  /** A shorter match than this may be a coincidence. */
  private static final int MIN_MATCH_BYTES = 8;

  private static final int SERIAL_BITS = 40;

  /** The final audit queries this many of the newest operations again. */
  private static final int AUDITED = 6;

  /** A placeholder that precedes all operations and writes nothing. */
  private static final Op NOTHING =
      new Op(
          MutationKind.SEAL,
          new ChunkHandle(0),
          0,
          0,
          new SessionId(0),
          0,
          0,
          new byte[0],
          false,
          0);

  /** An operation's outcome, as far as any client has learned it. */
  enum Fate {
    UNKNOWN,
    APPLIED,
    ABSENT
  }

  /** A mutation of any kind, identified by session and sequence number. */
  static final class Op {
    final MutationKind kind;
    final ChunkHandle chunk;
    private final int chunkIndex;

    /** The file offset of its chunk. */
    private final long chunkStart;

    final SessionId session;
    final long sequence;

    /** The offset in the chunk for WRITE and TRUNCATE, and otherwise 0. */
    final long offset;

    private final byte[] bytes;
    private final Checksums checksums;
    private final boolean seals;

    /** The predecessors that its frames named, including 0 for none. */
    private final Set<Long> afters = new TreeSet<>();

    /** The floor of its newest frame. */
    private long floorSent;

    private Fate fate = Fate.UNKNOWN;

    /** An exclusive lower bound on its position in the order. */
    private long above;

    /** Its position in the order, once acknowledged. */
    private long place;

    private long version;

    /** The file offset of its first byte, or -1 if unknown. */
    private long at;

    /** The highest floor that its session had sent when it was answered. */
    private long floorAtAnswer;

    /** Whether a reader has seen any of its bytes. */
    private boolean seen;

    private Op(
        MutationKind kind,
        ChunkHandle chunk,
        int chunkIndex,
        long chunkStart,
        SessionId session,
        long sequence,
        long offset,
        byte[] bytes,
        boolean seals,
        long above) {
      this.kind = kind;
      this.chunk = chunk;
      this.chunkIndex = chunkIndex;
      this.chunkStart = chunkStart;
      this.session = session;
      this.sequence = sequence;
      this.offset = offset;
      this.bytes = bytes;
      this.checksums = Checksums.of(ByteBuffer.wrap(bytes), Frame.PIECE);
      this.seals = seals;
      this.above = above;
      this.at = kind == MutationKind.APPEND ? -1 : chunkStart + offset;
    }

    int length() {
      return bytes.length;
    }

    boolean isKnown() {
      return fate != Fate.UNKNOWN;
    }

    boolean isApplied() {
      return fate == Fate.APPLIED;
    }

    long floorSent() {
      return floorSent;
    }

    /** Returns the lowest predecessor that any of its frames named, or 0. */
    long anyAfter() {
      return afters.isEmpty() ? 0 : afters.iterator().next();
    }

    /** Builds a frame for this operation and records its predecessor and floor. */
    Frame frame(
        RawFile file, ChunkLayout in, long floor, long after, Optional<LeaseGrant> creationGrant) {
      afters.add(after);
      sends(file, floor);
      return new Frame(
          in.spec().file(),
          chunk,
          in.configuration().version(),
          0,
          session,
          sequence,
          floor,
          after,
          kind,
          offset,
          seals,
          checksums,
          ByteBuffer.wrap(bytes),
          creationGrant);
    }

    private void sends(RawFile file, long floor) {
      floorSent = Math.max(floorSent, floor);
      file.floors.merge(session.value(), floor, Math::max);
    }

    /**
     * Builds an ABORT for this operation, which obtains a definite answer.
     *
     * @param name the sequence number of the ABORT itself
     */
    Frame abort(
        RawFile file, ChunkLayout in, long name, long floor, Optional<LeaseGrant> creationGrant) {
      sends(file, floor);
      return abort(in, name, floor, creationGrant);
    }

    private Frame abort(ChunkLayout in, long name, long floor, Optional<LeaseGrant> creationGrant) {
      return new Frame(
          in.spec().file(),
          chunk,
          in.configuration().version(),
          0,
          session,
          name,
          floor,
          0,
          MutationKind.ABORT,
          sequence,
          false,
          Checksums.NONE,
          ByteBuffer.allocate(0),
          creationGrant);
    }

    /** Builds an ABORT for a sealed chunk, which only queries the outcome. */
    Frame abort(ChunkLayout in) {
      return abort(in, sequence, floorSent == 0 ? sequence : floorSent, Optional.empty());
    }

    boolean isNamed(NamedAnswer named) {
      return named.chunk().equals(chunk)
          && named.session() == session.value()
          && named.sequence() == sequence;
    }

    private boolean writes() {
      return kind == MutationKind.WRITE || kind == MutationKind.APPEND;
    }

    private boolean covers(long position) {
      return writes() && at >= 0 && position >= at && position < at + bytes.length;
    }

    /** Returns how many bytes read from {@code position} on match this operation's payload. */
    private int matches(byte[] read, long from, long position, long end) {
      if (!covers(position)) {
        return 0;
      }
      int own = (int) (position - at);
      int count = (int) (Math.min(end, at + bytes.length) - position);
      int there = (int) (position - from);
      int differ = Arrays.mismatch(bytes, own, own + count, read, there, there + count);
      return differ < 0 ? count : differ;
    }

    @Override
    public String toString() {
      return kind
          + " "
          + session
          + "/"
          + sequence
          + (writes() ? " of " + bytes.length + " bytes" : "")
          + (kind == MutationKind.APPEND ? "" : " at " + offset)
          + " of chunk "
          + chunk
          + (fate == Fate.APPLIED
              ? ", applied at " + (at - chunkStart) + " with serial " + serial()
              : ", " + fate);
    }

    private long serial() {
      return place & ((1L << SERIAL_BITS) - 1);
    }
  }

  /** A snapshot of the acknowledged operations at the start of a read. */
  final class Look {
    private final TreeMap<Long, Op> lastWriters;
    private final int answeredBefore;
    private final String reader;

    private Look(String reader) {
      this.reader = reader;
      this.lastWriters = new TreeMap<>(RawFile.this.lastWriters);
      this.answeredBefore = applied.size();
    }
  }

  private final EventLoop loop;
  private final FilePath path;
  private final List<Op> ops = new ArrayList<>();

  /** Unanswered operations. */
  private final Set<Op> unknown = new LinkedHashSet<>();

  /** Applied operations, in order of acknowledgement. */
  private final List<Op> applied = new ArrayList<>();

  /** Applied operations by their position in the order. */
  private final TreeMap<Long, Op> order = new TreeMap<>();

  /**
   * Maps the start of each byte range to the last acknowledged operation that covers it, or to
   * {@link #NOTHING}.
   */
  private final TreeMap<Long, Op> lastWriters = new TreeMap<>();

  /** Per session the highest floor that it has sent. */
  private final Map<Long, Long> floors = new LinkedHashMap<>();

  private long reach;
  private boolean made;

  public RawFile(EventLoop loop, FilePath path) {
    this.loop = loop;
    this.path = path;
    lastWriters.put(0L, NOTHING);
  }

  FilePath path() {
    return path;
  }

  /** Returns whether a client has learned that the file exists. */
  public boolean isMade() {
    return made;
  }

  void isThere() {
    made = true;
  }

  /** Returns the highest end offset of any acknowledged write. */
  long reach() {
    return reach;
  }

  /**
   * Returns the operations for the final audit: the unanswered ones and the newest answered ones.
   */
  List<Op> toAudit() {
    List<Op> audited = new ArrayList<>(unknown);
    for (Op op : ops.subList(Math.max(0, ops.size() - AUDITED), ops.size())) {
      if (op.isKnown()) {
        audited.add(op);
      }
    }
    return audited;
  }

  /** Returns the unanswered operations. */
  List<Op> unknown() {
    return List.copyOf(unknown);
  }

  // ---- requests and answers -----------------------------------------------------------------

  /** Registers an operation before it is first sent. */
  Op submit(
      MutationKind kind,
      ChunkLayout chunk,
      SessionId session,
      long sequence,
      long offset,
      int length,
      boolean seals) {
    // Mix the seed, because consecutive seeds give overlapping streams.
    long seed = new SplitMixRandom(path.hashCode() * 1_000_003L + ops.size()).nextLong();
    ByteBuffer bytes = new SplitMixRandom(seed).fill(ByteBuffer.allocate(length));
    long above = order.isEmpty() ? 0 : order.lastKey();
    Op op =
        new Op(
            kind,
            chunk.handle(),
            chunk.index(),
            chunk.fileOffset(),
            session,
            sequence,
            offset,
            bytes.array(),
            seals,
            above);
    ops.add(op);
    unknown.add(op);
    return op;
  }

  /** Records and checks an "applied" answer. */
  void applied(Op op, FrameAnswer.Applied answer) {
    long at = op.chunkStart + answer.offset();
    long place = ((long) op.chunkIndex << SERIAL_BITS) + answer.serial();
    switch (op.fate) {
      case ABSENT ->
          loop.violated("I9", op + ": was told not to be applied, and then to be: " + answer);
      case APPLIED -> {
        if (place != op.place || at != op.at || answer.version() != op.version) {
          loop.violated("I9", op + ": told once more, otherwise: " + answer);
        }
      }
      case UNKNOWN -> {
        if (op.at >= 0 && op.kind != MutationKind.SEAL && op.at != at) {
          loop.violated("I5", op + " is told to be at another place: " + answer);
        }
        op.fate = Fate.APPLIED;
        op.at = at;
        op.place = place;
        op.version = answer.version();
        op.floorAtAnswer = floors.getOrDefault(op.session.value(), 0L);
        unknown.remove(op);
        applied.add(op);
        inOrder(op);
        cover(op);
        loop.mix(place);
        loop.remember(() -> "RAW " + op);
      }
    }
  }

  private void inOrder(Op op) {
    if (op.place <= op.above) {
      loop.violated("I8", op + " lies before what was told, or read, before it began");
    }
    Op other = order.put(op.place, op);
    Map.Entry<Long, Op> before = order.lowerEntry(op.place);
    Map.Entry<Long, Op> after = order.higherEntry(op.place);
    if (other != null) {
      loop.violated("I4", op + " has the place of " + other);
    } else if ((before != null && isLater(before.getValue(), op))
        || (after != null && isLater(op, after.getValue()))) {
      loop.violated("I4", op + " of version " + op.version + " lies between other versions");
    }
  }

  private static boolean isLater(Op first, Op second) {
    return first.chunkIndex == second.chunkIndex && first.version > second.version;
  }

  /** Records and checks an answer that the operation is not applied and never will be. */
  void absent(Op op) {
    if (op.fate == Fate.APPLIED) {
      loop.violated("I9", op + ": told once more, and not to be applied");
    } else if (op.seen) {
      loop.violated("I9", op + " was read, and is told not to be applied");
    } else if (op.fate == Fate.UNKNOWN) {
      op.fate = Fate.ABSENT;
      op.floorAtAnswer = floors.getOrDefault(op.session.value(), 0L);
      unknown.remove(op);
      loop.remember(() -> "RAW " + op);
    }
  }

  /** Makes the operation the last writer of its range, except where a later one covers it. */
  private void cover(Op op) {
    boolean cuts = op.kind == MutationKind.TRUNCATE;
    if (!cuts && !(op.writes() && op.bytes.length > 0)) {
      return;
    }
    long end = cuts ? Long.MAX_VALUE : op.at + op.bytes.length;
    if (!cuts) {
      reach = Math.max(reach, end);
    }
    split(op.at);
    split(end);
    for (Map.Entry<Long, Op> each : lastWriters.subMap(op.at, true, end, false).entrySet()) {
      if (each.getValue().place < op.place) {
        each.setValue(op);
      }
    }
  }

  private void split(long position) {
    lastWriters.put(position, lastWriters.floorEntry(position).getValue());
  }

  // ---- reads --------------------------------------------------------------------------------

  /** Takes the snapshot for a read that is about to start. */
  Look look(String reader) {
    return new Look(reader);
  }

  /** Checks the bytes returned by a read that started at the given snapshot. */
  void saw(Look look, long from, ByteBuffer content) {
    byte[] read = new byte[content.remaining()];
    content.duplicate().get(read);
    long limit = from + read.length;
    List<Op> recent = new ArrayList<>(unknown);
    recent.addAll(applied.subList(look.answeredBefore, applied.size()));
    long position = from;
    while (position < limit) {
      Op lastWriter = look.lastWriters.floorEntry(position).getValue();
      Long next = look.lastWriters.higherKey(position);
      long end = next == null ? limit : Math.min(limit, next);
      int count = explained(lastWriter, recent, read, from, position, end);
      if (count == 0) {
        end = Math.min(end, nextWrite(recent, position));
        if (end - position >= MIN_MATCH_BYTES || unknown.stream().noneMatch(op -> op.at < 0)) {
          unexplained(look, lastWriter, read, from, position);
          return;
        }
        count = (int) (end - position); // a few bytes of an append whose offset is unknown
      }
      position += count;
    }
  }

  /** Returns where the next of these writes begins. It may overwrite the rest of an append. */
  private static long nextWrite(List<Op> recent, long position) {
    return recent.stream()
        .filter(op -> op.writes() && op.at > position)
        .mapToLong(op -> op.at)
        .min()
        .orElse(Long.MAX_VALUE);
  }

  /**
   * Returns how many bytes from {@code position} on match a single operation that may be visible.
   */
  private int explained(
      Op lastWriter, List<Op> recent, byte[] read, long from, long position, long end) {
    int longest = lastWriter.matches(read, from, position, end);
    if (position + longest == end) {
      return longest;
    }
    Op by = null;
    for (Op op : recent) {
      boolean mayBeSeen = op.fate == Fate.UNKNOWN || op.place > lastWriter.place;
      int count = mayBeSeen ? op.matches(read, from, position, end) : 0;
      if (count > longest) {
        longest = count;
        by = op;
      }
    }
    if (longest < MIN_MATCH_BYTES && end - position >= MIN_MATCH_BYTES) {
      // It may be an append whose offset is not yet known.
      for (Op op : recent) {
        if (op.at < 0 && op.fate == Fate.UNKNOWN && locate(op, read, from, position)) {
          longest = op.matches(read, from, position, end);
          by = op;
          break;
        }
      }
    }
    if (longest == 0) {
      // Or the last bytes of such an append, too few to locate it.
      for (Op op : recent) {
        if (op.at < 0 && op.fate == Fate.UNKNOWN) {
          longest = Math.max(longest, lastBytes(op, read, (int) (position - from)));
        }
      }
      return longest;
    }
    if (by != null && longest >= MIN_MATCH_BYTES) {
      by.seen = true;
      if (by.fate == Fate.UNKNOWN) {
        by.above = Math.max(by.above, lastWriter.place);
      }
    }
    return longest;
  }

  /**
   * Returns whether the bytes at {@code position} belong to this append, and if so sets its offset.
   */
  private static boolean locate(Op op, byte[] read, long from, long position) {
    int there = (int) (position - from);
    for (int own = 0; own + MIN_MATCH_BYTES <= op.bytes.length; own++) {
      if (Arrays.equals(
          op.bytes, own, own + MIN_MATCH_BYTES, read, there, there + MIN_MATCH_BYTES)) {
        op.at = position - own;
        return true;
      }
    }
    return false;
  }

  /** Returns the length of a short suffix of the payload that matches the bytes read, or 0. */
  private static int lastBytes(Op op, byte[] read, int there) {
    int length = op.bytes.length;
    for (int own = Math.max(0, length - MIN_MATCH_BYTES + 1); own < length; own++) {
      int count = length - own;
      if (there + count <= read.length
          && Arrays.equals(op.bytes, own, length, read, there, there + count)) {
        return count;
      }
    }
    return 0;
  }

  private void unexplained(Look look, Op lastWriter, byte[] read, long from, long position) {
    Op by = null;
    int longest = 0;
    for (Op op : ops) {
      int count = op.matches(read, from, position, from + read.length);
      if (count > longest) {
        longest = count;
        by = op;
      }
    }
    String what = path + " at " + position + ", read by " + look.reader + ": ";
    if (by == null) {
      loop.violated("I5", what + "no operation has written this; the last there is " + lastWriter);
    } else if (by.fate == Fate.ABSENT) {
      loop.violated("I9", what + longest + " bytes of " + by);
    } else {
      loop.violated("I8", what + longest + " bytes of " + by + "; the last there is " + lastWriter);
    }
  }

  // ---- final checks -------------------------------------------------------------------------

  /** Checks the whole file after all writers have finished. */
  void check(ByteBuffer content) {
    if (!unknown.isEmpty()) {
      loop.note(path + ": " + unknown.size() + " operations of unknown fate");
      saw(look("the last reader"), 0, content);
      return;
    }
    byte[] actual = new byte[content.remaining()];
    content.duplicate().get(actual);
    byte[] expected = new byte[actual.length];
    long length = 0;
    for (Op op : order.values()) {
      if (op.at > length || (op.kind == MutationKind.APPEND && op.at != length)) {
        loop.violated("I9", op + " came when the file had " + length + " bytes");
        return;
      }
      switch (op.kind) {
        case APPEND, WRITE -> {
          int count = (int) Math.max(0, Math.min(op.bytes.length, expected.length - op.at));
          System.arraycopy(op.bytes, 0, expected, (int) Math.min(op.at, expected.length), count);
          length = Math.max(length, op.at + op.bytes.length);
        }
        case TRUNCATE -> length = op.at;
        case SEAL, ABORT, DEAD, FORGET, VERSION_START -> {}
      }
    }
    if (length != actual.length) {
      loop.violated("I6", path + " has " + actual.length + " bytes, by its order " + length);
      return;
    }
    int differs = Arrays.mismatch(actual, expected);
    if (differs >= 0) {
      unexplained(
          look("the last reader"),
          lastWriters.floorEntry((long) differs).getValue(),
          actual,
          0,
          differs);
      return;
    }
    ops.forEach(this::checkAfter);
  }

  /** I21: an operation that named a predecessor is ordered after it. */
  private void checkAfter(Op op) {
    if (op.fate != Fate.APPLIED || op.afters.contains(0L)) {
      return;
    }
    for (long after : op.afters) {
      Op before = named(op.session, after);
      boolean came = before != null && before.fate == Fate.APPLIED && before.place < op.place;
      if (came || op.floorAtAnswer > after) {
        return;
      }
    }
    loop.violated("I21", op + " was to follow one of " + op.afters + ", and does not");
  }

  private @Nullable Op named(SessionId session, long sequence) {
    for (Op op : ops) {
      if (op.sequence == sequence && op.session.equals(session)) {
        return op;
      }
    }
    return null;
  }

  @Override
  public String toString() {
    return path + " applied=" + applied.size() + " of " + ops.size();
  }
}
