package io.leasefs.chunkserver.store.chunk;

import io.leasefs.chunkserver.pipeline.PayloadReferences;
import io.leasefs.chunkserver.replica.ReplicaAction.Append;
import io.leasefs.chunkserver.replica.ReplicaAction.Commit;
import io.leasefs.chunkserver.replica.ReplicaAction.Compact;
import io.leasefs.chunkserver.replica.ReplicaAction.ComputeChecksum;
import io.leasefs.chunkserver.replica.ReplicaAction.Cut;
import io.leasefs.chunkserver.replica.ReplicaAction.DiskAction;
import io.leasefs.chunkserver.replica.ReplicaAction.ReadBack;
import io.leasefs.chunkserver.replica.ReplicaAction.StorePromise;
import io.leasefs.chunkserver.replica.ReplicaAction.StoreStanding;
import io.leasefs.chunkserver.replica.ReplicaEvent;
import io.leasefs.chunkserver.replica.ReplicaImage.Snapshot;
import io.leasefs.chunkserver.store.journal.ChunkContent;
import io.leasefs.chunkserver.store.journal.Journal;
import io.leasefs.chunkserver.store.journal.JournalRecord.Applied;
import io.leasefs.common.concurrent.BufferPool;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.edge.DiskFile;
import io.leasefs.common.edge.Scheduler;
import io.leasefs.common.edge.TransientDiskException;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.Durability;
import io.leasefs.server.disk.ForceQueue;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Executes one chunk's disk actions in the order of their ids, and reports progress to the core.
 *
 * <h2>Batches</h2>
 *
 * Queued actions run together. Adjacent payloads take one vectored write to the data file, all
 * records take one write to the journal, and one fsync through the disk's {@link ForceQueue} serves
 * all that need one. The next batch is written during that fsync. {@link ReplicaEvent.DiskDone}
 * keeps the order of ids, so an action also waits for the fsync of an earlier one.
 *
 * <h2>Overwrites</h2>
 *
 * Committed overwrites are read from the journal until they are applied to the data file, which
 * takes two fsyncs. No action waits for that. The first overwrite after a pause is applied at once;
 * later ones are batched for up to a second. A seal, promise or cut ends the batching, so that a
 * chunk that no longer changes has a complete data file.
 *
 * <h2>Watermark</h2>
 *
 * After an fsync, the journal's watermark is advanced with the next batch, or alone after 20 ms.
 *
 * <h2>Failure</h2>
 *
 * The first error stops the queue. It reports {@link ReplicaEvent.DiskFailed}, retries nothing and
 * drops all later actions. Unless the error was transient, it also has the replica marked as
 * failed, so that a restart does not trust it.
 *
 * <h2>Threads and bounds</h2>
 *
 * Any thread may call {@link #submit}. Everything else runs on the executor, one run at a time, and
 * may block on the disk. Events are delivered there, in order; the receiver must not block. An
 * action cannot be refused, so the caller checks {@link #isFull} before the core accepts more.
 */
public final class ActionQueue {
  private static final Logger LOG = LoggerFactory.getLogger(ActionQueue.class);

  private static final int MAX_BATCH = 512;
  private static final long MAX_BATCH_BYTES = 8 << 20;
  private static final long WATERMARK_DELAY_NANOS = 20_000_000;

  /** The longest time between two applications of batched overwrites. */
  public static final long OVERWRITE_BATCH_NANOS = 1_000_000_000L;

  /** A batch of this many overwrites is applied early, because every read scans it. */
  public static final int OVERWRITE_BATCH_COUNT = 1024;

  /** A batch of this many bytes is applied early, because applying it blocks the queue. */
  public static final long OVERWRITE_BATCH_BYTES = 4 << 20;

  /** Payload bytes above which {@link #isFull}. */
  static final long FULL_BYTES = 64 << 20;

  /** Actions above which {@link #isFull}. */
  static final int FULL_ACTIONS = 16_384;

  /** Actions that are reported together, once their fsyncs have finished. */
  private static final class Group {
    final List<ReplicaEvent> events = new ArrayList<>(1);
    long throughId;
    boolean forced;
    int forcesLeft;
  }

  /** An action and its payload's reference counter. */
  private record Queued(DiskAction action, PayloadReferences payloads) {}

  private static final PayloadReferences UNPOOLED = new PayloadReferences(_ -> {});

  private final ChunkFile file;
  private final Executor executor;
  private final Executor blocking;
  private final ForceQueue forces;
  private final Scheduler scheduler;
  private final Clock clock;
  private final BufferPool scratchPool;
  private final boolean synced;
  private final Runnable distrust;

  // Guarded by this.
  private final ArrayDeque<Queued> actions = new ArrayDeque<>();
  private final ArrayDeque<Runnable> mail = new ArrayDeque<>();
  private long queuedBytes;
  private boolean scheduled;
  private long oldestSince;
  private long lastUsed;

  // Confined to run().
  private Consumer<ReplicaEvent> events = event -> {};
  private final ArrayDeque<Group> groups = new ArrayDeque<>();
  private final List<DiskFile> retired = new ArrayList<>();
  private final ExplicitSyncs syncs = new ExplicitSyncs(this::forceAsync);
  private boolean dataUnforced;

  /** Running fsyncs of the data file. Until they finish, its bytes do not count as durable. */
  private int dataForces;

  private long journalForced;
  private long dataForced;

  /**
   * Counts journal truncations. An fsync that began before one does not cover the reused serials.
   */
  private long cuts;

  private boolean watermarkDue;
  private boolean watermarkTimed;
  private boolean applying;

  /** Whether the last record was an unsealed write, which more overwrites may follow. */
  private boolean beingWritten;

  /** Whether overwrites were applied recently, so that new ones are batched. A timer clears it. */
  private boolean batching;

  private long compactionAskedAt;

  /** Changed only by run(). */
  private final AtomicInteger forcesInFlight = new AtomicInteger();

  private volatile boolean failed;

  /** Whether the queue has stopped only for a transient error or to be reopened. */
  private volatile boolean outOfSpace;

  private volatile boolean dirty;
  private volatile boolean stopped;

  public ActionQueue(
      ChunkFile file,
      Executor executor,
      Executor blocking,
      ForceQueue forces,
      Scheduler scheduler,
      Clock clock,
      BufferPool scratchPool,
      boolean damaged,
      Runnable distrust) {
    this.file = file;
    this.executor = executor;
    this.blocking = blocking;
    this.forces = forces;
    this.scheduler = scheduler;
    this.clock = clock;
    this.scratchPool = scratchPool;
    this.synced = file.header().spec().durability() == Durability.SYNCED;
    this.failed = damaged;
    this.distrust = distrust;
    this.lastUsed = clock.nanos();
    this.dataForced = file.journal().watermark().dataSerial();
  }

  /** Sets the receiver of events. Call it before the first action. */
  public void tell(Consumer<ReplicaEvent> receiver) {
    mail(() -> events = receiver);
  }

  /** Takes actions in the order of their ids. Their payloads must never be reused. */
  public void submit(List<? extends DiskAction> more) {
    submit(more, UNPOOLED);
  }

  /** Takes actions in the order of their ids, and retains each payload until written or dropped. */
  public void submit(List<? extends DiskAction> more, PayloadReferences payloads) {
    if (more.isEmpty()) {
      return;
    }
    boolean start;
    synchronized (this) {
      for (DiskAction action : more) {
        if (action instanceof Append append) {
          payloads.retain(append.mutation().payload());
        }
        actions.add(new Queued(action, payloads));
        queuedBytes += bytes(action);
      }
      lastUsed = clock.nanos();
      start = schedule();
    }
    if (start) {
      executor.execute(this::run);
    }
  }

  /** Whether the caller should stop accepting mutations for now. */
  public synchronized boolean isFull() {
    return queuedBytes > FULL_BYTES || actions.size() > FULL_ACTIONS;
  }

  /** How long the oldest action has been waiting or running; 0 if there is none. */
  public synchronized long stalledNanos() {
    return scheduled ? clock.nanos() - oldestSince : 0;
  }

  /** Whether a write or fsync has failed, or the replica was corrupt when it was opened. */
  public boolean isFailed() {
    return failed;
  }

  /**
   * Whether the queue has failed for lack of space and has no I/O running. The files are then as
   * after a process crash, and can be recovered.
   */
  public boolean isOutOfSpace() {
    synchronized (this) {
      return outOfSpace && !stopped && !scheduled && forcesInFlight.get() == 0;
    }
  }

  /** Whether the queue has stopped only for lack of space. */
  public boolean waitsForRoom() {
    return outOfSpace;
  }

  /** Notes, before the first action, that recovery ran out of space. */
  public void awaitRoom() {
    outOfSpace = true;
  }

  /** Returns the chunk's committed content, for readers. */
  ChunkContent content() {
    return file.content();
  }

  /** Whether nothing is running and no action has been submitted for this long. */
  public synchronized boolean isQuiet(long nanos) {
    return !scheduled && clock.nanos() - lastUsed >= nanos;
  }

  /** Asks for compaction if the chunk has been idle and its journal is not small. */
  public void maintain(long idleNanos) {
    if (!isQuiet(idleNanos)) {
      return;
    }
    mail(
        () -> {
          if (!failed && file.journal().end() > ChunkFile.SMALL_JOURNAL) {
            askForCompaction();
          }
        });
  }

  /** The state of the files when an fsync starts, which is what that fsync makes durable. */
  public record Extent(Journal journal, long journalBytes, long dataSerial, long cuts) {}

  /** Whether anything was written since the last {@link #beginFlush}. */
  public boolean isDirty() {
    return dirty;
  }

  /** Reports the current extent, to be passed to {@link #endFlush} after the disk is flushed. */
  public void beginFlush(Consumer<Extent> next) {
    dirty = false;
    mail(() -> next.accept(extent(true)));
  }

  /** Notes that the whole disk was flushed after {@link #beginFlush}. */
  public void endFlush(Extent extent) {
    mail(
        () -> {
          file.namesForced();
          noteForced(extent);
          checkFilesExist();
        });
  }

  /** Fails the replica if one of its files has been deleted. Any thread. */
  public void verifyFilesExist() {
    mail(this::checkFilesExist);
  }

  private void checkFilesExist() {
    try {
      if (!failed) {
        file.checkFilesExist();
      }
    } catch (TransientDiskException e) {
      LOG.debug("files cannot be checked file={} error={}", file.data(), e.getMessage());
    } catch (IOException e) {
      fail(e);
    }
  }

  /** Fails the replica, because a failed flush of the disk may have lost its writes. */
  public void flushFailed(IOException failure) {
    mail(
        () -> {
          if (!stopped) {
            fail(failure);
          }
        });
  }

  /**
   * Repairs a block between batches; see {@link ChunkContent#putBack}. A failed write does not fail
   * the replica, whose other blocks are still useful.
   */
  public CompletableFuture<Boolean> putBack(int block, ByteBuffer bytes) {
    CompletableFuture<Boolean> done = new CompletableFuture<>();
    mail(
        () -> {
          try {
            if (failed) {
              throw new IOException(file.data() + ": a write or fsync has failed here");
            }
            syncs.dataChanged();
            var _ = done.complete(file.content().putBack(block, bytes));
          } catch (IOException e) {
            var _ = done.completeExceptionally(e);
          }
        });
    return done;
  }

  /**
   * Compacts the journal, which makes everything durable, and then stops the queue in the same
   * recoverable state as after a full disk. The chunk must then be reopened. Reports on the queue's
   * executor whether this succeeded.
   */
  public void renew(Snapshot snapshot, Consumer<Boolean> told) {
    mail(
        () -> {
          boolean renewed = !failed && forcesInFlight.get() == 0 && renewed(snapshot);
          if (renewed) {
            failed = true;
            outOfSpace = true;
          }
          told.accept(renewed);
        });
  }

  private boolean renewed(Snapshot snapshot) {
    try {
      file.data().force();
      file.journal().file().force();
    } catch (IOException e) {
      fail(e);
      return false;
    }
    ByteBuffer scratch = scratchPool.take();
    try {
      file.compact(snapshot, scratch).close();
      return true;
    } catch (IOException | RuntimeException e) {
      LOG.warn("journal cannot be written anew file={} reason=\"{}\"", file.data(), e.toString());
      return false;
    } finally {
      scratchPool.give(scratch);
    }
  }

  public boolean isStopped() {
    return stopped;
  }

  /** Requests a flush, because an earlier process may not have fsynced the files. */
  public void toBeFlushed() {
    dirty = true;
  }

  /** Drops all queued actions without reporting them, because the chunk is being deleted. */
  public void stop() {
    stopped = true;
    failed = true;
  }

  /** Runs the task on the queue's executor, between batches. */
  public void mail(Runnable task) {
    boolean start;
    synchronized (this) {
      mail.add(task);
      start = schedule();
    }
    if (start) {
      executor.execute(this::run);
    }
  }

  private boolean schedule() {
    if (scheduled) {
      return false;
    }
    scheduled = true;
    oldestSince = clock.nanos();
    return true;
  }

  private static long bytes(DiskAction action) {
    return action instanceof Append append ? append.mutation().payloadBytes() : 0;
  }

  // ---------------------------------------------------------------- execution

  private void run() {
    List<Runnable> letters;
    boolean waitsForDevice = false;
    List<Queued> batch = new ArrayList<>();
    synchronized (this) {
      letters = new ArrayList<>(mail);
      mail.clear();
      long bytes = 0;
      while (!actions.isEmpty() && batch.size() < MAX_BATCH && bytes < MAX_BATCH_BYTES) {
        Queued next = actions.remove();
        DiskAction action = next.action();
        bytes += bytes(action);
        waitsForDevice |= action instanceof Compact || bytes(action) >= ChunkFile.UNCACHED_PAYLOAD;
        batch.add(next);
      }
    }
    // A compaction's fsync or an uncached write would stall the event loop.
    if (waitsForDevice && !blocking.equals(executor)) {
      blocking.execute(() -> run(letters, batch));
    } else {
      run(letters, batch);
    }
  }

  private void run(List<Runnable> letters, List<Queued> batch) {
    try {
      for (Runnable letter : letters) {
        letter.run();
      }
      if (!failed && !batch.isEmpty()) {
        carryOut(batch);
      }
    } catch (IOException | RuntimeException e) {
      fail(e);
    }
    for (Queued done : batch) {
      if (done.action() instanceof Append append) {
        done.payloads().release(append.mutation().payload());
      }
    }
    boolean again;
    synchronized (this) {
      for (Queued done : batch) {
        queuedBytes -= bytes(done.action());
      }
      again = !actions.isEmpty() || !mail.isEmpty();
      scheduled = again;
      oldestSince = clock.nanos();
    }
    if (again) {
      executor.execute(this::run);
    }
  }

  private void carryOut(List<Queued> batch) throws IOException {
    ByteBuffer scratch = scratchPool.take();
    try {
      Writing writing = new Writing(scratch);
      for (Queued next : batch) {
        writing.carryOut(next.action());
      }
      writing.end();
    } finally {
      scratchPool.give(scratch);
    }
    tellDone();
    applyIfDue();
    if (syncs.expectedAfter(file.lastSerial())) {
      var _ = syncNow();
    }
    if (file.journalIsLarge() && file.journal().end() > compactionAskedAt + (1 << 20)) {
      askForCompaction();
    }
  }

  private void askForCompaction() {
    compactionAskedAt = file.journal().end();
    events.accept(new ReplicaEvent.CompactionWanted());
  }

  /** Executes one batch of actions. */
  private final class Writing {
    private final ByteBuffer scratch;
    private ChunkFile.@Nullable Appender appender;
    private final List<Group> made = new ArrayList<>(2);
    private Group group = new Group();

    Writing(ByteBuffer scratch) {
      this.scratch = scratch;
    }

    void carryOut(DiskAction action) throws IOException {
      switch (action) {
        case Append append -> {
          begin(append.id(), append.force());
          beingWritten = append.mutation().payloadBytes() > 0 && !append.mutation().seals();
          appender().add(append.mutation(), syncs.expectedAfter(append.mutation().serial()));
        }
        case StorePromise promise -> {
          begin(promise.id(), true);
          beingWritten = false;
          file.promise(promise.version(), appender());
        }
        case StoreStanding standing -> {
          begin(standing.id(), true);
          file.stand(standing.certainty(), standing.learner(), appender());
        }
        case Commit commit -> {
          begin(commit.id(), false);
          flush();
          var _ = file.commit(commit.serial(), scratch);
        }
        case Cut cut -> {
          begin(cut.id(), false);
          flush();
          file.forceNames();
          file.cut(cut.serial(), cut.lengthBytes());
          dataForced = Math.min(dataForced, cut.serial());
          cuts++;
          beingWritten = false;
          syncs.dataChanged();
        }
        case ComputeChecksum compute -> {
          begin(compute.id(), false);
          flush();
          int checksum = file.checksum(compute.serial(), scratch);
          group.events.add(new ReplicaEvent.Checksummed(compute.id(), checksum));
        }
        case ReadBack read -> {
          begin(read.id(), false);
          flush();
          group.events.add(
              new ReplicaEvent.RecordsRead(
                  read.id(), file.readBack(read.fromSerial(), read.maxBytes())));
        }
        case Compact compact -> {
          begin(compact.id(), false);
          flush();
          file.forceNames();
          retired.add(file.compact(compact.snapshot(), scratch));
          closeRetired();
          dataUnforced = false;
          compactionAskedAt = file.journal().end();
        }
      }
    }

    /** Starts a new group, so that actions that need no fsync do not wait for a later one. */
    private void begin(long id, boolean force) {
      if (force && !group.forced && group.throughId > 0) {
        made.add(group);
        group = new Group();
      }
      group.throughId = id;
      group.forced |= force;
    }

    private ChunkFile.Appender appender() throws IOException {
      if (appender == null) {
        if (watermarkDue) {
          writeWatermark();
        }
        appender = file.new Appender(scratch);
        dirty = true;
      }
      return appender;
    }

    private void flush() throws IOException {
      ChunkFile.Appender open = appender;
      if (open != null) {
        open.flush();
        dataUnforced |= open.wroteData();
        if (open.wroteData()) {
          syncs.dataChanged();
        }
        appender = null;
      }
    }

    void end() throws IOException {
      flush();
      made.add(group);
      for (Group each : made) {
        groups.add(each);
        if (each.forced) {
          force(each);
        }
      }
    }
  }

  // ---------------------------------------------------------------- fsync

  /** Forces everything written so far to disk, whatever the chunk's durability. Any thread. */
  public void sync(CompletableFuture<Void> done) {
    mail(
        () -> {
          syncs.requested(file.lastSerial());
          var _ =
              syncNow()
                  .thenAccept(
                      forced -> {
                        if (forced) {
                          done.complete(null);
                        } else {
                          done.completeExceptionally(
                              new LeaseFsException(
                                  ErrorCode.UNREACHABLE, "cannot fsync " + file.data()));
                        }
                      });
        });
  }

  /** Completes with whether everything written so far is durable. */
  private CompletableFuture<Boolean> syncNow() {
    if (!failed) {
      orFail(file::forceNames);
    }
    return failed
        ? CompletableFuture.completedFuture(false)
        : syncs.sync(file.data(), file.journal());
  }

  private CompletableFuture<Boolean> forceAsync(DiskFile which) {
    CompletableFuture<Boolean> forced = new CompletableFuture<>();
    force(which, () -> forced.complete(true), () -> forced.complete(false));
    return forced;
  }

  private void force(Group group) throws IOException {
    file.forceNames();
    boolean withData = synced && dataUnforced;
    Extent extent = extent(withData || (synced && dataForces == 0));
    group.forcesLeft = withData ? 2 : 1;
    if (withData) {
      dataUnforced = false;
      dataForces++;
      force(
          file.data(),
          () -> {
            dataForces--;
            forced(group, extent);
          });
    }
    force(file.journal().file(), () -> forced(group, extent));
  }

  private Extent extent(boolean withData) {
    Journal journal = file.journal();
    return new Extent(journal, journal.end(), withData ? file.lastSerial() : dataForced, cuts);
  }

  private void forced(Group group, Extent extent) {
    group.forcesLeft--;
    if (group.forcesLeft == 0) {
      noteForced(extent);
      tellDone();
      timeWatermark();
    }
  }

  /** Starts an fsync; {@code next} runs on this queue's executor unless the queue has failed. */
  private void force(DiskFile which, Runnable next) {
    force(which, next, () -> {});
  }

  private void force(DiskFile which, Runnable next, Runnable ifFailed) {
    forcesInFlight.incrementAndGet();
    forces.force(
        which,
        failure ->
            mail(
                () -> {
                  forcesInFlight.decrementAndGet();
                  closeRetired();
                  if (failure != null) {
                    fail(failure);
                  } else if (!failed) {
                    next.run();
                  }
                  if (failed) {
                    ifFailed.run();
                  }
                }));
  }

  private void closeRetired() {
    if (forcesInFlight.get() > 0) {
      return;
    }
    for (DiskFile old : retired) {
      try {
        old.close();
      } catch (IOException e) {
        LOG.warn("close failed file={} error={}", old, e.getMessage());
      }
    }
    retired.clear();
  }

  private void tellDone() {
    while (!groups.isEmpty() && groups.peek().forcesLeft == 0) {
      Group done = groups.remove();
      done.events.forEach(events);
      events.accept(new ReplicaEvent.DiskDone(done.throughId));
    }
  }

  // ---------------------------------------------------------------- overwrites

  private void applyIfDue() throws IOException {
    ChunkContent content = file.content();
    boolean canWait =
        batching
            && beingWritten
            && content.overlayCount() < OVERWRITE_BATCH_COUNT
            && content.overlayBytes() < OVERWRITE_BATCH_BYTES;
    if (content.overlayCount() == 0 || canWait || applying || failed) {
      return;
    }
    if (!batching) {
      batching = true;
      var _ = scheduler.after(OVERWRITE_BATCH_NANOS, () -> mail(this::endBatch));
    }
    beginApplying();
  }

  private void endBatch() {
    batching = false;
    orFail(this::applyIfDue);
  }

  /** Starts the three steps that {@link ChunkFile#overwritten} describes. */
  private void beginApplying() throws IOException {
    applying = true;
    file.forceNames();
    Journal journal = file.journal();
    Applied overwritten = file.overwritten();
    long newest = file.newestOverlay();
    if (dataUnforced) {
      // dataUnforced stays set, so a synced write still waits for an fsync of its own.
      force(file.data(), () -> orFail(() -> name(journal, overwritten, newest)));
    } else {
      name(journal, overwritten, newest);
    }
  }

  private void name(Journal journal, Applied overwritten, long newest) throws IOException {
    if (file.journal()
        == journal) { // If the journal was replaced, its compaction has already applied the
      // overwrites.
      file.name(overwritten);
    }
    force(file.journal().file(), () -> orFail(() -> apply(newest)));
  }

  private void apply(long newest) throws IOException {
    applying = false;
    file.applyOverlays(newest);
    dataUnforced = true;
    dirty = true;
    syncs.dataChanged();
    applyIfDue();
  }

  /** A disk operation. */
  private interface Step {
    void run() throws IOException;
  }

  private void orFail(Step step) {
    try {
      step.run();
    } catch (IOException | RuntimeException e) {
      fail(e);
    }
  }

  // ---------------------------------------------------------------- watermark

  private void noteForced(Extent extent) {
    Journal journal = file.journal();
    if (extent.journal() != journal || failed) {
      return; // A journal that was compacted meanwhile has its own watermark.
    }
    journalForced = Math.max(journalForced, extent.journalBytes());
    if (extent.cuts() == cuts) {
      dataForced = Math.max(dataForced, extent.dataSerial());
    }
    watermarkDue =
        journalForced > journal.watermark().journalBytes()
            || dataForced > journal.watermark().dataSerial();
  }

  private void timeWatermark() {
    if (!watermarkDue || watermarkTimed) {
      return;
    }
    watermarkTimed = true;
    var _ = scheduler.after(WATERMARK_DELAY_NANOS, () -> mail(this::watermarkByItself));
  }

  private void watermarkByItself() {
    watermarkTimed = false;
    if (!watermarkDue || failed) {
      return;
    }
    try {
      writeWatermark();
    } catch (IOException e) {
      fail(e);
      return;
    }
    force(file.journal().file(), () -> {});
  }

  private void writeWatermark() throws IOException {
    watermarkDue = false;
    Journal journal = file.journal();
    long bytes = Math.max(journalForced, journal.watermark().journalBytes());
    journal.writeWatermark(Math.min(bytes, journal.end()), dataForced);
  }

  // ---------------------------------------------------------------- failure

  private void fail(Exception cause) {
    if (failed) {
      if (outOfSpace && !(cause instanceof TransientDiskException)) {
        outOfSpace = false; // A permanent error has followed the transient one.
        distrust.run();
      }
      return;
    }
    failed = true;
    Exception trace =
        cause instanceof IOException ? null : cause; // Only a bug needs a stack trace.
    LOG.error(
        "chunk failed chunk={} error={}",
        file.header().spec().handle(),
        String.valueOf(cause.getMessage()),
        trace);
    if (cause instanceof TransientDiskException) {
      outOfSpace = true;
    } else {
      distrust.run();
    }
    groups.clear();
    events.accept(new ReplicaEvent.DiskFailed(String.valueOf(cause.getMessage()), outOfSpace));
  }
}
