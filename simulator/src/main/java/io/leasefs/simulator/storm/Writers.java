package io.leasefs.simulator.storm;

import static java.util.Objects.requireNonNull;

import io.leasefs.client.edge.Futures;
import io.leasefs.client.write.append.AsyncAppender;
import io.leasefs.client.write.overwrite.AsyncEditor;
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

/** A client that creates the files, and during the storm overwrites them and appends to them. */
final class Writers {
  /** A replica of this size keeps a data file of its own. */
  static final int UNPACKED_BYTES = 270_000;

  /** A replica that fits into a pack, one of two blocks, and one that is copied in parts. */
  private static final List<Integer> SIZES =
      List.of(2_000, 2_000, 2_000, 70_000, 70_000, UNPACKED_BYTES);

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
    return create(directory, driver.pick(SIZES), staysOpen);
  }

  CompletableFuture<StormFile> create(FilePath directory, int bytes, boolean staysOpen) {
    FilePath path = directory.child("f" + created++);
    ByteBuffer content = newBytes(bytes);
    StormFile file = new StormFile(path, content);
    return client
        .create(path)
        .thenCompose(
            appender ->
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
    return CompletableFuture.allOf();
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
      overwrite(file, data);
    } else {
      file.attempt(file.length(), data);
      Futures.ignore(appender.append(data).thenRun(() -> acknowledge(file)));
    }
    return true;
  }

  private void overwrite(StormFile file, ByteBuffer data) {
    int offset = random.nextInt(file.length() - WRITE_BYTES);
    boolean closes = random.nextBoolean();
    CompletableFuture<AsyncEditor> opened =
        editors.computeIfAbsent(file, _ -> client.openEditor(file.path()));
    if (closes) {
      editors.remove(file);
    }
    file.attempt(offset, data);
    Futures.ignore(
        opened.thenCompose(
            editor ->
                editor
                    .write(offset, data)
                    .thenRun(() -> acknowledge(file))
                    .thenCompose(_ -> closes ? editor.close() : CompletableFuture.allOf())));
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
