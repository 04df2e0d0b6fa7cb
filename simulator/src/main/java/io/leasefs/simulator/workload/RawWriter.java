package io.leasefs.simulator.workload;

import static java.util.Objects.requireNonNull;

import io.leasefs.client.edge.Futures;
import io.leasefs.client.meta.MasterRouter;
import io.leasefs.client.write.frame.ChunkWrites;
import io.leasefs.common.api.ChunkApi.NamedAnswer;
import io.leasefs.common.api.Frame;
import io.leasefs.common.api.FrameAnswer;
import io.leasefs.common.api.MasterApi.CreateFile;
import io.leasefs.common.api.MasterApi.OpenFile;
import io.leasefs.common.api.MutationKind;
import io.leasefs.common.concurrent.SerialExecutor;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.Backoff;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.LeaseGrant;
import io.leasefs.common.model.Locality;
import io.leasefs.common.model.Location;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.SessionId;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.SimulatedProcess;
import io.leasefs.simulator.workload.RawFile.Op;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A client that sends frames directly, to mix mutations as the production client does not: APPEND,
 * WRITE, TRUNCATE, SEAL and ABORT. Several are outstanding at once. Each is retried until it has a
 * definite answer, at the current primary or at any member of a sealed chunk. After a seal the
 * writer adds a chunk or reopens the file.
 *
 * <p>Answered operations are often sent again, as a late frame or an ABORT, and the floor stays
 * below them until that is answered too. An operation is aborted either alone or after all later
 * ones, newest first.
 *
 * <p>If the chunk may have been sealed and reopened, nothing is written below its length at the
 * seal, because those bytes are immutable (protocol section 8).
 */
final class RawWriter implements ChunkWrites.Listener {
  private static final long MILLI = 1_000_000;
  private static final long SILENT_NANOS = 1_000 * MILLI;
  private static final Backoff LAYOUT_WAITS = new Backoff(50 * MILLI, 1_000 * MILLI);
  private static final int BLOCK = 1 << 16;
  private static final int FEW_BYTES = 64;
  private static final int SOME_BYTES = 4_096;

  private record FrameId(long session, long sequence) {}

  /** An operation that awaits its first answer or a repeated one. */
  private static final class Pending {
    private final Op op;

    /** Whether an earlier process left the operation unanswered. */
    private final boolean inherited;

    private boolean sent;

    /** Whether the operation is to be aborted. */
    private boolean aborting;

    /** Whether the ABORT is sent before any frame of the operation. */
    private boolean abortedFirst;

    /** The ABORT's own sequence number, or 0 to use the operation's. */
    private long abortName;

    private boolean abortSent;

    private boolean answered;

    /** The destination of each frame sent before the definite answer. */
    private final List<ServerAddress> sentTo = new ArrayList<>();

    /** Frames sent to former primaries, whose refusals may arrive after the definite answer. */
    private long lateRefusals;

    /** How many more times to send it after its answer. */
    private int repeats;

    private long dueAt;

    Pending(Op op, boolean inherited) {
      this.op = op;
      this.inherited = inherited;
    }

    boolean waits() {
      return !answered;
    }

    boolean isUnderWay() {
      return !answered && (sent || abortSent);
    }
  }

  private final EventLoop loop;
  private final SimulatedProcess process;
  private final ClientStack client;
  private final MasterRouter router;
  private final ChunkWrites streams;
  private final RawFile file;
  private final Random random;
  private final SerialExecutor mailbox = SerialExecutor.direct();
  private final int width;

  /** The operations that hold the floor down, by sequence number. */
  private final TreeMap<Long, Pending> window = new TreeMap<>();

  /** All operations ever sent, by frame id, so that late answers are checked too. */
  private final Map<FrameId, Pending> names = new HashMap<>();

  private final List<Pending> inherited = new ArrayList<>();
  private final List<Long> openings = new ArrayList<>();

  private @Nullable FileStatus status;
  private SessionId session = new SessionId(0);
  private long nextSequence = 1;
  private @Nullable ChunkLayout chunk;
  private Optional<LeaseGrant> creationGrant = Optional.empty();
  private Optional<ChunkSeal> seal = Optional.empty();
  private @Nullable ServerAddress target;
  private int memberTurn;

  /** The lowest offset that may be written, or -1 if not yet known. */
  private long base = -1;

  private long knownLength;
  private long knownSerial;

  private boolean asksMaster;
  private boolean layoutAsked;
  private boolean layoutWanted;
  private int layoutTries;
  private boolean refusedPermanently;
  private boolean sessionLost;
  private boolean opensAgain;
  private boolean finishing;
  private boolean closed;
  private boolean gaveUp;
  private long heardAt;

  /**
   * @param random a separate random source
   */
  RawWriter(ClientStack client, RawFile file, Random random) {
    this.loop = client.loop;
    this.process = client.process;
    this.client = client;
    this.router = client.router;
    this.streams = new ChunkWrites(client.uncheckedNetwork, process);
    this.file = file;
    this.random = random;
    this.width = 1 + random.nextInt(8);
    for (Op op : file.unknown()) {
      Pending pending = new Pending(op, true);
      pending.sent = true;
      inherited.add(pending);
      names.put(new FrameId(op.session.value(), op.sequence), pending);
    }
  }

  /** Keeps writing until {@link #finish} is called. */
  void begin() {
    run(this::turn);
  }

  /** Closes the file once all outstanding operations are answered. */
  void finish() {
    run(() -> finishing = true);
  }

  boolean isDone() {
    return closed;
  }

  /** Returns whether a master request timed out, which may have left the file open. */
  boolean gaveUp() {
    return gaveUp;
  }

  /** Returns the current chunk. */
  Optional<ChunkHandle> chunk() {
    return Optional.ofNullable(chunk).map(ChunkLayout::handle);
  }

  /** Called when the master reports that a session has ended. */
  void sessionEnded(SessionId ended) {
    run(() -> sessionLost |= ended.equals(session));
  }

  /** Runs tasks one at a time, even if one is paused. */
  private void run(Runnable task) {
    mailbox.execute(() -> {
      try {
        task.run();
      } catch (RuntimeException bug) {
        loop.violated("BUG", this + ": " + bug + " at " + List.of(bug.getStackTrace()));
      }
    });
  }

  // ---- issuing operations -------------------------------------------------------------------

  private void turn() {
    if (closed) {
      return;
    }
    if (!asksMaster) {
      if (status == null || chunk == null) {
        open();
      } else {
        work();
      }
    }
    long pause = (30 + random.nextInt(150)) * MILLI;
    var _ = process.after(pause, () -> run(this::turn));
  }

  private void work() {
    checkSilence();
    if (target == null) {
      layoutWanted = true;
    } else {
      for (int i = random.nextInt(3); i >= 0 && mayBegin(); i--) {
        submit();
      }
      maybeAbort();
      sendDue();
    }
    askLayout();
    leave();
  }

  private long floor() {
    return window.isEmpty() ? nextSequence : window.firstKey();
  }

  private boolean waits() {
    return window.values().stream().anyMatch(Pending::waits);
  }

  private boolean mayBegin() {
    return !finishing
        && !sessionLost
        && seal.isEmpty()
        && window.values().stream().noneMatch(pending -> pending.waits() && pending.aborting)
        && window.values().stream().filter(Pending::waits).count() < width
        && nextSequence + 2 < floor() + Frame.WINDOW;
  }

  private void submit() {
    ChunkLayout in = currentChunk();
    MutationKind kind = MutationKind.APPEND;
    if (base >= 0) {
      int drawn = random.nextInt(100);
      kind =
          drawn < 38
              ? MutationKind.APPEND
              : drawn < 84
                  ? MutationKind.WRITE
                  : drawn < 98 ? MutationKind.TRUNCATE : MutationKind.SEAL;
    }
    long offset = 0;
    int length = 0;
    switch (kind) {
      case APPEND -> length = length();
      case WRITE -> {
        offset = position();
        length = (int) Math.min(length(), in.spec().capacityBytes() - offset);
        if (length == 0) {
          offset = 0; // Beyond the end it would pad the chunk, which RawFile does not model.
        }
      }
      case TRUNCATE -> offset = random.nextInt(3) == 0 ? position() : nearTheEnd();
      default -> {}
    }
    boolean seals = kind != MutationKind.SEAL && random.nextInt(80) == 0;
    Op op = file.submit(kind, in, session, nextSequence++, offset, length, seals);
    Pending pending = new Pending(op, false);
    window.put(op.sequence, pending);
    names.put(new FrameId(session.value(), op.sequence), pending);
    if (random.nextInt(25) == 0) {
      pending.aborting = true;
      pending.abortedFirst = true;
      nameAbort(pending);
    }
  }

  private int length() {
    return switch (random.nextInt(30)) {
      case 0 -> random.nextInt(2 * BLOCK + BLOCK / 2);
      case 1, 2, 3, 4, 5, 6, 7, 8, 9, 10 -> 1 + random.nextInt(FEW_BYTES);
      default -> random.nextInt(SOME_BYTES);
    };
  }

  private long position() {
    long room = Math.max(0, knownLength - base);
    if (room == 0) {
      return base;
    }
    return switch (random.nextInt(4)) {
      case 0 -> nearTheEnd();
      case 1 -> {
        long edge = (base + random.nextLong(room)) / BLOCK * BLOCK + random.nextInt(9) - 4;
        yield Math.max(base, Math.min(knownLength, edge));
      }
      default -> base + random.nextLong(room + 1);
    };
  }

  private long nearTheEnd() {
    return Math.max(base, knownLength - random.nextInt(2 * SOME_BYTES));
  }

  /** Occasionally aborts an unanswered operation, usually after all later ones. */
  private void maybeAbort() {
    if (seal.isPresent() || sessionLost || random.nextInt(8) > 0) {
      return;
    }
    List<Pending> waiting = window.values().stream().filter(Pending::waits).toList();
    if (waiting.isEmpty()) {
      return;
    }
    Pending chosen = waiting.get(random.nextInt(waiting.size()));
    boolean alone = random.nextInt(3) == 0;
    for (Pending pending : waiting) {
      if (pending.equals(chosen) || (!alone && pending.op.sequence > chosen.op.sequence)) {
        pending.aborting = true;
        nameAbort(pending);
      }
    }
  }

  /** Half of the time, gives the ABORT its own sequence number. */
  private void nameAbort(Pending pending) {
    if (!pending.inherited && random.nextBoolean() && nextSequence + 1 < floor() + Frame.WINDOW) {
      pending.abortName = nextSequence++;
      names.put(new FrameId(session.value(), pending.abortName), pending);
    }
  }

  // ---- sending ------------------------------------------------------------------------------

  private void sendDue() {
    long now = process.nanos();
    List<Pending> due = new ArrayList<>();
    for (Pending pending : window.values()) {
      if (now >= pending.dueAt
          && (pending.waits() || (pending.repeats > 0 && seal.isEmpty() && !sessionLost))) {
        due.add(pending);
      }
    }
    if (!sessionLost && seal.isEmpty() && !inherited.isEmpty() && random.nextInt(3) == 0) {
      due.add(inherited.get(random.nextInt(inherited.size())));
    }
    for (Pending pending : due) {
      send(pending, now);
    }
  }

  private void send(Pending pending, long now) {
    ServerAddress to = target;
    if (to == null || !pending.op.chunk.equals(currentChunk().handle())) {
      return;
    }
    if (window.values().stream().noneMatch(Pending::isUnderWay)) {
      heardAt = now;
    }
    pending.dueAt = now + (300 + random.nextInt(700)) * MILLI;
    boolean aborts = asksByAbort(pending);
    if (!aborts && pending.waits()) {
      pending.sentTo.add(to);
    }
    streams.send(to, aborts ? abort(pending) : frame(pending), this);
  }

  private boolean asksByAbort(Pending pending) {
    if (pending.inherited) {
      boolean appends = pending.op.kind == MutationKind.APPEND;
      return !(appends || (base >= 0 && pending.op.offset >= base)) || random.nextBoolean();
    }
    if (pending.waits() && pending.aborting) {
      return isNextToAbort(pending) && (pending.abortedFirst || random.nextInt(4) > 0);
    }
    if (pending.waits() && pending.abortedFirst) {
      return true;
    }
    return !pending.waits() && random.nextInt(3) == 0;
  }

  private boolean isNextToAbort(Pending pending) {
    if (pending.abortedFirst) {
      return true;
    }
    return window.tailMap(pending.op.sequence, false).values().stream()
        .noneMatch(later -> later.waits() && later.aborting);
  }

  private Frame frame(Pending pending) {
    pending.sent = true;
    long floor = pending.inherited ? pending.op.floorSent() : floor();
    long after = pending.inherited ? pending.op.anyAfter() : after(pending);
    return pending.op.frame(file, currentChunk(), floor, after, creationGrant);
  }

  /** Returns the predecessor to name: the nearest earlier unanswered operation, or sometimes 0. */
  private long after(Pending pending) {
    if (pending.op.sequence % 4 == 0) {
      return 0;
    }
    Map.Entry<Long, Pending> below = window.lowerEntry(pending.op.sequence);
    while (below != null) {
      if (below.getValue().waits() && below.getValue().sent) {
        return below.getKey();
      }
      below = window.lowerEntry(below.getKey());
    }
    return 0;
  }

  private Frame abort(Pending pending) {
    pending.abortSent = true;
    ChunkLayout in = currentChunk();
    long name = pending.abortName == 0 ? pending.op.sequence : pending.abortName;
    return pending.op.abort(
        file, in, name, pending.inherited ? pending.op.floorSent() : floor(), creationGrant);
  }

  // ---- answers ------------------------------------------------------------------------------

  @Override
  public void answered(NamedAnswer named) {
    run(() -> take(named));
  }

  private void take(NamedAnswer named) {
    Pending pending = names.get(new FrameId(named.session(), named.sequence()));
    if (pending == null || !pending.op.chunk.equals(named.chunk())) {
      return;
    }
    boolean here = chunk != null && chunk.handle().equals(named.chunk());
    if (here) {
      heardAt = process.nanos();
    }
    switch (named.answer()) {
      case FrameAnswer.Applied applied -> {
        file.applied(pending.op, applied);
        if (here) {
          learn(pending, applied);
          applied.seal().ifPresent(this::sealed);
        }
        definite(pending);
      }
      case FrameAnswer.NotApplied() -> {
        file.absent(pending.op);
        if (here && !pending.abortSent && seal.isEmpty() && !pending.inherited) {
          refusedPermanently = true; // the chunk is sealed or our session has expired
          target = null;
          layoutTries = Math.max(layoutTries, 4);
          layoutWanted = true;
        }
        definite(pending);
      }
      case FrameAnswer.ChunkFull full -> {
        file.absent(pending.op);
        if (here) {
          sealed(full.seal());
        }
        definite(pending);
      }
      case FrameAnswer.OutOfOrder() -> {
        pending.dueAt = 0;
        window.headMap(pending.op.sequence).values().stream()
            .filter(Pending::waits)
            .forEach(lower -> lower.dueAt = 0);
      }
      case FrameAnswer.Expired() -> {
        if (!pending.op.isKnown()) {
          loop.violated(
              "I9", pending.op + " is told to be below the floor, and waits for its answer");
        }
      }
      case FrameAnswer.Refused refused -> refused(pending, refused, here);
    }
  }

  private void learn(Pending pending, FrameAnswer.Applied applied) {
    Op op = pending.op;
    creationGrant = Optional.empty();
    layoutTries = 0;
    if (pending.inherited || pending.answered) {
      return; // it may predate the chunk's reopening
    }
    if (base < 0 && op.kind == MutationKind.APPEND) {
      base = applied.offset();
    }
    long end = applied.offset() + op.length();
    if (applied.serial() > knownSerial) {
      knownSerial = applied.serial();
      knownLength =
          switch (op.kind) {
            case APPEND -> end;
            case WRITE -> Math.max(knownLength, end);
            case TRUNCATE -> applied.offset();
            default -> knownLength;
          };
    }
  }

  private void sealed(ChunkSeal by) {
    if (seal.isEmpty()) {
      seal = Optional.of(by);
    }
  }

  private void definite(Pending pending) {
    if (pending.inherited) {
      inherited.remove(pending);
    } else if (!pending.answered) {
      pending.answered = true;
      pending.lateRefusals = pending.sentTo.stream().filter(to -> !to.equals(target)).count();
      pending.aborting = false;
      boolean often = !pending.op.isApplied();
      pending.repeats = random.nextInt(3) < (often ? 2 : 1) ? 1 + random.nextInt(3) : 0;
      later(pending);
    } else if (pending.repeats > 0) {
      pending.repeats--;
      later(pending);
    }
    if (pending.answered && pending.repeats == 0) {
      window.remove(pending.op.sequence, pending);
    }
  }

  private void later(Pending pending) {
    int maxMillis = random.nextInt(4) == 0 ? 3_000 : 300;
    pending.dueAt = process.nanos() + random.nextInt(maxMillis) * MILLI;
  }

  private void refused(Pending pending, FrameAnswer.Refused refused, boolean here) {
    if (!here) {
      return;
    }
    switch (refused.code()) {
      case NOT_PRIMARY, STALE_VERSION, NOT_FOUND -> {
        pending.dueAt = process.nanos() + random.nextInt(50) * MILLI;
        if (seal.isPresent()) {
          nextMember();
        } else {
          target = null;
        }
        layoutWanted = true;
      }
      case UNKNOWN_SESSION -> sessionLost = true;
      case OUTCOME_UNKNOWN -> {
        // The chunk has forgotten the session and accepts no more of its mutations.
        if (!pending.inherited) {
          sessionLost = true;
          window.remove(pending.op.sequence, pending);
        }
        inherited.remove(pending);
      }
      case INVALID_ARGUMENT -> {
        boolean leavesGap =
            pending.op.kind == MutationKind.WRITE || pending.op.kind == MutationKind.TRUNCATE;
        boolean gap = leavesGap && refused.reason() != ErrorReason.SEQUENCE_REUSED;
        if (gap && pending.lateRefusals > 0) {
          pending.lateRefusals--;
          return;
        }
        if (!gap || pending.answered) {
          loop.violated("I9", pending.op + " is refused: " + refused);
        }
        if (!pending.aborting && !pending.inherited) {
          pending.aborting = true;
          pending.dueAt = 0;
          nameAbort(pending);
        }
      }
      default -> pending.dueAt = process.nanos() + random.nextInt(300) * MILLI;
    }
  }

  // ---- choosing a server --------------------------------------------------------------------

  private ChunkLayout currentChunk() {
    return requireNonNull(chunk, "no chunk");
  }

  @Override
  public void broken(ServerAddress server, boolean reset) {
    run(() -> {
      if (closed || chunk == null || !server.equals(target)) {
        return;
      }
      window.values().stream().filter(Pending::waits).forEach(pending -> pending.dueAt = 0);
      if (seal.isPresent()) {
        nextMember();
      } else if (waits()) {
        reportSilent(reset);
        target = null;
        layoutWanted = true;
      }
    });
  }

  private void checkSilence() {
    long now = process.nanos();
    if (now < heardAt + SILENT_NANOS || window.values().stream().noneMatch(Pending::isUnderWay)) {
      return;
    }
    heardAt = now;
    if (seal.isPresent()) {
      nextMember();
    } else {
      reportSilent(false);
      layoutWanted = true;
    }
  }

  private void reportSilent(boolean reset) {
    if (client.swarm.writesOn()) {
      ChunkLayout silent = currentChunk();
      Futures.ignore(
          router.ask(
              file.path() + ": report of a silent primary",
              master ->
                  master.reportSilent(silent.handle(), silent.configuration().version(), reset)));
    }
  }

  private void nextMember() {
    List<Location> locations = currentChunk().locations();
    if (locations.isEmpty()) {
      target = null;
      layoutWanted = true;
    } else {
      target = locations.get(Math.floorMod(memberTurn++, locations.size())).address();
    }
  }

  private void askLayout() {
    if (!layoutWanted || layoutAsked) {
      return;
    }
    layoutWanted = false;
    layoutAsked = true;
    ChunkLayout known = currentChunk();
    long wait = LAYOUT_WAITS.pauseNanos(layoutTries++);
    Futures.onDone(
        router.ask(
            file.path() + ": layout",
            wait,
            master -> master.chunkLayout(known.handle(), known.configuration().version(), wait)),
        layout -> run(() -> layoutArrived(layout)),
        failure ->
            run(() -> {
              layoutAsked = false;
              layoutWanted = true;
            }));
  }

  private void layoutArrived(ChunkLayout layout) {
    layoutAsked = false;
    ChunkLayout before = currentChunk();
    if (!before.handle().equals(layout.handle())
        || layout.configuration().version() < before.configuration().version()) {
      return;
    }
    boolean wasSealed = seal.isPresent();
    boolean newer = layout.configuration().version() > before.configuration().version();
    chunk = layout;
    if (layout.seal().isPresent()) {
      seal = layout.seal();
    }
    if (seal.isPresent()) {
      if (!wasSealed || target == null) {
        nextMember();
      }
    } else {
      sessionLost |= refusedPermanently;
      refusedPermanently = false;
      target = layout.primary().map(Location::address).orElse(null);
      layoutWanted |= target == null;
    }
    if (newer) {
      creationGrant = Optional.empty();
      layoutTries = 0;
      window.values().stream().filter(Pending::waits).forEach(pending -> pending.dueAt = 0);
    }
  }

  // ---- chunk changes ------------------------------------------------------------------------

  /** Once all operations have definite answers, moves to the next chunk or closes the file. */
  private void leave() {
    boolean leaves = seal.isPresent() || sessionLost || finishing;
    if (!leaves || waits()) {
      return;
    }
    window.clear();
    if (finishing) {
      close();
    } else if (sessionLost || opensAgain || random.nextBoolean()) {
      open();
    } else {
      addChunk();
    }
  }

  private void open() {
    asksMaster = true;
    Futures.onDone(
        router.change(
            "open " + file.path(), (master, id) -> master.openForWrite(id, file.path(), 0)),
        open -> run(() -> opened(open, false)),
        missing -> {
          if (missing.code() == ErrorCode.NOT_FOUND && !file.isMade()) {
            create();
          } else {
            run(() -> notDone("open", missing));
          }
        });
  }

  private void create() {
    CreateFile request = client.streamedFile(file.path(), true, CellFiles.CHUNK_BYTES);
    Futures.onDone(
        router.change(
            "create " + file.path(), (master, id) -> master.create(id, request, Locality.UNKNOWN)),
        open -> run(() -> opened(open, true)),
        failure -> run(() -> notDone("create", failure)));
  }

  private void opened(OpenFile open, boolean isNew) {
    file.isThere();
    client.session.seen(open.session());
    if (!open.session().equals(session)) {
      openings.clear();
      session = open.session();
    }
    openings.add(open.openNumber());
    sessionLost = false;
    opensAgain = false;
    status = open.status();
    asksMaster = false;
    loop.note(process.host() + " writes all kinds to " + file.path());
    if (open.last().isPresent()) {
      enter(open.last().get(), open.birth(), isNew);
    } else {
      addChunk();
    }
  }

  /**
   * @param isNew whether the chunk has never been written to
   */
  private void enter(ChunkLayout layout, Optional<LeaseGrant> grant, boolean isNew) {
    chunk = layout;
    creationGrant = grant;
    seal = layout.seal();
    base = isNew ? 0 : -1;
    knownLength = 0;
    knownSerial = 0;
    layoutTries = 0;
    refusedPermanently = false;
    layoutWanted = false;
    target = layout.primary().map(Location::address).orElse(null);
    heardAt = process.nanos();
    if (seal.isPresent()) {
      nextMember();
    }
  }

  private void addChunk() {
    ChunkLayout last = chunk;
    FileStatus of = requireNonNull(status, "not open");
    asksMaster = true;
    int index = last == null ? -1 : last.index();
    Optional<ChunkSeal> by = last == null ? Optional.empty() : seal;
    Futures.onDone(
        router.change(
            file.path() + ": next chunk",
            (master, id) -> master.addChunk(id, of.id(), index, by, 0, Locality.UNKNOWN)),
        added ->
            run(() -> {
              asksMaster = false;
              enter(added.layout(), added.birth(), added.birth().isPresent());
            }),
        failure ->
            run(() -> {
              opensAgain |= failure.code() == ErrorCode.STALE_VERSION;
              notDone("go on with", failure);
            }));
  }

  private void notDone(String what, LeaseFsException failure) {
    gaveUp |= MasterRouter.isUnanswered(failure);
    loop.note(process.host() + " cannot " + what + " " + file.path() + ": " + failure);
    sessionLost |= failure.code() == ErrorCode.UNKNOWN_SESSION;
    var _ = process.after(200 * MILLI, () -> run(() -> asksMaster = false));
  }

  private void close() {
    FileStatus of = status;
    if (sessionLost || openings.isEmpty() || of == null) {
      closed = true;
      return;
    }
    asksMaster = true;
    long opening = openings.getFirst();
    Futures.onDone(
        router.change(
            "close " + file.path(),
            (master, id) ->
                master.close(id, of.id(), opening, Optional.empty(), Optional.empty(), false)),
        done ->
            run(() -> {
              asksMaster = false;
              openings.remove(opening);
            }),
        failure -> run(() -> notDone("close", failure)));
  }

  @Override
  public String toString() {
    StringBuilder text = new StringBuilder(file.toString());
    text.append(" session=").append(session).append(" target=").append(target);
    text.append(asksMaster ? " asksMaster" : "").append(layoutAsked ? " layoutAsked" : "");
    text.append(sessionLost ? " sessionLost" : "").append(" seal=").append(seal);
    text.append(" chunk=").append(chunk().map(ChunkHandle::toString).orElse("none"));
    for (Pending pending : window.values()) {
      text.append("; ").append(pending.op).append(pending.waits() ? " waits" : "");
      text.append(pending.aborting ? " aborting" : "").append(" due=").append(pending.dueAt);
    }
    return text.toString();
  }
}
