package io.leasefs.mirror;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.leasefs.common.api.MasterApi.Usage;
import io.leasefs.common.api.SnapshotApi;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Asks the clusters whether a round that has failed could succeed from a new snapshot. If not, the
 * round is continued, because giving it up discards the files that it has sent in part.
 */
final class RestartCheck {
  private final Site source;
  private final Side standby;
  private final String snapshot;
  private final FilePath root;

  RestartCheck(Side source, Side standby, String snapshot) {
    this.source = source.site;
    this.standby = standby;
    this.snapshot = snapshot;
    this.root = SnapshotApi.path(source.site.directory(), snapshot);
  }

  static boolean lacksRoom(LeaseFsException failure) {
    return failure.code() == ErrorCode.QUOTA_EXCEEDED || failure.code() == ErrorCode.NO_SPACE;
  }

  /** With {@code overdue}, any change at the source is reason enough. */
  CompletableFuture<Boolean> helps(LeaseFsException failure, boolean overdue) {
    if (overdue) {
      return sourceHasChanged();
    }
    if (lacksRoom(failure)) {
      return sourceHasShrunk(limitedDirectory(failure));
    }
    boolean refused =
        failure.code().reaction() == ErrorCode.Reaction.TELL || failure.code() == ErrorCode.CORRUPT;
    return (refused ? sourceHasChanged() : unreadableFileIsGone())
        .thenCompose(changed -> changed ? completedFuture(true) : standbyHasLostWork());
  }

  private CompletableFuture<Boolean> sourceHasChanged() {
    return source
        .ask(master ->
            master.compareDirectories(source.directory(), snapshot, Optional.empty(), "", ""))
        .thenApply(page -> !page.pairs().isEmpty() || page.next().isPresent());
  }

  /** The directory whose quota is full, relative to the standby; empty for the whole standby. */
  private String limitedDirectory(LeaseFsException failure) {
    String path = TransferFailures.pathOf(failure);
    FilePath top = standby.site.directory();
    String prefix = top.isRoot() ? "/" : top + "/";
    return failure.code() == ErrorCode.QUOTA_EXCEEDED && path != null && path.startsWith(prefix)
        ? path.substring(prefix.length())
        : "";
  }

  private CompletableFuture<Boolean> sourceHasShrunk(String directory) {
    return source
        .usage(Site.below(root, directory))
        .thenCompose(then ->
            then.isEmpty() && !directory.isEmpty()
                ? sourceHasShrunk("")
                : source
                    .usage(Site.below(source.directory(), directory))
                    .thenApply(now ->
                        now.isEmpty() || then.isEmpty() || isSmaller(now.get(), then.get())));
  }

  private static boolean isSmaller(Usage now, Usage then) {
    return now.lengthBytes() < then.lengthBytes()
        || now.files() + now.folders() < then.files() + then.folders();
  }

  /** Whether a file that the snapshot cannot read has been deleted, replaced or repaired. */
  private CompletableFuture<Boolean> unreadableFileIsGone() {
    return UnreadableSearch.inSnapshot(source, snapshot)
        .thenCompose(then ->
            then.all().isEmpty()
                ? completedFuture(false)
                : UnreadableSearch.inDirectory(source)
                    .thenCombine(
                        sourceHasChanged(),
                        (now, changed) ->
                            changed && !Set.copyOf(now.all()).containsAll(then.all())));
  }

  /** What the last round has lost is sent again anyway. A lost copy of this round is not. */
  CompletableFuture<Boolean> standbyHasLostWork() {
    return UnreadableSearch.inDirectory(standby.site)
        .thenCombine(
            standby.site.gaps(standby.state()),
            (now, last) ->
                !now.isPartial() && !Set.copyOf(last.unreadable().all()).containsAll(now.lost()));
  }
}
