package io.leasefs.master.service;

import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.Feature;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.RequestId;
import io.leasefs.common.security.Identity;
import io.leasefs.master.leader.ControlLoop;
import io.leasefs.master.leader.LeaderState;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.Operation.ClientCall;
import io.leasefs.master.log.Operation.ReconfigurationReason;
import io.leasefs.master.log.OperationResult.Touched;
import io.leasefs.master.log.OperationResult.Value;
import io.leasefs.master.mirror.lease.LateReplies;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.inode.FileEntry;
import io.leasefs.master.state.session.ClientEntry;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;

/** Admits and logs changes to the namespace, singly or in batches. Thread-safe and non-blocking. */
final class ChangeService {
  private final ControlLoop loop;

  ChangeService(ControlLoop loop) {
    this.loop = loop;
  }

  CompletableFuture<FileStatus> change(RequestId id, FilePath path, PathChange change) {
    return single(id, path, change, (view, value) -> Replies.status(view, (Touched) value));
  }

  CompletableFuture<Void> changeWithoutStatus(RequestId id, FilePath path, PathChange change) {
    return single(id, path, change, (_, value) -> value).thenAccept(_ -> {});
  }

  /** Accepts only the kinds of change that every master can read in such a log entry. */
  CompletableFuture<PathChange.Result> changePath(RequestId id, FilePath path, PathChange change) {
    return switch (change) {
      case PathChange.SetXattr _,
          PathChange.RemoveXattr _,
          PathChange.CreateSymlink _,
          PathChange.Hold _,
          PathChange.Publish _ ->
          single(
              id,
              path,
              change,
              (view, value) ->
                  new PathChange.Result(
                      Replies.status(view, (Touched) value),
                      view.client(id.client()).flatMap(ClientEntry::session)));
      default -> Requests.invalid("this kind of change must be sent in a batch");
    };
  }

  private <T> CompletableFuture<T> single(
      RequestId id, FilePath path, PathChange change, BiFunction<StateView, Value, T> reply) {
    return submit(
        id,
        List.of(change.at(path)),
        (leader, call) -> new Operation.ChangePath(call, path, change, leader.clock.wallMillis()),
        reply);
  }

  /**
   * Logs an operation that makes these changes. Primaries accept writes to a permanently deleted
   * file until its chunks are sealed, so the reply waits briefly for that.
   */
  <T> CompletableFuture<T> submit(
      RequestId id,
      List<SmallFiles.Change> changes,
      BiFunction<LeaderState, ClientCall, Operation> operation,
      BiFunction<StateView, Value, T> reply) {
    Set<ChunkHandle> open = new LinkedHashSet<>();
    List<CompletableFuture<?>> seals = new ArrayList<>();
    CompletableFuture<T> logged =
        loop.mutate(
            id,
            (leader, call) -> {
              Operation made = operation.apply(leader, call);
              for (SmallFiles.Change change : changes) {
                if (change instanceof PathChange.At at) {
                  open.addAll(admit(leader, at));
                }
              }
              VersionCopies.checkSize(leader, changes, call.caller());
              return made;
            },
            (leader, value) -> {
              open.forEach(chunk -> seals.add(sealIfDeleted(leader, chunk)));
              seals.addAll(VersionCopies.sealSources(leader, changes, value));
              if (!seals.stream().allMatch(CompletableFuture::isDone)) {
                Runnable check = () -> LateReplies.checkAgain(leader.sites, id.client(), changes);
                seals.add(allOf(seals).thenRun(check));
              }
              return leader.metadata.read(view -> reply.apply(view, value));
            });
    // A caller can withdraw a queued request only by cancelling the control loop's own future.
    return changes.stream().noneMatch(one -> deletesPermanently(one) || VersionCopies.isCopy(one))
        ? logged
        : logged.thenCompose(answer -> allOf(seals).thenApply(_ -> answer));
  }

  private static CompletableFuture<Void> allOf(List<CompletableFuture<?>> futures) {
    return CompletableFuture.allOf(futures.toArray(CompletableFuture<?>[]::new));
  }

  private static boolean deletesPermanently(SmallFiles.Change change) {
    return (change instanceof PathChange.At(_, PathChange.Delete delete) && delete.skipTrash())
        || (change instanceof PathChange.At(_, PathChange.DeleteVersion old)
            && old.version().isPresent());
  }

  /** Checks the limits that are not part of the log. Returns the open chunks that it may delete. */
  private static List<ChunkHandle> admit(LeaderState leader, PathChange.At at) {
    switch (at.change()) {
      case PathChange.DeleteVersion delete when delete.version().isPresent() -> {
        return leader.metadata.read(view -> openChunks(view, at.path()));
      }
      case PathChange.Delete delete when delete.skipTrash() -> {
        return leader.metadata.read(
            view -> view.keepsVersions(at.path()) ? List.of() : openChunks(view, at.path()));
      }
      case PathChange.SetAttributes set -> {
        if (!set.replication().map(Requests::isValidReplication).orElse(true)) {
          throw LeaseFsException.invalid(Requests.invalidReplication(set.replication().get()));
        }
      }
      case PathChange.CopyVersion copy -> leader.copies.checkReconciled(copy.source());
      case PathChange.Whiteout whiteout -> {
        whiteout.owner().ifPresent(owner -> admit(leader, owner.at(at.path())));
        return admit(leader, whiteout.move().at(at.path()));
      }
      case PathChange.RequirePermissions _ -> leader.features.require(Feature.CONDITIONAL_ACLS);
      case PathChange.SetOwner set -> {
        set.owner().ifPresent(ChangeService::checkOwner);
        set.group().ifPresent(ChangeService::checkOwner);
      }
      default -> {}
    }
    return List.of();
  }

  /** The empty name stands for the administrators. A mirror must be able to copy it. */
  private static void checkOwner(String name) {
    if (!name.isEmpty()) {
      Identity.checkName(name);
    }
  }

  /** Throws NOT_FOUND if the file has been deleted permanently, even if it is not yet purged. */
  static void checkNotDeleted(LeaderState leader, FileId file) {
    if (isDeleted(leader, file)) {
      throw Requests.deleted(file);
    }
  }

  private static List<ChunkHandle> openChunks(StateView view, FilePath path) {
    if (!view.exists(path)) {
      return List.of();
    }
    FileStatus status = view.stat(path);
    // The search below a directory visits the open chunks of all files.
    return status.isDirectory() && status.chunkCount() == 0
        ? List.of()
        : view.snapshots().unsettledChunks(status.id()).stream().map(ChunkEntry::handle).toList();
  }

  private static CompletableFuture<Boolean> sealIfDeleted(LeaderState leader, ChunkHandle chunk) {
    ChunkEntry entry = leader.metadata.chunk(chunk);
    if (entry == null || !leader.term.serving() || !isDeleted(leader, entry.spec().file())) {
      return CompletableFuture.completedFuture(false);
    }
    return leader.edits.sealUntil(entry, ReconfigurationReason.DELETE, ChunkEntry::isSealed);
  }

  private static boolean isDeleted(LeaderState leader, FileId file) {
    return leader
        .metadata
        .read(view -> view.file(file))
        .filter(entry -> entry.place() == FileEntry.Place.DELETING)
        .isPresent();
  }
}
