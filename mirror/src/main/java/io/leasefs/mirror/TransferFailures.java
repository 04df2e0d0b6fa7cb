package io.leasefs.mirror;

import static java.util.concurrent.CompletableFuture.failedFuture;

import io.leasefs.client.edge.Futures;
import io.leasefs.common.api.SnapshotApi;
import io.leasefs.common.error.LeaseFsException;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Says at which site a transfer has failed. */
final class TransferFailures {
  private TransferFailures() {}

  /** At the source, a transfer uses only snapshots. A failure without a path names both sites. */
  static CompletableFuture<Void> named(Site source, Site target, Throwable thrown) {
    LeaseFsException failure = Futures.failureOf(thrown);
    String path = pathOf(failure);
    if (path == null) {
      String work =
          source.equals(target) ? "rolling back " + target : "copying " + source + " to " + target;
      return failedFuture(failure.saying(work + ": " + failure.getMessage()));
    }
    String snapshots = source.directory().child(SnapshotApi.DIRECTORY_NAME) + "/";
    return failedFuture((path.startsWith(snapshots) ? source : target).name(failure));
  }

  /** A failure that has been reworded keeps its path only in its cause. */
  static @Nullable String pathOf(LeaseFsException failure) {
    return failure.path() == null && failure.getCause() instanceof LeaseFsException cause
        ? pathOf(cause)
        : failure.path();
  }
}
