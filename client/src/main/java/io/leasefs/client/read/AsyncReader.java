package io.leasefs.client.read;

import static com.google.common.base.Preconditions.checkArgument;

import io.leasefs.client.activity.ActivityMeter;
import io.leasefs.client.edge.ClientEdges;
import io.leasefs.client.edge.Futures;
import io.leasefs.client.meta.FileErrors;
import io.leasefs.client.meta.LocationCache;
import io.leasefs.client.meta.MasterRouter;
import io.leasefs.client.meta.MetadataCache;
import io.leasefs.client.retry.RetryPolicy;
import io.leasefs.client.write.frame.FileSync;
import io.leasefs.client.write.frame.WritableChunks;
import io.leasefs.common.api.ChunkApi.ReadEnd;
import io.leasefs.common.api.ChunkApi.ReadMode;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.DataRange;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FileLayout;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.peer.FailureDetector;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The non-blocking interface for reading a file across its chunks. Thread-safe. */
public final class AsyncReader {
  private final FileId file;
  private final FilePath path;
  private final Source source;
  private final ReadMode mode;
  private final long openedAt;
  private final Optional<FileStatus> openedAs;

  /** The dependencies that all readers of a client share. */
  public record Source(
      ClientEdges edges,
      MasterRouter router,
      LocationCache cache,
      ChunkReads reads,
      RetryPolicy policy,
      long cachedNanos,
      long timeoutNanos,
      @Nullable MetadataCache metadata) {}

  /** Creates a reader of a file whose id is already known. */
  public AsyncReader(FileId file, FilePath path, Source source, ReadMode mode) {
    this(file, path, source, mode, source.edges().clock().nanos(), Optional.empty());
  }

  private AsyncReader(
      FileId file,
      FilePath path,
      Source source,
      ReadMode mode,
      long openedAt,
      Optional<FileStatus> openedAs) {
    this.openedAs = openedAs;
    this.openedAt = openedAt;
    this.file = file;
    this.path = path;
    this.source = source;
    this.mode = mode;
  }

  /** Opens a file for reading; fails with NOT_FOUND or IS_A_DIRECTORY. */
  public static CompletableFuture<AsyncReader> open(FilePath path, Source source, ReadMode mode) {
    long askedAt = source.edges().clock().nanos();
    MetadataCache metadata = source.metadata();
    CompletableFuture<FileLayout> firstPage =
        metadata != null
            ? metadata.layout(path)
            : source
                .router()
                .ask("open " + path, master -> master.layout(path, 0, LocationCache.PAGE));
    return firstPage.thenApply(layout -> {
      if (layout.status().isDirectory()) {
        throw new LeaseFsException(ErrorCode.IS_A_DIRECTORY, path + ": is a directory");
      }
      source.cache().put(layout, 0, askedAt);
      source.reads().openChunks().remember(layout, 0, askedAt);
      return new AsyncReader(
          layout.file(), path, source, mode, askedAt, Optional.of(layout.status()));
    });
  }

  public FileId file() {
    return file;
  }

  /** Returns the status that came with the first layout; empty unless {@link #open} made this. */
  public Optional<FileStatus> openedAs() {
    return openedAs;
  }

  /** Has the replicas of all chunks fsync them. Requires that {@link #open} made this reader. */
  public CompletableFuture<Void> sync() {
    return new FileSync(
            source.edges(), source.router(), source.timeoutNanos(), openedAs.orElseThrow())
        .sync(Optional.empty());
  }

  /** Returns the path the file was opened by. */
  public FilePath path() {
    return path;
  }

  /**
   * Reads committed bytes until the target is full or the file ends. Completes with the number of
   * bytes read, or -1 at the end of the file. The target's position is final only once the future
   * completes.
   */
  public CompletableFuture<Integer> read(long position, ByteBuffer target) {
    return read(position, target, new ReadCancellation());
  }

  /** Like {@link #read(long, ByteBuffer)}, but can be cancelled. */
  public CompletableFuture<Integer> read(
      long position, ByteBuffer target, ReadCancellation cancellation) {
    checkArgument(position >= 0, "negative position: %s", position);
    RangeRead read = new RangeRead(position, target, cancellation);
    read.go();
    return read.result;
  }

  /** Like {@link #read(long, ByteBuffer)}, beginning at this server if it has a replica. */
  CompletableFuture<Integer> readFrom(
      @Nullable ServerAddress server, long position, ByteBuffer target) {
    RangeRead read = new RangeRead(position, target, new ReadCancellation());
    read.preferred = server;
    // A long sequential read needs the layout, to read ahead.
    read.triesOpenChunks &= target.remaining() < ReadWindow.PART;
    read.go();
    return read.result;
  }

  public ActivityMeter activity() {
    return source.edges().activity();
  }

  Source source() {
    return source;
  }

  /**
   * Returns the located, sealed chunk at an offset. It may be out of date, so it is only a hint.
   */
  @Nullable ChunkLayout knownSealedChunk(long at) {
    return source
        .cache()
        .find(file, at, Long.MIN_VALUE)
        .chunk()
        .filter(
            chunk -> chunk.withoutPlaceholder().seal().isPresent() && !chunk.locations().isEmpty())
        .orElse(null);
  }

  /** Returns the seal of the first chunk, if that is known without a request. It may be old. */
  public Optional<ChunkSeal> firstSeal() {
    return Optional.ofNullable(knownSealedChunk(0)).flatMap(ChunkLayout::seal);
  }

  /** Returns a cursor for blocking direct reads of this file. */
  public DirectCursor directCursor(long maxReadAheadBytes) {
    return new DirectCursor(file, source, this::oldestUsable, maxReadAheadBytes);
  }

  /** Returns the end of the known sealed chunks. Reading ahead is safe up to this offset. */
  public long sealedEnd() {
    return source.cache().sealedLength(file);
  }

  /** Returns the current length. If the last chunk is open, asks its primary. */
  public CompletableFuture<Long> length() {
    return lengthUpTo(Long.MAX_VALUE);
  }

  /** Returns the smaller of the current length and a limit, which may need fewer requests. */
  public CompletableFuture<Long> lengthUpTo(long limit) {
    if (limit <= 0) {
      return CompletableFuture.completedFuture(limit);
    }
    long started = now();
    RangeRead probe = new RangeRead(Long.MAX_VALUE, ByteBuffer.allocate(0), new ReadCancellation());
    probe.notBefore = started;
    CompletableFuture<Long> result = new CompletableFuture<>();
    probe.length(limit, result);
    return result.thenApply(length -> Math.min(length, limit));
  }

  /** Returns the first bytes from the position on that are in no hole. More may follow at once. */
  public CompletableFuture<Optional<DataRange>> findData(long position) {
    checkArgument(position >= 0, "negative position: %s", position);
    CompletableFuture<Optional<DataRange>> result = new CompletableFuture<>();
    new RangeRead(position, ByteBuffer.allocate(0), new ReadCancellation())
        .findData(position, result);
    return result;
  }

  /** Layouts that other readers fetched before this one was opened may predate a truncation. */
  private long oldestUsable() {
    return Math.max(openedAt, now() - source.cachedNanos());
  }

  private long now() {
    return source.edges().clock().nanos();
  }

  /** One read, with its retries. Its steps run one at a time. */
  private final class RangeRead {
    private final ByteBuffer target;
    private final int start;
    private final long startedAt = now();
    private final CompletableFuture<Integer> result = new CompletableFuture<>();
    private final long from;
    private final ReadCancellation cancellation;
    private long notBefore = oldestUsable();
    private int failures;
    private boolean triesOpenChunks = mode == ReadMode.DEFAULT;
    private @Nullable ServerAddress preferred;
    private long progressAt = startedAt;

    RangeRead(long from, ByteBuffer target, ReadCancellation cancellation) {
      this.cancellation = cancellation;
      this.from = from;
      this.target = target;
      this.start = target.position();
    }

    private int total() {
      return target.position() - start;
    }

    void go() {
      if (!target.hasRemaining()) {
        result.complete(total());
        return;
      }
      long at = from + total();
      LocationCache.Found found = source.cache().find(file, at, notBefore);
      if (found.chunk().isPresent()) {
        readChunk(found.chunk().get(), found.askedAt(), at);
      } else if (!found.isEnd()) {
        openChunk(at)
            .ifPresentOrElse(
                chunk -> readOpenChunk(chunk, mode),
                () -> fetch(found.missingPage(), this::go, result));
      } else {
        endsAsOf(found.askedAt());
      }
    }

    /** Returns a chunk that can replace a current layout if its replicas confirm it. */
    private Optional<ChunkLayout> openChunk(long at) {
      return triesOpenChunks ? source.reads().openChunks().find(file, at) : Optional.empty();
    }

    /** If the reply does not confirm the chunk, begins the step again, this time at the master. */
    private void confirm(
        Function<ReadCancellation, CompletableFuture<ReadEnd>> read,
        Consumer<ReadEnd> confirmed,
        Runnable again,
        CompletableFuture<?> answer) {
      Futures.onDone(
          source.reads().openChunks().confirm(file, cancellation, read),
          reply -> {
            triesOpenChunks = reply.isPresent();
            reply.ifPresentOrElse(confirmed, again);
          },
          answer::completeExceptionally);
    }

    /** The mode for a request whose reply may show where the file ends. */
    private static ReadMode modeToFindEnd(ChunkLayout open) {
      return open.seal().isEmpty() ? ReadMode.STRICT : ReadMode.DEFAULT;
    }

    private void readOpenChunk(ChunkLayout chunk, ReadMode how) {
      long at = from + total();
      ByteBuffer part = partIn(chunk, at);
      confirm(
          attempt ->
              source
                  .reads()
                  .read(chunk.withoutPlaceholder(), at - chunk.fileOffset(), part, how, attempt),
          end -> {
            target.position(part.position());
            progressAt = now();
            if (!part.hasRemaining()) {
              go();
            } else if (chunk.seal().isPresent()) {
              failed(endedEarly(chunk), this::go, result);
            } else if (how != modeToFindEnd(chunk)) {
              readOpenChunk(chunk, modeToFindEnd(chunk));
            } else {
              result.complete(total() > 0 ? total() : -1);
            }
          },
          this::go,
          result);
    }

    /** Returns a view of as much of the target as the chunk can fill. */
    private ByteBuffer partIn(ChunkLayout chunk, long at) {
      ByteBuffer part = target.duplicate();
      if (chunk.seal().isPresent()) {
        long left = chunk.fileOffset() + chunk.seal().get().lengthBytes() - at;
        part.limit((int) Math.min(part.limit(), part.position() + left));
      }
      return part;
    }

    /**
     * Handles the end of the known layout. If the layout predates this read, later records may have
     * been acknowledged since, so it is fetched again (protocol, section 7).
     */
    private void endsAsOf(long askedAt) {
      endsAsOf(askedAt, () -> result.complete(total() > 0 ? total() : -1), this::go);
    }

    private void endsAsOf(long askedAt, Runnable ended, Runnable again) {
      if (askedAt >= startedAt) {
        ended.run();
      } else {
        source.cache().forget(file);
        notBefore = startedAt;
        again.run();
      }
    }

    private void readChunk(ChunkLayout chunk, long askedAt, long at) {
      ByteBuffer part = partIn(chunk, at);
      Futures.onDone(
          source
              .reads()
              .read(
                  chunk.withoutPlaceholder(),
                  at - chunk.fileOffset(),
                  part,
                  mode,
                  cancellation,
                  preferred),
          end -> {
            target.position(part.position());
            if (chunk.seal().isPresent() && part.hasRemaining()) {
              failed(endedEarly(chunk), this::go, result);
            } else {
              partRead(chunk, askedAt, end);
            }
          },
          failure -> {
            if (part.position() > target.position()) {
              progressAt = now();
            }
            target.position(part.position());
            failed(failure, this::go, result);
          });
    }

    private void partRead(ChunkLayout chunk, long askedAt, ReadEnd end) {
      failures = 0;
      progressAt = now();
      if (chunk.seal().isPresent() || !target.hasRemaining()) {
        go();
      } else if (end.sealed()) {
        // The layout lacks the seal. If it was requested after this read began, the chunk had no
        // successor then (its length is logged first), so the file ended with this chunk at some
        // instant during the read.
        endsAsOf(askedAt);
      } else if (mode == ReadMode.DEFAULT && askedAt < startedAt) {
        confirmEnd(askedAt);
      } else {
        result.complete(total() > 0 ? total() : -1);
      }
    }

    /**
     * An open chunk has ended, but it may have been sealed early since the layout was requested,
     * without its old primary knowing. Asks all its members, or else the master.
     */
    private void confirmEnd(long askedAt) {
      notBefore = startedAt;
      source
          .reads()
          .openChunks()
          .find(file, from + total())
          .ifPresentOrElse(
              open -> readOpenChunk(open, modeToFindEnd(open)), () -> endsAsOf(askedAt));
    }

    /** Finds the end of the last chunk, or of an earlier one that reaches the limit. */
    void length(long limit, CompletableFuture<Long> answer) {
      Runnable again = () -> length(limit, answer);
      LocationCache.Found found = source.cache().find(file, limit - 1, notBefore);
      ChunkLayout chunk = found.chunk().orElse(null);
      if (found.isEnd()) {
        answer.complete(found.sealedEnd());
      } else if (chunk == null) {
        openChunk(limit - 1)
            .ifPresentOrElse(
                open ->
                    confirm(
                        attempt ->
                            source
                                .reads()
                                .read(
                                    open.withoutPlaceholder(),
                                    0,
                                    target,
                                    modeToFindEnd(open),
                                    attempt),
                        reply -> answer.complete(endOf(open, reply)),
                        again,
                        answer),
                () -> fetch(found.missingPage(), again, answer));
      } else if (chunk.seal().isPresent()) {
        answer.complete(WritableChunks.end(chunk));
      } else {
        Futures.onDone(
            source.reads().read(chunk, 0, target, mode, cancellation),
            reply -> answer.complete(endOf(chunk, reply)),
            failure -> failed(failure, again, answer));
      }
    }

    private static long endOf(ChunkLayout chunk, ReadEnd reply) {
      return chunk.fileOffset()
          + chunk.seal().map(ChunkSeal::lengthBytes).orElse(reply.committedLength());
    }

    void findData(long at, CompletableFuture<Optional<DataRange>> answer) {
      LocationCache.Found found = source.cache().find(file, at, notBefore);
      ChunkLayout chunk = found.chunk().orElse(null);
      if (chunk == null && !found.isEnd()) {
        Runnable again = () -> findData(at, answer);
        openChunk(at)
            .ifPresentOrElse(
                open ->
                    confirm(
                        attempt ->
                            source
                                .reads()
                                .findData(
                                    open, at - open.fileOffset(), modeToFindEnd(open), attempt),
                        reply -> searched(open, now(), at, reply, answer),
                        again,
                        answer),
                () -> fetch(found.missingPage(), again, answer));
      } else if (chunk == null) {
        noDataAsOf(found.askedAt(), at, answer);
      } else if (chunk.isHole()) {
        findData(WritableChunks.end(chunk), answer);
      } else {
        Futures.onDone(
            source.reads().findData(chunk, at - chunk.fileOffset(), mode, cancellation),
            end -> searched(chunk, found.askedAt(), at, end, answer),
            failure -> failed(failure, () -> findData(at, answer), answer));
      }
    }

    private void searched(
        ChunkLayout chunk,
        long askedAt,
        long at,
        ReadEnd reply,
        CompletableFuture<Optional<DataRange>> answer) {
      long base = chunk.fileOffset();
      long limit = endOf(chunk, reply);
      long first = Math.min(limit, reply.data().map(run -> base + run.start()).orElse(at));
      long end = Math.min(limit, reply.data().map(run -> base + run.end()).orElse(limit));
      if (first < end) {
        answer.complete(Optional.of(new DataRange(first, end)));
      } else if (first > at) {
        progressAt = now();
        findData(first, answer);
      } else if (chunk.seal().isEmpty()) {
        noDataAsOf(askedAt, at, answer);
      } else {
        failed(endedEarly(chunk), () -> findData(at, answer), answer);
      }
    }

    /** As {@link #endsAsOf}. */
    private void noDataAsOf(long askedAt, long at, CompletableFuture<Optional<DataRange>> answer) {
      endsAsOf(askedAt, () -> answer.complete(Optional.empty()), () -> findData(at, answer));
    }

    private static LeaseFsException endedEarly(ChunkLayout chunk) {
      return new LeaseFsException(
          ErrorCode.STALE_VERSION, "chunk " + chunk.handle() + " ended early");
    }

    private void fetch(int page, Runnable then, CompletableFuture<?> answer) {
      long askedAt = now();
      MetadataCache metadata = source.metadata();
      FileLayout leased = metadata != null && page == 0 ? metadata.cachedLayout(path, file) : null;
      if (leased != null) {
        source.cache().put(leased, 0, askedAt);
        then.run();
        return;
      }
      Futures.onDone(
          FileErrors.withPath(
              path,
              source
                  .router()
                  .ask(
                      "layout of " + path,
                      master -> master.layout(file, page, LocationCache.PAGE))),
          (FileLayout layout) -> {
            source.cache().put(layout, page, askedAt);
            source.reads().openChunks().remember(layout, page, askedAt);
            if (failures > 0
                && now() - startedAt < FailureDetector.MAX_WAIT_NANOS
                && layout.chunks().stream().anyMatch(ChunkLayout::recovering)) {
              progressAt = now();
            }
            then.run();
          },
          answer::completeExceptionally);
    }

    /** Retries with a new layout after a pause, unless the failure is final or time has run out. */
    private void failed(LeaseFsException failure, Runnable then, CompletableFuture<?> answer) {
      failures++;
      triesOpenChunks = false;
      preferred = null;
      if (source.metadata() != null) {
        source.metadata().forget(path);
      }
      boolean isFinal =
          switch (failure.code().reaction()) {
            case TELL -> failure.code() != ErrorCode.NOT_FOUND;
            case OTHER_REPLICA -> failures > 2;
            case RETRY, REFRESH, BACK_OFF, TELL_TEMPORARY -> false;
          };
      long pause = source.policy().pauseNanos(failures, source.edges().random().nextLong());
      boolean late = now() + pause > progressAt + source.timeoutNanos();
      if (isFinal || late) {
        String what = path + ": " + failure.getMessage();
        if (failure.getCause() instanceof LeaseFsException why && why.code() == ErrorCode.CORRUPT) {
          // Every replica answered: some are corrupt, and the others cannot serve the read alone.
          answer.completeExceptionally(why.saying(path + ": " + why.getMessage()));
          return;
        }
        answer.completeExceptionally(
            failure.code() == ErrorCode.NOT_FOUND
                // The file exists, but one server lacks its replica and no other answers.
                ? new LeaseFsException(ErrorCode.TIMED_OUT, what, null, failure)
                : failure.saying(what));
        return;
      }
      source.cache().forget(file);
      notBefore = now();
      source.edges().scheduler().after(pause, then);
    }
  }
}
