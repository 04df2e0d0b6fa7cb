package io.leasefs.client.read;

import io.leasefs.client.edge.ClientEdges;
import io.leasefs.client.edge.Futures;
import io.leasefs.client.meta.LocationCache;
import io.leasefs.common.api.ChunkApi.ReadEnd;
import io.leasefs.common.edge.Scheduler;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FileLayout;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Remembers the open chunks of files that are being written, so that a read that needs a current
 * layout can do without the master (protocol, section 7).
 *
 * <p>A chunk is sealed, and its lease has ended, before it is cut, removed or replaced by a copy.
 * So a replica that serves it as open, in the remembered version, <b>confirms</b> its place in the
 * file. To confirm that it is still the last chunk takes a strict read, because an early seal lets
 * the file continue while the old primary has its lease.
 *
 * <p>Thread-safe; never blocks.
 */
final class OpenChunkReads {
  private static final int MAX_FILES = 256;

  /** An older layout is as safe, but is unlikely to be confirmed. */
  private static final long MAX_AGE_NANOS = 10_000_000_000L;

  /** After this long, the master may know of a failover that the replicas cannot report. */
  private static final long PATIENCE_NANOS = 1_000_000_000L;

  /** How long reads go to the master first, once one has waited in vain. */
  private static final long PAUSE_NANOS = 5_000_000_000L;

  private final ClientEdges edges;
  private final LocationCache layouts;
  private volatile long pausedUntil = Long.MIN_VALUE;

  OpenChunkReads(ClientEdges edges) {
    this.edges = edges;
    this.layouts = new LocationCache(MAX_FILES, edges.memory());
  }

  /** Takes a page of a layout, as {@link LocationCache#put} does. */
  void remember(FileLayout layout, int fromIndex, long askedAt) {
    if (layout.status().openWriters() > 0) {
      layouts.put(layout, fromIndex, askedAt);
    } else {
      layouts.forget(layout.file());
    }
  }

  /** Returns the chunk at an offset, if it was recently open and had all its members. */
  Optional<ChunkLayout> find(FileId file, long offset) {
    long now = edges.clock().nanos();
    return layouts
        .find(file, offset, now - MAX_AGE_NANOS)
        .chunk()
        .filter(chunk ->
            now >= pausedUntil
                && chunk.withoutPlaceholder().seal().isEmpty()
                && chunk.primary().isPresent()
                && chunk.locations().size() >= chunk.configuration().members().size());
  }

  /**
   * Runs a read of a chunk from {@link #find}. Never fails.
   *
   * @return empty unless the reply confirms the chunk. The read then writes no more bytes, and
   *     those that it has written may be out of date.
   */
  CompletableFuture<Optional<ReadEnd>> confirm(
      FileId file,
      ReadCancellation cancellation,
      Function<ReadCancellation, CompletableFuture<ReadEnd>> read) {
    ReadCancellation attempt = cancellation.newAttempt();
    CompletableFuture<Optional<ReadEnd>> reply = new CompletableFuture<>();
    Scheduler.Cancellable timer =
        edges
            .scheduler()
            .after(
                PATIENCE_NANOS,
                () -> {
                  pausedUntil = edges.clock().nanos() + PAUSE_NANOS;
                  reply.complete(Optional.empty());
                });
    Futures.onDone(
        read.apply(attempt),
        end -> reply.complete(end.sealed() ? Optional.empty() : Optional.of(end)),
        failure -> reply.complete(Optional.empty()));
    return reply.thenApply(confirmed -> {
      timer.cancel();
      if (confirmed.isEmpty()) {
        attempt.cancel();
        layouts.forget(file);
      }
      return confirmed;
    });
  }
}
