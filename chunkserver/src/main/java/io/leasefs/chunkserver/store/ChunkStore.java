package io.leasefs.chunkserver.store;

import io.leasefs.chunkserver.pack.PackEntry;
import io.leasefs.chunkserver.pack.PackRecord;
import io.leasefs.chunkserver.pack.PackStore;
import io.leasefs.chunkserver.replica.ReplicaImage;
import io.leasefs.chunkserver.store.chunk.Readmission;
import io.leasefs.chunkserver.store.chunk.ReplicaContent;
import io.leasefs.chunkserver.store.chunk.SealedReplica;
import io.leasefs.chunkserver.store.chunk.WholeChunk;
import io.leasefs.chunkserver.store.directory.ChunkNames;
import io.leasefs.chunkserver.store.directory.DescriptorCache;
import io.leasefs.chunkserver.store.directory.DiskHealth;
import io.leasefs.chunkserver.store.directory.DiskProgress;
import io.leasefs.chunkserver.store.directory.DiskRecord;
import io.leasefs.chunkserver.store.directory.Incarnation;
import io.leasefs.chunkserver.store.journal.BlockTable;
import io.leasefs.chunkserver.store.journal.JournalHeader;
import io.leasefs.chunkserver.store.journal.SparseWrites;
import io.leasefs.chunkserver.store.journal.UnreadableJournalException;
import io.leasefs.common.api.Heartbeat.Certainty;
import io.leasefs.common.api.Heartbeat.DiskReport;
import io.leasefs.common.api.Heartbeat.ReplicaReport;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.edge.Disk;
import io.leasefs.common.edge.DiskFile;
import io.leasefs.common.edge.RandomSource;
import io.leasefs.common.edge.Scheduler;
import io.leasefs.common.edge.TransientDiskException;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.DataRange;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.Loops;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ReplicaId;
import io.leasefs.common.model.ServerId;
import java.io.IOException;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The replicas of one data directory. A replica is either a {@link StoredChunk}, with its own data
 * and journal files and objects in memory, or a {@link SealedReplica}, which is a record in a
 * shared pack file. {@link #retire} and {@link #activate} convert between the two. The new form is
 * durable before the old one is deleted, and {@link StartupScan} keeps one if a crash leaves both.
 *
 * <p>Thread-safe, but the caller serializes changes to one chunk. Lookups use memory only; changes
 * block on the disk unless they return a future.
 */
public final class ChunkStore {
  private static final Logger LOG = LoggerFactory.getLogger(ChunkStore.class);

  /**
   * A sealed chunk of up to this size has its content in a pack file; a larger one keeps its own
   * data file.
   */
  public static final int MAX_PACKED_BYTES = 256 << 10;

  private static final long IDLE_NANOS = 10_000_000_000L;

  /**
   * The dependencies and limits of a store.
   *
   * @param executor runs fsyncs and other tasks that wait for the disk
   * @param scan runs all of the tasks, in parallel if it can, and returns when they are done
   * @param bootId the kernel's boot id, which changes with a power cut
   * @param openFiles the maximum number of open files
   * @param parallelForces the maximum number of concurrent fsyncs
   * @param queues runs the action queues and small appends to packs, which may block but mostly
   *     write to the page cache
   */
  public record Dependencies(
      Disk disk,
      ServerId server,
      Executor executor,
      Consumer<List<Runnable>> scan,
      Scheduler scheduler,
      Clock clock,
      RandomSource random,
      String bootId,
      int openFiles,
      int parallelForces,
      Executor queues) {
    private Dependencies watchedBy(DiskProgress progress) {
      Executor watched = progress.watch(executor);
      return new Dependencies(
          progress.watchedDisk(),
          server,
          watched,
          scan,
          scheduler,
          clock,
          random,
          bootId,
          openFiles,
          parallelForces,
          queues.equals(executor) ? watched : progress.watch(queues));
    }
  }

  /** A replica that cannot be read at all. */
  public record Unreadable(ChunkHandle handle, String why) {}

  private final Dependencies with;
  private final DescriptorCache openFiles;
  private final DiskRecord record;
  private final DiskHealth health;
  private final DiskProgress progress;
  private final ReplicaFiles files;
  private final PackStore packs;
  private final Flusher flusher;
  private final ScrubRecord scrubRecord;
  private final CorruptReplicas corrupt;
  private final SharedDamageSearch sharedDamage;
  private final Executor threads;
  private volatile long quarantinedFiles;

  /** Changed under this lock. Only {@link #syncFailed} reads it without. */
  private final NavigableMap<ChunkHandle, StoredChunk> chunks = new ConcurrentSkipListMap<>();

  // Guarded by this.
  private final TreeMap<ChunkHandle, String> unreadable = new TreeMap<>();
  private final Set<ChunkHandle> reserved = new HashSet<>();

  /** The chunks that are being written here while their replica is still elsewhere. */
  private final Set<ChunkHandle> staged = new HashSet<>();

  private boolean refusesNew;

  private ChunkStore(Dependencies given, DiskProgress progress) throws IOException {
    this.progress = progress;
    this.threads = given.executor();
    this.with = given.watchedBy(progress);
    this.openFiles = new DescriptorCache(with.disk(), with.openFiles(), this::syncFailed);
    this.record = new DiskRecord(with.disk(), with.bootId(), with.random());
    this.health = new DiskHealth(with.disk(), diskId());
    this.packs =
        new PackStore(
            with.disk(), openFiles::lazy, with.executor(), with.queues(), with.clock()::nanos);
    this.scrubRecord = new ScrubRecord(with.disk(), with.clock());
    this.sharedDamage = new SharedDamageSearch(this, with.disk());
    this.corrupt = new CorruptReplicas(this, with.disk(), with.clock());
    this.flusher = new Flusher(openFiles, packs, this::chunks, given.executor(), with.clock());
    this.files = new ReplicaFiles(with, openFiles, record, flusher.writeBack);
  }

  /**
   * Formats a new directory, or recovers the replicas of an existing one. The new boot id is
   * recorded last, so a crash during recovery from a power cut repeats that recovery.
   *
   * @throws LeaseFsException INVALID_ARGUMENT if a file is of a newer format, CORRUPT if the file
   *     {@code disk} is corrupt or missing
   */
  public static ChunkStore open(Dependencies with) throws IOException {
    return open(with, new DiskProgress(with.disk(), with.clock()));
  }

  /** Opens a directory while another thread watches the progress of its disk. */
  public static ChunkStore open(Dependencies with, DiskProgress progress) throws IOException {
    ChunkStore store = new ChunkStore(with, progress);
    StartupScan scan =
        new StartupScan(with.disk(), store.openFiles, store.files, store.record, store.packs);
    scan.run(with.scan());
    store.quarantinedFiles = scan.orphans.get();
    store.chunks.putAll(scan.recovered);
    store.unreadable.putAll(scan.unreadable);
    store.record.write(/* clean= */ false);
    store.corrupt.load();
    LOG.info(
        "disk opened disk={} chunks={} journals={} unreadable={} withoutRoom={} powerCut={}",
        store.diskId(),
        store.count(),
        store.chunks.size(),
        store.unreadable.size(),
        store.outOfSpace().size(),
        store.record.powerCut());
    return store;
  }

  // ---------------------------------------------------------------- the directory

  public DiskId diskId() {
    return record.state().id();
  }

  public DiskHealth health() {
    return health;
  }

  public DiskProgress progress() {
    return progress;
  }

  /** This disk's threads. Unlike with {@link #execute}, only a task's calls count as work. */
  public Executor threads() {
    return threads;
  }

  /** The number of data files that had no journal or pack record at start. */
  public long quarantinedFiles() {
    return quarantinedFiles;
  }

  /** Deletes those files. */
  public void deleteQuarantined() throws IOException {
    files.deleteQuarantined();
    flusher.filesDeleted();
    quarantinedFiles = 0;
  }

  /**
   * If the store has no replica and is receiving none, makes it refuse new ones and returns true.
   */
  public synchronized boolean refuseNewIfEmpty() {
    refusesNew = count() == 0 && reserved.isEmpty() && staged.isEmpty();
    return refusesNew;
  }

  public synchronized void acceptNew() {
    refusesNew = false;
  }

  public CorruptReplicas corrupt() {
    return corrupt;
  }

  ScrubRecord scrubRecord() {
    return scrubRecord;
  }

  public SharedDamageSearch sharedDamage() {
    return sharedDamage;
  }

  /** Sets who is told of a replica that compaction cannot read. The listener must not block. */
  public void onBadSector(BiConsumer<ReplicaContent, String> listener) {
    packs.onBadSector((chunk, reason) ->
        Optional.ofNullable(sealed(chunk)).ifPresent(replica -> listener.accept(replica, reason)));
  }

  public Incarnation incarnation() {
    return record.incarnation();
  }

  /** Durably stores the incarnation. */
  public void storeIncarnation(Incarnation incarnation) throws IOException {
    record.write(incarnation, /* clean= */ false);
  }

  /**
   * Durably marks all open replicas as failed, because the directory is out of date. Call it before
   * any replica is used.
   */
  public void markOpenReplicasFailed() throws IOException {
    record.endLegacyMarks();
    for (StoredChunk chunk : chunks()) {
      if (chunk.queue().isFailed() || !chunk.image().endsInSeal()) {
        LOG.warn(
            "open replica marked as failed because the disk is an old image chunk={}",
            chunk.handle());
        record.distrust(chunk.handle());
        var _ = reopen(chunk);
      }
    }
    unreadable()
        .forEach(lost ->
            record.distrust(
                lost.handle())); // Unreadable replicas are marked too, because a later start
    // might be able to read them.
    record.write(/* clean= */ false);
  }

  /** Flushes, compacts idle journals and reclaims space. To be called about every second. */
  public void maintain() {
    chunks().forEach(chunk -> chunk.queue().maintain(IDLE_NANOS));
    record.writeIfOutdated();
    corrupt.save();
    packs.maintain();
    flusher.tick();
  }

  /** Flushes everything and records a clean stop. All queues must be idle. */
  public void stopClean() throws IOException {
    if (progress.isUnresponsive()) {
      return;
    }
    packs.close();
    if (health.failure().isPresent()) {
      chunks().forEach(StoredChunk::close);
      return;
    }
    scrubRecord.save();
    corrupt.save();
    try {
      flusher.flushAtStop();
    } catch (IOException e) {
      // Mark the unflushed replicas as failed, because an fsync after the restart would succeed and
      // hide the loss.
      flusher.dirtyChunks().forEach(chunk -> record.markFailedNow(chunk.handle()));
      throw e;
    }
    for (StoredChunk chunk : chunks()) {
      if (!chunk.queue().isFailed()) {
        // A late action or read must not take the closed files for damage.
        chunk.queue().stop();
        chunk.file().close();
      }
    }
    record.write(/* clean= */ true);
  }

  /** Checks the disk, and reports it as stalled if it has been for longer than given. */
  public DiskReport report(long stallNanos) {
    probeAfterErrors();
    return health.report(stalledNanos() > stallNanos);
  }

  /** Probes the disk if a call has failed since the last probe. May block. */
  public void probeAfterErrors() {
    health.probeAfter(progress.errors());
  }

  /**
   * Throws unless a disk that is out of service can be read and written again. The write also
   * records the replicas that could not be marked as failed during the outage.
   */
  public void requireWorking() throws IOException {
    health.requireReadable();
    record.write(/* clean= */ false);
  }

  /** For how long the disk has had work outstanding and has completed none. Never blocks. */
  public long stalledNanos() {
    return progress.stalledNanos();
  }

  /** Runs a task that may block on this disk, and that counts as its outstanding work. */
  public void execute(Runnable task) {
    with.executor().execute(task);
  }

  // ---------------------------------------------------------------- lookups

  /**
   * Returns the replicas that have their own journal, in order of handle. Those in the pack store
   * are not included.
   */
  public synchronized List<StoredChunk> chunks() {
    return List.copyOf(chunks.values());
  }

  public synchronized Optional<StoredChunk> chunk(ChunkHandle handle) {
    return Optional.ofNullable(chunks.get(handle));
  }

  /** The replica in the pack store, if there is one and the disk has not failed. */
  public synchronized @Nullable SealedReplica sealed(ChunkHandle handle) {
    return health.failure().isPresent() ? null : packed(handle);
  }

  /** The replica in the pack store, even if the disk is out of service. */
  public synchronized @Nullable SealedReplica packed(ChunkHandle handle) {
    PackEntry entry = packs.find(handle);
    return entry == null || chunks.containsKey(handle) || isUnreadable(handle)
        ? null
        : viewOf(entry);
  }

  /** Lists up to {@code limit} replicas of the pack store with handles above the given one. */
  public List<ReplicaReport> sealedAfter(long handle, int limit) {
    return health.failure().isPresent() ? List.of() : reports(packs.after(handle, limit));
  }

  /** The lowest handle above the given one that has a replica here, with a journal or in a pack. */
  public synchronized Optional<ChunkHandle> handleAfter(ChunkHandle handle) {
    return Stream.concat(
            Stream.ofNullable(chunks.higherKey(handle)),
            packs.after(handle.value(), 1).stream().map(PackEntry::handle))
        .min(Comparator.naturalOrder());
  }

  /** Wraps content for one reader, so that reads continue if the replica is packed or unpacked. */
  public ReplicaContent follow(ReplicaContent content) {
    return new MovableContent(this, content);
  }

  synchronized @Nullable ReplicaContent healthyContent(ChunkHandle handle) {
    StoredChunk chunk = chunks.get(handle);
    return chunk == null || chunk.queue().isFailed() ? sealed(handle) : chunk;
  }

  /** Opens a separate descriptor, so that a transfer blocked on a client does not delay others. */
  DiskFile openData(ChunkHandle handle) throws IOException {
    return with.disk().open(new ChunkNames(handle).data(), /* create= */ false);
  }

  /** Starts loading a range of a replica's data file into the page cache. May block. */
  public void prefetch(ChunkHandle handle, DataRange range) {
    with.disk().prefetch(new ChunkNames(handle).data(), range.start(), range.end() - range.start());
  }

  public synchronized List<Unreadable> unreadable() {
    return unreadable.entrySet().stream()
        .map(lost -> new Unreadable(lost.getKey(), lost.getValue()))
        .toList();
  }

  public synchronized boolean isUnreadable(ChunkHandle handle) {
    return unreadable.containsKey(handle);
  }

  /** Whether a replica of the chunk exists in any form, or is being created. */
  public synchronized boolean contains(ChunkHandle handle) {
    return chunks.containsKey(handle)
        || isUnreadable(handle)
        || reserved.contains(handle)
        || sealed(handle) != null;
  }

  public synchronized long count() {
    return chunks.size() + (health.failure().isPresent() ? 0 : packs.count());
  }

  PackStore.Totals packTotals() {
    return packs.totals();
  }

  public long packCompactions() {
    return packs.compactions();
  }

  /** The replicas that a transient error has stopped; see {@link #reopen}. */
  public List<StoredChunk> outOfSpace() {
    return chunks().stream().filter(chunk -> chunk.queue().isReadyToReopen()).toList();
  }

  // ---------------------------------------------------------------- new replicas

  /** Creates an empty replica at version 1; throws ALREADY_EXISTS if the store has the chunk. */
  public StoredChunk create(ChunkSpec spec, ReplicaId replica, Certainty certainty)
      throws IOException {
    return creating(
        spec.handle(),
        () -> register(files.create(ReplicaImage.initial(spec, member(replica), certainty))));
  }

  /** Begins receiving a copied replica; throws ALREADY_EXISTS if the store has the chunk. */
  public ChunkInstall install(ChunkSpec spec, ReplicaId replica) throws IOException {
    return creating(
        spec.handle(),
        () ->
            new ChunkInstall(
                this, files, new JournalHeader(spec, member(replica)), /* staged= */ false));
  }

  /** Begins receiving a replica beside an existing one; see {@link ChunkInstall#claim}. */
  public ChunkInstall stage(ChunkSpec spec, ReplicaId replica) throws IOException {
    beginStaging(spec.handle());
    try {
      return new ChunkInstall(
          this, files, new JournalHeader(spec, member(replica)), /* staged= */ true);
    } catch (IOException e) {
      endStaging(spec.handle());
      throw e;
    }
  }

  /** Begins moving a replica here from another disk. Does not block. */
  public ReplicaMove moveFrom(ChunkStore source, SealedReplica replica) throws IOException {
    synchronized (this) {
      requireAbsent(replica.handle());
      beginStaging(replica.handle());
    }
    return new ReplicaMove(replica, source, source.files, this, files);
  }

  private synchronized void beginStaging(ChunkHandle handle) throws IOException {
    requireAccepted(handle);
    staged.add(handle);
  }

  public synchronized void endStaging(ChunkHandle handle) {
    staged.remove(handle);
  }

  synchronized void reserveStaged(ChunkHandle handle) throws IOException {
    health.throwIfFailed();
    requireAbsent(handle);
    reserved.add(handle);
  }

  CompletableFuture<PackEntry> appendDurably(PackRecord replica) {
    return packs.append(List.of(replica), /* force= */ true).thenApply(List::getFirst);
  }

  SealedReplica viewOf(PackEntry entry) {
    return new SealedReplica(
        packs,
        openFiles,
        member(entry.summary().replica()),
        entry,
        corrupt.contains(entry.handle()));
  }

  /**
   * Records that a {@linkplain StoredChunk#isPartial partial} replica has been repaired durably.
   */
  public void markComplete(ChunkHandle handle) throws IOException {
    files.unmarkPartial(handle);
  }

  /**
   * Stores sealed chunks with one write to a pack; throws ALREADY_EXISTS if the store has any of
   * them.
   *
   * @param force whether to wait for an fsync, which concurrent calls share
   */
  public CompletableFuture<List<ReplicaReport>> storeWhole(List<WholeChunk> batch, boolean force)
      throws IOException {
    List<PackRecord> records = Loops.map(batch, this::recordOf);
    List<ChunkHandle> handles = Loops.map(batch, chunk -> chunk.spec().handle());
    List<WholeChunk> large =
        batch.stream().filter(chunk -> chunk.content().remaining() > MAX_PACKED_BYTES).toList();
    reserve(handles);
    return (large.isEmpty() ? appendWhole(records, force) : appendAfterDataFiles(records, large))
        .whenComplete((entries, failure) -> {
          if (failure == null) {
            entries.forEach(packs::publish);
          }
          release(handles);
        })
        .thenApply(this::reports);
  }

  private PackRecord recordOf(WholeChunk chunk) {
    return chunk.toRecord(member(chunk.replica()), MAX_PACKED_BYTES);
  }

  private CompletableFuture<List<PackEntry>> appendWhole(List<PackRecord> records, boolean force) {
    return packs.append(records, force).whenComplete((_, failure) -> health.packWritten(failure));
  }

  /**
   * A record must not be durable before its data file, and the file keeps the marker of a copy
   * until its record is durable. Both are therefore fsynced, whatever the durability.
   */
  private CompletableFuture<List<PackEntry>> appendAfterDataFiles(
      List<PackRecord> records, List<WholeChunk> large) {
    return CompletableFuture.runAsync(() -> large.forEach(this::writeDataFile), with.executor())
        .thenCompose(_ -> appendWhole(records, /* force= */ true))
        .whenComplete(
            (_, failure) -> large.forEach(one -> endDataFile(one.spec().handle(), failure)));
  }

  private void writeDataFile(WholeChunk chunk) {
    ChunkHandle handle = chunk.spec().handle();
    try (DiskFile data = files.beginCopy(handle)) {
      SparseWrites.write(data, chunk.content(), 0);
      data.force();
      files.forceDirectory(handle);
    } catch (IOException e) {
      health.creationFailed(e, handle);
      throw new CompletionException(e);
    }
  }

  private void endDataFile(ChunkHandle handle, @Nullable Throwable failure) {
    try {
      if (failure != null) {
        deleteFiles(handle, /* withData= */ true);
      }
      files.endCopy(handle);
    } catch (IOException e) {
      LOG.warn("files stay until the next start chunk={} error={}", handle, e.getMessage());
    }
  }

  /**
   * Durably writes a replica beside an existing one. The caller publishes or discards it, and in
   * any case {@linkplain #endStaging ends the staging}.
   */
  public CompletableFuture<PackEntry> stageWhole(WholeChunk chunk) throws IOException {
    beginStaging(chunk.spec().handle());
    return appendDurably(recordOf(chunk));
  }

  /** Makes a staged record the chunk's replica. */
  public void publish(PackEntry entry) {
    packs.publish(entry);
  }

  private interface Creation<T> {
    T run() throws IOException;
  }

  private <T> T creating(ChunkHandle handle, Creation<T> creation) throws IOException {
    reserve(List.of(handle));
    try {
      return creation.run();
    } catch (IOException | RuntimeException e) {
      if (e instanceof IOException cause) {
        health.creationFailed(cause, handle);
      }
      dropInstall(handle);
      throw e;
    }
  }

  StoredChunk installed(ReplicaImage image, BlockTable table) throws IOException {
    files.endCopy(image.spec().handle());
    return register(files.attachJournal(image, table));
  }

  StoredChunk replaced(ChunkHandle handle) throws IOException {
    files.commitStaged(handle);
    return register(files.recover(handle, /* afterPowerCut= */ false, null));
  }

  void dropInstall(ChunkHandle handle) throws IOException {
    try {
      deleteFiles(handle, /* withData= */ true);
      files.endCopy(handle);
    } finally {
      release(List.of(handle));
    }
  }

  private synchronized void reserve(List<ChunkHandle> handles) throws IOException {
    for (ChunkHandle handle : handles) {
      requireAccepted(handle);
      requireAbsent(handle);
    }
    reserved.addAll(handles);
  }

  private void requireAccepted(ChunkHandle handle) throws IOException {
    health.throwIfFailed();
    if (refusesNew) {
      throw new IOException("disk " + diskId() + " is being removed");
    }
    if (staged.contains(handle)) {
      throw new IOException("chunk " + handle + " is being written to disk " + diskId());
    }
  }

  private void requireAbsent(ChunkHandle handle) {
    if (contains(handle)) {
      throw new LeaseFsException(
          ErrorCode.ALREADY_EXISTS, "chunk " + handle + " is on disk " + diskId() + " already");
    }
  }

  private synchronized void release(List<ChunkHandle> handles) {
    handles.forEach(reserved::remove);
  }

  private synchronized StoredChunk register(StoredChunk chunk) {
    reserved.remove(chunk.handle());
    chunks.put(chunk.handle(), chunk);
    return chunk;
  }

  // ---------------------------------------------------------------- existing replicas

  /**
   * Reads a sealed replica and starts writing its pack record durably. The caller then either
   * {@linkplain #retire retires} the replica or, if it has changed, {@linkplain #discard discards}
   * the record.
   *
   * @throws LeaseFsException CORRUPT if content that is to be packed does not match its checksums
   */
  public CompletableFuture<PackEntry> pack(StoredChunk chunk, ReplicaImage image)
      throws IOException {
    return packs
        .append(List.of(chunk.toRecord(image)), /* force= */ true)
        .thenApply(List::getFirst);
  }

  /**
   * Completes the move of a replica into a pack: publishes its record, and deletes its journal and,
   * if the content was packed, its data file.
   */
  public void retire(StoredChunk chunk, PackEntry entry) {
    synchronized (this) {
      packs.publish(entry);
      chunks.remove(chunk.handle());
    }
    chunk.close();
    try {
      deleteFiles(chunk.handle(), entry.summary().packed());
    } catch (IOException e) {
      LOG.warn(
          "files of a packed replica cannot be removed chunk={} error={}",
          chunk.handle(),
          e.getMessage());
    }
  }

  public void discard(PackEntry entry) {
    packs.discard(entry);
  }

  /**
   * Moves a sealed replica out of its pack and into its own files, so that it can change. After a
   * failure it is still in the pack.
   */
  public StoredChunk activate(SealedReplica sealed) throws IOException {
    StoredChunk chunk = register(files.unpack(sealed));
    var _ = packs.remove(sealed.handle());
    packs.maintain();
    return chunk;
  }

  /**
   * Deletes a replica whose state machine has been stopped. A crash before the next flush may bring
   * it back.
   */
  public void delete(ChunkHandle handle) throws IOException {
    StoredChunk chunk;
    boolean hasFiles;
    synchronized (this) {
      chunk = chunks.remove(handle);
      PackEntry entry = packs.remove(handle);
      corrupt.remove(handle);
      hasFiles =
          unreadable.remove(handle) != null
              || chunk != null
              || (entry != null && !entry.summary().packed());
    }
    if (chunk != null) {
      chunk.close();
    }
    if (hasFiles) {
      deleteFiles(handle, /* withData= */ true);
      record.dropMarks(handle::equals);
      record.settled(handle);
    }
  }

  /** Makes the deletion of the chunk's earlier files durable. */
  public void forceDirectory(ChunkHandle handle) throws IOException {
    files.forceDirectory(handle);
  }

  private void deleteFiles(ChunkHandle handle, boolean withData) throws IOException {
    files.delete(handle, withData);
    flusher.filesDeleted();
  }

  /**
   * Recovers a stopped replica from its files; after a permanent error it is opened as damaged.
   *
   * @throws TransientDiskException if nothing has changed and the call may be repeated
   * @throws UnreadableJournalException if it counts as {@link #unreadable} from now on
   */
  public StoredChunk reopen(StoredChunk old) throws IOException {
    StoredChunk chunk;
    try {
      chunk = files.recover(old.handle(), record.isUnsettled(old.handle()), null);
    } catch (TransientDiskException e) {
      throw e;
    } catch (IOException e) {
      chunk = reopenAsFailed(old, String.valueOf(e.getMessage()));
    }
    old.close();
    chunk
        .queue()
        .markDirty(); // Flush it again: a flush that began before the reopen would report its
    // failure only to the old queue.
    record.settled(register(chunk).handle());
    corrupt.verifyBeforeUse(chunk.handle());
    return chunk;
  }

  /**
   * Removes the failure mark of a sealed replica that is provably intact, as a start does. Returns
   * whether it can now be {@linkplain #reopen reopened}.
   */
  public boolean readmit(ChunkHandle handle) throws IOException {
    boolean intact = Readmission.attempt(with.disk(), openFiles, handle, /* includeOpen= */ false);
    if (intact) {
      record.dropMarks(handle::equals);
    }
    return intact;
  }

  private StoredChunk reopenAsFailed(StoredChunk old, String reason) throws IOException {
    ChunkHandle handle = old.handle();
    LOG.error("chunk cannot be reopened chunk={} error={}", handle, reason);
    record.markFailedNow(handle);
    try {
      return files.recover(handle, record.isUnsettled(handle), reason);
    } catch (IOException e) {
      old.close();
      synchronized (this) {
        chunks.remove(handle);
        unreadable.put(handle, String.valueOf(e.getMessage()));
      }
      throw new UnreadableJournalException(String.valueOf(e.getMessage()));
    }
  }

  private void syncFailed(String path, IOException failure) {
    ChunkNames.ofPath(path).map(chunks::get).ifPresent(chunk -> chunk.queue().flushFailed(failure));
  }

  private Member member(ReplicaId replica) {
    return new Member(with.server(), diskId(), replica);
  }

  private List<ReplicaReport> reports(List<PackEntry> entries) {
    return entries.stream().map(entry -> viewOf(entry).report()).toList();
  }
}
