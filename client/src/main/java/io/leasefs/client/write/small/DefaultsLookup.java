package io.leasefs.client.write.small;

import io.leasefs.client.edge.Futures;
import io.leasefs.client.meta.MasterRouter;
import io.leasefs.common.api.SmallFiles.Create;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.FileDefaults;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.util.concurrent.CompletableFuture;

/**
 * Finds the file defaults for a small file, whose content is stored before the master sees its
 * path. Most directories have none, so a lookup precedes a put only if the last lookup has found
 * some. Otherwise the master refuses a put with wrong settings. Thread-safe and non-blocking.
 */
final class DefaultsLookup {
  private final MasterRouter router;
  private volatile boolean lastFound;

  DefaultsLookup(MasterRouter router) {
    this.router = router;
  }

  boolean shouldPrecede(Create file) {
    return lastFound && file.followsDirectory();
  }

  /** Returns the request with its final settings. */
  CompletableFuture<Create> resolve(Create file) {
    return nearest(file.path().parent())
        .thenApply(defaults -> {
          lastFound = !defaults.isEmpty();
          return file.following(defaults).exactly();
        });
  }

  private CompletableFuture<FileDefaults> nearest(FilePath directory) {
    return router
        .ask("stat " + directory, master -> master.stat(directory))
        .thenApply(FileStatus::fileDefaults)
        .exceptionallyCompose(failure ->
            Futures.failureOf(failure).code() == ErrorCode.NOT_FOUND && !directory.isRoot()
                ? nearest(directory.parent())
                : CompletableFuture.failedFuture(failure));
  }
}
