package io.leasefs.master.cache;

import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.master.lease.CacheLeaseTable.Scope;
import io.leasefs.master.log.Operation;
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

  /** The paths that it names. */
  final List<FilePath> paths = new ArrayList<>();

  /** The paths by id that it names, wherever they lead by then. */
  final List<FilePath> anchored = new ArrayList<>();

  /** The files that it changes, wherever they are by then. */
  final List<FileId> files = new ArrayList<>();

  /** The files that it moves out of whichever directory they are in by then. */
  final List<FileId> moved = new ArrayList<>();

  /** The switch has no default, so that every new operation must be classified. */
  WriteSet(Operation operation, StateView view) {
    switch (operation) {
      case Operation.CreateFile o -> creates(view, o.path());
      case Operation.Mkdir o -> creates(view, o.path());
      case Operation.Restore o -> creates(view, o.path());
      case Operation.Delete o -> replaces(view, o.path());
      case Operation.Rename o -> {
        replaces(view, o.from());
        replaces(view, o.to());
      }
      case Operation.Move o -> {
        replaces(view, o.from());
        replaces(view, o.to());
      }
      case Operation.Concat o -> {
        modifies(view, o.target());
        o.sources().forEach(source -> replaces(view, source));
      }
      case Operation.OpenExclusive o -> modifies(view, o.path());
      case Operation.OpenForWrite o -> modifies(view, o.path());
      case Operation.SetAttributes o when o.mode().isPresent() ->
          changesAccess(view, o.call(), o.path());
      case Operation.SetAttributes o -> modifies(view, o.path());
      case Operation.ChangePath o -> add(view, o.path(), o.change());
      case Operation.SetOwner o -> changesAccess(view, o.call(), o.path());
      case Operation.CloseFile o ->
          o.publication().ifPresent(to -> publishes(view, o.file(), to.target()));
      case Operation.WriteFiles o -> o.batch().changes().forEach(change -> add(view, change));
      case Operation.Truncate o -> modifies(view, o.file());
      case Operation.ReplaceChunk o -> modifies(view, o.file());
      case Operation.CopyTree o -> replaces(view, o.target());
      case Operation.DeleteSnapshot o -> replaces(view, o.snapshot().parent());
      case Operation.RenameSnapshot o -> replaces(view, o.snapshot().parent());
      case Operation.AdoptReplicas o -> mayReopen(view, o.chunk());
      case Operation.DisownReplicas o -> mayReopen(view, o.chunk());
      case Operation.BeginChange o -> mayReopen(view, o.chunk());
      case Operation.RecoverChange o -> mayReopen(view, o.chunk());
      case Operation.Activate o -> mayReopen(view, o.chunk());
      case Operation.SealChunk o -> mayReopen(view, o.chunk());
      // These affect only files that are being written, which are never leased.
      case Operation.AddChunk _,
          Operation.RecoverLease _,
          Operation.EndSessions _,
          Operation.AbandonChange _,
          Operation.RevokeLease _,
          Operation.EndLeases _,
          Operation.ExpireRevocation _ -> {}
      // Replica locations are hints, which a reader refreshes when they fail.
      case Operation.OrderReplica _,
          Operation.JoinReplica _,
          Operation.RemoveReplica _,
          Operation.RegisterServer _,
          Operation.DrainServer _,
          Operation.RemoveServer _ -> {}
      // These change nothing that clients cache.
      case Operation.FoundCluster _,
          Operation.RaiseGeneration _,
          Operation.MarkRestored _,
          Operation.AcceptMixedFiles _,
          Operation.ForgetClients _,
          Operation.ReserveChunks _,
          Operation.StageCopy _,
          Operation.DropStagedCopy _,
          Operation.ReserveCopy _,
          Operation.AbandonCopy _,
          Operation.EmptyTrash _,
          Operation.EvictVersions _,
          Operation.SetQuota _,
          Operation.PurgeFiles _,
          Operation.OpenCacheSession _,
          Operation.EndCacheSessions _,
          Operation.OpenLockSession _,
          Operation.ChangeLocks _,
          Operation.SetRevoked _,
          Operation.Barrier _ -> {}
    }
  }

  private void add(StateView view, SmallFiles.Change change) {
    switch (change) {
      case SmallFiles.Create create when create.overwrite() -> replaces(view, create.path());
      case SmallFiles.Create create -> creates(view, create.path());
      case SmallFiles.Put put -> replaces(view, put.file().path());
      case SmallFiles.Close close -> {
        if (close.content().isPresent()) {
          // The file may be leased, because the content is accepted after its opening has expired.
          modifies(view, close.file());
        }
        close.publication().ifPresent(to -> publishes(view, close.file(), to.target()));
      }
    }
  }

  private void add(StateView view, FilePath path, PathChange change) {
    switch (change) {
      case PathChange.SetXattr _, PathChange.RemoveXattr _ -> modifies(view, path);
      case PathChange.CreateSymlink _ -> creates(view, path);
      case PathChange.Hold _ -> {}
      case PathChange.Publish publish -> {
        replaces(view, path);
        replaces(view, publish.target());
      }
    }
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
    scopes.add(new Scope(path, true));
    FilePath ancestor = path.parent();
    while (!view.exists(ancestor)) {
      scopes.add(new Scope(ancestor, false));
      ancestor = ancestor.parent();
    }
    scopes.add(new Scope(ancestor, false));
  }

  private void publishes(StateView view, FileId file, FilePath target) {
    moved.add(file);
    view.path(file).ifPresent(path -> replaces(view, path));
    replaces(view, target);
  }

  /** In secure mode, a directory's permissions decide who may look up anything below it. */
  private void changesAccess(StateView view, Operation.ClientCall call, FilePath directory) {
    modifies(view, directory);
    if (call.caller().isPresent() && view.exists(directory) && view.stat(directory).folder()) {
      scopes.add(new Scope(view.canonical(directory), true));
    }
  }

  private void modifies(StateView view, FilePath named) {
    FilePath path = names(view, named);
    if (view.exists(path) && view.stat(path).openWriters() == 0) {
      scopes.add(new Scope(path, false));
    }
  }

  private void modifies(StateView view, FileId file) {
    files.add(file);
    view.path(file).ifPresent(path -> modifies(view, path));
  }

  /** An open chunk's file has no leases, so a failover never waits. */
  private void mayReopen(StateView view, ChunkHandle handle) {
    view.chunk(handle)
        .ifPresent(
            chunk -> {
              if (chunk.isSealed()) {
                view.references().of(chunk).forEach(one -> modifies(view, one.file()));
              } else {
                files.add(chunk.spec().file());
              }
            });
  }
}
