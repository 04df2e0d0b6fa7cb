package io.leasefs.master.state;

import static com.google.common.base.Preconditions.checkState;
import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.common.api.ClientKey;
import io.leasefs.common.api.Rebalance;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.Feature;
import io.leasefs.common.model.FeatureLevel;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.Ordinal;
import io.leasefs.common.model.SessionId;
import io.leasefs.master.log.Effects;
import io.leasefs.master.log.Effects.Table;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.Operation.AbandonCopy;
import io.leasefs.master.log.Operation.Barrier;
import io.leasefs.master.log.Operation.ChunkOperation;
import io.leasefs.master.log.Operation.ClientCall;
import io.leasefs.master.log.Operation.CopyTree;
import io.leasefs.master.log.Operation.DeleteSnapshot;
import io.leasefs.master.log.Operation.DrainServer;
import io.leasefs.master.log.Operation.DropStagedCopy;
import io.leasefs.master.log.Operation.EmptyTrash;
import io.leasefs.master.log.Operation.EndSessions;
import io.leasefs.master.log.Operation.FileOperation;
import io.leasefs.master.log.Operation.ForgetClients;
import io.leasefs.master.log.Operation.FoundCluster;
import io.leasefs.master.log.Operation.PurgeFiles;
import io.leasefs.master.log.Operation.RaiseGeneration;
import io.leasefs.master.log.Operation.RegisterServer;
import io.leasefs.master.log.Operation.RemoveServer;
import io.leasefs.master.log.Operation.RenameSnapshot;
import io.leasefs.master.log.Operation.ReplaceChunk;
import io.leasefs.master.log.Operation.ReserveChunks;
import io.leasefs.master.log.Operation.ReserveCopy;
import io.leasefs.master.log.Operation.SnapshotOperation;
import io.leasefs.master.log.Operation.StageCopy;
import io.leasefs.master.log.Operation.WriteFiles;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.log.OperationResult.Applied;
import io.leasefs.master.log.OperationResult.Done;
import io.leasefs.master.log.OperationResult.Rejected;
import io.leasefs.master.log.OperationResult.Value;
import io.leasefs.master.state.access.FileAccess;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.chunk.ChunkReference;
import io.leasefs.master.state.chunk.ChunkTable;
import io.leasefs.master.state.format.StateSink;
import io.leasefs.master.state.format.StateSnapshot;
import io.leasefs.master.state.format.StateSource;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.mirror.MirrorApplier;
import io.leasefs.master.state.namespace.Namespace;
import io.leasefs.master.state.session.RequestHistory;
import io.leasefs.master.state.session.ServerEntry;
import io.leasefs.master.state.session.SessionEntry;
import io.leasefs.master.state.session.SessionTable;
import io.leasefs.master.state.snapshot.ScheduleApplier;
import io.leasefs.master.state.snapshot.SnapshotApplier;
import io.leasefs.master.state.snapshot.SnapshotGuard;
import io.leasefs.master.state.snapshot.SnapshotLockApplier;
import io.leasefs.master.state.upgrade.RuleChange;
import io.leasefs.master.state.upgrade.migration.Migrations;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/**
 * All replicated state of the master. It changes only through {@link #apply}, which is
 * deterministic and the same for live entries, catch-up and restart.
 */
public final class MetadataState extends StateView {
  /** More than a cluster issues on average, and few enough to last beyond the year 2100. */
  private static final long ORDINALS_PER_MILLI = 32;

  private Effects effects = Effects.NONE;
  private final SessionApplier sessionApplier;
  private final CacheSessionApplier cacheSessionApplier;
  private final LostLockFence lostLocks;
  private final FileApplier fileApplier;
  private final SmallFileApplier smallFiles;
  private final ChangeApplier changes;
  private final RestoreApplier restoreApplier;
  private final SnapshotApplier snapshotApplier;
  private final SnapshotLockApplier lockApplier;
  private final ScheduleApplier scheduleApplier;
  private final CopyOnWriteApplier copyOnWrite;
  private final StripeApplier stripeApplier;
  private final MirrorApplier mirrorApplier;
  private final SnapshotGuard guard;
  private final SnapshotNameGuard nameGuard;

  /** The state before the first entry. */
  public MetadataState() {
    this(new Namespace(), new SessionTable(), new RequestHistory());
  }

  private MetadataState(Namespace namespace, SessionTable sessions, RequestHistory history) {
    super(namespace, sessions, history);
    sessions.spares().onChange(chunks.effects()::changed);
    sessions.reservations().onCopyEnded(chunks.effects()::changed);
    sessionApplier =
        new SessionApplier(sessions, history, identities, evicted, namespace, chunkApplier);
    namespace.takeOrdinalsFrom(() -> reserveOrdinals(1));
    namespace.writers.onClose(sessionApplier::closed);
    cacheSessionApplier = new CacheSessionApplier(cacheSessions, history, identities, namespace);
    lostLocks = new LostLockFence(this, sessionApplier);
    fileApplier = new FileApplier(namespace, chunkApplier, sessionApplier, mirrorGuard);
    restoreApplier = new RestoreApplier(namespace, sessions);
    snapshotApplier = new SnapshotApplier(namespace, mirrors());
    lockApplier = new SnapshotLockApplier(namespace);
    scheduleApplier = new ScheduleApplier(namespace);
    copyOnWrite = new CopyOnWriteApplier(namespace, sessions, chunkApplier);
    stripeApplier = new StripeApplier(namespace, sessions, stripes());
    mirrorApplier = new MirrorApplier(namespace, mirrors());
    guard = new SnapshotGuard(namespace);
    nameGuard = new SnapshotNameGuard(namespace, mirrors());
    smallFiles =
        new SmallFileApplier(
            namespace, sessions, chunkApplier, fileApplier, sessionApplier, this::reserveOrdinals);
    changes =
        new ChangeApplier(
            namespace,
            fileApplier,
            smallFiles,
            new SpareApplier(namespace, sessions, chunkApplier, fileApplier),
            cacheSessions,
            mirrorGuard,
            nameGuard,
            () -> reserveOrdinals(1));
  }

  // ---------------------------------------------------------------- changing

  /**
   * Applies one entry. A rejection is a result; an exception is a bug, and the process must stop.
   *
   * @param ordinal the entry's ordinal, which is in the current generation and above all earlier
   *     ones
   * @param entryTerm the Raft term of the entry
   */
  public OperationResult apply(long ordinal, long entryTerm, Operation operation) {
    checkState(ordinal > lastApplied, "entry %s after entry %s", ordinal, lastApplied);
    lastApplied = ordinal;
    namespace.quotas.beginEntry();
    try {
      cacheSessions.checkTerm(operation, entryTerm);
      return route(ordinal, entryTerm, operation);
    } catch (LeaseFsException e) {
      return new Rejected(e);
    } finally {
      namespace.changes.commit(entryTerm);
      effects = chunks.effects().take(namespace.quotas.endEntry(), tablesOf(operation));
    }
  }

  /** The effects of the latest entry. They are not part of the state. */
  public Effects effects() {
    return effects;
  }

  private static Set<Table> tablesOf(Operation operation) {
    return switch (operation) {
      case RegisterServer _, Operation.RecordStop _, EndSessions _ -> Set.of(Table.SERVER_SESSIONS);
      case DrainServer _, Operation.SetMaintenance _ -> Set.of(Table.SERVER_MODES);
      case RemoveServer _ -> Set.of(Table.SERVER_SESSIONS, Table.SERVER_MODES);
      case Operation.MirrorOperation _ -> Set.of(Table.MIRRORS);
      case Operation.SetRevoked _ -> Set.of(Table.REVOKED_IDENTITIES);
      case FoundCluster _, Operation.RaiseFeatureLevel _ -> Set.of(Table.FEATURE_LEVEL);
      case RaiseGeneration _ -> Effects.ALL_TABLES.tables();
      default -> Set.of();
    };
  }

  /**
   * The ordinal for the next operation, which is stored at this log index. Ordinals run ahead of
   * log indexes once an entry has held several operations or an operation has reserved ordinals.
   */
  public long nextOrdinal(long logIndex) {
    return Math.max(lastApplied + 1, Ordinal.of(generation, logIndex));
  }

  /** Gives the operation being applied this many consecutive ordinals; returns the first. */
  long reserveOrdinals(int count) {
    long first = lastApplied + 1;
    lastApplied = Ordinal.of(generation, Ordinal.index(lastApplied) + count);
    return first;
  }

  /** Advances the position past one of Raft's own entries, which has no operation. */
  public void skip(long ordinal) {
    lastApplied = Math.max(lastApplied, ordinal);
  }

  private OperationResult route(long at, long term, Operation operation) {
    return switch (operation) {
      case FoundCluster o -> applied(found(o));
      case Operation.RaiseFeatureLevel o -> applied(raise(o.level()));
      case RaiseGeneration o -> applied(raise(o, at));
      case Operation.RestoreOperation o -> applied(restoreApplier.apply(o, at));
      case Operation.RecordStop o -> applied(sessionApplier.recordStop(o));
      case RegisterServer o -> applied(sessionApplier.register(o, at));
      case Operation.SetMaintenance o -> applied(sessionApplier.setMaintenance(o));
      case Operation.RecordRebalance o -> applied(recordRebalance(o, term));
      case Operation.LimitChanges o -> applied(limitChanges(o));
      case DrainServer o -> applied(sessionApplier.drain(o));
      case RemoveServer o -> applied(sessionApplier.remove(o));
      case EndSessions o -> applied(sessionApplier.end(o, at, term));
      case ForgetClients o -> applied(forget(o, term));
      case ReserveChunks o ->
          once(o.call(), at, term, session -> smallFiles.reserve(o, session, at));
      case WriteFiles o ->
          once(
              o.call(),
              at,
              term,
              session -> changes.apply(o, access(o.call().caller()), session, at, term));
      case EmptyTrash o -> emptyTrash(o, at, term);
      case Operation.EvictVersions o ->
          applied(
              new OperationResult.Counted(namespace.removals.evict(o.deletions(), o.anyKind())));
      case PurgeFiles o -> applied(fileApplier.purge(o));
      case FileOperation o ->
          once(
              o.call(),
              at,
              term,
              session ->
                  restoreApplier.track(
                      o, () -> changes.apply(o, access(o.call().caller()), session, at, term)));
      case ChunkOperation o -> applied(chunkApplier.apply(o, at, term));
      case Operation.OpenCacheSession o -> {
        evicted.checkNotEvicted(ClientKey.of(o.client()));
        yield applied(cacheSessionApplier.open(o, at, term));
      }
      case Operation.EndCacheSessions o -> {
        lostLocks.before(o, at);
        yield applied(cacheSessionApplier.end(o));
      }
      case Operation.EndExpiredOpenings o -> applied(cacheSessionApplier.end(o));
      case Operation.SetAllowance o -> applied(cacheSessionApplier.setAllowance(o));
      case Operation.OpenLockSession o -> {
        o.client().ifPresent(evicted::checkNotEvicted);
        yield applied(locks.open(o, at));
      }
      case Operation.UpdateLocks o -> {
        lostLocks.before(o, at, term);
        yield applied(locks.apply(o, at, term));
      }
      case Operation.SetRevoked o -> applied(identities.apply(o, at));
      case Operation.BeginEviction o -> applied(evicted.begin(o.client(), at));
      case Operation.FinishEviction o -> applied(evicted.finish(o.client()));
      case SnapshotOperation o -> route(at, term, o);
      case Operation.MirrorOperation o -> route(at, term, o);
      case Operation.StripeOperation o -> applied(stripeApplier.apply(o, term));
      case Operation.RefuseRequest o ->
          once(
              o.call(),
              at,
              term,
              _ -> {
                throw o.result().toException();
              });
      case Barrier o -> applied(Done.DONE);
    };
  }

  private OperationResult route(long at, long term, SnapshotOperation operation) {
    return switch (operation) {
      case CopyTree o ->
          touching(
              o.call(),
              at,
              term,
              access -> {
                guard.checkNotFrozen(o);
                mirrorGuard.checkCopy(o);
                nameGuard.checkCopy(o);
                return snapshotApplier.copy(o, access, at);
              });
      case StageCopy(CopyTree o) ->
          applied(
              new OperationResult.Counted(snapshotApplier.stage(o, access(o.call().caller()), at)));
      case DropStagedCopy _ -> applied(snapshotApplier.dropStaged());
      case DeleteSnapshot o ->
          once(
              o.call(),
              at,
              term,
              _ -> {
                mirrorGuard.checkNotPinned(o.snapshot());
                return snapshotApplier.delete(o, access(o.call().caller()));
              });
      case RenameSnapshot o ->
          touching(
              o.call(),
              at,
              term,
              access -> {
                mirrorGuard.checkRename(o);
                return snapshotApplier.rename(o, access);
              });
      case Operation.SetSnapshotSchedule o ->
          touching(o.call(), at, term, access -> scheduleApplier.set(o, access));
      case Operation.ExpireSnapshot o -> {
        mirrorGuard.checkNotPinned(o.snapshot());
        yield applied(snapshotApplier.expire(o, access(Optional.empty())));
      }
      case Operation.LockSnapshot o ->
          touching(o.call(), at, term, access -> lockApplier.lock(o, access, at));
      case Operation.LockSchedule o ->
          touching(o.call(), at, term, access -> scheduleApplier.lock(o, access, at));
      case Operation.ChangeSchedule o ->
          touching(o.call(), at, term, access -> scheduleApplier.change(o, access, at));
      case Operation.AcknowledgeScheduleMove o ->
          touching(o.call(), at, term, access -> scheduleApplier.acknowledge(o, access));
      case Operation.AdvanceLockClock o -> {
        Terms.checkSame(o.term(), term);
        yield applied(lockApplier.advance(o));
      }
      case ReserveCopy o -> applied(copyOnWrite.reserve(o, at));
      case AbandonCopy o -> applied(copyOnWrite.abandon(o));
      case ReplaceChunk o -> applied(copyOnWrite.replace(o, at));
    };
  }

  private OperationResult route(long at, long term, Operation.MirrorOperation operation) {
    return switch (operation) {
      case Operation.ChangeMirror o ->
          once(o.call(), at, term, _ -> mirrorApplier.change(o, access(o.call().caller()), at));
      case Operation.ExpireSiteLease o -> {
        Terms.checkSame(o.term(), term);
        yield applied(mirrorApplier.expire(o, at));
      }
      case Operation.DrainMirror o -> applied(mirrorApplier.drain(o));
    };
  }

  /** Like {@link #once}, for a change whose reply describes one inode. */
  private OperationResult touching(
      ClientCall call, long ordinal, long entryTerm, Function<FileAccess, Inode> change) {
    return once(
        call, ordinal, entryTerm, _ -> fileApplier.touched(change.apply(access(call.caller()))));
  }

  private OperationResult once(
      ClientCall call, long ordinal, long entryTerm, Function<SessionId, Value> body) {
    if (call.upgradesRules()) {
      var _ = raise(RuleChange.REVISED_RULES.level());
    }
    if (call.onlyInTerm()) {
      Terms.checkSame(call.term(), entryTerm);
    }
    if (mirrors().isPromoting(call)) {
      namespace.quotas.waiveForEntry();
    }
    namespace.changes.begin(call.id().client());
    return sessionApplier.once(call, forgotten, ordinal, body);
  }

  private OperationResult emptyTrash(EmptyTrash operation, long ordinal, long entryTerm) {
    return operation.call().isPresent()
        ? once(
            operation.call().get(),
            ordinal,
            entryTerm,
            session -> fileApplier.emptyTrash(operation))
        : applied(fileApplier.emptyTrash(operation));
  }

  private Value found(FoundCluster operation) {
    if (!clusterId.isEmpty()) {
      throw new LeaseFsException(
          ErrorCode.ALREADY_EXISTS, "this log already belongs to cluster " + clusterId);
    }
    clusterId = operation.clusterId();
    return raise(operation.level());
  }

  private Value raise(FeatureLevel level) {
    FeatureLevel former = featureLevel();
    if (former.isBelow(level)) {
      namespace.level.set(level);
      new Migrations(namespace, evicted::enabled, this::abandonCopies).runSince(former);
      if (!former.has(Feature.CHANGE_RECORDS)) {
        namespace.changes.restartAt(lastApplied);
      }
    }
    return Done.DONE;
  }

  private void abandonCopies() {
    reservedCopies().forEach(copy -> copyOnWrite.abandon(new AbandonCopy(copy)));
  }

  private Value recordRebalance(Operation.RecordRebalance operation, long entryTerm) {
    namespace.level.require(RuleChange.LOGGED_REBALANCE);
    Terms.checkSame(operation.term(), entryTerm);
    rebalance = operation.running();
    return Done.DONE;
  }

  private Value limitChanges(Operation.LimitChanges operation) {
    namespace.changes.limit(operation.maxBytes());
    return Done.DONE;
  }

  private Value raise(RaiseGeneration operation, long ordinal) {
    if (operation.generation() <= generation) {
      throw invalid("the generation is " + generation + " already");
    }
    // Every later ordinal is above all that the previous generation issued.
    lastApplied = Ordinal.of(operation.generation(), Ordinal.index(lastApplied));
    generation = operation.generation();
    // The lost entries may have changed chunkserver sessions and leases, so end them all.
    for (ServerEntry server : servers()) {
      server.session().ifPresent(session -> sessionApplier.end(session, ordinal, 0));
    }
    sessions.reservations().clear();
    locks.clear();
    rebalance = Optional.empty();
    mirrorApplier.restored(ordinal);
    chunkApplier.raise(generation);
    if (operation.wallMillis() > 0) {
      resume(ordinal, operation.wallMillis());
    }
    namespace.changes.restartAt(lastApplied);
    return Done.DONE;
  }

  private void resume(long ordinal, long wallMillis) {
    // An earlier restore of this backup may have used this generation without any chunkserver
    // seeing it.
    long byClock = Math.min(wallMillis, Ordinal.MAX_INDEX / 2 / ORDINALS_PER_MILLI);
    lastApplied = Math.max(lastApplied, Ordinal.of(generation, byClock * ORDINALS_PER_MILLI));
    // The lost entries may have closed or published the files that these sessions have open.
    for (SessionEntry session : sessions()) {
      sessionApplier.end(session.session(), ordinal, wallMillis);
    }
    restoreApplier.resume(lastApplied);
    namespace.changes.resume(wallMillis);
  }

  private Value forget(ForgetClients operation, long entryTerm) {
    Terms.checkSame(operation.term(), entryTerm);
    forgotten = Math.max(forgotten, operation.endedThrough());
    history.forget(forgotten);
    identities.removeClients(client -> history.client(client) == null);
    return Done.DONE;
  }

  private static OperationResult applied(Value value) {
    return new Applied(value);
  }

  // ---------------------------------------------------------------- checkpoint

  /** Takes a snapshot, which the caller must close. The same log gives the same content. */
  public StateSnapshot snapshot() {
    StateSnapshot snapshot = new StateSnapshot();
    snapshot.add(this::writeSmallTables);
    captureTreeAndChunks(snapshot);
    locks.capture(snapshot);
    snapshot.add(cacheSessions::write);
    snapshot.add(identities::write);
    restores().capture(snapshot);
    snapshot.add(sessions.maintenance()::write);
    snapshot.add(namespace.quotas.allowances()::write);
    snapshot.add(this::writeRebalance);
    chunks.captureDetached(snapshot);
    namespace.purges.capturePartlyPurged(snapshot);
    mirrors().capture(snapshot);
    snapshot.add(locks::writeClients);
    snapshot.add(evicted::write);
    return snapshot;
  }

  private void writeRebalance(StateSink sink) {
    sink.flag(rebalance.isPresent());
    if (rebalance.isPresent()) {
      sink.number(rebalance.get().thresholdPercent());
      sink.number(rebalance.get().bytesPerSecond());
    }
  }

  private void writeSmallTables(StateSink sink) {
    sink.number(lastApplied);
    sink.text(clusterId);
    sink.number(generation);
    sink.number(forgotten);
    sessions.write(sink);
    history.write(sink);
  }

  void captureTreeAndChunks(StateSnapshot snapshot) {
    namespace.capture(snapshot);
    chunks.capture(snapshot);
    namespace.captureOrigins(snapshot);
  }

  /** Reads the content of a {@link #snapshot}. */
  public static MetadataState read(StateSource source) {
    long lastApplied = source.number();
    String clusterId = source.text();
    int generation = (int) source.number();
    long forgotten = source.number();
    SessionTable sessions = SessionTable.read(source);
    RequestHistory history = RequestHistory.read(source);
    Namespace namespace = new Namespace(source);
    ChunkTable chunks = namespace.chunks;
    chunks.read(source);
    namespace.readOrigins(source);
    MetadataState state = new MetadataState(namespace, sessions, history);
    state.lastApplied = lastApplied;
    state.clusterId = clusterId;
    state.generation = generation;
    state.forgotten = forgotten;
    if (source.format() >= 4) {
      state.locks.read(source);
    }
    state.cacheSessions.read(source);
    state.identities.read(source);
    state.restores().read(source);
    sessions.maintenance().read(source);
    namespace.quotas.allowances().read(source);
    if (source.format() >= 12 && source.flag()) {
      state.rebalance = Optional.of(new Rebalance.Settings((int) source.number(), source.number()));
    }
    if (source.format() >= 12) {
      chunks.readDetached(source);
      namespace.purges.readPartlyPurged(source);
      state.mirrors().read(source);
    }
    if (source.format() >= 13) {
      state.locks.readClients(source);
      state.evicted.read(source);
    }
    var _ = chunks.effects().take(List.of(), Set.of()); // Old formats are read with put.
    return state;
  }

  /** Throws IllegalStateException if tables or indexes disagree. */
  public void invariant() {
    sessions.invariant();
    history.invariant(sessions);
    chunks.invariant();
    locks.invariant();
    identities.invariant(liveSessions(), history);
    mirrors().invariant();
    long[] held = new long[1];
    namespace.invariant(file -> {
      for (int i = 0; i < file.chunks.size(); i++) {
        ChunkHandle handle = file.chunks.get(i);
        if (handle.isHole()) {
          check(
              file.attributes.sparse() && handle.holeBytes() <= file.chunkBytes(), "hole", file.id);
          continue;
        }
        ChunkEntry chunk = chunks.find(handle);
        checkState(chunk != null, "file %s has unknown chunk %s", file.id, handle);
        held[0]++;
        ChunkReference reference = new ChunkReference(new FileId(file.id), i);
        check(
            chunk.owner().equals(reference) == chunks.isOwner(chunk.handle(), reference),
            "owner",
            chunk);
        check(
            chunk.isShareable() || !chunks.isShared(chunk.handle()),
            "shared, but not final",
            chunk);
        check(
            chunk.loggedLength().isPresent() || i == file.chunks.size() - 1,
            "unsealed, not last",
            chunk);
      }
    });
    chunks.forEach(chunk -> {
      if (!chunk.hasOwner()
          && (chunks.stripes().of(chunk.handle()).isPresent()
              || chunks.isDetached(chunk.handle()))) {
        held[0]++;
      }
    });
    if (held[0] != chunks.referenceCount()) {
      throw new IllegalStateException(
          "references " + chunks.referenceCount() + ", in files " + held[0]);
    }
    for (ChunkHandle handle : chunks.leased()) {
      ChunkEntry chunk = chunks.get(handle);
      ChunkEntry.Lease lease = chunk.lease().orElseThrow();
      SessionEntry session = sessions.session(lease.session());
      check(
          session != null && session.server().equals(Optional.of(lease.server())),
          "lease of an ended session",
          chunk);
    }
    for (SessionEntry session : sessions.sessions().values()) {
      check(
          session.client().isPresent() || namespace.writers.openFiles(session.session()).isEmpty(),
          "a server's session has files open",
          session);
    }
  }

  private Set<SessionId> liveSessions() {
    Set<SessionId> live = new HashSet<>();
    sessions().forEach(entry -> live.add(entry.session()));
    cacheSessions().forEach(entry -> live.add(entry.session()));
    locks.sessions().forEach(entry -> live.add(entry.id()));
    return live;
  }

  private static void check(boolean holds, String what, Object value) {
    checkState(holds, "%s: %s", what, value);
  }
}
