package io.leasefs.mirror;

import io.leasefs.client.edge.Futures;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.FilePath;
import java.util.HexFormat;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Takes the {@link UnsealableFiles} out of a standby, so that it can take snapshots again. Only the
 * mirror can do that, because a standby is read-only for its users.
 */
final class UnsealableFileRemoval {
  /** Who has written the standby's files, which decides whether they may be deleted. */
  enum WrittenBy {
    /** The source has the originals, so every unreadable copy is deleted. */
    MIRROR,
    /** A file's other chunks may be the only copy. It is moved aside, and only once it is lost. */
    USERS
  }

  /** Leaves room for a prefix in a name of 255 bytes. */
  private static final int MAX_NAME_CODE_POINTS = 50;

  private final Attempt attempt;
  private final Site site;
  private final WrittenBy writtenBy;

  UnsealableFileRemoval(Attempt attempt, Site site, WrittenBy writtenBy) {
    this.attempt = attempt;
    this.site = site;
    this.writtenBy = writtenBy;
  }

  /**
   * Removes the files, and then takes the snapshot. The leader may notice that a replica is gone
   * only when it tries to seal it, so both steps are repeated once if that makes the snapshot fail.
   */
  CompletableFuture<Void> runBefore(Supplier<CompletableFuture<Void>> snapshot) {
    return removeAll()
        .thenCompose(_ -> snapshot.get())
        .exceptionallyCompose(
            Futures.onError(
                ErrorCode.TOO_FEW_SERVERS, () -> removeAll().thenCompose(_ -> snapshot.get())));
  }

  private CompletableFuture<Void> removeAll() {
    var files = new UnsealableFiles(site);
    return switch (writtenBy) {
      case MIRROR -> files.forEachUnreadable(this::delete);
      case USERS -> files.forEachLost(this::moveAside);
    };
  }

  private CompletableFuture<Void> delete(FilePath file) {
    return site.apply(file, PathChange.Delete.entryPermanently());
  }

  private CompletableFuture<Void> moveAside(FilePath file) {
    FilePath aside = FilePath.PUT_ASIDE.child(uniqueName(file));
    return site.apply(FilePath.PUT_ASIDE, PathChange.Mkdir.withParents(0700))
        .thenCompose(
            _ -> site.apply(file, new PathChange.Rename(aside, PathChange.Rename.Mode.NO_REPLACE)))
        .thenRun(() ->
            attempt.notice(
                site + ": " + file + " was open when its data was lost; moved it to " + aside));
  }

  /** A random prefix, followed by the beginning of the file's name. */
  private String uniqueName(FilePath file) {
    String prefix = HexFormat.of().toHexDigits(site.edges().random().nextLong(), 12);
    int[] beginning = file.name().codePoints().limit(MAX_NAME_CODE_POINTS).toArray();
    return prefix + "-" + new String(beginning, 0, beginning.length);
  }
}
