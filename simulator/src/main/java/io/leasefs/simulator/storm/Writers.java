package io.leasefs.simulator.storm;

import static java.util.Objects.requireNonNull;

import io.leasefs.client.edge.Futures;
import io.leasefs.client.write.append.AsyncAppender;
import io.leasefs.client.write.overwrite.AsyncEditor;
import io.leasefs.common.api.HoleChange;
import io.leasefs.common.model.FilePath;
import io.leasefs.simulator.runtime.SplitMixRandom;
import io.leasefs.simulator.workload.Driver;
import io.leasefs.simulator.workload.PlainClient;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** A client that creates the files, and during the storm changes them. */
final class Writers {
  static final int PACKED_BYTES = 2_000;

  /** A replica of this size keeps a data file of its own. */
  static final int UNPACKED_BYTES = 270_000;

  /** A replica that fits into a pack, one of two blocks, and one that is copied in parts. */
  private static final List<Integer> SIZES =
      List.of(PACKED_BYTES, PACKED_BYTES, PACKED_BYTES, 70_000, 70_000, UNPACKED_BYTES);

  /** A member of a stripe that is computed in two slices. */
  private static final int LARGE_BYTES = 470_000;

  /** Divides all lengths and offsets, so that no write spans two chunks. */
  private static final int WRITE_BYTES = 500;

  private static final int MAX_FILES = 14;
  private static final byte[] NOISE = new byte[PlainClient.CHUNK_BYTES];

  static {
    new SplitMixRandom(0).nextBytes(NOISE);
  }

  private final Driver driver;
  private final Random random;
  private final StormFiles files;

  /** The files that are open, or being opened. */
  private final Map<StormFile, CompletableFuture<AsyncEditor>> editors = new HashMap<>();

  private final Map<StormFile, AsyncAppender> appenders = new HashMap<>();
  private PlainClient client;
  private int created;
  private long acknowledged;

  Writers(Driver driver, StormFiles files) {
    this.driver = driver;
    this.random = driver.random;
    this.files = files;
    this.client = new PlainClient(driver.world, driver.newProcess(Driver.User.OWNER));
  }

  /** The number of writes that were acknowledged. */
  long acknowledged() {
    return acknowledged;
  }

  /** Writes a file of one chunk. If it stays open, later writes are record appends. */
  CompletableFuture<StormFile> create(FilePath directory, boolean staysOpen) {
    return create(directory, random.nextInt(40) == 0 ? LARGE_BYTES : driver.pick(SIZES), staysOpen);
  }

  CompletableFuture<StormFile> create(FilePath directory, int bytes, boolean staysOpen) {
    FilePath path = directory.child("f" + created++);
    ByteBuffer content = newBytes(bytes);
    StormFile file = new StormFile(path, content);
    return client
        .create(path)
        .thenCompose(appender ->
            appender
                .appendCut(content.duplicate(), /* endsChunk= */ !staysOpen)
                .thenRun(() -> stored(file))
                .thenCompose(_ -> staysOpen ? keep(file, appender) : close(appender)))
        .thenApply(_ -> file);
  }

  /** Seals the chunk of a file that was left open. Later writes are overwrites. */
  CompletableFuture<?> seal(StormFile file) {
    return requireNonNull(appenders.remove(file)).seal();
  }

  private CompletableFuture<Void> keep(StormFile file, AsyncAppender appender) {
    appenders.put(file, appender);
    return Futures.done();
  }

  private static CompletableFuture<Void> close(AsyncAppender appender) {
    return appender.close(Optional.empty(), /* endSession= */ false).thenAccept(_ -> {});
  }

  boolean createInBackground() {
    if (created >= MAX_FILES) {
      return false;
    }
    FilePath directory = driver.pick(files.live()).path().parent();
    Futures.ignore(random.nextBoolean() ? put(directory) : create(directory, random.nextBoolean()));
    return true;
  }

  private CompletableFuture<?> put(FilePath directory) {
    FilePath path = directory.child("f" + created++);
    ByteBuffer content = newBytes(SIZES.getFirst());
    return client
        .put(path, content.duplicate())
        .thenRun(() -> stored(new StormFile(path, content)));
  }

  private void stored(StormFile file) {
    files.add(file);
    acknowledged++;
  }

  /** Begins a write to some file, and returns whether that was possible. */
  boolean write() {
    return write(driver.pick(files.live()));
  }

  boolean write(StormFile file) {
    if (!file.isWritable()) {
      return false;
    }
    ByteBuffer data = newBytes(WRITE_BYTES);
    AsyncAppender appender = appenders.get(file);
    if (appender == null) {
      Futures.ignore(edit(file, drawEdit(file, data)));
    } else {
      file.attempt(file.length(), data);
      CompletableFuture<?> ready = random.nextInt(3) == 0 ? appender.seal() : Futures.done();
      Futures.ignore(
          ready.thenCompose(_ -> appender.append(data)).thenRun(() -> acknowledge(file)));
    }
    return true;
  }

  /** The file must be writable, and not open for appends. */
  CompletableFuture<?> overwrite(StormFile file) {
    return edit(file, attemptWrite(file, 0, newBytes(WRITE_BYTES)));
  }

  private Function<AsyncEditor, CompletableFuture<?>> drawEdit(StormFile file, ByteBuffer data) {
    int length = file.length();
    int last = length - WRITE_BYTES;
    int offset = random.nextInt(length / WRITE_BYTES) * WRITE_BYTES;
    return switch (random.nextInt(8)) {
      case 0 -> {
        file.attemptResize(offset + WRITE_BYTES);
        yield editor -> editor.truncate(offset + WRITE_BYTES);
      }
      case 1 -> {
        file.attemptResize(length + 2 * WRITE_BYTES);
        yield editor -> editor.makeHole(new HoleChange.Extend(length + 2 * WRITE_BYTES));
      }
      case 2 -> attemptWrite(file, length, data);
      case 3, 4 -> attemptWrite(file, last, data); // which may fill a hole
      default -> attemptWrite(file, offset, data);
    };
  }

  private static Function<AsyncEditor, CompletableFuture<?>> attemptWrite(
      StormFile file, int offset, ByteBuffer data) {
    file.attempt(offset, data);
    return editor -> editor.write(offset, data);
  }

  private CompletableFuture<?> edit(
      StormFile file, Function<AsyncEditor, CompletableFuture<?>> change) {
    boolean closes = random.nextBoolean();
    CompletableFuture<AsyncEditor> opened =
        editors.computeIfAbsent(file, _ -> client.openEditor(file.path()));
    if (closes) {
      editors.remove(file);
    }
    return opened.thenCompose(editor ->
        change
            .apply(editor)
            .thenRun(() -> acknowledge(file))
            .thenCompose(_ -> closes ? editor.close() : Futures.done()));
  }

  private void acknowledge(StormFile file) {
    file.acknowledge();
    acknowledged++;
  }

  /** Replaces the process with one that has no file open. */
  boolean restart() {
    client = new PlainClient(driver.world, driver.newProcess(Driver.User.OWNER));
    editors.clear();
    appenders.clear();
    return true;
  }

  private ByteBuffer newBytes(int count) {
    return ByteBuffer.wrap(NOISE).slice(random.nextInt(NOISE.length - count), count);
  }
}
