package io.leasefs.mirror.tree;

import static io.leasefs.client.edge.Futures.done;
import static io.leasefs.client.edge.Futures.tolerate;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.leasefs.common.api.PathChange;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.util.concurrent.CompletableFuture;

/**
 * Removes an entry of the target. A tree that has snapshots or a locked schedule cannot be deleted,
 * so it loses its files, and the directories that remain move to {@link FilePath#PUT_ASIDE}.
 */
final class Removal {
  /** Leaves room for the id in a name of 255 bytes. */
  private static final int MAX_NAME_CODE_POINTS = 50;

  private final Transfer transfer;
  private final ClusterCalls target;

  Removal(Transfer transfer) {
    this.transfer = transfer;
    this.target = transfer.target();
  }

  /** Completes with whether the entry existed. */
  CompletableFuture<Boolean> remove(FilePath path) {
    return tolerate(target.delete(path), ErrorCode.NOT_EMPTY)
        .thenCompose(existed ->
            existed.isPresent()
                ? completedFuture(existed.get())
                : empty(path).thenCompose(_ -> putAside(path)));
  }

  /** Files that stayed would use space, and count as hard links of files in the target. */
  private CompletableFuture<Void> empty(FilePath directory) {
    return transfer
        .walk()
        .visit(
            target.list(directory),
            FileStatus::isDirectory,
            entry ->
                tolerate(target.delete(entry.path()), ErrorCode.NOT_EMPTY)
                    .thenCompose(existed -> existed.isPresent() ? done() : empty(entry.path())));
  }

  /** The place is private, because the directory leaves the parents that have protected it. */
  private CompletableFuture<Boolean> putAside(FilePath directory) {
    return target
        .apply(FilePath.PUT_ASIDE, PathChange.Mkdir.withParents(Staging.PRIVATE_MODE))
        .thenCompose(_ -> target.stat(directory))
        .thenCompose(found -> target.move(directory, FilePath.PUT_ASIDE.child(uniqueName(found))));
  }

  private static String uniqueName(FileStatus directory) {
    int[] start = directory.path().name().codePoints().limit(MAX_NAME_CODE_POINTS).toArray();
    return Long.toHexString(directory.id().value()) + "-" + new String(start, 0, start.length);
  }
}
