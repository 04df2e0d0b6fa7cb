package io.leasefs.master.service;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.RequestId;
import io.leasefs.master.leader.ControlLoop;
import io.leasefs.master.leader.LeaderState;
import io.leasefs.master.log.Operation;
import io.leasefs.master.reconfig.FileEdits;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.namespace.FileEntry;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Serves deletions, so that the writers of a permanently deleted file get an error. Thread-safe and
 * non-blocking.
 */
final class DeleteService {
  private final ControlLoop loop;

  DeleteService(ControlLoop loop) {
    this.loop = loop;
  }

  /** Primaries accept writes until their chunks are sealed, so the reply waits briefly for that. */
  CompletableFuture<Void> delete(
      RequestId id, FilePath path, boolean recursive, boolean skipTrash) {
    List<ChunkHandle> open = new ArrayList<>();
    return loop.mutate(
            id,
            (leader, call) -> {
              if (skipTrash) {
                open.addAll(leader.context().read(view -> openChunks(view, path)));
              } else {
                requireRoomInTrash(leader);
              }
              return new Operation.Delete(
                  call, path, recursive, skipTrash, leader.context().clock.wallMillis());
            },
            (leader, _) -> open.stream().map(chunk -> sealIfDeleted(leader, chunk)).toList())
        .thenCompose(seals -> CompletableFuture.allOf(seals.toArray(CompletableFuture<?>[]::new)));
  }

  CompletableFuture<Void> deleteExpendable(RequestId id, FilePath path) {
    return loop.mutate(
            id,
            (leader, call) -> {
              requireRoomInTrash(leader);
              return new Operation.Delete(
                  call, path, false, false, leader.context().clock.wallMillis(), true);
            },
            (_, value) -> value)
        .thenAccept(_ -> {});
  }

  /** A trash entry takes more memory than the file that it holds. */
  private static void requireRoomInTrash(LeaderState leader) {
    leader
        .context()
        .requireHeapRoomFor(leader.context().read(StateView::trashCount), "trash entries");
  }

  /** Throws NOT_FOUND if the file has been deleted permanently, even if it is not yet purged. */
  static void checkNotDeleted(LeaderState leader, FileId file) {
    if (isDeleted(leader, file)) {
      throw new LeaseFsException(ErrorCode.NOT_FOUND, "file " + file + ": has been deleted");
    }
  }

  private static List<ChunkHandle> openChunks(StateView view, FilePath path) {
    if (!view.exists(path)) {
      return List.of();
    }
    // Take all reopened chunks, which are few. Those of other files are skipped after the deletion.
    List<ChunkHandle> open = new ArrayList<>(view.fixedChunks());
    view.usageWithOpenChunks(path)
        .openChunks()
        .forEach(chunk -> open.add(view.file(chunk.file()).orElseThrow().chunks().getLast()));
    return open;
  }

  private static CompletableFuture<Boolean> sealIfDeleted(LeaderState leader, ChunkHandle chunk) {
    ChunkEntry entry = leader.context().chunk(chunk);
    if (entry == null || !leader.context().serving() || !isDeleted(leader, entry.spec().file())) {
      return CompletableFuture.completedFuture(false);
    }
    if (entry.pending().isEmpty()) {
      leader.closer().sealUnused(entry, Operation.ChangeReason.DELETE);
    }
    CompletableFuture<Boolean> sealed = new CompletableFuture<>();
    long deadline = leader.context().clock.nanos() + FileEdits.WAIT_NANOS;
    leader.changes().waiters().await(chunk, ChunkEntry::isSealed, deadline, sealed::complete);
    return sealed;
  }

  private static boolean isDeleted(LeaderState leader, FileId file) {
    return leader
        .context()
        .read(view -> view.file(file))
        .filter(entry -> entry.place() == FileEntry.Place.DELETING)
        .isPresent();
  }
}
