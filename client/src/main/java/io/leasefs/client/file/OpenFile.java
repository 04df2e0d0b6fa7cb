package io.leasefs.client.file;

import io.leasefs.client.edge.Futures;
import io.leasefs.client.file.WriterOpener.Permission;
import io.leasefs.client.write.append.AsyncAppender;
import io.leasefs.common.api.Frame;
import io.leasefs.common.api.HoleChange;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The state that all of a client's {@link Descriptor}s of one file share. It buffers their writes,
 * and sends them so that they take effect as if in order. Thread-safe; never blocks.
 *
 * <p>All work on the {@link ExtentSender} is a step in one queue, so a flush, sync or close follows
 * every earlier write of any descriptor. A step continues if its caller stops waiting. The lock
 * guards the buffer and the descriptors' state, and is never held while a step runs.
 *
 * <p>A loss is the failure of an extent, or of the fsync that a close needs. The buffered extents
 * behind a failed one are dropped, so that the file holds a prefix of a sequential writer's bytes.
 *
 * <p>A small file that was created under a delegation is in the memory of {@link DelegatedFiles},
 * and needs neither buffer nor writers.
 *
 * <p>A file in a versioned bucket stays open at the master from a descriptor's first write to its
 * close, so that those writes are one version.
 */
public final class OpenFile {
  private static final long TICK_NANOS = 250_000_000L;
  private static final long FLUSH_NANOS = 1_000_000_000L;
  private static final long CLOSE_NANOS = 10_000_000_000L;
  private static final long IDLE_SHUTDOWN_NANOS = 5_000_000_000L;

  /** A delegation keeps writers longer if closing them would seal this many chunks. */
  private static final int MANY_CHUNKS = 8;

  /** A modification time that is further ahead was set by a user, not by a faster clock. */
  private static final long MAX_SKEW_MILLIS = 5_000;

  /**
   * What the master does not know yet.
   *
   * @param end a lower bound on the file's length
   * @param writtenMillis the time of the last write
   * @param acknowledged whether the chunkservers have all the writes
   */
  public record Pending(long end, long writtenMillis, boolean acknowledged) {}

  /** Whether a truncation to zero discards the content, instead of keeping it in the trash. */
  final boolean skipTrash;

  /** Whether the file is known to get a new version each time that its first writer is opened. */
  private volatile boolean versioned;

  private final FileId id;
  private final FilePath path;
  private final long chunkBytes;
  private final FileContext context;
  private final OpenFileTable.Listener listener;
  private final ExtentSender writers;
  private final DelegatedFiles delegated;
  private final StepQueue steps = new StepQueue(this::stepEnded);
  private final AtomicLong generation = new AtomicLong();

  /** Set from a loss until the extents in flight have ended, so that the listener is told once. */
  private final AtomicBoolean losing = new AtomicBoolean();

  private volatile BooleanSupplier mayWrite = () -> true;
  private volatile Supplier<CompletableFuture<Void>> writeGate = Futures::done;
  private volatile int keepers;

  // Guarded by this.
  private final Set<Extent> unacknowledged = new LinkedHashSet<>();
  private final DirtyExtents buffer;
  private @Nullable LeaseFsException lastLoss;
  private long losses;
  private long reportedLosses;

  /** The descriptors that have written to a delegation's memory. */
  private final Set<Descriptor> memoryWriters = new LinkedHashSet<>();

  /** The descriptors that have written since their last close. */
  private final Set<Descriptor> unclosedWriters = new LinkedHashSet<>();

  /** The descriptors that keep the file marked as being written, until they are released. */
  private final Set<Descriptor> markers = new HashSet<>();

  /** Incomplete while a delegation keeps the writers open after a close. */
  private CompletableFuture<Void> keptWriters = Futures.done();

  /** Ends the wait for idle writers at shutdown. Later calls do not wait for those again. */
  private @Nullable CompletableFuture<Void> shutdownDeadline;

  /** Roughly the chunks that the open writers have overwritten, up to {@link #MANY_CHUNKS}. */
  private final Set<Long> overwrittenChunks = new HashSet<>();

  private boolean writing;
  private boolean streaming;
  private boolean ticking;
  private long bufferedNanos;
  private long usedNanos;
  private long writtenMillis = Long.MIN_VALUE;
  private long modifiedMillis = Long.MIN_VALUE;

  OpenFile(
      FileContext context,
      FileStatus file,
      FilePath address,
      OpenFileTable.Listener listener,
      Semaphore bufferPermits,
      DelegatedFiles delegated,
      boolean skipTrash) {
    this.delegated = delegated;
    this.skipTrash = skipTrash;
    this.id = file.id();
    this.path = file.path();
    this.chunkBytes = file.chunkBytes();
    this.context = context;
    this.listener = listener;
    this.buffer = new DirtyExtents(bufferPermits, this::newExtent, unacknowledged::remove);
    this.writers = new ExtentSender(context, file, address, this);
  }

  public FileId id() {
    return id;
  }

  /** Empty if the master has the file's length and time. Call it before asking the master. */
  public synchronized Optional<Pending> pending() {
    long end = 0;
    for (Extent extent : unacknowledged) {
      end = Math.max(end, extent.end());
    }
    return writing
        ? Optional.of(new Pending(end, writtenMillis, unacknowledged.isEmpty()))
        : Optional.empty();
  }

  /** A program has seen this modification time, which may be a provisional one of the master. */
  public synchronized void shown(long millis) {
    if (writing
        && millis > Math.max(writtenMillis, modifiedMillis)
        && millis - context.wallMillis() < MAX_SKEW_MILLIS) {
      writers.shown(millis);
    }
  }

  /** Changes whenever readers that were opened earlier may return old bytes. */
  public long generation() {
    return generation.get();
  }

  public void invalidateReaders() {
    generation.incrementAndGet();
  }

  /** Bytes that are due to be sent while the condition is false are lost. */
  public void writeOnlyWhile(BooleanSupplier condition) {
    mayWrite = condition;
  }

  /** Bytes that are due wait for a future from this source, before that condition is checked. */
  public void writeOnlyAfter(Supplier<CompletableFuture<Void>> gate) {
    writeGate = gate;
  }

  /** Completes when {@link #checkMayWrite} knows its answer. Never fails. */
  CompletableFuture<Void> writeGate() {
    return writeGate.get();
  }

  /** Fails if no more bytes may be sent. */
  void checkMayWrite() {
    if (!mayWrite.getAsBoolean()) {
      throw new LeaseFsException(ErrorCode.FENCED, path + ": its lock has been lost");
    }
  }

  /** Whether a descriptor wants the master to show the file as open all the time. */
  boolean keepsOpen() {
    return keepers > 0;
  }

  boolean isVersioned() {
    return versioned;
  }

  /** Whether closing the writers would end a version that a descriptor is still writing. */
  private synchronized boolean isWithinVersion(@Nullable Descriptor closing) {
    return versioned && unclosedWriters.size() > (unclosedWriters.contains(closing) ? 1 : 0);
  }

  /** See {@link DelegatedFiles#tenure}. */
  long tenure() {
    return delegated.tenure(id);
  }

  /** Completes when all earlier writes are visible to readers, or lost. */
  public CompletableFuture<Void> flush() {
    synchronized (this) {
      if (unacknowledged.isEmpty()) {
        return Futures.done();
      }
    }
    return after(writers::settle);
  }

  /** Like {@link #flush}, and also sends what a delegation has in memory. */
  CompletableFuture<Void> publish() {
    return CompletableFuture.allOf(delegated.commit(id), flush());
  }

  /** Reads what a delegation has in memory, and returns the file's length; else empty. */
  public OptionalLong readInMemory(long offset, ByteBuffer target) {
    return delegated.read(id, offset, target);
  }

  /** Completes with whether the file is delegated, once readers can find all earlier writes. */
  public CompletableFuture<Boolean> beforeRead() {
    return flush().thenCompose(flushed -> delegated.settle(id));
  }

  /** Sends all earlier writes, and lets other clients write. */
  public CompletableFuture<Void> share() {
    return CompletableFuture.allOf(delegated.commit(id), withBuffer(writers::share));
  }

  /** A writer has closed its descriptor. Under a delegation, the writers await the next one. */
  CompletableFuture<Void> afterWritersClose(Descriptor writer) {
    boolean keeps;
    synchronized (this) {
      keeps = writing && !streaming && keepers == 0 && delegated.mayKeepWriters(id);
      if (keeps && keptWriters.isDone()) {
        keptWriters = new CompletableFuture<>();
      }
    }
    return CompletableFuture.allOf(
        keeps ? share() : CompletableFuture.allOf(delegated.commit(id), finishWrites(writer)),
        after(writers::finish));
  }

  /** Makes all earlier writes as durable as a close would, and fails if that loses bytes. */
  public CompletableFuture<Void> finish() {
    long before = losses();
    return CompletableFuture.allOf(delegated.commit(id), after(writers::finish))
        .thenRun(() -> throwLossAfter(before));
  }

  /** Called under this file's lock. */
  void written(Descriptor writer) {
    unclosedWriters.add(writer);
    mark(writer);
  }

  synchronized void mark(Descriptor writer) {
    if (markers.add(writer)) {
      context.marks().begin(id);
    }
  }

  private void unmark(Descriptor released) {
    Runnable end;
    synchronized (this) {
      if (!markers.remove(released) || !markers.isEmpty()) {
        return;
      }
      end = context.marks().end(id, () -> delegated.settle(id));
    }
    end.run();
  }

  /** Called under this file's lock. */
  void closed(Descriptor writer) {
    unclosedWriters.remove(writer);
  }

  /** Completes when no delegation keeps the writers open. */
  synchronized CompletableFuture<Void> whileWritersAreKept() {
    return keptWriters;
  }

  CompletableFuture<Void> recalled() {
    return whileWritersAreKept().isDone() ? flush() : finishWrites();
  }

  synchronized void wroteInMemory(Descriptor writer) {
    memoryWriters.add(writer);
    modifiedMillis = context.wallMillis();
    changed();
  }

  void forget(Descriptor released) {
    synchronized (this) {
      memoryWriters.remove(released);
      unclosedWriters.remove(released);
    }
    unmark(released);
  }

  void lostInMemory(LeaseFsException failure) {
    lose(memoryWriters, failure);
  }

  /** Acknowledged bytes could not be fsynced for a close. */
  void lostUnsynced(Throwable failure) {
    delegated.changedByWriters(id);
    lose(unclosedWriters, Futures.failureOf(failure));
  }

  private void lose(Set<Descriptor> descriptors, LeaseFsException failure) {
    synchronized (this) {
      losses++;
      lastLoss = failure;
      descriptors.forEach(writer -> writer.lost(failure));
    }
    changed();
    listener.lost(id, failure);
  }

  /**
   * Like {@link #share}, and gives the master the final length and time unless a descriptor keeps
   * the file open or is writing a version.
   */
  public CompletableFuture<Void> finishWrites() {
    return finishWrites(null);
  }

  private CompletableFuture<Void> finishWrites(@Nullable Descriptor closing) {
    return withBuffer(last -> {
      if (keepers > 0 || isWithinVersion(closing)) {
        return writers.share(last);
      }
      if (closing != null && closing.isReleased() && writers.closesAtOnce(last)) {
        unmark(closing); // The close then needs no mark, and no further request.
      }
      return writers.close(last);
    });
  }

  /** Closes the writers whoever uses them, and fails if that loses bytes. */
  CompletableFuture<Void> shutDown() {
    long before = losses();
    return brieflyIfIdle(withBuffer(writers::close)).thenRun(() -> throwLossAfter(before));
  }

  /**
   * If no master answers, writers that have nothing to send are closed when their sessions expire.
   */
  private synchronized CompletableFuture<?> brieflyIfIdle(CompletableFuture<Void> closed) {
    if (closed.isDone() || keepers > 0 || !unacknowledged.isEmpty()) {
      return closed;
    }
    if (shutdownDeadline == null) {
      shutdownDeadline =
          Futures.whenOver(Futures.start(() -> context.edges().pause(IDLE_SHUTDOWN_NANOS)));
    }
    return CompletableFuture.anyOf(closed, shutdownDeadline);
  }

  /** Notes the modification time that a descriptor has found. A write must give a later one. */
  synchronized void opened(FileStatus status) {
    modifiedMillis = status.modifiedMillis();
    noteVersion(status);
  }

  /** A file from before versioning gets its first version id when a writer opens it. */
  void noteVersion(FileStatus status) {
    if (!status.versionId().isNull()) {
      versioned = true;
    }
  }

  /** This is not a step, because a step of another descriptor may be waiting for the creator. */
  void adopt(AsyncAppender creator) {
    synchronized (this) {
      writers.adopt(creator);
      streaming = true;
      used();
    }
  }

  /**
   * Copies a write into the buffer.
   *
   * @return completes when the descriptor may write again
   */
  CompletableFuture<Void> write(Descriptor writer, long offset, ByteBuffer source) {
    CompletableFuture<Void> room = null;
    synchronized (this) {
      writer.beforeWrite();
      if (!writeInMemory(writer, offset, source, false)) {
        room = addToBuffer(writer, offset, source);
      }
    }
    steps.run();
    return room != null ? room : delegated.awaitRoom();
  }

  private CompletableFuture<Void> addToBuffer(Descriptor writer, long offset, ByteBuffer source) {
    CompletableFuture<Void> room = Futures.done();
    int start = source.position();
    while (source.hasRemaining()) {
      long at = offset == Descriptor.APPEND ? offset : offset + source.position() - start;
      Extent extent = buffer.add(at, source);
      if (extent != null) {
        extent.writers.add(writer);
        stampWrite();
      }
      if (buffer.mustBeSent()) {
        room = sendBuffer();
      }
    }
    return room;
  }

  /** A new file that outgrows the memory continues as a stream. */
  private boolean writeInMemory(
      Descriptor writer, long offset, ByteBuffer source, boolean awaited) {
    if (!writing && delegated.write(id, offset, source, awaited)) {
      wroteInMemory(writer);
      return true;
    }
    DelegatedFiles.HandOver handOver = writing ? null : delegated.handOver(id).orElse(null);
    if (handOver != null) {
      used();
      Futures.ignore(
          steps.add(() ->
              delegated
                  .beforeWriters(id)
                  .thenCompose(sent -> handOver.creator())
                  .thenAccept(writers::adopt)));
      streaming = true;
      Futures.ignore(addToBuffer(writer, 0, handOver.content()));
      unacknowledged.forEach(extent -> extent.writers.addAll(memoryWriters));
    }
    return false;
  }

  /**
   * Sends a write by itself. Its failure is no loss, because the caller gets it.
   *
   * @return completes when every replica has it; cancelling withdraws it unless it has been sent
   */
  CompletableFuture<Void> writeThrough(Descriptor writer, long offset, ByteBuffer source) {
    Extent extent = null;
    long before;
    synchronized (this) {
      writer.beforeWrite();
      before = losses;
      if (!writeInMemory(writer, offset, source, true)) {
        Futures.ignore(sendBuffer());
        extent = newExtent(offset, source.remaining(), false);
        extent.add(offset, source);
        stampWrite();
        extent.writtenMillis = writtenMillis;
        Futures.ignore(send(List.of(extent)));
      }
    }
    if (extent == null) {
      return delegated.commit(id).thenRun(() -> throwLossAfter(before));
    }
    CompletableFuture<Void> result = new CompletableFuture<>();
    Futures.pass(extent.acknowledged, result);
    Futures.onDone(result, done -> {}, extent::drop);
    steps.run();
    return result;
  }

  CompletableFuture<Void> resize(Descriptor writer, long length, Resize direction) {
    // A program that allocates space will write it, and would have to reopen the last chunk.
    boolean countsAsWrite = direction == Resize.AT_LEAST;
    boolean inMemory;
    long before;
    synchronized (this) {
      if (countsAsWrite) {
        writer.beforeWrite();
      }
      writer.willWrite();
      before = losses;
      inMemory = !writing && delegated.resize(id, length, direction, skipTrash);
      if (inMemory) {
        wroteInMemory(writer);
      }
    }
    return inMemory
        ? delegated.commit(id).thenRun(() -> throwLossAfter(before))
        : change(
            nowMillis ->
                writers
                    .resize(length, direction, nowMillis)
                    .thenRun(() -> delegated.resized(id, length, direction, nowMillis)),
            countsAsWrite);
  }

  CompletableFuture<Void> freeChunks(Descriptor writer, HoleChange.Punch range) {
    synchronized (this) {
      writer.beforeWrite();
    }
    return change(
        nowMillis ->
            writers.freeChunks(range, nowMillis).thenRun(() -> delegated.punched(id, nowMillis)),
        true);
  }

  /**
   * @param willBeClosed whether the caller's close will close the writers. Those that are open
   *     already are left to the descriptor that has written.
   */
  private CompletableFuture<Void> change(
      LongFunction<CompletableFuture<Void>> change, boolean willBeClosed) {
    return after(() -> {
      boolean staysOpen = willBeClosed || (writers.isOpen() && !writers.isStreaming());
      long nowMillis;
      synchronized (this) {
        nowMillis = Math.max(nextWriteMillis(), writtenMillis + 1);
        used();
      }
      CompletableFuture<Void> applied =
          inOrder(() -> change.apply(nowMillis))
              .whenComplete((done, failure) -> {
                writers.writtenMillis().ifPresent(this::stampChange);
                if (failure != null) {
                  delegated.changedByWriters(id);
                }
                changed();
              });
      return Futures.andFinally(
          applied, () -> staysOpen || keepers > 0 ? writers.share(null) : writers.close(null));
    });
  }

  CompletableFuture<Void> sync() {
    return delegated.sync(id).thenCompose(onDisk -> onDisk ? Futures.done() : after(writers::sync));
  }

  /** Keeps a writer open until {@link #letClose}. */
  CompletableFuture<Void> keepOpen(boolean appends, boolean created) {
    synchronized (this) {
      keepers++;
      used();
    }
    return created ? Futures.done() : after(() -> inOrder(() -> writers.open(appends)));
  }

  /** Follows {@link #keepOpen}. */
  CompletableFuture<Void> avoidGaps(boolean created) {
    return after(() ->
        inOrder(
            () -> writers.openWithoutGaps(created ? Permission.GRANTED : Permission.UNCHECKED)));
  }

  synchronized void letClose() {
    keepers--;
  }

  synchronized long losses() {
    return losses;
  }

  /** Returns how many losses there had been when a call last reported the newest one. */
  synchronized long reportedLosses() {
    return reportedLosses;
  }

  /** A call is about to fail with this loss. */
  synchronized void reported(LeaseFsException loss) {
    if (loss.equals(lastLoss)) {
      reportedLosses = losses;
    }
  }

  /** Fails if there have been more than this many losses. */
  synchronized void throwLossAfter(long count) {
    if (lastLoss != null && losses > count) {
      reportedLosses = losses;
      throw lastLoss;
    }
  }

  /** Runs a step after the buffer has been sent. */
  private CompletableFuture<Void> after(Supplier<CompletableFuture<Void>> step) {
    CompletableFuture<Void> result;
    synchronized (this) {
      Futures.ignore(sendBuffer());
      result = steps.add(step);
    }
    steps.run();
    return result;
  }

  /** Runs a step that sends the buffer's last extent itself. */
  private CompletableFuture<Void> withBuffer(
      Function<@Nullable Extent, CompletableFuture<Void>> step) {
    CompletableFuture<Void> result;
    synchronized (this) {
      List<Extent> extents = takeBuffer().extents();
      Extent last = extents.isEmpty() ? null : extents.get(extents.size() - 1);
      Futures.ignore(send(extents.subList(0, Math.max(0, extents.size() - 1))));
      result = steps.add(() -> last == null ? step.apply(null) : inOrder(() -> step.apply(last)));
    }
    steps.run();
    return result;
  }

  /** Uses the writers once the changes that a delegation has delayed are in the cluster. */
  private CompletableFuture<Void> inOrder(Supplier<CompletableFuture<Void>> step) {
    // The gate also precedes opening a writer, which would time out during a long outage.
    return delegated
        .beforeWriters(id)
        .thenCompose(sent -> writeGate.get())
        .thenCompose(passed -> step.get());
  }

  private Extent newExtent(long offset, int bytes, boolean expectsMore) {
    Extent extent =
        new Extent(
            offset,
            Math.min(bytes, Frame.MAX_PAYLOAD),
            expectsMore,
            context.buffers(),
            this::ended);
    if (buffer.isEmpty()) {
      bufferedNanos = context.now();
    }
    unacknowledged.add(extent);
    return extent;
  }

  /** Completes when the buffer may be filled again. */
  private CompletableFuture<Void> sendBuffer() {
    DirtyExtents.Batch batch = takeBuffer();
    CompletableFuture<Void> started = send(batch.extents());
    return batch.mustWait() ? batch.whenOver() : started;
  }

  private DirtyExtents.Batch takeBuffer() {
    DirtyExtents.Batch batch = buffer.take();
    batch.extents().forEach(extent -> extent.writtenMillis = writtenMillis);
    return batch;
  }

  /** Adds a step for each extent, and returns the first. */
  private CompletableFuture<Void> send(List<Extent> extents) {
    List<CompletableFuture<Void>> added = new ArrayList<>();
    extents.forEach(extent -> added.add(steps.add(() -> inOrder(() -> writers.send(extent)))));
    return added.isEmpty() ? Futures.done() : added.get(0);
  }

  private void ended(Extent extent, @Nullable LeaseFsException failure) {
    if (failure == null) {
      delegated.acknowledged(id, extent.offset, extent.length(), extent.writtenMillis);
    } else {
      delegated.changedByWriters(id);
    }
    changed();
    List<Extent> dropped = new ArrayList<>();
    synchronized (this) {
      unacknowledged.remove(extent);
      // A directory can be opened too. It has no chunk size, and its writes fail.
      boolean overwrites = chunkBytes > 0 && !streaming && !extent.isAppend();
      if (overwrites && overwrittenChunks.size() < MANY_CHUNKS) {
        overwrittenChunks.add(extent.offset / chunkBytes);
      }
      if (failure != null && !extent.writers.isEmpty()) {
        losses++;
        lastLoss = failure;
        extent.writers.forEach(writer -> writer.lost(failure));
        for (Extent later : unacknowledged) {
          if (!later.writers.isEmpty() && later.claim()) {
            later.writers.forEach(writer -> writer.lost(failure));
            later.writers.clear();
            dropped.add(later);
          }
        }
        buffer.take(); // Its extents are among the dropped ones.
      }
    }
    if (failure != null) {
      dropped.forEach(later -> later.fail(failure, true));
      if (!extent.writers.isEmpty() && !losing.getAndSet(true)) {
        listener.lost(id, failure);
      }
      Futures.ignore(Futures.whenOver(finishWrites()).thenRun(() -> losing.set(false)));
    }
  }

  private void changed() {
    invalidateReaders();
    listener.changed(id);
  }

  private synchronized void stampChange(long millis) {
    writtenMillis = Math.max(writtenMillis, millis);
  }

  private void stampWrite() {
    used();
    writtenMillis = nextWriteMillis();
  }

  private long nextWriteMillis() {
    long now = context.wallMillis();
    return modifiedMillis >= now && modifiedMillis - now < MAX_SKEW_MILLIS
        ? modifiedMillis + 1
        : now;
  }

  private void used() {
    usedNanos = context.now();
    writing = true;
    shutdownDeadline = null;
    scheduleTick();
  }

  private void stepEnded() {
    CompletableFuture<Void> noLongerKept = Futures.done();
    synchronized (this) {
      streaming = writers.isStreaming();
      writing = writers.isOpen() || !unacknowledged.isEmpty();
      if (!writing) {
        writtenMillis = Long.MIN_VALUE;
        overwrittenChunks.clear();
        delegated.writersClosed(id);
        noLongerKept = keptWriters;
        keptWriters = Futures.done();
      }
      scheduleTick();
    }
    noLongerKept.complete(null);
  }

  private void scheduleTick() {
    if (!ticking && writing && (keepers == 0 || streaming || !buffer.isEmpty())) {
      ticking = true;
      context.edges().scheduler().after(TICK_NANOS, this::tick);
    }
  }

  private long idleWritersNanos() {
    return keptWriters.isDone() || overwrittenChunks.size() >= MANY_CHUNKS
        ? CLOSE_NANOS
        : FLUSH_NANOS;
  }

  /** Sends bytes that have waited for a second, and closes idle writers. */
  private void tick() {
    Supplier<CompletableFuture<Void>> due = Futures::done;
    synchronized (this) {
      long now = context.now();
      if (!steps.isIdle()) {
        usedNanos = now; // The application may be waiting for a step.
      } else if (writing
          && keepers == 0
          && !isWithinVersion(null)
          && now - usedNanos > idleWritersNanos()) {
        due = this::finishWrites;
      } else if (streaming
          && now - usedNanos > FLUSH_NANOS
          && unacknowledged.size() <= buffer.size()) {
        due = this::share;
      } else if (!buffer.isEmpty() && now - bufferedNanos > FLUSH_NANOS) {
        due = this::flush;
      }
      ticking = false;
      scheduleTick();
    }
    Futures.ignore(due.get());
  }
}
