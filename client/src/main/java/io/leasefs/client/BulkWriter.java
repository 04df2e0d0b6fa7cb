package io.leasefs.client;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.client.blocking.Callbacks;
import io.leasefs.client.blocking.MasterCalls;
import io.leasefs.client.blocking.Waits;
import io.leasefs.client.buffer.AppendPermits;
import io.leasefs.client.edge.Futures;
import io.leasefs.client.write.UnclosedWriters;
import io.leasefs.client.write.small.SmallFileClient;
import io.leasefs.common.api.Internal;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.Feature;
import io.leasefs.common.model.FeatureLevel;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.PublishOptions;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Writes many small files, sharing round trips and log entries between them. Each file appears
 * complete or not at all, and is as durable as any other once its future completes. Files may
 * appear in any order. Thread-safe.
 *
 * <p>Failures are reported only through each file's future, so check them all.
 */
public final class BulkWriter implements AutoCloseable {
  /** The largest content accepted. Write larger files with {@link LeaseFs#put}. */
  public static final int MAX_FILE_BYTES = SmallFiles.MAX_FILE_BYTES;

  private static final long MAX_PENDING_BYTES = 16L << 20;
  private static final long LEVEL_CHECK_NANOS = 60_000_000_000L;

  /** {@code started} completes just before a put's callbacks run, {@code finished} just after. */
  private record Pending(
      int length, CompletableFuture<Boolean> started, CompletableFuture<Boolean> finished) {}

  private final LeaseFs files;
  private final MasterCalls masters;
  private final SmallFileClient smallFiles;
  private final MasterApi.Greeting cluster;
  private final Callbacks callbacks;
  private final UnclosedWriters openWriters;
  private final AppendPermits permits = new AppendPermits(MAX_PENDING_BYTES);
  private final Set<Pending> pending = ConcurrentHashMap.newKeySet();
  private volatile boolean closed;
  private volatile FeatureLevel level;
  private volatile long levelNanos;

  BulkWriter(
      LeaseFs files,
      MasterCalls masters,
      SmallFileClient smallFiles,
      Callbacks callbacks,
      UnclosedWriters openWriters) {
    this.files = files;
    this.masters = masters;
    this.smallFiles = smallFiles;
    this.cluster = files.greeting();
    this.level = cluster.featureLevel();
    this.levelNanos = masters.nanos();
    this.callbacks = callbacks;
    this.openWriters = openWriters;
  }

  /** Starts writing a file that must not exist yet. */
  public CompletableFuture<FileStatus> put(String path, ByteBuffer content, CreateOptions options) {
    return put(path, content, options, false, Optional.empty());
  }

  /**
   * Starts writing a file. Blocks while 4,096 files or 16 MiB are pending.
   *
   * @param content its remaining bytes are copied; its position does not change
   * @param replace whether an existing file moves to the trash; otherwise the put fails with
   *     ALREADY_EXISTS
   * @param modifiedMillis milliseconds since the epoch; empty for the current time
   */
  public CompletableFuture<FileStatus> put(
      String path,
      ByteBuffer content,
      CreateOptions options,
      boolean replace,
      Optional<Long> modifiedMillis) {
    return put(path, content, options, replace, modifiedMillis, PublishOptions.NONE);
  }

  /** Starts writing a file, with a condition and extended attributes. */
  public CompletableFuture<FileStatus> put(
      String path,
      ByteBuffer content,
      CreateOptions options,
      boolean replace,
      Optional<Long> modifiedMillis,
      PublishOptions publish) {
    int length = content.remaining();
    try {
      permits.acquire(length);
    } catch (InterruptedException cause) {
      throw Waits.interrupted(ErrorCode.TIMED_OUT, cause);
    }
    Pending put = new Pending(length, new CompletableFuture<>(), new CompletableFuture<>());
    pending.add(put);
    CompletableFuture<FileStatus> written =
        Futures.start(() -> {
          checkLength(path, length);
          return start(List.of(), path, content, options, replace, modifiedMillis, publish);
        });
    CompletableFuture<FileStatus> result = new CompletableFuture<>();
    Futures.onDone(
        written,
        status -> deliver(put, () -> result.complete(status)),
        failure -> deliver(put, () -> result.completeExceptionally(failure)));
    return result;
  }

  private static void checkLength(String path, int length) {
    if (length > MAX_FILE_BYTES) {
      throw invalid(
          path + ": " + length + " bytes exceed the bulk limit of " + MAX_FILE_BYTES,
          "write it with LeaseFs.put");
    }
  }

  private CompletableFuture<FileStatus> start(
      List<PathChange.At> before,
      String path,
      ByteBuffer content,
      CreateOptions options,
      boolean replace,
      Optional<Long> modifiedMillis,
      PublishOptions wanted) {
    PublishOptions publish = masters.prepare(wanted);
    if (closed) {
      throw invalid(path + ": the bulk writer is closed");
    }
    SmallFiles.Create file =
        options.request(path).withDefaults(cluster.replication(), cluster.chunkBytes());
    int length = content.remaining();
    return files
        .activity()
        .write(
            path,
            () ->
                smallFiles.put(
                    before, file, content, replace, modifiedMillis, publish, /* synced= */ false),
            status -> length);
  }

  /**
   * Whether the cluster has a feature. While it does not, this asks the master once a minute, so
   * that a service need not restart after an upgrade is finalized.
   */
  @Internal
  public boolean supports(Feature feature) {
    if (!level.has(feature) && masters.nanos() - levelNanos > LEVEL_CHECK_NANOS) {
      levelNanos = masters.nanos();
      level = Waits.join(masters.router().currentGreeting()).featureLevel();
    }
    return level.has(feature);
  }

  /**
   * Writes a file and waits for it, in one atomic group with the changes that precede it. The
   * caller keeps the group within the limits of a batch, and checks that the cluster {@link
   * #supports} its members and content of more than {@link #MAX_FILE_BYTES}.
   */
  @Internal
  public FileStatus putAfter(
      List<PathChange.At> before,
      String path,
      ByteBuffer content,
      CreateOptions options,
      boolean replace,
      PublishOptions publish) {
    return Waits.change(start(before, path, content, options, replace, Optional.empty(), publish));
  }

  private void deliver(Pending put, Runnable complete) {
    callbacks.execute(() -> {
      permits.release(put.length);
      put.started.complete(true);
      complete.run();
      pending.remove(put);
      put.finished.complete(true);
    });
  }

  /** Waits until the futures of all earlier puts have completed, successfully or not. */
  public void flush() {
    for (Pending put : List.copyOf(pending)) {
      // A callback must not wait for its own end.
      Waits.delivered(Callbacks.isCurrentThread() ? put.started : put.finished);
    }
  }

  /** Refuses further puts, then flushes. */
  @Override
  public void close() {
    closed = true;
    openWriters.remove(this);
    flush();
  }
}
