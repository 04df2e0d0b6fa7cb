package io.leasefs.simulator.workload;

import static java.util.Objects.requireNonNull;

import io.leasefs.client.edge.Futures;
import io.leasefs.client.read.AsyncReader;
import io.leasefs.client.write.append.AsyncAppender;
import io.leasefs.client.write.frame.WriteLimits;
import io.leasefs.client.write.small.SmallFileClient;
import io.leasefs.common.api.ChunkApi.ReadMode;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.api.MasterApi.CreateFile;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.Locality;
import io.leasefs.common.model.RequestId;
import io.leasefs.simulator.rules.LayoutRules;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.SimulatedProcess;
import io.leasefs.simulator.runtime.SplitMixRandom;
import io.leasefs.simulator.runtime.Swarm;
import io.leasefs.simulator.world.SimulatedWorld;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A client process that opens or creates its files, appends several records at a time, occasionally
 * reads them back, and finally closes them.
 */
public final class SimulatedClient {
  /** Larger records than this produce long files. */
  private static final int SMALL_RECORD = 1 << 12;

  private static final long MILLI = 1_000_000;
  private static final int MAX_READ_BYTES = 64 << 20;
  private static final int READ_AHEAD = 1 << 14;

  /** After a client's first write since the faults ended, its pauses are this many times longer. */
  private static final int REST_TURNS = 6;

  /** One in this many turns follows immediately, so that frames accumulate in every queue. */
  private static final int BURST_ONE_IN = 4;

  /** A load longer than this has more faults, but not more records. */
  private static final long LOAD_MILLIS = 3_000;

  /** A file that this process appends to. */
  private static final class Work {
    private final FilePath path;
    private @Nullable AsyncAppender appender;
    private int inFlight;

    /** When the newest acknowledged record was submitted. */
    private long submittedOfNewest;

    private boolean closing;
    private boolean closed;

    /** The fencing token of its open and its frames, or 0 for none. */
    private long token;

    /** Whether another client has opened it with a higher token, so that all writes are refused. */
    private boolean fenced;

    Work(FilePath path, long token) {
      this.path = path;
      this.token = token;
    }

    boolean hasWrittenSince(long instant) {
      return fenced || submittedOfNewest >= instant;
    }
  }

  private final EventLoop loop;
  private final SimulatedProcess process;
  private final Swarm swarm;
  private final RecordLedger records;
  private final LayoutRules layouts;
  private final int writer;
  private final ClientStack stack;

  private final List<Work> works = new ArrayList<>();
  private final List<SteppedWorkload> stepped = new ArrayList<>();
  private final int window;
  private final long thinkNanos;
  private final int readsOneIn;

  /** Readers that are kept open and reused, or null if each read opens the file. */
  private final @Nullable Map<FilePath, AsyncReader> readers;

  /** The deletion workload, or null if this run has none. */
  private final @Nullable DeletionWorkload spares;

  private @Nullable SmallFileWorkload smallFiles;
  private @Nullable EditWorkload edits;
  private @Nullable ExclusiveWorkload exclusive;
  private @Nullable RawWriter rawWriter;
  private @Nullable RawReader rawReader;

  /** The time after which one acknowledged record slows the writes to its file. Initially never. */
  private long easesOffFrom = Long.MAX_VALUE;

  private int nextNumber = 1;
  private int nextDirectory = 1;
  private boolean finishing;
  private int reading;

  /**
   * @param writer the unique number of this process among all writers
   * @param keepsReaders whether half of the reads reuse an open reader
   * @param shared files that clients delete while others write to them, or null for no deletions
   */
  public SimulatedClient(
      SimulatedWorld world,
      SimulatedProcess process,
      RecordLedger records,
      int writer,
      boolean keepsReaders,
      @Nullable List<DeletionWorkload.Spare> shared) {
    this.readers = keepsReaders ? new TreeMap<>() : null;
    this.loop = world.loop();
    this.process = process;
    this.swarm = world.swarm();
    this.records = records;
    this.layouts = world.checks().layouts;
    this.writer = writer;
    Random random = loop.random();
    this.stack = new ClientStack(world, process);

    this.window = 1 + random.nextInt(6);
    // Each read covers the whole file, so long files are read less often.
    int usualOneIn = swarm.maxRecordBytes() > SMALL_RECORD ? 40 : swarm.readsOneIn();
    // With unbounded clock drift only strict reads have guarantees, so all reads are strict and
    // more frequent.
    this.readsOneIn = swarm.clocksInBound() ? usualOneIn : Math.min(usualOneIn, 4);
    // In wide runs, the total load does not grow with the number of clients.
    long share = swarm.files() == 0 ? 3 : Math.max(3, swarm.clients());
    long unit = Math.max(MILLI, swarm.loadNanos() / LOAD_MILLIS);
    this.thinkNanos = (20 + random.nextInt(150)) * unit * share / 3;
    this.spares =
        shared == null
            ? null
            : new DeletionWorkload(
                this,
                records,
                shared,
                new SplitMixRandom(stack.router.client().high() ^ stack.router.client().low()));
  }

  /**
   * Starts reading the {@link RawFile}s, and optionally writing to one of them.
   *
   * @param files the files of all clients
   * @param own the file that this process writes to, or null for none
   * @param random a separate random source
   */
  public void workRaw(List<RawFile> files, @Nullable RawFile own, Random random) {
    rawReader = new RawReader(stack, files, new SplitMixRandom(random.nextLong()));
    rawReader.begin();
    if (own != null) {
      rawWriter = new RawWriter(stack, own, new SplitMixRandom(random.nextLong()));
      stack.session.whenEnded(rawWriter::sessionEnded);
      rawWriter.begin();
    }
  }

  /** Called after all writes. Ends the session if an unanswered open may have left a file open. */
  public void leave() {
    if (stack.mayHaveLostAnOpening || (rawWriter != null && rawWriter.gaveUp())) {
      stack.session.stop();
    }
  }

  /** Runs the final audit of a {@link RawFile}. */
  public void auditRaw(RawFile file, Runnable done) {
    requireNonNull(rawReader).audit(file, done);
  }

  /** Returns the unique number of this process among all writers. */
  int writer() {
    return writer;
  }

  /** Allocates the number of this process's next record. */
  int nextNumber() {
    return nextNumber++;
  }

  /** Writes to these files from now on. */
  public void work(List<FilePath> files) {
    for (FilePath file : files) {
      begin(new Work(file, 0));
    }
  }

  /** Also writes small files from now on. */
  public void writeSmallFiles(Random random) {
    SmallFileClient files = stack.newSmallFileClient();
    smallFiles = new SmallFileWorkload(this, records, files, random);
  }

  /** Also overwrites and truncates a shared file from now on. */
  public void edit(EditWorkload.Shared shared, Random random) {
    edits = new EditWorkload(stack, shared, random);
    edits.begin(withDefaultLimits());
  }

  /** Also competes for a file with an exclusive writer from now on. */
  public void writeExclusively(ExclusiveWorkload.Shared shared, Random random) {
    exclusive = new ExclusiveWorkload(stack, shared, withDefaultLimits(), random);
    exclusive.addWriter();
    exclusive.addWriter();
  }

  private SmallFileClient withDefaultLimits() {
    return new SmallFileClient(
        stack.edges, stack.router, stack.session, stack.openFiles, WriteLimits.DEFAULT);
  }

  public ClientStack stack() {
    return stack;
  }

  /** Also runs this workload from now on. */
  public void run(SteppedWorkload workload) {
    stepped.add(workload);
    workload.begin();
  }

  public void auditEdits(Runnable done) {
    requireNonNull(edits).audit(done);
  }

  private void begin(Work work) {
    works.add(work);
    open(work);
  }

  /** Opens the file with a new highest token, unless this client already writes to it. */
  public void takeOver(FilePath file) {
    boolean writes = works.stream().anyMatch(work -> work.path.equals(file) && !work.closed);
    if (!finishing && !writes) {
      begin(new Work(file, records.drawToken(file)));
    }
  }

  private void open(Work work) {
    CreateFile request = stack.streamedFile(work.path, true, CellFiles.CHUNK_BYTES);
    Futures.onDone(
        stack.openFiles.openForWrite(work.path, work.token),
        appender -> opened(work, appender),
        missing -> {
          if (missing.code() == ErrorCode.FENCED) {
            loop.note(
                process.host() + " is too late with token " + work.token + " for " + work.path);
            work.fenced = true;
            work.closed = true;
            return;
          }
          if (missing.code() != ErrorCode.NOT_FOUND) {
            openLater(work, missing.toString());
            return;
          }
          Futures.onDone(
              stack.openFiles.create(request),
              appender -> {
                work.token = 0; // a file's creator has no token
                opened(work, appender);
              },
              failure -> openLater(work, failure.toString()));
        });
  }

  private void openLater(Work work, String why) {
    loop.note(process.host() + " cannot open " + work.path + ": " + why);
    var _ = process.after(200 * MILLI, () -> open(work));
  }

  private void opened(Work work, AsyncAppender appender) {
    loop.note(process.host() + " has opened " + work.path + " as writer " + writer);
    work.appender = appender;
    records.opened(work.path, work.token);
    next(work);
  }

  private void next(Work work) {
    if (finishing || work.fenced) {
      finish(work);
      return;
    }
    if (work.inFlight < window) {
      append(work);
    }
    if (swarm.files() > 0 && loop.random().nextInt(20) == 0) {
      cycleDirectory();
    }
    if (spares != null) {
      spares.turn();
    }
    if (smallFiles != null) {
      smallFiles.turn();
    }
    if (loop.random().nextInt(readsOneIn) == 0 && reading == 0) {
      boolean strict = loop.random().nextInt(3) == 0 || !swarm.clocksInBound();
      ReadMode mode = strict ? ReadMode.STRICT : ReadMode.DEFAULT;
      read(work.path, mode, false, () -> {});
    }
    long turns = work.submittedOfNewest >= easesOffFrom ? REST_TURNS : 1;
    long mean = loop.random().nextInt(BURST_ONE_IN) == 0 ? swarm.wireNanos() : thinkNanos * turns;
    long pause = (long) (loop.random().nextDouble() * 2 * mean);
    var _ = process.after(pause, () -> next(work));
  }

  private void append(Work work) {
    AsyncAppender appender = work.appender;
    if (appender == null) {
      return;
    }
    Random random = loop.random();
    int maxBytes = random.nextInt(3) == 0 ? swarm.maxRecordBytes() : swarm.maxRecordBytes() / 8;
    int length = RecordLedger.HEADER_BYTES + random.nextInt(maxBytes - RecordLedger.HEADER_BYTES);
    RecordLedger.Entry record = records.submit(work.path, writer, nextNumber++, length, work.token);
    work.inFlight++;
    long submitted = loop.now();
    Futures.onDone(
        appender.append(record.bytes()),
        written -> {
          work.inFlight--;
          if (written.result().isEmpty()) {
            loop.violated("I6", record + " acknowledged without a place");
            return;
          }
          work.submittedOfNewest = Math.max(work.submittedOfNewest, submitted);
          records.acknowledged(record, written.result().get());
          if (loop.random().nextInt(25) == 0 && reading == 0 && !finishing) {
            read(work.path, stack.safeReadMode(), false, () -> {}); // must see the new record
          }
          finish(work);
        },
        failure -> {
          work.inFlight--;
          records.failed(record, failure.code());
          if (failure.code() == ErrorCode.FENCED && !work.fenced) {
            work.fenced = true;
            addChunkFenced(work, appender);
          }
          finish(work);
        });
  }

  /**
   * Checks that a writer fenced at a chunk is also fenced at the master (section 5). It requests
   * the first chunk, which exists, so the request changes nothing.
   */
  private void addChunkFenced(Work work, AsyncAppender appender) {
    Futures.onDone(
        stack.router.change(
            "fenced chunk of " + work.path,
            (master, id) ->
                master.addChunk(
                    id, appender.status().id(), -1, Optional.empty(), 0, Locality.UNKNOWN)),
        added -> {
          if (works.stream()
              .noneMatch(later -> later.path.equals(work.path) && later.token > work.token)) {
            loop.violated(
                "I16", process.host() + " is fenced, and is given a chunk of " + work.path);
          }
        },
        refused -> {});
  }

  /**
   * Creates, renames and deletes a private directory. Each change must be applied once, however
   * often it is sent (I9).
   */
  private void cycleDirectory() {
    FilePath created = FilePath.parse("/folder-" + writer + "-" + nextDirectory++);
    FilePath renamed = FilePath.parse(created.text() + "-renamed");
    once(
        "mkdir " + created,
        (master, id) -> master.mkdir(id, created, false, 0755),
        () ->
            once(
                "rename " + created,
                (master, id) -> master.rename(id, created, renamed, false),
                () ->
                    once(
                        "delete " + renamed,
                        (master, id) -> master.delete(id, renamed, false, true),
                        () -> {})));
  }

  private <T> void once(
      String what, BiFunction<MasterApi, RequestId, CompletableFuture<T>> change, Runnable then) {
    Futures.onDone(
        stack.router.change(what, change),
        done -> then.run(),
        failure -> {
          if (failure.code() == ErrorCode.ALREADY_EXISTS || failure.code() == ErrorCode.NOT_FOUND) {
            loop.violated("I9", what + " is told to be done already: " + failure.getMessage());
          }
          loop.note(process.host() + " does not know of " + what + ": " + failure);
        });
  }

  /** Appends one last record to each file and closes it. */
  public void finish() {
    finishing = true;
    works.forEach(this::finish);
    stepped.forEach(SteppedWorkload::finish);
    if (edits != null) {
      edits.finish();
    }
    if (exclusive != null) {
      exclusive.finish();
    }
    if (spares != null) {
      spares.finish();
    }
    if (rawWriter != null) {
      rawWriter.finish();
    }
    if (rawReader != null) {
      rawReader.finish();
    }
  }

  private void finish(Work work) {
    AsyncAppender appender = work.appender;
    if (!(finishing || work.fenced) || work.closed || work.inFlight > 0 || appender == null) {
      return;
    }
    if (!work.closing && !work.fenced) {
      work.closing = true;
      append(work);
      return;
    }
    close(work, appender);
  }

  private void close(Work work, AsyncAppender appender) {
    work.closed = true;
    closes++;
    Futures.onDone(
        appender.close(Optional.empty(), false),
        status -> {
          closes--;
          loop.note(process.host() + " has closed " + work.path);
        },
        failure -> {
          closes--;
          loop.note(process.host() + " cannot close " + work.path + ": " + failure);
          if (process.isAlive() && !work.fenced) {
            var _ = process.after(200 * MILLI, () -> close(work, appender));
          }
        });
  }

  private int closes;

  /**
   * Slows this client down after the faults end. Other clients may take long to write again, and
   * its further writes meanwhile add little coverage.
   */
  public void easeOff(long healed) {
    easesOffFrom = healed;
  }

  /**
   * Returns whether each file is fenced or has acknowledged a record submitted since the instant.
   */
  public boolean hasWrittenSince(long instant) {
    return works.stream().allMatch(work -> work.hasWrittenSince(instant));
  }

  /**
   * Returns the files that are fenced or have acknowledged a record submitted since the instant.
   */
  public Set<FilePath> writtenSince(long instant) {
    return pathsOf(work -> work.hasWrittenSince(instant));
  }

  /** Returns those of its files that other clients also write to. */
  public Set<FilePath> shared() {
    return pathsOf(work -> work.path.name().startsWith("shared"));
  }

  private Set<FilePath> pathsOf(Predicate<Work> which) {
    return works.stream().filter(which).map(work -> work.path).collect(Collectors.toSet());
  }

  /** Returns whether everything is written and closed. */
  public boolean isDone() {
    return closes == 0
        && works.stream().allMatch(work -> work.closed)
        && stepped.stream().allMatch(SteppedWorkload::isDone)
        && (spares == null || spares.isDone())
        && (smallFiles == null || smallFiles.isDone())
        && (edits == null || edits.isDone())
        && (exclusive == null || exclusive.isDone())
        && (rawWriter == null || rawWriter.isDone());
  }

  /** Describes the unfinished work, for failure reports. */
  public String waitsFor() {
    StringBuilder text = new StringBuilder();
    for (Work work : works) {
      if (!work.closed || closes > 0) {
        text.append(work.path).append(work.closed ? " closing" : "");
        text.append(" underWay=").append(work.inFlight).append(' ');
        text.append(work.appender == null ? "not open" : work.appender.toString()).append("; ");
      }
    }
    stepped.stream().filter(each -> !each.isDone()).forEach(each -> text.append(each + "; "));
    if (spares != null) {
      text.append(spares);
    }
    if (smallFiles != null && !smallFiles.isDone()) {
      text.append("small files; ");
    }
    if (edits != null && !edits.isDone()) {
      text.append("edits; ");
    }
    if (exclusive != null && !exclusive.isDone()) {
      text.append("exclusive writers; ");
    }
    if (rawWriter != null && !rawWriter.isDone()) {
      text.append(rawWriter);
    }
    return text.toString();
  }

  // ---- reading ------------------------------------------------------------------------------

  /** Reads a file from its start and checks the content. */
  public void read(FilePath path, ReadMode mode, boolean whole, Runnable done) {
    reading++;
    boolean byClocks = mode == ReadMode.DEFAULT && !whole;
    boolean keeps = readers != null && swarm.writesOn();
    boolean unbounded = byClocks && !swarm.clocksInBound();
    long acknowledged = unbounded ? 0 : records.mustReach(path);
    boolean again = !whole && (swarm.clocksInBound() ? byClocks : !swarm.writesOn());
    int bufferBytes = (byClocks && keeps ? 0 : (int) acknowledged) + READ_AHEAD;
    int number = records.readBegins(path, mode + " read by " + process.host(), unbounded);
    AsyncReader kept = again && readers != null ? readers.get(path) : null;
    if (kept != null && loop.random().nextBoolean()) {
      // Its layout may be up to T old. It requests a new one when it reaches the end.
      readOn(kept, number, ByteBuffer.allocate(bufferBytes), acknowledged, false, done);
      return;
    }
    Futures.onDone(
        AsyncReader.open(path, stack.source, mode),
        reader -> {
          if (again && readers != null) {
            readers.put(path, reader);
          }
          readOn(reader, number, ByteBuffer.allocate(bufferBytes), acknowledged, whole, done);
        },
        failure -> notRead(path, whole, failure.toString(), done));
  }

  private void readOn(
      AsyncReader reader,
      int number,
      ByteBuffer content,
      long minLength,
      boolean whole,
      Runnable done) {
    ByteBuffer target = content;
    if (!content.hasRemaining()) {
      if (content.capacity() >= MAX_READ_BYTES) {
        loop.violated("BUG", reader.path() + " has no end");
        return;
      }
      target = ByteBuffer.allocate(content.capacity() * 2);
      target.put(content.flip());
    }
    ByteBuffer filled = target;
    Futures.onDone(
        reader.read(filled.position(), filled),
        count -> {
          layouts.hasRead(process.host(), reader.file(), stack.source.cache());
          if (count > 0) {
            readOn(reader, number, filled, minLength, whole, done);
            return;
          }
          reading--;
          ByteBuffer all = filled.flip();
          loop.note(process.host() + " has read " + reader.path() + ": " + all.limit() + " bytes");
          if (all.limit() < minLength) {
            loop.violated(
                "I8",
                "%s ends at %s for a reader, %s bytes were acknowledged before"
                    .formatted(reader.path(), all.limit(), minLength));
          }
          records.check(reader.path(), number, all, whole);
          done.run();
        },
        failure -> notRead(reader.path(), whole, failure.toString(), done));
  }

  private void notRead(FilePath path, boolean whole, String why, Runnable done) {
    reading--;
    loop.note(process.host() + " cannot read " + path + ": " + why);
    if (whole) {
      var _ = process.after(200 * MILLI, () -> read(path, ReadMode.DEFAULT, true, done));
    }
  }
}
