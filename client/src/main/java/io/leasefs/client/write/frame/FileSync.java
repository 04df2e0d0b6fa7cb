package io.leasefs.client.write.frame;

import io.leasefs.client.edge.ClientEdges;
import io.leasefs.client.edge.Futures;
import io.leasefs.client.meta.FileErrors;
import io.leasefs.client.meta.MasterRouter;
import io.leasefs.client.retry.RetryPolicy;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.AppendResult;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.ChunkPosition;
import io.leasefs.common.model.FileLayout;
import io.leasefs.common.model.FileStatus;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Has a file's replicas forced to disk, chunk by chunk, skipping chunks that an earlier call
 * covered.
 *
 * <p>An open chunk needs every member, because any of them can become the recovery source. A sealed
 * chunk needs every member that the master can reach, and at least two if it has two: its length is
 * logged, so a replica that returns without its data is detected and replaced.
 *
 * <p>One call at a time; never blocks.
 */
public final class FileSync {
  /** Chunks forced in parallel. */
  public static final int PAGE = 16;

  private final ClientEdges edges;
  private final MasterRouter router;
  private final long timeoutNanos;
  private final Supplier<FileStatus> status;

  /** Makes the chain of the last chunk notice a failed member, so that it is replaced. */
  private final Supplier<CompletableFuture<?>> probe;

  /** Earlier chunks have a successor and are on disk. */
  private int firstIndex;

  /** The last chunk as of the previous call; saves asking the master while writes stay in it. */
  private @Nullable ChunkLayout last;

  /** The writes whose loss must fail the current call. */
  private Map<ChunkHandle, ChunkPosition> unsynced = Map.of();

  /** For a caller that is not a writer, and so cannot have a failed member replaced. */
  public FileSync(ClientEdges edges, MasterRouter router, long timeoutNanos, FileStatus file) {
    this(edges, router, timeoutNanos, () -> file, () -> CompletableFuture.completedFuture(true));
  }

  public FileSync(
      ClientEdges edges,
      MasterRouter router,
      long timeoutNanos,
      Supplier<FileStatus> status,
      Supplier<CompletableFuture<?>> probe) {
    this.edges = edges;
    this.router = router;
    this.timeoutNanos = timeoutNanos;
    this.status = status;
    this.probe = probe;
  }

  /**
   * Forces everything acknowledged so far.
   *
   * @param newest the writer's most recent acknowledged append, if any
   */
  public CompletableFuture<Void> sync(Optional<AppendResult> newest) {
    Call call = new Call(Integer.MAX_VALUE);
    unsynced =
        newest.map(result -> Map.of(result.chunk(), ChunkPosition.of(result))).orElse(Map.of());
    ChunkLayout known = last;
    firstIndex = known == null ? 0 : known.index();
    if (known != null
        && newest.isPresent()
        && newest.get().chunk().equals(known.handle())
        && newest.get().version() <= known.configuration().version()) {
      Futures.onDone(force(known), call.result::complete, stale -> call.nextPage());
    } else {
      call.nextPage();
    }
    return call.result;
  }

  /**
   * Forces chunks that were written at offsets. If there are many, or their layouts are out of
   * date, it forces all chunks from the first to the last of them.
   *
   * @param written the layouts that the writes used, by ascending index; not empty
   */
  public CompletableFuture<Void> sync(List<ChunkLayout> written) {
    return sync(written, Map.of());
  }

  /** Like {@link #sync(List)}, and fails if a chunk has lost the caller's newest write to it. */
  public CompletableFuture<Void> sync(
      List<ChunkLayout> written, Map<ChunkHandle, ChunkPosition> newest) {
    unsynced = newest;
    Call call = new Call(written.get(written.size() - 1).index());
    last = null;
    firstIndex = written.get(0).index();
    if (written.size() > PAGE) {
      call.nextPage();
    } else {
      Futures.onDone(
          Futures.forAll(written, this::force), call.result::complete, stale -> call.nextPage());
    }
    return call.result;
  }

  private CompletableFuture<Void> force(ChunkLayout logged) {
    if (logged.isHole()) {
      return CompletableFuture.allOf();
    }
    ChunkLayout chunk = logged.withoutPlaceholder();
    int members = chunk.configuration().members().size();
    int needed = chunk.seal().isPresent() ? Math.min(2, members) : members;
    if (chunk.locations().size() < Math.max(1, needed)) {
      return CompletableFuture.failedFuture(
          new LeaseFsException(
              ErrorCode.UNREACHABLE,
              "only "
                  + chunk.locations().size()
                  + " of "
                  + members
                  + " replicas of chunk "
                  + chunk.handle()
                  + " are reachable"));
    }
    try {
      ChunkPosition follows = unsynced.getOrDefault(chunk.handle(), ChunkPosition.NONE);
      return Futures.forAll(
          chunk.locations(),
          location ->
              edges
                  .network()
                  .chunkServer(location.address())
                  .sync(chunk.handle(), chunk.configuration().version(), chunk.seal(), follows));
    } catch (LeaseFsException refused) {
      return CompletableFuture.failedFuture(refused);
    }
  }

  /** One sync through all its pages and retries. */
  private final class Call {
    final CompletableFuture<Void> result = new CompletableFuture<>();
    private long progressAt = edges.clock().nanos();
    private int failures;
    private final int lastIndex;

    Call(int lastIndex) {
      this.lastIndex = lastIndex;
    }

    void nextPage() {
      FileStatus file = status.get();
      int count = Math.min(PAGE - 1, lastIndex - firstIndex) + 1;
      Futures.onDone(
          FileErrors.withPath(
              file.path(),
              router.ask(
                  "sync " + file.path(), master -> master.layout(file.id(), firstIndex, count))),
          this::forcePage,
          result::completeExceptionally);
    }

    private void forcePage(FileLayout page) {
      ChunkLayout known = last;
      if (known != null
          && known.index() == firstIndex
          && (page.chunks().isEmpty() || !page.chunks().get(0).handle().equals(known.handle()))) {
        // A truncation removed that chunk, so earlier indexes may hold new data.
        last = null;
        firstIndex = 0;
        nextPage();
        return;
      }
      if (page.chunks().isEmpty()) {
        result.complete(null);
        return;
      }
      ChunkLayout end = page.chunks().get(page.chunks().size() - 1);
      CompletableFuture<?>[] forces =
          page.chunks().stream().map(FileSync.this::force).toArray(CompletableFuture<?>[]::new);
      Futures.onDone(
          CompletableFuture.allOf(forces),
          done -> forced(end, page.complete() || end.index() >= lastIndex),
          failure ->
              retry(
                  failure,
                  end.seal().isEmpty() && forces[forces.length - 1].isCompletedExceptionally()));
    }

    private void forced(ChunkLayout end, boolean endsFile) {
      if (endsFile) {
        firstIndex = end.index();
        last = end;
        result.complete(null);
      } else {
        firstIndex = end.index() + 1;
        failures = 0;
        progressAt = edges.clock().nanos();
        nextPage();
      }
    }

    private void retry(LeaseFsException failure, boolean openChunkFailed) {
      long pause = RetryPolicy.DEFAULT.pauseNanos(++failures, edges.random().nextLong());
      boolean permanent =
          failure.code().reaction() == ErrorCode.Reaction.TELL
              && failure.code() != ErrorCode.NOT_FOUND;
      // A first attempt may have been slow for longer than the timeout before it failed.
      if (failure.reason() == ErrorReason.WRITES_LOST) {
        result.completeExceptionally(FileErrors.about(status.get().path(), failure));
      } else if (permanent
          || (failures > 1 && edges.clock().nanos() + pause - progressAt > timeoutNanos)) {
        result.completeExceptionally(
            new LeaseFsException(
                permanent ? failure.code() : ErrorCode.OUTCOME_UNKNOWN,
                status.get().path() + ": sync failed: " + failure.getMessage(),
                null,
                failure));
      } else if (openChunkFailed) {
        Futures.onDone(
            probe.get(),
            written -> edges.scheduler().after(pause, this::nextPage),
            result::completeExceptionally);
      } else {
        edges.scheduler().after(pause, this::nextPage);
      }
    }
  }
}
