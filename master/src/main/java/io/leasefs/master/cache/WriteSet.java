package io.leasefs.master.cache;

import io.leasefs.common.api.Caching;
import io.leasefs.common.api.MirrorStep;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.api.Touch;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.master.cache.lease.CacheLeaseTable.Scope;
import io.leasefs.master.log.Operation;
import io.leasefs.master.state.ChangeRules;
import io.leasefs.master.state.StateView;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * What an operation may change, as far as clients can cache it.
 *
 * <p>The state may move on before the operation is applied. {@link #scopes} needs to be right only
 * for the current state, because whatever changes that state revokes its own scopes, and {@link
 * PendingWrites} prevents new leases on anything the operation could reach later.
 */
final class WriteSet {
  /** The leases that must end before the operation is logged. */
  final Set<Scope> scopes = new LinkedHashSet<>();

  /** What it reads or changes, which no other client may hold a delegation of. */
  final Set<Scope> reach = new LinkedHashSet<>();

  /** The paths that it names. */
  final List<FilePath> paths = new ArrayList<>();

  /** The directories that only its preconditions name. Shared leases in them stay possible. */
  final List<FilePath> required = new ArrayList<>();

  /** The paths by id that it names, wherever they lead by then. */
  final List<FilePath> anchored = new ArrayList<>();

  /** The files that it changes, wherever they are by then. */
  final List<FileId> files = new ArrayList<>();

  /** The files that it moves out of whichever directory they are in by then. */
  final List<FileId> moved = new ArrayList<>();

  private WriteSet() {}

  /** Ends the shared leases in a tree, and recalls nothing. */
  static WriteSet revoking(FilePath tree) {
    WriteSet set = new WriteSet();
    set.paths.add(tree);
    set.scopes.add(Scope.ofSubtree(tree));
    return set;
  }

  /** Recalls the delegations that these scopes reach, and ends no shared lease. */
  static WriteSet recalling(StateView view, List<Scope> scopes) {
    WriteSet set = new WriteSet();
    scopes.forEach(scope -> set.reach.add(new Scope(set.names(view, scope.path()), scope.depth())));
    return set;
  }

  /** The switch has no default, so that every new operation must be classified. */
  WriteSet(Operation operation, StateView view) {
    switch (operation) {
      case Operation.RecoverLease o -> reachesPath(view, o.path());
      case Operation.SetErasurePolicy o -> reachesPath(view, o.directory());
      case Operation.FileOperation o ->
          ChangeRules.touches(o).forEach(touch -> add(view, o.call(), touch));
      case Operation.WriteFiles o -> {
        ChangeRules.touches(o).forEach(touch -> add(view, o.call(), touch));
        for (SmallFiles.Change change : o.batch().members()) {
          if (change instanceof PathChange.At(FilePath path, PathChange kind)
              && (kind instanceof PathChange.Require
                  || kind instanceof PathChange.RequireUnused
                  || kind instanceof PathChange.RequirePermissions)) {
            requires(view, path);
          } else if (change instanceof PathChange.At(_, PathChange.CopyVersion copy)
              && copy.entry() == 0) {
            reachesPath(view, copy.source());
          }
        }
      }
      case Operation.ReplaceChunk o -> modifies(view, o.file());
      case Operation.CopyTree o -> replaces(view, o.target());
      case Operation.DeleteSnapshot o -> replaces(view, o.snapshot().parent());
      case Operation.ExpireSnapshot o -> replaces(view, o.snapshot().parent());
      case Operation.SetSnapshotSchedule o -> reachesPath(view, o.directory());
      case Operation.LockSchedule o -> reachesPath(view, o.directory());
      case Operation.ChangeSchedule o -> reachesPath(view, o.directory());
      case Operation.AcknowledgeScheduleMove o -> reachesPath(view, o.directory());
      case Operation.LockSnapshot o -> reachesPath(view, o.snapshot());
      case Operation.RenameSnapshot o -> replaces(view, o.snapshot().parent());
      case Operation.ChangeMirror o when endsDelegations(o.transition().step()) ->
          reachesSubtree(view, o.transition().directory());
      case Operation.AdoptReplicas o -> mayReopen(view, o.chunk());
      case Operation.AdoptReplacement o -> modifies(view, o.file());
      case Operation.DisownReplicas o -> mayReopen(view, o.chunk());
      case Operation.BeginReconfiguration o -> mayReopen(view, o.chunk());
      case Operation.RecoverReconfiguration o -> continuesChange(view, o.chunk());
      case Operation.Activate o -> continuesChange(view, o.chunk());
      case Operation.SealChunk o -> continuesChange(view, o.chunk());
      case Operation.EmptyTrash o when o.call().isPresent() -> reachesSubtree(view, FilePath.ROOT);
      // These affect only files that are being written, which are never leased.
      case Operation.EndSessions _,
          Operation.EndExpiredOpenings _,
          Operation.AbandonReconfiguration _,
          Operation.RevokeLease _,
          Operation.EndLeases _,
          Operation.ExpireRevocation _ -> {}
      // Replica locations are hints, which a reader refreshes when they fail.
      case Operation.OrderReplica _,
          Operation.JoinReplica _,
          Operation.ReadmitReplica _,
          Operation.RemoveReplica _,
          Operation.AddStripe _,
          Operation.DissolveStripe _,
          Operation.RemoveStripe _,
          Operation.RecordStop _,
          Operation.RecordRebalance _,
          Operation.LimitChanges _,
          Operation.RegisterServer _,
          Operation.DrainServer _,
          Operation.SetMaintenance _,
          Operation.RemoveServer _ -> {}
      // These change nothing that clients cache.
      case Operation.FoundCluster _,
          Operation.RaiseFeatureLevel _,
          Operation.RaiseGeneration _,
          Operation.MarkRestored _,
          Operation.AcceptMixedFiles _,
          Operation.ForgetClients _,
          Operation.ReserveChunks _,
          Operation.StageCopy _,
          Operation.DropStagedCopy _,
          Operation.AdvanceLockClock _,
          Operation.ReserveCopy _,
          Operation.AbandonCopy _,
          Operation.EmptyTrash _,
          Operation.EvictVersions _,
          Operation.PurgeFiles _,
          Operation.OpenCacheSession _,
          Operation.EndCacheSessions _,
          Operation.SetAllowance _,
          Operation.OpenLockSession _,
          Operation.UpdateLocks _,
          Operation.SetRevoked _,
          Operation.BeginEviction _,
          Operation.FinishEviction _,
          Operation.MirrorOperation _,
          Operation.RefuseRequest _,
          Operation.Barrier _ -> {}
    }
  }

  private static boolean endsDelegations(MirrorStep step) {
    return step instanceof MirrorStep.Pair
        || step instanceof MirrorStep.Freeze
        || step instanceof MirrorStep.Demote;
  }

  private void add(StateView view, Operation.ClientCall call, Touch touch) {
    switch (touch) {
      case Touch.Creates it -> creates(view, it.path());
      case Touch.Removes it -> replaces(view, it.path());
      case Touch.Replaces it -> replaces(view, it.path());
      case Touch.Modifies it -> modifies(view, it.path());
      case Touch.ChangesAccess it -> changesAccess(view, call, it.path());
      case Touch.Writes it -> modifies(view, it.file());
      case Touch.Moves it -> moves(view, it.file());
      case Touch.Limits _, Touch.Extends _ -> {}
    }
    switch (touch) {
      case Touch.ChangesAccess it -> reachesSubtree(view, it.path());
      case Touch.Limits it -> reachesSubtree(view, it.path());
      case Touch.OfPath it -> reachesPath(view, it.path());
      case Touch.Writes it -> view.path(it.file()).ifPresent(path -> reachesPath(view, path));
      case Touch.Moves _, Touch.Extends _ -> {}
    }
  }

  private void requires(StateView view, FilePath path) {
    if (path.anchor().isEmpty() && view.exists(path) && view.stat(path).folder()) {
      required.add(path);
      reach.add(Scope.ofPath(path));
    } else {
      reachesPath(view, path);
    }
  }

  private void reachesPath(StateView view, FilePath named) {
    reach.add(Scope.ofPath(names(view, named)));
  }

  private void reachesSubtree(StateView view, FilePath named) {
    reach.add(Scope.ofSubtree(names(view, named)));
  }

  /** Records a path that the operation names, and returns where it leads now. */
  private FilePath names(StateView view, FilePath path) {
    if (path.anchor().isEmpty()) {
      paths.add(path);
      return path;
    }
    anchored.add(path);
    return PendingWrites.leadsTo(view, path);
  }

  private void creates(StateView view, FilePath path) {
    if (view.exists(path)) {
      var _ = names(view, path);
    } else {
      replaces(view, path);
    }
  }

  /** Covers the subtree, the parent, and any ancestors that may be created along with it. */
  private void replaces(StateView view, FilePath named) {
    FilePath path = names(view, named);
    if (path.anchor().isPresent()) {
      return; // It is in no directory yet, or no longer.
    }
    scopes.add(Scope.ofSubtree(path));
    reach.add(Scope.ofSubtree(path));
    FilePath ancestor = path.parent();
    while (!view.exists(ancestor)) {
      revokesWithSettings(ancestor);
      ancestor = ancestor.parent();
    }
    scopes.add(Scope.ofPath(ancestor));
  }

  private void moves(StateView view, FileId file) {
    moved.add(file);
    view.path(file).ifPresent(path -> replaces(view, path));
  }

  /** In secure mode, a directory's permissions decide who may look up anything below it. */
  private void changesAccess(StateView view, Operation.ClientCall call, FilePath directory) {
    modifies(view, directory);
    if (call.caller().isPresent() && view.exists(directory) && view.stat(directory).folder()) {
      scopes.add(Scope.ofSubtree(view.canonical(directory)));
    }
  }

  private void modifies(StateView view, FilePath named) {
    FilePath path = names(view, named);
    if (view.exists(path) && view.stat(path).openWriters() == 0) {
      revokesWithSettings(path);
      reach.add(Scope.ofPath(path));
    }
  }

  private void revokesWithSettings(FilePath path) {
    scopes.add(Scope.ofPath(path));
    if (path.parent().isRoot()) {
      scopes.add(Scope.ofPath(Caching.settingsOf(path)));
    }
  }

  private void modifies(StateView view, FileId file) {
    files.add(file);
    view.path(file).ifPresent(path -> modifies(view, path));
  }

  /** No holder caches a file whose chunk is changing, and a holder's flush may need the chunk. */
  private void continuesChange(StateView view, ChunkHandle handle) {
    mayReopen(view, handle);
    reach.clear();
  }

  /** An open chunk's file has no leases, so a failover never waits. */
  private void mayReopen(StateView view, ChunkHandle handle) {
    view.chunk(handle)
        .ifPresent(chunk -> {
          if (chunk.isSealed()) {
            view.references().of(chunk).forEach(one -> modifies(view, one.file()));
          } else {
            files.add(chunk.spec().file());
          }
        });
  }
}
