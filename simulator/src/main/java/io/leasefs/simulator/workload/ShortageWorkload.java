package io.leasefs.simulator.workload;

import io.leasefs.client.edge.Futures;
import io.leasefs.client.write.append.AsyncAppender;
import io.leasefs.common.api.SnapshotApi;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.Locality;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** The files of one shortage of space: those that can give way, and the writes that need room. */
public final class ShortageWorkload {
  /** Each way in which a write takes space. */
  public enum Write {
    STREAM,
    SMALL_FILE,
    APPEND,
    OVERWRITE,
    COPY_ON_WRITE,
    INTO_HOLE
  }

  private static final int PART_BYTES = PlainClient.CHUNK_BYTES / 4;
  private static final int LARGE_FILES = 8;
  private static final int TINY_FILES = 50;
  private static final long TINY_PAUSE_NANOS = 500_000_000;
  private static final String SHARED = "shared";

  private final PlainClient client;
  private final Random random;
  private final FilePath root;
  private final List<FilePath> large = new ArrayList<>();

  public ShortageWorkload(PlainClient client, Random random, FilePath root) {
    this.client = client;
    this.random = random;
    this.root = root;
    for (int i = 0; i < LARGE_FILES; i++) {
      large.add(directoryOfLargeFiles().child("f" + i));
    }
  }

  /** Whether a snapshot or a live clone has the chunks of this file. */
  public static boolean isKeptElsewhere(FilePath path) {
    return path.name().equals(SHARED);
  }

  /** The files whose removal frees their space. */
  public List<FilePath> largeFiles() {
    return large;
  }

  /** The file that {@link Write#OVERWRITE} changes. */
  public FilePath overwritten() {
    return target(Write.OVERWRITE);
  }

  /** Creates all files. The oldest entries in the trash are then those that free nothing. */
  public CompletableFuture<?> prepare(Write write) {
    FilePath inSnapshot = root.child("snapshotted").child(SHARED);
    FilePath cloned = root.child(SHARED);
    return each(List.of(inSnapshot, cloned, target(write)), path -> store(path, 2))
        .thenCompose(_ -> client.createSnapshot(inSnapshot.parent(), "s"))
        .thenCompose(_ -> copy(cloned, root.child("clone")))
        .thenCompose(_ -> each(List.of(inSnapshot, cloned), this::remove))
        .thenCompose(_ -> each(large, path -> store(path, 4 * random.nextInt(1, 4))))
        .thenCompose(_ ->
            BulkClient.repeat(TINY_FILES, 8, i -> client.put(tiny(i), ByteBuffer.allocate(100))))
        .thenCompose(_ -> prepareTarget(write));
  }

  private CompletableFuture<?> prepareTarget(Write write) {
    FilePath path = target(write);
    return switch (write) {
      case COPY_ON_WRITE -> copy(path, root.child("original"));
      case INTO_HOLE ->
          client.edit(
              path,
              editor ->
                  editor
                      .truncate(0)
                      .thenCompose(_ -> editor.extend(0, 2L * PlainClient.CHUNK_BYTES)));
      case STREAM, SMALL_FILE, APPEND, OVERWRITE -> Futures.done();
    };
  }

  /** One of them leaves a clone in the trash too, so that only both together free its space. */
  public CompletableFuture<?> moveLargeFilesToTrash() {
    FilePath twin = root.child("twin");
    return copy(large.getFirst(), twin)
        .thenCompose(_ -> each(large, this::remove))
        .thenCompose(_ -> remove(twin));
  }

  public CompletableFuture<?> deleteLargeFiles() {
    return client.deleteTree(directoryOfLargeFiles());
  }

  /** Adds two entries a second to the trash, until well after the shortage has ended. */
  public CompletableFuture<?> removeTinyFiles() {
    return BulkClient.repeat(
        TINY_FILES, 1, i -> remove(tiny(i)).thenCompose(_ -> client.edges.pause(TINY_PAUSE_NANOS)));
  }

  public CompletableFuture<?> write(Write write) {
    return switch (write) {
      case STREAM -> store(root.child("new"), 2);
      case SMALL_FILE -> client.put(root.child("new"), ByteBuffer.allocate(1_000));
      case APPEND ->
          client.openFiles.openForWrite(target(write), 0).thenCompose(file -> append(file, 1));
      case OVERWRITE, COPY_ON_WRITE, INTO_HOLE ->
          // A primary learns from the first write that another member is full.
          client.edit(
              target(write),
              editor ->
                  BulkClient.repeat(2, 1, _ -> editor.write(0, ByteBuffer.allocate(PART_BYTES))));
    };
  }

  /** Asks for a chunk, and completes with whether the master has answered NO_SPACE. */
  public CompletableFuture<Boolean> isRefused() {
    return client.router.change(
        "reserve",
        (master, id) ->
            master
                .reserveChunks(id, 1, client.swarm.replication(), List.of(), Locality.UNKNOWN)
                .thenApply(_ -> false)
                .exceptionallyCompose(failure ->
                    Futures.failureOf(failure).code() == ErrorCode.NO_SPACE
                        ? CompletableFuture.completedFuture(true)
                        : CompletableFuture.failedFuture(failure)));
  }

  private FilePath directoryOfLargeFiles() {
    return root.child("large");
  }

  private FilePath target(Write write) {
    return root.child(write.name());
  }

  private FilePath tiny(int number) {
    return root.child("tiny" + number);
  }

  private CompletableFuture<?> store(FilePath path, int parts) {
    return client.create(path).thenCompose(file -> append(file, parts));
  }

  private static CompletableFuture<?> append(AsyncAppender file, int parts) {
    return BulkClient.repeat(parts, 1, _ -> file.appendCut(ByteBuffer.allocate(PART_BYTES), false))
        .thenCompose(_ -> file.close(Optional.empty(), false));
  }

  private CompletableFuture<?> copy(FilePath source, FilePath target) {
    return client.cloneTree(source, target, SnapshotApi.CloneMode.CREATE);
  }

  private CompletableFuture<?> remove(FilePath path) {
    return client.router.change(
        "remove " + path, (master, id) -> master.deleteExpendable(id, path));
  }

  private static CompletableFuture<?> each(
      List<FilePath> paths, Function<FilePath, CompletableFuture<?>> action) {
    return BulkClient.repeat(paths.size(), 1, i -> action.apply(paths.get(i)));
  }
}
