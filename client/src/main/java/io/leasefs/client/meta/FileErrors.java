package io.leasefs.client.meta;

import io.leasefs.client.edge.Futures;
import io.leasefs.common.error.ErrorSubjects;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import java.util.concurrent.CompletableFuture;

/**
 * Puts the caller's path into the errors of requests that address a file by id. The master names
 * only the id in these, because the file may be gone and the caller may not be allowed to learn its
 * path.
 */
public final class FileErrors {
  private FileErrors() {}

  /** Returns the failure with a message that starts with the path and has no file id. */
  public static LeaseFsException about(FilePath path, LeaseFsException failure) {
    return ErrorSubjects.withPath(path.text(), failure);
  }

  /** Returns the outcome of a request, with the path in place of a file id in its failure. */
  public static <T> CompletableFuture<T> withPath(FilePath path, CompletableFuture<T> request) {
    CompletableFuture<T> result = new CompletableFuture<>();
    Futures.onDone(
        request,
        result::complete,
        failure ->
            result.completeExceptionally(
                ErrorSubjects.isFileId(failure) ? about(path, failure) : failure));
    return result;
  }
}
