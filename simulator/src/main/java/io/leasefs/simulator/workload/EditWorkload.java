package io.leasefs.simulator.workload;

import io.leasefs.client.edge.Futures;
import io.leasefs.client.meta.MasterRouter;
import io.leasefs.client.read.AsyncReader;
import io.leasefs.client.write.append.AsyncAppender;
import io.leasefs.client.write.overwrite.AsyncEditor;
import io.leasefs.client.write.small.SmallFileClient;
import io.leasefs.common.api.ChunkApi.ReadMode;
import io.leasefs.common.api.Frame;
import io.leasefs.common.api.HoleChange;
import io.leasefs.common.checksum.Checksums;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.DataRange;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.state.StateView;
import io.leasefs.simulator.history.EditHistory;
import io.leasefs.simulator.history.EditHistory.Call;
import io.leasefs.simulator.history.EditHistory.Kind;
import io.leasefs.simulator.rules.Checks;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.SimulatedProcess;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * One client's writes at offsets, appends, truncates, holes and reads of a file that all clients
 * share, through the production client. The file starts packed, and appends that seal give it many
 * short chunks.
 */
public final class EditWorkload {
  static final FilePath PATH = FilePath.parse("/edited");
  private static final int MAX_STEPS = 70;
  private static final int MAX_CELLS = 3;

  /** What the clients of one run share. */
  public static final class Shared implements Checks.LogObserver {
    public final EditHistory history;

    /** A divisor of the checksum block size, so that a cell is read atomically. */
    private final int cellBytes;

    private final boolean fences;
    private final boolean holes;
    private int steps;
    private int nextId = 1;
    private int lengthGuess = 1;
    private long token;
    private boolean exists;

    public Shared(EventLoop loop, Random random) {
      history = new EditHistory(loop::now);
      cellBytes = random.nextInt(4) == 0 ? 32 << 10 : 64;
      fences = random.nextInt(3) == 0;
      holes = random.nextBoolean();
    }

    /** No other workload punches holes. A punch moves no chunk boundary. */
    @Override
    public void applied(Operation operation, OperationResult result, StateView view) {
      if (result.isApplied()
          && operation instanceof Operation.MakeHole hole
          && hole.change() instanceof HoleChange.Punch(long start, long end)) {
        List<Integer> boundaries =
            IntStream.rangeClosed(0, view.file(hole.file()).orElseThrow().chunks().size())
                .mapToLong(index -> view.fileOffset(hole.file(), index))
                .filter(offset -> start <= offset && offset <= end)
                .mapToObj(offset -> (int) (offset / cellBytes))
                .distinct()
                .toList();
        history.punchLogged(
            (int) (start / cellBytes), (int) ((end - start) / cellBytes), boundaries);
      }
    }

    /** As {@link FileModel#whenHeld}. The order of the writes is checked with the whole history. */
    Interval whenHeld(FileStatus file, ByteBuffer content, Interval possible) {
      if (!file.path().equals(PATH)) {
        return possible;
      }
      List<Integer> cells = new ArrayList<>();
      for (int at = 0; at < content.limit(); at += cellBytes) {
        if (content.limit() - at < cellBytes
            || !content.slice(at, cellBytes).equals(bytes(content.getInt(at), 1))) {
          return Interval.EMPTY;
        }
        cells.add(content.getInt(at));
      }
      history.snapshot(possible.from(), possible.to(), cells);
      return possible;
    }

    private ByteBuffer bytes(int value, int cells) {
      ByteBuffer bytes = ByteBuffer.allocate(cells * cellBytes);
      while (bytes.hasRemaining()) {
        bytes.putInt(value);
      }
      return bytes.flip();
    }
  }

  private final ClientStack stack;
  private final SimulatedProcess process;
  private final EventLoop loop;
  private final Shared shared;
  private final EditHistory history;
  private final AsyncReader.Source source;
  private final Random random;
  private @Nullable AsyncEditor editor;
  private @Nullable AsyncAppender appender;
  private long token;
  private boolean finishing;
  private boolean done;

  EditWorkload(ClientStack stack, Shared shared, Random random) {
    this.stack = stack;
    this.process = stack.process;
    this.loop = stack.loop;
    this.shared = shared;
    this.history = shared.history;
    this.source = stack.newSource(0, ClientStack.TIMEOUT_NANOS);
    this.random = random;
  }

  /** The first client creates the file. */
  void begin(SmallFileClient files) {
    if (shared.nextId > 1) {
      next();
      return;
    }
    Call call = new Call(Kind.WRITE, 0, MAX_CELLS, shared.nextId++, 0);
    long start = history.begin(call);
    var create = stack.smallFile(PATH);
    await(
        files.put(create, bytes(call), false, Optional.empty()),
        _ -> {
          history.end(start, call);
          shared.exists = true;
        });
  }

  void finish() {
    finishing = true;
  }

  boolean isDone() {
    return done;
  }

  private void next() {
    long mean =
        random.nextInt(3) == 0
            ? stack.swarm.wireNanos()
            : stack.swarm.loadNanos() * stack.swarm.clients() / MAX_STEPS;
    var _ = process.after(random.nextLong(1 + 3 * mean), this::step);
  }

  private void step() {
    boolean stops = finishing || shared.steps >= MAX_STEPS;
    if (stops || random.nextInt(20) == 0) {
      close(() -> {
        done = stops;
        if (!stops) {
          next();
        }
      });
    } else if (!shared.exists) {
      next();
    } else if (editor == null) {
      open();
    } else {
      shared.steps++;
      switch (random.nextInt(shared.holes ? 14 : 10)) {
        case 0, 1, 2, 3 -> write(editor);
        case 4, 5, 6 -> append();
        case 7 -> truncate(editor);
        case 10, 11 -> extend(editor);
        case 12 -> punch(editor);
        case 13 -> await(findData(), _ -> {});
        default -> await(read(), _ -> {});
      }
    }
  }

  private void open() {
    shared.steps++;
    token = shared.fences && random.nextInt(3) == 0 ? ++shared.token : shared.token;
    MasterRouter own = source.router().forSpareClient();
    long start = history.now();
    await(
        AsyncEditor.open(source.edges(), own, PATH, token, source.timeoutNanos()),
        opened -> {
          editor = opened;
          if (token > 0) {
            history.end(start, new Call(Kind.FENCE, 0, 0, 0, token));
          }
        });
  }

  private void write(AsyncEditor to) {
    int at = random.nextInt(shared.lengthGuess + 2);
    Call call = new Call(Kind.WRITE, at, 1 + random.nextInt(MAX_CELLS), shared.nextId++, token);
    long start = history.begin(call);
    change(
        start,
        call,
        to.write((long) at * shared.cellBytes, bytes(call)),
        part -> {
          int count = part.bytes() / shared.cellBytes;
          shared.lengthGuess = Math.max(shared.lengthGuess, at + count);
          return new Call(
              part.place().isPresent() ? Kind.WRITE : Kind.DISCARDED_WRITE,
              at,
              count,
              call.value(),
              token);
        });
  }

  private void truncate(AsyncEditor to) {
    int length = Math.max(0, shared.lengthGuess + 1 - random.nextInt(7));
    Call call = new Call(Kind.TRUNCATE, length, 0, 0, token);
    change(
        history.begin(call),
        call,
        shared.holes
            ? to.shorten((long) length * shared.cellBytes)
            : to.truncate((long) length * shared.cellBytes),
        _ -> {
          shared.lengthGuess = length;
          return call;
        });
  }

  private void extend(AsyncEditor to) {
    int length = shared.lengthGuess + random.nextInt(MAX_CELLS + 1);
    // Without a recent length, the master makes a hole. With one, the primary may add the zeros.
    long recent = random.nextBoolean() ? 0 : (long) shared.lengthGuess * shared.cellBytes;
    Call call = new Call(Kind.EXTEND, length, 0, 0, token);
    change(
        history.begin(call),
        call,
        to.extend(recent, (long) length * shared.cellBytes),
        _ -> {
          shared.lengthGuess = Math.max(shared.lengthGuess, length);
          return call;
        });
  }

  private void punch(AsyncEditor to) {
    Call call =
        new Call(
            Kind.PUNCH,
            random.nextInt(shared.lengthGuess + 1),
            1 + random.nextInt(MAX_CELLS + 1),
            0,
            token);
    long start = (long) call.at() * shared.cellBytes;
    var range = new HoleChange.Punch(start, start + (long) call.count() * shared.cellBytes);
    change(history.begin(call), call, to.makeHole(range), _ -> call);
  }

  /** The cells that a search for data skips count as read. */
  private CompletableFuture<Void> findData() {
    long start = history.now();
    int from = random.nextInt(shared.lengthGuess + 1);
    return AsyncReader.open(PATH, source, ReadMode.STRICT)
        .thenCompose(reader -> reader.findData((long) from * shared.cellBytes))
        .thenAccept(data -> {
          long first = data.map(DataRange::start).orElse(0L) / shared.cellBytes;
          for (int at = from; at < first; at++) {
            history.end(start, new Call(Kind.READ, at, 1, 0, 0));
          }
        });
  }

  private void append() {
    if (appender == null) {
      await(stack.openFiles.openForWrite(PATH, token), opened -> appender = opened);
      return;
    }
    Call call = new Call(Kind.APPEND, 0, 1, shared.nextId++, token);
    ByteBuffer bytes = bytes(call);
    change(
        history.begin(call),
        call,
        appender.append(bytes, Checksums.of(bytes, Frame.PIECE), random.nextBoolean()),
        written -> {
          int at = (int) (written.result().orElseThrow().fileOffset() / shared.cellBytes);
          shared.lengthGuess = at + 1;
          return new Call(Kind.APPEND, at, 1, call.value(), token);
        });
  }

  private <T> void change(
      long start, Call call, CompletableFuture<T> answer, Function<T, Call> result) {
    loop.note(process.host() + " EDIT " + start + " begins " + call);
    Futures.onDone(
        answer,
        value -> {
          loop.note(process.host() + " EDIT " + start + " done " + value);
          history.end(start, result.apply(value));
          next();
        },
        failure -> {
          ErrorCode code = failure.code();
          if (code == ErrorCode.INVALID_ARGUMENT) {
            history.end(start, new Call(Kind.SHORTER, call.at(), 0, 0, 0));
            next();
          } else if (code == ErrorCode.NOT_FOUND && call.kind() == Kind.APPEND) {
            next(); // Its chunk was truncated away while the outcome was unknown.
          } else {
            if (code != ErrorCode.OUTCOME_UNKNOWN && code != ErrorCode.FENCED) {
              history.cancel(start);
            }
            failed(failure);
          }
        });
  }

  /** Reads the length and then every cell. */
  private CompletableFuture<Void> read() {
    long start = history.now();
    ReadMode mode =
        stack.swarm.clocksInBound() && random.nextBoolean() ? ReadMode.DEFAULT : ReadMode.STRICT;
    return AsyncReader.open(PATH, source, mode)
        .thenCompose(reader ->
            reader
                .length()
                .thenCompose(length -> {
                  history.end(
                      start, new Call(Kind.LENGTH, (int) (length / shared.cellBytes), 0, 0, 0));
                  long from = history.now();
                  ByteBuffer content = ByteBuffer.allocate(length.intValue() + shared.cellBytes);
                  return reader.read(0, content).thenAccept(_ -> saw(from, content));
                }));
  }

  private void saw(long start, ByteBuffer content) {
    int cells = Math.ceilDiv(content.position(), shared.cellBytes);
    for (int at = 0; at < cells; at++) {
      ByteBuffer cell = content.slice(at * shared.cellBytes, shared.cellBytes);
      Call call = new Call(Kind.READ, at, 1, cell.getInt(0), 0);
      if (!cell.equals(bytes(call))) {
        loop.violated("I22", "cell " + at + " of " + PATH + " is torn");
      }
      history.end(start, call);
    }
    if (content.hasRemaining()) {
      history.end(start, new Call(Kind.SHORTER, cells + 1, 0, 0, 0));
    }
  }

  /** Reads the final content, retrying until that succeeds. */
  void audit(Runnable then) {
    if (shared.exists) {
      Futures.onDone(read(), _ -> then.run(), _ -> process.after(200_000_000, () -> audit(then)));
    } else {
      then.run();
    }
  }

  private void close(Runnable then) {
    List<CompletableFuture<?>> closes = new ArrayList<>();
    if (appender != null) {
      closes.add(appender.close(Optional.empty(), false));
    }
    if (editor != null) {
      closes.add(editor.close());
    }
    appender = null;
    editor = null;
    Futures.onDone(
        CompletableFuture.allOf(closes.toArray(CompletableFuture<?>[]::new)),
        _ -> then.run(),
        failure -> {
          stack.gaveUpOpening(failure);
          then.run();
        });
  }

  private <T> void await(CompletableFuture<T> step, Consumer<T> then) {
    Futures.onDone(step.thenAccept(then), _ -> next(), this::failed);
  }

  private void failed(LeaseFsException failure) {
    loop.note(process.host() + " EDIT failed: " + failure);
    boolean fenced = failure.code() == ErrorCode.FENCED && token < shared.token;
    if (failure.code().reaction() == ErrorCode.Reaction.TELL && !fenced) {
      loop.violated("I22", PATH + " failed with " + failure.code() + ": " + failure.getMessage());
    }
    // An open that was fenced after it was logged stays open until the session ends.
    stack.gaveUpOpening(new LeaseFsException(ErrorCode.OUTCOME_UNKNOWN, "open"));
    close(this::next);
  }

  private ByteBuffer bytes(Call call) {
    return shared.bytes(call.value(), call.count());
  }
}
