package io.leasefs.mirror;

import static java.util.concurrent.CompletableFuture.failedFuture;

import io.leasefs.client.edge.Futures;
import io.leasefs.common.api.AdminApi.Finding;
import io.leasefs.common.api.AdminApi.Severity;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.FilePath;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Takes the files out of a standby that were open when it lost their replicas. Their chunks can
 * never be sealed, so no snapshot succeeds, and no user may delete them.
 */
final class UnsealableFiles {
  /** Leaves room for a prefix in a name of 255 bytes. */
  private static final int MAX_NAME_CODE_POINTS = 50;

  private static final int MAX_FINDINGS = 1_000;

  private final Attempt attempt;
  private final Site site;
  private final boolean ofUsers;

  /** If users have written the files, their other chunks may be the only copy, and are kept. */
  UnsealableFiles(Attempt attempt, Site site, boolean ofUsers) {
    this.attempt = attempt;
    this.site = site;
    this.ofUsers = ofUsers;
  }

  /** Takes a snapshot after removing these files. The leader may find some only as it tries. */
  CompletableFuture<Void> removeFor(Supplier<CompletableFuture<Void>> snapshot) {
    return removeAll()
        .thenCompose(_ -> snapshot.get())
        .exceptionallyCompose(failure ->
            Futures.failureOf(failure).code() == ErrorCode.TOO_FEW_SERVERS
                ? removeAll().thenCompose(_ -> snapshot.get())
                : failedFuture(failure));
  }

  /** Fails with TOO_FEW_SERVERS if such a file prevents snapshots, at a source or a standby. */
  static CompletableFuture<Void> requireNone(Site site) {
    return forEach(site, UnreadableFiles::all, file -> refuse(site, file));
  }

  /**
   * Like {@link #requireNone}, but before a snapshot is tried, which would pause the directory's
   * writers in vain. It fails only if the open chunk itself is lost.
   */
  static CompletableFuture<Void> requireNoneLost(Site site) {
    return forEach(
        site,
        UnreadableFiles::lost,
        file -> Futures.ignoreErrors(refuseIfLost(site, file), ErrorCode.NOT_FOUND));
  }

  private static CompletableFuture<Void> refuseIfLost(Site site, FilePath file) {
    return site.askAdmin(admin -> admin.check(file, "", MAX_FINDINGS))
        .thenApply(UnsealableFiles::unavailableChunks)
        .thenCompose(
            lost -> site.hasChunk(file, chunk -> isOpen(chunk) && lost.contains(chunk.handle())))
        .thenCompose(found -> found ? refuse(site, file) : Futures.done());
  }

  private static Set<ChunkHandle> unavailableChunks(List<Finding> findings) {
    return findings.stream()
        .filter(finding -> finding.severity() == Severity.UNAVAILABLE)
        .flatMap(finding -> finding.chunk().stream())
        .collect(Collectors.toSet());
  }

  private static CompletableFuture<Void> refuse(Site site, FilePath file) {
    return failedFuture(
        new LeaseFsException(
            ErrorCode.TOO_FEW_SERVERS,
            site
                + ": no snapshot can be taken, because no replica of the open file "
                + file
                + " can be reached",
            "start its chunkservers, or move that file out of the mirrored directory"));
  }

  private static boolean isOpen(ChunkLayout chunk) {
    return chunk.withoutPlaceholder().seal().isEmpty();
  }

  private CompletableFuture<Void> removeAll() {
    return forEach(site, ofUsers ? UnreadableFiles::lost : UnreadableFiles::all, this::remove);
  }

  private static CompletableFuture<Void> forEach(
      Site site,
      Function<UnreadableFiles, List<String>> which,
      Function<FilePath, CompletableFuture<Void>> task) {
    return UnreadableSearch.inDirectory(site)
        .thenApply(found ->
            which.apply(found).stream().map(path -> Site.below(site.directory(), path)).toList())
        .thenCompose(files ->
            Futures.forEach(
                files,
                file ->
                    site.hasChunk(file, UnsealableFiles::isOpen)
                        .thenCompose(open -> open ? task.apply(file) : Futures.done())));
  }

  private CompletableFuture<Void> remove(FilePath file) {
    if (!ofUsers) {
      return apply(file, new PathChange.Delete(false, /* skipTrash= */ true, false));
    }
    int[] start = file.name().codePoints().limit(MAX_NAME_CODE_POINTS).toArray();
    String unique = HexFormat.of().toHexDigits(site.edges().random().nextLong(), 12);
    FilePath aside = FilePath.PUT_ASIDE.child(unique + "-" + new String(start, 0, start.length));
    return apply(FilePath.PUT_ASIDE, new PathChange.Mkdir(true, 0700))
        .thenCompose(_ -> apply(file, new PathChange.Rename(aside, false)))
        .thenRun(() ->
            attempt.notice(
                site + ": " + file + " was open when its data was lost; moved it to " + aside));
  }

  private CompletableFuture<Void> apply(FilePath path, PathChange change) {
    return site.named(site.files().apply(List.of(change.at(path)))).thenAccept(_ -> {});
  }
}
