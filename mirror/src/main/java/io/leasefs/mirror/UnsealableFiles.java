package io.leasefs.mirror;

import static java.util.concurrent.CompletableFuture.failedFuture;

import io.leasefs.client.edge.Futures;
import io.leasefs.common.api.AdminApi.Finding;
import io.leasefs.common.api.AdminApi.Severity;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.FilePath;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Finds the files that prevent a snapshot of a mirrored directory.
 *
 * <p>A snapshot seals every open chunk, and sealing needs a replica. So a file is unsealable if its
 * last chunk is open and no replica of that chunk can be reached. The replicas may be lost, or only
 * on chunkservers that have not been down for long; see {@link UnreadableFiles}.
 */
final class UnsealableFiles {
  private static final int MAX_FINDINGS = 1_000;

  private final Site site;

  UnsealableFiles(Site site) {
    this.site = site;
  }

  /** Fails with TOO_FEW_SERVERS if there is such a file. It explains a snapshot that timed out. */
  CompletableFuture<Void> requireNone() {
    return forEachUnreadable(this::refuse);
  }

  /**
   * Fails with TOO_FEW_SERVERS only if an open chunk is lost. Call it before a snapshot, which
   * would then pause the directory's writers in vain.
   */
  CompletableFuture<Void> requireNoneLost() {
    return forEachLost(
        file -> Futures.ignoreErrors(refuseIfOpenChunkIsLost(file), ErrorCode.NOT_FOUND));
  }

  /** Runs a task for each file that has an open chunk and cannot be read at present. */
  CompletableFuture<Void> forEachUnreadable(Function<FilePath, CompletableFuture<Void>> task) {
    return UnreadableSearch.inDirectory(site).thenCompose(found -> forEachOpen(found.all(), task));
  }

  /** Like {@link #forEachUnreadable}, without the files whose chunkservers may come back. */
  CompletableFuture<Void> forEachLost(Function<FilePath, CompletableFuture<Void>> task) {
    return UnreadableSearch.inDirectory(site).thenCompose(found -> forEachOpen(found.lost(), task));
  }

  private CompletableFuture<Void> forEachOpen(
      List<String> paths, Function<FilePath, CompletableFuture<Void>> task) {
    List<FilePath> files = paths.stream().map(path -> Site.below(site.directory(), path)).toList();
    return Futures.forEach(
        files,
        file ->
            site.hasChunk(file, UnsealableFiles::isOpen)
                .thenCompose(open -> open ? task.apply(file) : Futures.done()));
  }

  /** A file that has lost only sealed chunks does not prevent a snapshot. */
  private CompletableFuture<Void> refuseIfOpenChunkIsLost(FilePath file) {
    return site.askAdmin(admin -> admin.check(file, "", MAX_FINDINGS))
        .thenApply(UnsealableFiles::unavailableChunks)
        .thenCompose(
            lost -> site.hasChunk(file, chunk -> isOpen(chunk) && lost.contains(chunk.handle())))
        .thenCompose(found -> found ? refuse(file) : Futures.done());
  }

  private static Set<ChunkHandle> unavailableChunks(List<Finding> findings) {
    return findings.stream()
        .filter(finding -> finding.severity() == Severity.UNAVAILABLE)
        .flatMap(finding -> finding.chunk().stream())
        .collect(Collectors.toSet());
  }

  private static boolean isOpen(ChunkLayout chunk) {
    return chunk.withoutPlaceholder().seal().isEmpty();
  }

  private CompletableFuture<Void> refuse(FilePath file) {
    return failedFuture(
        new LeaseFsException(
            ErrorCode.TOO_FEW_SERVERS,
            site
                + ": no snapshot can be taken, because no replica of the open file "
                + file
                + " can be reached",
            "start its chunkservers, or move that file out of the mirrored directory"));
  }
}
