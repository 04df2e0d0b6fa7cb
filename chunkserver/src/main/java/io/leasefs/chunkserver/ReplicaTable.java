package io.leasefs.chunkserver;

import io.leasefs.chunkserver.pack.PackEntry;
import io.leasefs.chunkserver.replica.ReplicaCore;
import io.leasefs.chunkserver.replica.ReplicaEvent;
import io.leasefs.chunkserver.session.HeartbeatUpdate;
import io.leasefs.chunkserver.store.ChunkStore;
import io.leasefs.chunkserver.store.StoredChunk;
import io.leasefs.chunkserver.store.chunk.ReplicaContent;
import io.leasefs.chunkserver.store.chunk.SealedReplica;
import io.leasefs.chunkserver.volume.DeletionGate;
import io.leasefs.chunkserver.volume.DeletionReason;
import io.leasefs.chunkserver.volume.VolumeSet;
import io.leasefs.common.api.Frame;
import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.api.Heartbeat.Certainty;
import io.leasefs.common.api.Heartbeat.ReplicaReport;
import io.leasefs.common.api.PeerMessage;
import io.leasefs.common.edge.TransientDiskException;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.lease.LeaseTerms;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.LeaseGrant;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ReplicaId;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import java.io.IOException;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds this server's replicas by chunk, and decides when a message may create one.
 *
 * <p>Only open, damaged and recently changed replicas have a {@link ReplicaLoop} in memory. For any
 * other, {@link #find} loads one from the pack store, as a restart would.
 *
 * <p>Each chunk has a serial executor, its {@link #stripe}. Methods that find, create or delete a
 * replica run there and may block on the disk.
 */
final class ReplicaTable {
  private static final Logger logger = LoggerFactory.getLogger(ReplicaTable.class);

  private final ReplicaLoop.Context context;
  private final ServerId self;
  private final VolumeSet volumes;
  private final ChunkExecutors executors;
  private final DeletionGate gate;
  private final Tombstones tombstones = new Tombstones();

  /**
   * Changed under this object's lock, so that {@link #reports} does not miss a replica while it is
   * being loaded or unloaded.
   */
  private final ConcurrentSkipListMap<ChunkHandle, ReplicaLoop> loops =
      new ConcurrentSkipListMap<>();

  /**
   * The id of this process's first session with the master. Session ids and chunk handles are both
   * positions in the master's log, so a higher handle was allocated after this process registered.
   */
  private volatile long firstSession = Long.MAX_VALUE;

  private volatile LeaseTerms terms = LeaseTerms.ofTtl(10_000_000_000L);

  ReplicaTable(ReplicaLoop.Context context, VolumeSet volumes, Executor pool) {
    this.context = context;
    this.self = context.self();
    this.volumes = volumes;
    this.gate = new DeletionGate(context.events());
    this.executors = new ChunkExecutors(pool);
  }

  Executor stripe(ChunkHandle chunk) {
    return task -> executors.execute(chunk, task);
  }

  /**
   * Called after each registration with the master. The first call loads the replicas that are not
   * in the pack store.
   */
  void registered(SessionId session, LeaseTerms newTerms) {
    terms = newTerms;
    if (isServing()) {
      return;
    }
    for (ChunkStore volume : volumes.all()) {
      for (StoredChunk stored : volume.chunks()) {
        ReplicaCore core =
            stored.queue().waitsForSpace()
                ? ReplicaCore.withoutRoom(stored.image(), newTerms)
                : restart(volume, stored);
        ReplicaLoop loop = new ReplicaLoop(context, core, volume, stored, stripe(stored.handle()));
        put(loop);
        volume
            .health()
            .failure()
            .ifPresent(reason -> loop.post(new ReplicaEvent.DiskFailed(reason)));
      }
    }
    firstSession = session.value();
  }

  boolean isServing() {
    return firstSession != Long.MAX_VALUE;
  }

  /** The cluster's lease terms; defaults until the first registration. */
  LeaseTerms terms() {
    return terms;
  }

  // ---------------------------------------------------------------- lookups

  /** The replicas that are in memory. */
  Collection<ReplicaLoop> all() {
    return Collections.unmodifiableCollection(loops.values());
  }

  /** Those of one disk. */
  List<ReplicaLoop> on(ChunkStore volume) {
    return loops.values().stream().filter(loop -> loop.volume() == volume).toList();
  }

  /** The replica if it is in memory. Thread-safe. */
  @Nullable ReplicaLoop loaded(ChunkHandle chunk) {
    return loops.get(chunk);
  }

  /** The replica if it is only in the pack store. Thread-safe. */
  @Nullable SealedReplica unloaded(ChunkHandle chunk) {
    if (isServing() && !loops.containsKey(chunk)) {
      for (ChunkStore volume : volumes.all()) {
        SealedReplica sealed = volume.sealed(chunk);
        if (sealed != null) {
          return sealed;
        }
      }
    }
    return null;
  }

  /** The replica, loaded if necessary. It may be unloaded as soon as the current task ends. */
  @Nullable ReplicaLoop find(ChunkHandle chunk) {
    ReplicaLoop loaded = loaded(chunk);
    if (loaded != null) {
      return loaded;
    }
    SealedReplica sealed = unloaded(chunk);
    if (sealed == null) {
      return loops.get(chunk);
    }
    ReplicaLoop loop = start(volumes.get(sealed.report().disk()), sealed, restore(sealed));
    if (loop.report().state() == Heartbeat.ReplicaState.DAMAGED) {
      context.news().accept(new HeartbeatUpdate.Changed(loop.report()));
    }
    loop.between(() -> {
      if (loop.stored() == null && loop.isAtRest(terms.ttlNanos())) {
        unload(loop);
      }
    });
    return loop;
  }

  /**
   * Builds the state machine of a replica in the pack store. It is marked as damaged if its record
   * cannot be read.
   */
  ReplicaCore restore(SealedReplica sealed) {
    try {
      return sealed.isCorrupt()
          ? ReplicaCore.withBadBlocks(sealed.image(), terms)
          : ReplicaCore.restarted(sealed.image(), terms);
    } catch (IOException e) {
      logger.error(
          "sealed replica cannot be read chunk={} reason=\"{}\"", sealed.handle(), e.toString());
      return e instanceof TransientDiskException
          ? ReplicaCore.withoutRoom(sealed.damagedImage(), terms)
          : ReplicaCore.restarted(sealed.damagedImage(), terms);
    }
  }

  /** The error to return when {@link #find} finds no replica. */
  LeaseFsException notFound(ChunkHandle chunk) {
    if (!isServing()) {
      return new LeaseFsException(ErrorCode.STARTING, self + " has not registered yet");
    }
    return isUnreadable(chunk)
        ? new LeaseFsException(
            ErrorCode.CORRUPT, "chunk " + chunk + " is corrupt at " + self + ": it cannot be read")
        : new LeaseFsException(ErrorCode.NOT_FOUND, "chunk " + chunk + " is not at " + self);
  }

  private boolean isUnreadable(ChunkHandle chunk) {
    return volumes.all().stream().anyMatch(volume -> volume.isUnreadable(chunk));
  }

  /** Describes a readable replica without loading it. */
  @Nullable ReplicaReport report(ChunkHandle chunk) {
    ReplicaLoop loop = loops.get(chunk);
    if (loop != null) {
      return loop.report();
    }
    SealedReplica sealed = unloaded(chunk);
    return sealed == null ? null : sealed.report();
  }

  /**
   * Lists up to {@code limit} replicas with higher handles, in order, whether they are open, sealed
   * or unreadable. Does not read the disk. Thread-safe.
   */
  synchronized List<ReplicaReport> reports(long afterHandle, int limit) {
    ChunkHandle after = new ChunkHandle(afterHandle);
    TreeMap<ChunkHandle, ReplicaReport> merged = new TreeMap<>();
    List<ChunkStore> disks = List.copyOf(volumes.all());
    List<List<ReplicaReport>> sealed =
        DiskPages.read(
            disks.size(),
            (disk, handle, count) -> disks.get(disk).sealedAfter(handle, count),
            report -> report.spec().handle().value(),
            afterHandle,
            limit);
    for (int disk = 0; disk < disks.size(); disk++) {
      ChunkStore volume = disks.get(disk);
      sealed.get(disk).forEach(report -> merged.put(report.spec().handle(), report));
      volume
          .unreadable()
          .forEach(lost -> merged.put(lost.handle(), unreadableReport(lost.handle(), volume)));
    }
    loops.tailMap(after, /* inclusive= */ false).values().stream()
        .limit(limit)
        .forEach(loop -> merged.put(loop.handle(), loop.report()));
    return merged.tailMap(after, /* inclusive= */ false).values().stream().limit(limit).toList();
  }

  static ReplicaReport unreadableReport(ChunkHandle chunk, ChunkStore volume) {
    return new ReplicaReport(
        new ChunkSpec(chunk, new FileId(0), ChunkSpec.MIN_CAPACITY, Durability.REPLICATED),
        ReplicaReport.UNKNOWN,
        volume.diskId(),
        Heartbeat.ReplicaState.DAMAGED,
        0,
        0,
        0,
        0,
        0,
        Optional.empty(),
        /* mendable= */ false,
        /* condemned= */ true);
  }

  /**
   * Marks the replica as corrupt, unless it has been repaired or replaced meanwhile. Thread-safe.
   */
  void corruptionFound(ReplicaContent content, String reason) {
    logger.error("corruption found chunk={} reason=\"{}\"", content.handle(), reason);
    stripe(content.handle())
        .execute(() -> {
          ReplicaLoop loop = content.isMovedOrDeleted() ? null : find(content.handle());
          if (loop != null) {
            loop.volume().corrupt().add(loop.handle());
            loop.step(new ReplicaEvent.DamageFound(reason));
          }
        });
  }

  // ---------------------------------------------------------------- creation

  /**
   * Whether the chunk was allocated after this process registered. Only then may a first write
   * create its replica, because an earlier process may have acknowledged that write and lost it.
   */
  private boolean allocatedSinceStartup(ChunkHandle chunk) {
    return chunk.value() > firstSession;
  }

  /** Whether a first write may create this chunk. Thread-safe. */
  boolean mayCreate(ChunkHandle chunk) {
    return allocatedSinceStartup(chunk) && !tombstones.contains(chunk);
  }

  /**
   * Finds the replica for a client's write. A chunk's first write carries a copy of the lease
   * grant, so it can create the replica before the master's grant arrives.
   */
  @Nullable ReplicaLoop forFrame(Frame frame) {
    ReplicaLoop loop = find(frame.chunk());
    if (loop != null || frame.birth().isEmpty()) {
      return loop;
    }
    LeaseGrant first = frame.birth().get();
    // The master grants no origin, and a restored master would trust one.
    return first.handle().equals(frame.chunk()) && first.spec().origin().isEmpty()
        ? forGrant(first)
        : null;
  }

  @Nullable ReplicaLoop forGrant(LeaseGrant grant) {
    ReplicaLoop loop = find(grant.handle());
    return loop == null && grant.version() == 1 && allocatedSinceStartup(grant.handle())
        ? create(grant.spec(), grant.configuration().memberAt(self), Certainty.CERTAIN)
        : loop;
  }

  /** Finds the replica for a forwarded mutation. Only a chunk's first mutation may create it. */
  @Nullable ReplicaLoop forForward(PeerMessage.Forward forward) {
    ReplicaLoop loop = find(forward.chunk());
    boolean first = forward.mutation().version() == 1 && forward.mutation().serial() == 1;
    return loop == null && first && allocatedSinceStartup(forward.chunk())
        ? create(
            forward.spec(),
            forward.chain().stream().filter(m -> m.server().equals(self)).findFirst(),
            Certainty.CERTAIN)
        : loop;
  }

  /**
   * Finds the replica for a seal command. If this server is one of the chunk's original replicas
   * but never received the first write, it creates an empty replica to answer with. That replica is
   * marked as uncertain if the server has restarted since the chunk was allocated, because files
   * may have been lost.
   */
  @Nullable ReplicaLoop forSeal(Heartbeat.SealCommand seal) {
    ReplicaLoop loop = find(seal.chunk());
    if (loop != null) {
      return loop.core().self().replica().equals(seal.member().replica()) ? loop : null;
    }
    if (!seal.initial().flatMap(first -> first.memberAt(self)).equals(Optional.of(seal.member()))) {
      tombstones.add(seal.chunk(), ReplicaReport.UNKNOWN);
      return null;
    }
    return create(
        seal.spec(),
        Optional.of(seal.member()),
        allocatedSinceStartup(seal.chunk()) ? Certainty.CERTAIN : Certainty.UNCERTAIN);
  }

  private @Nullable ReplicaLoop create(
      ChunkSpec spec, Optional<Member> member, Certainty certainty) {
    ChunkHandle chunk = spec.handle();
    if (member.isEmpty()
        || !volumes.diskIds().contains(member.get().disk())
        || tombstones.contains(chunk)) {
      logger.warn(
          "replica is not created: it was deleted or belongs elsewhere chunk={} member={}",
          chunk,
          member);
      return null;
    }
    try {
      volumes.requireAbsent(chunk);
      ChunkStore volume = volumes.get(member.get().disk());
      StoredChunk stored = volume.create(spec, member.get().replica(), certainty);
      ReplicaLoop loop = start(volume, stored, ReplicaCore.created(stored.image(), terms));
      context.news().accept(new HeartbeatUpdate.Created(loop.report()));
      return loop;
    } catch (IOException | LeaseFsException e) {
      logger.error("chunk cannot be created chunk={} reason=\"{}\"", chunk, e.toString());
      return null;
    }
  }

  /** Starts a replica that has just been copied or reopened, and reports it to the master. */
  void adopt(ChunkStore volume, StoredChunk stored) {
    ReplicaLoop loop = start(volume, stored, restart(volume, stored));
    context.news().accept(new HeartbeatUpdate.Changed(loop.report()));
  }

  private ReplicaCore restart(ChunkStore volume, StoredChunk stored) {
    return stored.isPartial() || volume.corrupt().contains(stored.handle())
        ? ReplicaCore.withBadBlocks(stored.image(), terms)
        : ReplicaCore.restarted(stored.image(), terms);
  }

  private ReplicaLoop start(ChunkStore volume, ReplicaContent content, ReplicaCore core) {
    ReplicaLoop loop = new ReplicaLoop(context, core, volume, content, stripe(content.handle()));
    put(loop);
    if (volume.health().isNearlyFull()) {
      loop.step(new ReplicaEvent.SpaceChanged(/* nearlyFull= */ true));
    }
    // A copy may end after the other replicas of its disk were told of the failure.
    volume.health().failure().ifPresent(reason -> loop.step(new ReplicaEvent.DiskFailed(reason)));
    return loop;
  }

  private synchronized void put(ReplicaLoop loop) {
    loops.put(loop.handle(), loop);
  }

  // ---------------------------------------------------------------- removal

  /** Removes a replica from memory and leaves its files. */
  void unload(ReplicaLoop loop) {
    synchronized (this) {
      loops.remove(loop.handle(), loop);
    }
    loop.close();
  }

  /** Also tells the master what the pack store has in its place. */
  void unloadAndReport(ReplicaLoop loop) {
    unload(loop);
    ReplicaReport report = report(loop.handle());
    if (report != null) {
      context.news().accept(new HeartbeatUpdate.Changed(report));
    }
  }

  /** Replaces a replica by its copy on another disk; false if it has changed or is in use. */
  boolean completeMove(SealedReplica original, ChunkStore target, PackEntry copy) {
    ChunkHandle chunk = original.handle();
    SealedReplica current = unloaded(chunk);
    if (current == null || original.isMovedOrDeleted() || target.health().failure().isPresent()) {
      return false;
    }
    ReplicaReport moved = copy.summary().report(target.diskId());
    if (!gate.admits(
        DeletionReason.MOVED_TO_OTHER_DISK,
        chunk,
        current.report(),
        new DeletionGate.OnOtherDisks(List.of(moved)))) {
      return false;
    }
    ChunkStore source = volumes.get(original.report().disk());
    // If the target fails, a late message must not create the replica again on its first disk.
    tombstones.add(chunk, ReplicaReport.UNKNOWN);
    synchronized (this) {
      target.publish(copy);
    }
    deleteFrom(source, chunk);
    context.news().accept(new HeartbeatUpdate.Changed(moved));
    return true;
  }

  /** Unloads the replicas of a failed disk that was removed. Thread-safe. */
  void unloadAll(ChunkStore volume) {
    for (ReplicaLoop loop : on(volume)) {
      loop.between(() -> {
        if (!loop.isClosed()) {
          loop.step(new ReplicaEvent.DiskFailed("the disk was removed"));
          unload(loop);
          context.news().accept(new HeartbeatUpdate.Gone(loop.handle(), loop.report().replica()));
        }
      });
    }
  }

  boolean hasDeleted(ChunkHandle chunk, ReplicaId replica) {
    return tombstones.covers(chunk, replica);
  }

  /** Executes a delete command if it still applies, and reports the outcome. */
  void delete(Heartbeat.DeleteCommand command) {
    ChunkHandle chunk = command.chunk();
    ReplicaReport report = report(chunk);
    var order = new DeletionGate.Ordered(command.replica(), command.highestVersion());
    if ((report == null || applies(command, report))
        && delete(DeletionReason.ORDERED, chunk, command.replica(), order)) {
      context.news().accept(new HeartbeatUpdate.Gone(chunk, command.replica()));
    } else {
      logger.info(
          "delete command is out of date chunk={} replica={} highestVersion={}",
          chunk,
          command.replica(),
          command.highestVersion());
      context.news().accept(new HeartbeatUpdate.Changed(Objects.requireNonNull(report)));
    }
  }

  /**
   * Deletes the local replica of the chunk, and returns false if the gate refuses. Afterwards only
   * a replica with a higher id than the given one can be copied here.
   */
  boolean delete(
      DeletionReason reason, ChunkHandle chunk, ReplicaId replica, DeletionGate.Proof proof) {
    if (isOnUncheckedDisk(chunk)) {
      tombstones.add(chunk, replica);
      return true;
    }
    if (volumes.holding(chunk) != null && !gate.admits(reason, chunk, report(chunk), proof)) {
      return false;
    }
    tombstones.add(chunk, replica);
    ReplicaLoop loop = loops.get(chunk);
    if (loop != null) {
      unload(loop);
    }
    ChunkStore volume = volumes.holding(chunk);
    if (volume != null) {
      deleteFrom(volume, chunk);
    }
    return true;
  }

  /**
   * Whether the replica is on a disk that was opened late, and has yet to enter service. The master
   * has not heard of it, so it stays, as the packed replicas of a disk that is out of service do.
   */
  private boolean isOnUncheckedDisk(ChunkHandle chunk) {
    ChunkStore volume = volumes.holding(chunk);
    return volume != null
        && volume.health().failure().isPresent()
        && volume.chunk(chunk).isPresent()
        && !loops.containsKey(chunk);
  }

  private static void deleteFrom(ChunkStore volume, ChunkHandle chunk) {
    try {
      volume.delete(chunk);
    } catch (IOException e) {
      logger.error("chunk cannot be deleted chunk={} reason=\"{}\"", chunk, e.toString());
    }
  }

  private boolean applies(Heartbeat.DeleteCommand command, ReplicaReport report) {
    ReplicaLoop loop = loops.get(command.chunk());
    return loop != null
        ? loop.core().mayDelete(command)
        : report.replica().equals(command.replica())
            && report.accepted() <= command.highestVersion();
  }
}
