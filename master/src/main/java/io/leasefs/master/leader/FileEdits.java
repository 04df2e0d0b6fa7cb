package io.leasefs.master.leader;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.ImmutableList;
import com.google.common.collect.Iterators;
import com.google.common.collect.Multiset;
import io.leasefs.common.api.HoleChange;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.log.Operation.ReconfigurationReason;
import io.leasefs.master.reconfig.ChunkCloser;
import io.leasefs.master.reconfig.ChunkWaiters;
import io.leasefs.master.reconfig.FenceTable;
import io.leasefs.master.reconfig.ReconfigurationDriver;
import io.leasefs.master.reconfig.ReconfigurationKind;
import io.leasefs.master.reconfig.ReconfigurationRequests;
import io.leasefs.master.restore.RestoredChunks;
import io.leasefs.master.snapshot.CopyOnWrite;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.term.Backlog;
import io.leasefs.master.term.ChunkUpdates;
import io.leasefs.master.term.ServerView;
import io.leasefs.master.term.StateReads;
import io.leasefs.master.term.Term;
import io.leasefs.master.term.TermContext;
import io.leasefs.master.term.WritePauses;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Reopens chunks for writes at an offset, seals them for truncation, and returns chunks with a
 * fixed length to the sealed state (protocol, section 8). The log checks every step, so the state
 * kept here affects progress only. Control loop only.
 */
public final class FileEdits {
  /** How long one request waits at the master; the client then asks again. */
  public static final long WAIT_NANOS = 1_000_000_000L;

  private static final int CHUNKS_PER_SCAN = 1_024;

  private final ReopenedChunks reopened = new ReopenedChunks(ReopenedChunks.Limits.DEFAULT);
  private final Multiset<FileId> truncations = HashMultiset.create();
  private final Set<ChunkHandle> watched = new HashSet<>();
  private final Clock clock;
  private final Term term;
  private final StateReads metadata;
  private final WritePauses writePauses;
  private final ChunkCloser closer;
  private final CopyOnWrite copies;
  private final RestoredChunks restored;
  private final ReconfigurationDriver driver;
  private final ReconfigurationRequests requests;
  private final ChunkWaiters waiters;
  private final FenceTable fences;
  private final ServerView servers;
  private final Backlog<ChunkHandle> toSettle;

  /** The rest of a round over all chunks with a fixed length. */
  private Iterator<ChunkHandle> scan = Collections.emptyIterator();

  public FileEdits(
      TermContext context,
      ChunkUpdates chunkUpdates,
      WritePauses writePauses,
      ChunkCloser closer,
      CopyOnWrite copies,
      RestoredChunks restored,
      ReconfigurationDriver driver,
      ReconfigurationRequests requests,
      ChunkWaiters waiters,
      FenceTable fences) {
    this.fences = fences;
    this.waiters = waiters;
    this.requests = requests;
    this.driver = driver;
    this.restored = restored;
    this.copies = copies;
    this.clock = context.clock();
    this.term = context.term();
    this.metadata = context.metadata();
    this.writePauses = writePauses;
    this.closer = closer;
    this.servers = context.servers();
    this.toSettle = new Backlog<>(clock, context.tasks()::background, this::settle);
    chunkUpdates.listen((chunk, _) -> chunkChanged(chunk));
  }

  /** Keeps the chunks open that an earlier leader has reopened, since their writers may go on. */
  void start() {
    for (ChunkHandle chunk : metadata.read(StateView::fixedChunks)) {
      if (metadata.read(view -> view.isUnsealed(chunk))) {
        reopened.used(chunk, clock.nanos());
      }
    }
  }

  /** Calls back when the chunk at the offset is writable or cannot be, or at the deadline. */
  public void prepareWrite(FileId file, long offset, long deadline, Runnable then) {
    ChunkEntry chunk = metadata.read(view -> view.chunkAt(file, offset)).orElse(null);
    if (chunk == null || !term.serving() || isTruncating(file) || writePauses.delays(file)) {
      then.run();
      return;
    }
    long within = offset - metadata.read(view -> view.fileOffset(file, chunk.index()));
    Runnable again = () -> prepareWrite(file, offset, deadline, then);
    boolean immutable = metadata.isImmutable(chunk);
    if (immutable && within < chunk.loggedLength().orElse(0)) {
      copyAndWait(chunk, deadline, again, then);
    } else if (!immutable && requestWritable(chunk, within)) {
      afterChange(chunk, deadline, again, then);
    } else {
      // After the end of a shared chunk, the client adds a new one.
      then.run();
    }
  }

  /**
   * Starts the next step towards writing at this chunk offset; false if there is none to wait for.
   */
  private boolean requestWritable(ChunkEntry chunk, long offset) {
    long capacity = chunk.spec().capacityBytes();
    long end = chunk.loggedLength().orElse(capacity);
    if (offset > end) {
      return false;
    }
    if (offset == end && !chunk.isSealed()) {
      // The chunk is full, or it must be reopened without a fixed length before it can grow.
      seal(chunk);
      return true;
    }
    reopened.used(chunk.handle(), clock.nanos());
    if (!chunk.isSealed()) {
      requests.needPrimary(chunk.handle());
      return chunk.active().primary().isEmpty() || chunk.pending().isPresent();
    }
    // If a quota keeps the chunk from growing, it is reopened at its length and gets a successor.
    return offset < capacity
        && (offset < end || metadata.read(view -> view.quotaErrorOnReopen(chunk)).isEmpty())
        && reopen(chunk);
  }

  private boolean reopen(ChunkEntry chunk) {
    if (chunk.pending().isPresent()) {
      return true;
    }
    if (metadata.isDeleted(chunk) || !driver.canBeReopened(chunk)) {
      return false;
    }
    requests.want(chunk.handle(), ReconfigurationReason.OVERWRITE, ReconfigurationKind.KEEP_OPEN);
    return true;
  }

  private void seal(ChunkEntry chunk) {
    if (chunk.pending().isEmpty()) {
      closer.sealUnused(chunk, ReconfigurationReason.CLOSE);
    }
  }

  /** Keeps writers from reopening or adding chunks until {@link #endTruncate}. */
  public void beginTruncate(FileId file) {
    truncations.add(file);
  }

  public void endTruncate(FileId file) {
    truncations.remove(file);
  }

  public boolean isTruncating(FileId file) {
    return truncations.contains(file);
  }

  /**
   * Seals the chunks that a truncation affects, and copies the one with the new end if it is
   * shared. A truncation to zero also waits for an earlier one to be trimmed, so that it can keep
   * the content. Calls back when nothing is left to do, when a step fails, or at the deadline.
   */
  public void prepareTruncate(FileId file, long length, long deadline, Runnable then) {
    Runnable again = () -> prepareTruncate(file, length, deadline, then);
    List<ChunkEntry> busy = metadata.read(view -> view.busyAmong(view.chunksFrom(file, length)));
    Optional<ChunkEntry> shared = shortenedChunk(file, length).filter(metadata::isImmutable);
    List<ChunkHandle> fixed = length == 0 ? fixedChunks(file) : List.of();
    ChunkEntry untrimmed = fixed.isEmpty() ? null : metadata.chunk(fixed.getFirst());
    if (!busy.isEmpty() && term.serving()) {
      sealAndWait(busy, deadline, again, then);
    } else if (shared.isPresent()) {
      copyAndWait(shared.get(), deadline, again, then);
    } else if (untrimmed != null && term.serving()) {
      afterChange(untrimmed, deadline, again, then);
    } else {
      then.run();
    }
  }

  /** Throws if the chunk with the new end could not be copied, or cannot be trimmed now. */
  public void checkTruncate(FileId file, long length) {
    ChunkEntry chunk = shortenedChunk(file, length).orElse(null);
    if (chunk == null) {
      return;
    }
    Optional<LeaseFsException> noCopy = copyFailure(chunk);
    if (noCopy.isPresent()) {
      throw noCopy.get();
    }
    // A restored chunk without replicas has nothing to trim.
    if (!driver.canBeReopened(chunk) && !restored.isMissing(chunk)) {
      throw new LeaseFsException(
          ErrorCode.TOO_FEW_SERVERS,
          "too few replicas of the chunk at offset " + length + " are available");
    }
  }

  /** Whether the restore of a backup has left a chunk of the file without replicas. */
  public boolean lacksRestoredChunk(FileId file) {
    return metadata.read(view -> view.restores().isOld(file.value()))
        && metadata.read(view -> view.chunksFrom(file, 0)).stream()
            .map(metadata::chunk)
            .anyMatch(chunk -> chunk != null && restored.isMissing(chunk));
  }

  /** Like {@link #prepareTruncate}, for new holes. */
  public void prepareHoles(FileId file, HoleChange change, long deadline, Runnable then) {
    sealAll(view -> view.chunksInTheWay(file, change), deadline, then);
  }

  /** Seals the chunks that the query finds. Calls back when it finds none, or at the deadline. */
  void sealAll(Function<StateView, List<ChunkEntry>> query, long deadline, Runnable then) {
    List<ChunkEntry> busy = metadata.read(query);
    if (busy.isEmpty() || !term.serving()) {
      then.run();
    } else {
      sealAndWait(busy, deadline, () -> sealAll(query, deadline, then), then);
    }
  }

  private void sealAndWait(
      List<ChunkEntry> busy, long deadline, Runnable changed, Runnable otherwise) {
    busy.forEach(this::seal);
    afterChange(busy.getLast(), deadline, changed, otherwise);
  }

  private void copyAndWait(ChunkEntry shared, long deadline, Runnable copied, Runnable otherwise) {
    copies.copy(shared, deadline, done -> (done ? copied : otherwise).run());
  }

  /**
   * Why the chunk with the byte at this offset is still shared, if its copy has failed or is slow.
   */
  public Optional<LeaseFsException> copyFailureAt(FileId file, long offset) {
    return metadata
        .read(view ->
            view.chunkAt(file, offset)
                .filter(chunk ->
                    offset - view.fileOffset(file, chunk.index()) < chunk.loggedLength().orElse(0)))
        .flatMap(this::copyFailure);
  }

  /** The chunk into which a write at this offset goes, unless that needs a copy or a new chunk. */
  public Optional<ChunkEntry> changedInPlaceAt(FileId file, long offset) {
    return metadata.read(view ->
        view.chunkAt(file, offset)
            .filter(chunk -> !view.references().isImmutable(chunk))
            .filter(chunk ->
                offset - view.fileOffset(file, chunk.index())
                    < chunk.loggedLength().orElse(chunk.spec().capacityBytes())));
  }

  private Optional<LeaseFsException> copyFailure(ChunkEntry chunk) {
    return metadata.isImmutable(chunk) ? copies.failure(chunk) : Optional.empty();
  }

  /** What the writers of a shared chunk are waiting for, if anything. */
  public Optional<String> explainCopy(ChunkHandle chunk) {
    return copies.explain(chunk);
  }

  /** The chunk of which a truncation keeps only a part. */
  private Optional<ChunkEntry> shortenedChunk(FileId file, long length) {
    return metadata.read(view ->
        view.chunkAt(file, length)
            .filter(chunk -> {
              long kept = length - view.fileOffset(file, chunk.index());
              return !chunk.isHole() && kept > 0 && kept < chunk.loggedLength().orElse(0);
            }));
  }

  /**
   * Makes the file's open fixed-length chunks reject smaller tokens; false if that takes too long.
   */
  public CompletableFuture<Boolean> fence(FileId file, long token) {
    CompletableFuture<Boolean> all = CompletableFuture.completedFuture(true);
    for (ChunkHandle chunk : token == 0 ? List.<ChunkHandle>of() : fixedChunks(file)) {
      CompletableFuture<Boolean> fenced = new CompletableFuture<>();
      requests.fence(chunk, token);
      waiters.await(
          chunk,
          now -> fences.isFenced(now, token),
          clock.nanos() + 3 * WAIT_NANOS,
          fenced::complete);
      all = all.thenCombine(fenced, Boolean::logicalAnd);
    }
    return all;
  }

  /** Trims or seals the chunks that a truncation or a writer has left with a fixed length. */
  void settleFixedChunks(FileId file) {
    toSettle.addAll(fixedChunks(file));
  }

  /** Called once a second. Also finishes the edits of an earlier leader or a failed client. */
  public void tick() {
    toSettle.addAll(reopened.expire(clock.nanos(), metadata::chunk, this::isHealthy));
    if (!scan.hasNext()) {
      scan = metadata.read(StateView::fixedChunks).iterator();
    }
    toSettle.addAll(ImmutableList.copyOf(Iterators.limit(scan, CHUNKS_PER_SCAN)));
    copies.tick();
  }

  private boolean isHealthy(ServerId server) {
    return servers.status(server).mayHoldLease();
  }

  private void chunkChanged(ChunkHandle chunk) {
    if (reopened.dropIfChanged(chunk, metadata::chunk)) {
      toSettle.addAll(List.of(chunk));
    }
  }

  private List<ChunkHandle> fixedChunks(FileId file) {
    return metadata.read(view -> view.fixedChunks(file));
  }

  private void settle(ChunkHandle handle) {
    ChunkEntry chunk = metadata.chunk(handle);
    if (chunk == null || !chunk.hasFixedLength() || !term.serving()) {
      return;
    }
    if (chunk.isSealed()) {
      // Its replicas are too long; the next primary trims them.
      var _ = reopen(chunk);
    } else if (!reopened.keeps(handle) || closer.hasNoWriter(chunk)) {
      seal(chunk);
    } else {
      return;
    }
    if (watched.add(handle)) {
      afterChange(
          chunk,
          clock.nanos() + WAIT_NANOS,
          () -> {
            watched.remove(handle);
            settle(handle);
          },
          () -> watched.remove(handle));
    }
  }

  private void afterChange(ChunkEntry chunk, long deadline, Runnable changed, Runnable otherwise) {
    waiters.await(
        chunk.handle(),
        now -> !now.equals(chunk),
        deadline,
        done -> (done ? changed : otherwise).run());
  }

  /**
   * Seals chunks, such as those whose reservations fill a quota. The reply waits briefly for that,
   * so that the next attempt finds their real lengths.
   */
  void sealUnused(List<ChunkHandle> chunks, Runnable reply) {
    List<CompletableFuture<Boolean>> seals = new ArrayList<>();
    for (ChunkHandle chunk : chunks) {
      ChunkEntry entry = metadata.chunk(chunk);
      if (entry != null) {
        seals.add(sealUntil(entry, ReconfigurationReason.CLOSE, ChunkEntry::hasFinalLength));
      }
    }
    if (seals.isEmpty()) {
      reply.run();
    } else {
      var _ = CompletableFuture.allOf(seals.toArray(CompletableFuture<?>[]::new)).thenRun(reply);
    }
  }

  /** Seals a chunk unless it is changing. The result is false if it is not {@code done} in time. */
  public CompletableFuture<Boolean> sealUntil(
      ChunkEntry chunk, ReconfigurationReason reason, Predicate<ChunkEntry> done) {
    if (chunk.pending().isEmpty()) {
      closer.sealUnused(chunk, reason);
    }
    CompletableFuture<Boolean> sealed = new CompletableFuture<>();
    waiters.await(chunk.handle(), done, clock.nanos() + WAIT_NANOS, sealed::complete);
    return sealed;
  }
}
