package io.leasefs.master.state.namespace;

import io.leasefs.common.api.MasterApi.Publication;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.Operation.CopyTree;
import io.leasefs.master.state.chunk.ChunkTable;
import java.util.Optional;
import java.util.stream.Stream;

/** Keeps clients from changing snapshots, and the source of a copy that is being made in slices. */
public final class SnapshotGuard {
  /** An inode that an operation changes, or else the last ancestor that exists. */
  private record Changed(Inode inode, Object name) {}

  private final Namespace namespace;
  private final SnapshotTable snapshots;
  private final FileReads reads;

  public SnapshotGuard(Namespace namespace, ChunkTable chunks) {
    this.reads = new FileReads(namespace, chunks);
    this.namespace = namespace;
    this.snapshots = namespace.snapshots();
  }

  /** Throws PERMISSION if the operation would change a snapshot. */
  public void checkWritable(Operation.FileOperation operation) {
    if (!snapshots.isEmpty()) {
      changedBy(operation).forEach(this::checkWritable);
    }
  }

  public void checkWritable(SmallFiles.Change change) {
    if (!snapshots.isEmpty()) {
      changedBy(change).forEach(this::checkWritable);
    }
  }

  private void checkWritable(Changed changed) {
    if (snapshots.isReadOnly(changed.inode())) {
      throw readOnly(changed.name());
    }
  }

  /** Throws an error after which clients repeat the request, if it changes a staged source. */
  public void checkNotFrozen(Operation operation) {
    TreeCopy staged = snapshots.staged;
    if (staged != null
        && !(operation instanceof CopyTree copy && staged.isFor(copy))
        && changes(operation, new FileId(staged.source))) {
      throw paused();
    }
  }

  /** Whether a client's operation changes this file, or anything in this directory. */
  public boolean changes(Operation operation, FileId tree) {
    Inode top = namespace.find(tree);
    Stream<Changed> changed =
        switch (operation) {
          case Operation.FileOperation o -> changedBy(o);
          case Operation.WriteFiles o -> o.batch().changes().stream().flatMap(this::changedBy);
          case CopyTree o when o.kind() != CopyTree.Kind.SNAPSHOT -> at(o.target());
          default -> Stream.empty();
        };
    return top != null && changed.anyMatch(one -> one.inode().isWithin(top));
  }

  public static LeaseFsException paused() {
    return new LeaseFsException(
        ErrorCode.TIMED_OUT, "changes are paused while a snapshot or clone is taken");
  }

  static LeaseFsException readOnly(Object name) {
    return new LeaseFsException(
        ErrorCode.PERMISSION,
        ErrorReason.READ_ONLY_SNAPSHOT,
        name + ErrorReason.READ_ONLY_SNAPSHOT.text());
  }

  /** The switch has no default, so that every new operation must be classified. */
  private Stream<Changed> changedBy(Operation.FileOperation operation) {
    return switch (operation) {
      case Operation.CreateFile o -> at(o.path());
      case Operation.Mkdir o -> at(o.path());
      case Operation.Restore o -> at(o.path());
      case Operation.Delete o -> at(o.path());
      case Operation.OpenForWrite o -> at(o.path());
      case Operation.OpenExclusive o -> at(o.path());
      case Operation.SetAttributes o -> at(o.path());
      case Operation.SetOwner o -> at(o.path());
      case Operation.SetQuota o -> at(o.path());
      case Operation.Rename o -> Stream.concat(at(o.from()), at(o.to()));
      case Operation.Move o -> Stream.concat(at(o.from()), at(o.to()));
      case Operation.Concat o ->
          Stream.concat(at(o.target()), o.sources().stream().flatMap(this::at));
      case Operation.AddChunk o -> at(o.file());
      case Operation.Truncate o -> at(o.file());
      case Operation.CloseFile o -> closing(o.file(), false, o.publication());
      case Operation.RecoverLease _ -> Stream.empty();
      case Operation.ChangePath o ->
          switch (o.change()) {
            case PathChange.SetXattr _, PathChange.RemoveXattr _, PathChange.CreateSymlink _ ->
                at(o.path());
            case PathChange.Publish publish -> Stream.concat(at(o.path()), at(publish.target()));
            case PathChange.Hold _ -> Stream.empty();
          };
    };
  }

  private Stream<Changed> changedBy(SmallFiles.Change change) {
    return switch (change) {
      case SmallFiles.Create create -> at(create.path());
      case SmallFiles.Put put -> at(put.file().path());
      case SmallFiles.Close close ->
          closing(close.file(), close.content().isPresent(), close.publication());
    };
  }

  private Stream<Changed> closing(
      FileId file, boolean addsContent, Optional<Publication> publication) {
    return Stream.concat(
        addsContent || publication.isPresent() ? at(file) : Stream.empty(),
        publication.stream().flatMap(to -> at(to.target())));
  }

  private Stream<Changed> at(FileId file) {
    Inode inode = namespace.find(file);
    return inode == null ? Stream.empty() : Stream.of(new Changed(inode, "file " + file));
  }

  private Stream<Changed> at(FilePath path) {
    FilePath existing = path;
    Inode inode = reads.find(existing);
    while (inode == null) {
      existing = existing.parent();
      inode = reads.find(existing);
    }
    return Stream.of(new Changed(inode, path));
  }
}
