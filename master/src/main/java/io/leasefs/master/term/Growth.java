package io.leasefs.master.term;

import com.google.common.collect.Comparators;
import io.leasefs.common.api.ChangeGroup;
import io.leasefs.common.api.Delegating;
import io.leasefs.common.api.HoleChange;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.model.Acl;
import io.leasefs.common.model.FilePath;
import io.leasefs.master.log.Operation;
import io.leasefs.master.state.StateView;
import io.leasefs.master.term.Heap.Need;
import java.util.List;
import java.util.Optional;

/**
 * What a client's change needs of the heap. The switches have no default, so that a new kind of
 * change does not compile until it is listed here.
 *
 * @param bytes about what it adds, beyond the fixed sizes of inodes, chunks and trash entries
 */
record Growth(Need need, long bytes) {
  /** For the headers of the objects that hold names and attributes. */
  private static final int CHANGE_BYTES = 100;

  /** For an inode or chunk that is copied. A copy shares its names and attributes. */
  private static final int COPY_BYTES = 200;

  /** For an entry in a file's list of chunks, and in the index of that list. */
  private static final int REFERENCE_BYTES = 16;

  private static final Growth NONE = new Growth(Need.NOTHING, 0);
  private static final Growth SMALL = new Growth(Need.RESERVE, CHANGE_BYTES);

  static Growth of(Operation operation, StateView view) {
    Optional<FilePath> versioned = view.versionedBy(operation);
    if (versioned.isPresent()) {
      long chunks = view.stat(versioned.get()).chunkCount();
      return new Growth(Need.ROOM, COPY_BYTES + REFERENCE_BYTES * chunks);
    }
    return switch (operation) {
      case Operation.WriteFiles o -> ofAll(o.batch().members(), view);
      case Operation.ChangePath o -> of(o.change().at(o.path()), view);
      case Operation.CreateFile o -> of(o.change(), view);
      case Operation.CloseFile o -> ofClose(o.publication());
      case Operation.MakeHole o when o.change() instanceof HoleChange.Extend(long length) ->
          new Growth(Need.ROOM, REFERENCE_BYTES * holes(o, length, view));
      case Operation.StageCopy o -> new Growth(Need.ROOM, (long) COPY_BYTES * o.copy().slice());
      // The copy had room when it began, and most of a large one has been staged by now.
      case Operation.CopyTree o -> new Growth(Need.RESERVE, COPY_BYTES * copied(o, view));
      case Operation.SetSnapshotSchedule o -> o.schedule().isPresent() ? SMALL : NONE;
      case Operation.OpenForWrite _,
          Operation.OpenExclusive _,
          Operation.AddChunk _,
          Operation.AllocateSpare _,
          Operation.ReserveChunks _,
          Operation.LockSnapshot _,
          Operation.LockSchedule _,
          Operation.ChangeSchedule _,
          Operation.AcknowledgeScheduleMove _,
          Operation.RenameSnapshot _ ->
          SMALL;
      // A spare may hold writes already, and a failover must not depend on the heap.
      case Operation.AttachSpare _,
          Operation.ChangeMirror _,
          Operation.MakeHole _,
          Operation.Truncate _,
          Operation.Concat _,
          Operation.RecoverLease _,
          Operation.DeleteSnapshot _,
          Operation.EmptyTrash _,
          Operation.RefuseRequest _ ->
          NONE;
      // The tables of sessions and locks have limits of their own.
      case Operation.OpenCacheSession _,
          Operation.EndCacheSessions _,
          Operation.SetAllowance _,
          Operation.OpenLockSession _,
          Operation.UpdateLocks _ ->
          NONE;
      // Only administrators and the master itself ask for these.
      case Operation.ChunkOperation _,
          Operation.StripeOperation _,
          Operation.RestoreOperation _,
          Operation.ExpireSiteLease _,
          Operation.DrainMirror _,
          Operation.DropStagedCopy _,
          Operation.ExpireSnapshot _,
          Operation.AdvanceLockClock _,
          Operation.ReserveCopy _,
          Operation.AbandonCopy _,
          Operation.ReplaceChunk _,
          Operation.FoundCluster _,
          Operation.RaiseFeatureLevel _,
          Operation.RaiseGeneration _,
          Operation.RegisterServer _,
          Operation.RecordStop _,
          Operation.DrainServer _,
          Operation.RecordRebalance _,
          Operation.SetMaintenance _,
          Operation.RemoveServer _,
          Operation.EndSessions _,
          Operation.ForgetClients _,
          Operation.EvictVersions _,
          Operation.LimitChanges _,
          Operation.PurgeFiles _,
          Operation.EndExpiredOpenings _,
          Operation.SetRevoked _,
          Operation.BeginEviction _,
          Operation.FinishEviction _,
          Operation.Barrier _ ->
          NONE;
    };
  }

  static Growth of(SmallFiles.Change change, StateView view) {
    return switch (change) {
      case SmallFiles.Create _, SmallFiles.Put _ -> carrying(Need.ROOM, change);
      case SmallFiles.Close close -> ofClose(close.publication());
      case PathChange.At at -> ofPath(at, view);
      case Delegating.Rewrite _ -> SMALL;
      case ChangeGroup group -> ofAll(group.members(), view);
      // The holder has told its programs that these changes succeeded, and the first failure would
      // lose all later ones. They are few, because a full master recalls its delegations.
      case Delegating.Changes held -> {
        Growth all = ofAll(held.members(), view);
        Need most = held.members().stream().anyMatch(Growth::deletes) ? Need.NOTHING : Need.RESERVE;
        yield new Growth(Comparators.min(all.need, most), all.bytes);
      }
    };
  }

  private static Growth ofPath(PathChange.At at, StateView view) {
    Growth adds = carrying(Need.ROOM, at);
    Growth small = carrying(Need.RESERVE, at);
    Growth unrefusable = carrying(Need.NOTHING, at);
    return switch (at.change()) {
      case PathChange.Mkdir _,
          PathChange.CreateSymlink _,
          PathChange.CreateLink _,
          PathChange.CopyVersion _,
          PathChange.Whiteout _,
          PathChange.SetXattr _,
          PathChange.SetTimes _ ->
          adds;
      case PathChange.SetAcl set -> set.aclAfter(Acl.NONE).isEmpty() ? NONE : adds;
      case PathChange.SetRetention set -> set.retention().isPresent() ? adds : NONE;
      case PathChange.SetLegalHold set -> set.on() ? adds : NONE;
      // A new mask makes a new ACL, so a file may stop sharing its old one with others.
      case PathChange.SetAttributes set ->
          set.mode().isPresent() && hasAcl(at.path(), view) ? adds : small;
      case PathChange.SetOwner _,
          PathChange.SetQuota _,
          PathChange.SetFileDefaults _,
          PathChange.SetVersioning _,
          PathChange.Rename _,
          PathChange.Publish _,
          PathChange.Exchange _ ->
          small;
      // A removal in a versioned bucket frees nothing, and adds a delete marker.
      case PathChange.Delete _ when view.keepsVersions(at.path()) -> small;
      case PathChange.DeleteVersion delete -> delete.version().isEmpty() ? small : NONE;
      case PathChange.Delete delete ->
          delete.skipTrash() && !delete.expendable() ? NONE : unrefusable;
      // A mount must hold an open file before it can delete it.
      case PathChange.Hold _, PathChange.HoldOpen _ -> unrefusable;
      case PathChange.Require _,
          PathChange.RequireUnused _,
          PathChange.RequirePermissions _,
          PathChange.RemoveXattr _,
          PathChange.Restore _,
          PathChange.RestoreEntry _,
          PathChange.PurgeEntry _ ->
          NONE;
    };
  }

  private static boolean hasAcl(FilePath path, StateView view) {
    return view.exists(path) && !view.stat(path).acl().access().isEmpty();
  }

  private static boolean deletes(SmallFiles.Change change) {
    return change instanceof PathChange.At(_, PathChange.Delete _);
  }

  private static Growth carrying(Need need, SmallFiles.Change change) {
    return new Growth(need, CHANGE_BYTES + change.pathChars());
  }

  private static Growth ofAll(List<SmallFiles.Change> members, StateView view) {
    Growth all = NONE;
    for (SmallFiles.Change member : members) {
      Growth one = of(member, view);
      all = new Growth(Comparators.max(all.need, one.need), all.bytes + one.bytes);
    }
    return all;
  }

  private static Growth ofClose(Optional<MasterApi.Publication> publication) {
    return publication
        .map(to ->
            new Growth(
                Need.RESERVE,
                CHANGE_BYTES + to.target().text().length() + to.options().xattrs().sizeBytes()))
        .orElse(NONE);
  }

  private static long holes(Operation.MakeHole operation, long lengthBytes, StateView view) {
    return view.stat(operation.file())
        .filter(file -> file.chunkBytes() > 0)
        .map(file -> (lengthBytes - file.lengthBytes()) / file.chunkBytes() + 1)
        .map(count -> Math.clamp(count, 0, HoleChange.MAX_CHUNKS))
        .orElse(0);
  }

  private static long copied(Operation.CopyTree copy, StateView view) {
    if (!view.exists(copy.source())) {
      return 0;
    }
    MasterApi.Usage source = view.usage(copy.source());
    return Math.min(copy.slice(), source.files() + source.folders() + source.chunks());
  }
}
