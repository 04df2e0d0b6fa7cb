package io.leasefs.client.write.overwrite;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.client.edge.ClientEdges;
import io.leasefs.client.edge.Futures;
import io.leasefs.client.meta.ClientSession;
import io.leasefs.client.meta.FileErrors;
import io.leasefs.client.meta.MasterRouter;
import io.leasefs.client.meta.QueueTime;
import io.leasefs.client.retry.ProgressDeadline;
import io.leasefs.client.retry.RetryPolicy;
import io.leasefs.client.write.frame.FileSync;
import io.leasefs.client.write.frame.Reopening;
import io.leasefs.client.write.frame.WritableChunks;
import io.leasefs.common.api.Frame;
import io.leasefs.common.api.FrameAnswer;
import io.leasefs.common.api.HoleChange;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.api.MasterApi.OpenFile;
import io.leasefs.common.api.MutationKind;
import io.leasefs.common.checksum.Checksums;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.AppendResult;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.ChunkPosition;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FileLayout;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.RequestId;
import io.leasefs.common.model.ServerAddress;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Writes at offsets in one file, truncates it and makes holes (protocol, section 8). While it is
 * open, an editor has a client id and a session to itself, so its sequence numbers and fencing
 * token are independent of the process's other writers.
 *
 * <p>Writes that do not overlap may run concurrently, and take effect in any order. Every other
 * call needs the editor to itself. Any thread may call; nothing blocks.
 *
 * <p>An unanswered write whose chunk has been removed normally counts as applied just before the
 * removal. If that chunk was the last of a sparse file, the outcome is unknown instead, because the
 * write may have extended the chunk beyond the end of the hole that replaced it.
 */
public final class AsyncEditor {
  private static final RetryPolicy PAUSES = new RetryPolicy(2_000_000, 250_000_000, 0);

  /** A lookup may reopen a chunk or fill a hole, and too many of those at once would time out. */
  private static final int MAX_LOOKUPS = 8;

  /** Far more than the master keeps open in one file. It has sealed, and so fsynced, the others. */
  private static final int MAX_UNSYNCED_CHUNKS = 16_384;

  /**
   * One atomic write.
   *
   * @param place its position in the chunk's order; empty if a concurrent truncate removed the
   *     chunk
   */
  public record Part(int bytes, Optional<AppendResult> place) {}

  private record Attempted(Frame frame, WriteAttempt.Outcome outcome) {}

  private final ClientEdges edges;
  private final MasterRouter router;
  private final ClientSession session;
  private final AttemptWindow attempts;
  private final FileId file;
  private final boolean openedById;
  private final long token;
  private final long timeoutNanos;
  private final WritableChunks cache = new WritableChunks();
  private volatile boolean skipTrash;

  /** The chunks written since the last sync, by index. Of too many, the inner ones are left out. */
  private final ConcurrentSkipListMap<Integer, ChunkLayout> unsynced =
      new ConcurrentSkipListMap<>();

  /** The newest acknowledged write to each of those chunks, oldest first. Guarded by this. */
  private final Map<ChunkHandle, ChunkPosition> newest = new LinkedHashMap<>();

  /** The running lookups that other writes may wait for, by offset divided by the chunk size. */
  private final Map<Long, CompletableFuture<Void>> lookups = new ConcurrentHashMap<>();

  private final AtomicLong knownLength;
  private volatile OpenFile opening;
  private volatile boolean madeHole;
  private volatile LongSupplier tenure = () -> 0;
  private volatile Supplier<CompletableFuture<Void>> resumeCheck = CompletableFuture::allOf;
  private volatile CompletableFuture<Void> reopening = CompletableFuture.allOf();
  private volatile CompletableFuture<?> lastChange = CompletableFuture.completedFuture(true);

  private AsyncEditor(
      ClientEdges edges,
      MasterRouter router,
      FilePath path,
      OpenFile opening,
      long token,
      long timeoutNanos) {
    this.edges = edges;
    this.router = router;
    this.session = new ClientSession(edges, router);
    this.attempts = new AttemptWindow(edges);
    this.knownLength = new AtomicLong(opening.status().lengthBytes());
    this.file = opening.status().id();
    this.openedById = path.equals(FilePath.ofId(file));
    this.opening = opening;
    this.token = token;
    this.timeoutNanos = timeoutNanos;
    session.seen(opening.session());
  }

  /**
   * Opens an existing file.
   *
   * @param router has a client id that nothing else uses; it is released when the editor closes or
   *     the open is refused
   * @param token the fencing token; 0 for none
   */
  public static CompletableFuture<AsyncEditor> open(
      ClientEdges edges, MasterRouter router, FilePath path, long token, long timeoutNanos) {
    return router
        .change("open " + path, (master, id) -> master.openForWrite(id, path, token))
        .whenComplete((opening, failure) -> {
          if (failure != null
              && Futures.failureOf(failure).code().reaction() == ErrorCode.Reaction.TELL) {
            router.release();
          }
        })
        .thenApply(opening -> new AsyncEditor(edges, router, path, opening, token, timeoutNanos));
  }

  public FileId file() {
    return file;
  }

  /** Returns the path by which the file was opened. */
  public FilePath path() {
    return opening.status().path();
  }

  /** Lets cached layouts last longer within the tenures that {@link WritableChunks} describes. */
  public void useTenures(LongSupplier current) {
    tenure = current;
  }

  /**
   * Sets what must succeed before writes continue in a new session. It runs after the file has been
   * opened again, so that whatever ends later also ends that session.
   */
  public void resumeOnlyAfter(Supplier<CompletableFuture<Void>> check) {
    resumeCheck = check;
  }

  /** Sets whether a truncation to zero discards the content, instead of keeping it in the trash. */
  public void setSkipTrash(boolean skip) {
    skipTrash = skip;
  }

  /** The file's status when it was opened. */
  public FileStatus openedStatus() {
    return opening.status();
  }

  /** Returns a length that the file has had. It may have grown or been truncated since. */
  public long knownLength() {
    return knownLength.get();
  }

  /**
   * Writes as much of the data as one atomic write can hold: up to 1 MiB, within one chunk. The
   * data must not be empty and must never change afterwards. Fails with INVALID_ARGUMENT if the
   * offset is past the end. Only after OUTCOME_UNKNOWN or FENCED may a failed write be in the file.
   */
  public CompletableFuture<Part> write(long offset, ByteBuffer data) {
    Write write = new Write(offset, data, offset);
    lastChange = write.result;
    write.start();
    return write.result;
  }

  /** Has the replicas fsync everything that this editor has written. */
  public CompletableFuture<Void> sync() {
    if (unsynced.isEmpty() || opening.status().durability() == Durability.SYNCED) {
      return CompletableFuture.completedFuture(null);
    }
    FileSync sync = new FileSync(edges, router, timeoutNanos, opening::status, this::probe);
    return sync.sync(List.copyOf(unsynced.values()), newestWrites())
        .whenComplete((done, failure) -> {
          // A loss is reported once, as by fsync on Linux.
          if (failure == null || Futures.failureOf(failure).reason() == ErrorReason.WRITES_LOST) {
            forgetNewestWrites();
          }
        })
        .thenRun(unsynced::clear);
  }

  /** Syncs if the file's durability asks for that at a close. */
  public CompletableFuture<Void> finish() {
    return opening.status().durability() == Durability.ON_CLOSE && !newestWrites().isEmpty()
        ? sync()
        : CompletableFuture.allOf();
  }

  private synchronized Map<ChunkHandle, ChunkPosition> newestWrites() {
    return Map.copyOf(newest);
  }

  private synchronized void forgetNewestWrites() {
    newest.clear();
  }

  private synchronized ChunkPosition newestWrite(ChunkHandle chunk) {
    return newest.getOrDefault(chunk, ChunkPosition.NONE);
  }

  private synchronized void noteAcknowledged(ChunkHandle chunk, FrameAnswer.Applied at) {
    ChunkPosition position = newestWrite(chunk).max(new ChunkPosition(at.version(), at.serial()));
    newest.remove(chunk);
    newest.put(chunk, position);
    if (newest.size() > MAX_UNSYNCED_CHUNKS) {
      newest.remove(newest.keySet().iterator().next());
    }
  }

  /** The last chunk stays open while it is idle, so only a mutation exposes a failed member. */
  private CompletableFuture<?> probe() {
    ChunkLayout chunk = unsynced.lastEntry().getValue();
    return attempt(
        chunk,
        slot -> WriteAttempt.abortFrame(file, chunk, token, opening.session(), slot),
        new ProgressDeadline(timeoutNanos, now()),
        () -> {});
  }

  private CompletableFuture<Attempted> attempt(
      ChunkLayout chunk,
      Function<AttemptWindow.Slot, Frame> frames,
      ProgressDeadline deadline,
      Runnable whileQueued) {
    ServerAddress primary = chunk.primary().orElseThrow().address();
    return attempts
        .reserve(chunk.handle())
        .thenApply(frames)
        .thenCompose(frame ->
            new WriteAttempt(edges, router, attempts, frame, deadline, cache::clear, whileQueued)
                .start(primary)
                .thenApply(outcome -> new Attempted(frame, outcome)));
  }

  private synchronized void noteWritten(ChunkLayout chunk) {
    if (unsynced.put(chunk.index(), chunk) == null && unsynced.size() > FileSync.PAGE + 1) {
      unsynced.remove(unsynced.higherKey(unsynced.firstKey()));
    }
  }

  /** Shortens the file atomically. Fails with INVALID_ARGUMENT if it is shorter than the length. */
  public CompletableFuture<Void> truncate(long length) {
    knownLength.accumulateAndGet(length, Math::min);
    return change("truncate ", (master, id) -> master.truncate(id, file, length, skipTrash));
  }

  /**
   * Like {@link #truncate}. If only bytes from after the last seal are cut off, the primary does
   * that, and the chunk stays open.
   */
  public CompletableFuture<Void> shorten(long length) {
    ChunkLayout chunk = cache.tailToCut(length).orElse(null);
    if (chunk == null) {
      return truncate(length);
    }
    knownLength.accumulateAndGet(length, Math::min);
    noteWritten(chunk);
    CompletableFuture<Void> cut =
        attempt(
                chunk,
                frames(chunk, MutationKind.TRUNCATE, length, ByteBuffer.allocate(0)),
                new ProgressDeadline(timeoutNanos, now()),
                () -> {})
            .thenCompose(done -> {
              if (done.outcome().isNotApplied()) {
                return truncate(length);
              }
              if (done.outcome() instanceof WriteAttempt.ChunkRemoved) {
                throw removed(chunk);
              }
              return sync()
                  .exceptionally(failure -> {
                    throw unknownUnlessFinal(Futures.failureOf(failure));
                  });
            });
    lastChange = cut;
    return cut;
  }

  private Function<AttemptWindow.Slot, Frame> frames(
      ChunkLayout chunk, MutationKind kind, long fileOffset, ByteBuffer payload) {
    Checksums checksums = Checksums.of(payload, Frame.PIECE);
    return slot ->
        new Frame(
            file,
            chunk.handle(),
            chunk.configuration().version(),
            token,
            opening.session(),
            slot.sequence(),
            slot.floor(),
            0,
            kind,
            fileOffset - chunk.fileOffset(),
            false,
            checksums,
            payload,
            Optional.empty(),
            opening.status().durability() == Durability.ON_CLOSE
                ? Durability.ON_CLOSE
                : Durability.REPLICATED,
            newestWrite(chunk.handle()));
  }

  private static LeaseFsException removed(ChunkLayout chunk) {
    return WriteAttempt.unknown("a truncate or a hole has removed chunk " + chunk.handle());
  }

  /**
   * Atomically makes the file at least this long. A short gap is added to the last chunk, so that
   * many of them do not split the file.
   *
   * @param recentLength a length that the file has had
   */
  public CompletableFuture<Void> extend(long recentLength, long length) {
    long gap = length - recentLength;
    HoleChange hole = new HoleChange.Extend(length);
    CompletableFuture<Void> extended =
        recentLength == 0 || gap <= 0 || gap >= Frame.MAX_PAYLOAD
            ? makeHole(hole)
            : pad(recentLength, length)
                .thenCompose(padded -> padded ? markSparse(gap) : makeHole(hole));
    lastChange = extended;
    return extended.thenRun(() -> knownLength.accumulateAndGet(length, Math::max));
  }

  /** Completes with false if the last chunk cannot grow that far. */
  private CompletableFuture<Boolean> pad(long recentLength, long length) {
    Write write = new Write(recentLength, ByteBuffer.allocate(0), length);
    write.start();
    return write
        .result
        .thenApply(part -> true)
        .exceptionally(thrown -> {
          LeaseFsException failure = Futures.failureOf(thrown);
          if (failure.code() != ErrorCode.INVALID_ARGUMENT
              && failure.code() != ErrorCode.NO_SPACE) {
            throw failure;
          }
          return false;
        });
  }

  /** Without the mark, only the estimate of the file's space is too high. */
  private CompletableFuture<Void> markSparse(long gap) {
    return gap < Frame.PIECE || isSparse()
        ? CompletableFuture.allOf()
        : makeHole(HoleChange.MARK).exceptionally(failure -> null);
  }

  /** Whether the file is known to be marked as sparse. */
  public boolean isSparse() {
    return madeHole || opening.status().isSparse();
  }

  public CompletableFuture<Void> makeHole(HoleChange hole) {
    return change("make a hole in ", (master, id) -> master.makeHole(id, file, hole))
        .thenRun(() -> madeHole = true);
  }

  private CompletableFuture<Void> change(
      String operation, BiFunction<MasterApi, RequestId, CompletableFuture<Void>> change) {
    cache.clear();
    CompletableFuture<Void> changed = request(operation, change);
    lastChange = changed;
    return FileErrors.withPath(path(), changed);
  }

  private CompletableFuture<Void> request(
      String operation, BiFunction<MasterApi, RequestId, CompletableFuture<Void>> change) {
    AtomicInteger inDoubt = new AtomicInteger();
    return router
        .change(
            operation + path(),
            (master, id) -> {
              inDoubt.incrementAndGet();
              return change
                  .apply(master, id)
                  .whenComplete((done, failure) -> {
                    if (failure != null && isRefusal(Futures.failureOf(failure))) {
                      inDoubt.decrementAndGet();
                    }
                  });
            })
        .exceptionallyCompose(thrown -> {
          LeaseFsException failure = Futures.failureOf(thrown);
          if (failure.code() == ErrorCode.UNKNOWN_SESSION && inDoubt.get() == 0) {
            return reopen().thenCompose(done -> request(operation, change));
          }
          throw isRefusal(failure) && inDoubt.get() == 0 ? failure : unknownUnlessFinal(failure);
        });
  }

  /** Whether this attempt of a change has certainly had no effect. */
  private static boolean isRefusal(LeaseFsException failure) {
    return failure.code() == ErrorCode.UNKNOWN_SESSION || failure.code() == ErrorCode.NO_SPACE;
  }

  private static LeaseFsException unknownUnlessFinal(LeaseFsException failure) {
    return failure.code().reaction() == ErrorCode.Reaction.TELL
        ? failure
        : new LeaseFsException(
            ErrorCode.OUTCOME_UNKNOWN,
            String.valueOf(failure.getMessage()),
            "the change may have been applied; check the file",
            failure);
  }

  /** Replaces an opening whose session has expired, unless another write is doing so or has. */
  private CompletableFuture<Void> replace(OpenFile expired) {
    CompletableFuture<Void> mine = new CompletableFuture<>();
    synchronized (this) {
      if (!reopening.isDone()) {
        return reopening;
      }
      reopening = mine;
    }
    Futures.pass(opening.equals(expired) ? reopen() : CompletableFuture.allOf(), mine);
    return mine;
  }

  /** Opens the file again after the session has expired. */
  private CompletableFuture<Void> reopen() {
    return currentPath()
        .thenCompose(current -> Reopening.request(router, new QueueTime(), current, token, file))
        .thenCompose(again ->
            Reopening.refusal(opening, again)
                .map(CompletableFuture::<Void>failedFuture)
                .orElseGet(resumeCheck)
                .whenComplete((allowed, refusal) -> {
                  if (refusal != null) {
                    Futures.ignore(endSession(again, Optional.empty()));
                    return;
                  }
                  opening = again;
                  cache.clear();
                  session.seen(again.session());
                }));
  }

  /** Only a path by id reaches a file that has been removed while it is open. */
  private CompletableFuture<FilePath> currentPath() {
    return openedById
        ? CompletableFuture.completedFuture(FilePath.ofId(file))
        : router
            .ask("layout of " + path(), master -> master.layout(file, 0, 0))
            .thenApply(layout -> layout.status().path());
  }

  /** Closes the file. The last writer waits until the master knows the final length. */
  public CompletableFuture<Void> close() {
    return close(Optional.empty());
  }

  /** Like {@link #close()}, and reports when the application last wrote. */
  public CompletableFuture<Void> close(Optional<Long> writtenMillis) {
    session.stop();
    boolean interrupted = !lastChange.isDone();
    long startNanos = now();
    CompletableFuture<Void> closed =
        endSession(opening, writtenMillis)
            // The file is closed, so a failed lookup must not fail the call.
            .thenCompose(status -> awaitSealed(status, startNanos).exceptionally(gone -> null));
    return FileErrors.withPath(path(), closed)
        .whenComplete((done, failure) -> {
          // An interrupted change may have opened the file again since the session ended.
          if (failure == null && !interrupted) {
            router.release();
          } else {
            router.close();
          }
          attempts.close();
        });
  }

  private CompletableFuture<FileStatus> endSession(OpenFile open, Optional<Long> writtenMillis) {
    FileId opened = open.status().id();
    return router.change(
        "close " + path(),
        (master, id) ->
            writtenMillis.isPresent()
                ? master.closeWritten(
                    id, opened, open.openNumber(), Optional.empty(), writtenMillis.get(), true)
                : master.close(
                    id, opened, open.openNumber(), Optional.empty(), Optional.empty(), true));
  }

  /** Pauses stay below a quarter of the time waited, so that the close ends soon after the seal. */
  private CompletableFuture<Void> awaitSealed(FileStatus status, long startNanos) {
    long waited = now() - startNanos;
    if (status.openWriters() > 0 || status.chunkCount() == 0 || waited >= timeoutNanos) {
      return CompletableFuture.completedFuture(null);
    }
    return router
        .ask("layout of " + path(), master -> master.layout(file, status.chunkCount() - 1, 1))
        .thenCompose(layout ->
            layout.chunks().stream().allMatch(last -> last.withoutPlaceholder().seal().isPresent())
                ? CompletableFuture.completedFuture(null)
                : edges
                    .pause(
                        Math.min(
                            PAUSES.maxPauseNanos(), Math.max(PAUSES.firstPauseNanos(), waited / 4)))
                    .thenCompose(done -> awaitSealed(layout.status(), startNanos)));
  }

  private long now() {
    return edges.clock().nanos();
  }

  /**
   * One write through all its attempts. The next starts only once the last is known not to apply.
   */
  private final class Write {
    private final long offset;
    private final ByteBuffer data;

    /** Differs from the offset for a {@linkplain Frame#pads padding}, which ends there. */
    private final long frameOffset;

    private final ProgressDeadline deadline = new ProgressDeadline(timeoutNanos, now());
    private final CompletableFuture<Part> result = new CompletableFuture<>();
    private OpenFile locatedWith = opening;
    private int rounds;

    Write(long offset, ByteBuffer data, long frameOffset) {
      this.frameOffset = frameOffset;
      this.offset = offset;
      this.data = data;
    }

    void start() {
      sendIfCached(this::shareLookup);
    }

    private void sendIfCached(Runnable otherwise) {
      cache
          .find(offset, now(), tenure.getAsLong())
          .filter(this::fits)
          .ifPresentOrElse(chunk -> send(chunk, true), otherwise);
    }

    private boolean fits(@Nullable ChunkLayout chunk) {
      return data.hasRemaining()
          || (chunk != null && chunk.seal().isEmpty() && frameOffset <= WritableChunks.end(chunk));
    }

    /** Concurrent writes that probably fall into one chunk ask the master only once. */
    private void shareLookup() {
      long key = offset / opening.status().chunkBytes();
      CompletableFuture<?>[] others = lookups.values().toArray(CompletableFuture<?>[]::new);
      if (others.length >= MAX_LOOKUPS
          && !lookups.containsKey(key)
          && now() < deadline.expiresAt()) {
        Futures.onDone(CompletableFuture.anyOf(others), done -> start(), this::masterFailed);
        return;
      }
      CompletableFuture<Void> mine = new CompletableFuture<>();
      CompletableFuture<Void> running = lookups.putIfAbsent(key, mine);
      if (running == null) {
        Futures.pass(locate().whenComplete((done, failure) -> lookups.remove(key)), mine);
      } else {
        Futures.onDone(running, done -> sendIfCached(this::locateAlone), this::masterFailed);
      }
    }

    private void locateAlone() {
      Futures.ignore(locate());
    }

    /** Completes when the master's answer has been handled. */
    private CompletableFuture<Void> locate() {
      long requestedAt = now();
      long requestedIn = tenure.getAsLong();
      locatedWith = opening;
      CompletableFuture<Void> handled =
          askMaster().thenAccept(layout -> located(layout, requestedAt, requestedIn));
      Futures.onDone(handled, done -> {}, this::masterFailed);
      return handled;
    }

    private CompletableFuture<FileLayout> askMaster() {
      return router.ask("write", master -> master.locateWrite(file, opening.openNumber(), offset));
    }

    private void located(FileLayout layout, long requestedAt, long requestedIn) {
      if (layout.chunks().stream().anyMatch(ChunkLayout::recovering)) {
        deadline.recovering(now());
      } else if (now() - requestedAt >= timeoutNanos) {
        // A request outlasts the timeout only while the master reports progress.
        deadline.queued(now());
      }
      ChunkLayout chunk = layout.chunks().isEmpty() ? null : layout.chunks().get(0);
      long end = chunk == null ? 0 : WritableChunks.end(chunk);
      knownLength.accumulateAndGet(layout.status().lengthBytes(), Math::max);
      if (offset > end || !fits(chunk)) {
        failPastEnd();
      } else if (chunk == null
          || (offset == end && chunk.withoutPlaceholder().seal().isPresent())) {
        int last = layout.status().chunkCount() - 1;
        int needed = Math.min(data.remaining(), Frame.MAX_PAYLOAD);
        Futures.onDone(
            router.change(
                "add a chunk",
                (master, id) ->
                    master.addChunk(id, file, last, Optional.empty(), needed, edges.locality())),
            added -> retry("the new chunk"),
            this::masterFailed);
      } else if (offset < end && chunk.primary().isPresent() && !chunk.recovering()) {
        cache.add(chunk, requestedAt, requestedIn);
        if (chunk.seal().isEmpty()) {
          cache.setTail(layout);
        }
        send(chunk, false);
      } else {
        retry("chunk " + chunk.handle() + " to have a primary and enough replicas");
      }
    }

    private void send(ChunkLayout chunk, boolean cached) {
      long room = WritableChunks.end(chunk) - offset;
      int bytes = (int) Math.min(room, Math.min(data.remaining(), Frame.MAX_PAYLOAD));
      ByteBuffer payload = data.slice(data.position(), bytes);
      noteWritten(chunk);
      Futures.onDone(
          attempt(
              chunk,
              frames(chunk, MutationKind.WRITE, frameOffset, payload),
              deadline,
              this::keepOpen),
          done -> finished(chunk, done.frame(), cached, done.outcome()),
          this::fail);
    }

    /** The master seals a reopened chunk that no writer has located for a few seconds. */
    private void keepOpen() {
      Futures.ignore(askMaster());
    }

    private void finished(
        ChunkLayout chunk, Frame frame, boolean cached, WriteAttempt.Outcome outcome) {
      int bytes = frame.payload().remaining();
      if (outcome instanceof WriteAttempt.Applied applied) {
        FrameAnswer.Applied at = applied.answer();
        noteAcknowledged(frame.chunk(), at);
        knownLength.accumulateAndGet(offset + bytes, Math::max);
        result.complete(
            new Part(
                bytes,
                Optional.of(
                    new AppendResult(
                        offset,
                        frame.chunk(),
                        at.offset(),
                        at.version(),
                        at.serial(),
                        frame.sequence()))));
      } else if (cached && outcome.isNotApplied()) {
        // The refusal may be due to the stale layout, so only a current one can fail the write.
        locateAlone();
      } else if (outcome instanceof WriteAttempt.NotApplied notApplied) {
        ErrorCode refusal = notApplied.refusal().orElse(null);
        if (refusal == ErrorCode.INVALID_ARGUMENT) {
          failPastEnd();
        } else if (refusal == ErrorCode.NO_SPACE) {
          // The master makes room, or else refuses the next lookup.
          retry("room on the disks of chunk " + frame.chunk());
        } else {
          retry("the primary of chunk " + frame.chunk());
        }
      } else if (outcome instanceof WriteAttempt.ChunkRemoved removed) {
        chunkRemoved(chunk, bytes, !cached || removed.seenAfterSend());
      }
    }

    /**
     * Unless the file is deleted or fenced by now, a write counts as applied just before the
     * truncate that removed its chunk. That is wrong if the truncate preceded the write, which a
     * cached layout does not rule out. A retry is wrong too, because the write may have been read.
     */
    private void chunkRemoved(ChunkLayout chunk, int bytes, boolean existedAtStart) {
      Futures.onDone(
          askMaster(),
          layout -> {
            // A hole in place of the last chunk does not undo a write beyond its end.
            if (existedAtStart && (chunk.seal().isPresent() || !layout.status().isSparse())) {
              result.complete(new Part(bytes, Optional.empty()));
            } else {
              fail(removed(chunk));
            }
          },
          failure -> fail(unknownUnlessFinal(failure)));
    }

    private void masterFailed(LeaseFsException failure) {
      cache.clear();
      switch (failure.code()) {
        case UNKNOWN_SESSION ->
            Futures.onDone(replace(locatedWith), done -> retry("a new session"), this::fail);
        case BUSY, STALE_VERSION -> retry("the master: " + failure.getMessage());
        default -> fail(failure);
      }
    }

    private void retry(String awaited) {
      if (now() >= deadline.expiresAt()) {
        fail(
            new LeaseFsException(
                ErrorCode.TIMED_OUT, "waited " + timeoutNanos / 1_000_000 + " ms for " + awaited));
      } else {
        long nanos = PAUSES.pauseNanos(++rounds, edges.random().nextLong());
        Futures.onDone(edges.pause(nanos), done -> locateAlone(), this::fail);
      }
    }

    private void failPastEnd() {
      knownLength.set(0);
      fail(
          invalid(
              "offset " + offset + " is past the end of the file",
              "extend the file first, or write at or before the end"));
    }

    private void fail(LeaseFsException failure) {
      result.completeExceptionally(FileErrors.about(path(), failure));
    }
  }
}
