package io.leasefs.client;

import io.leasefs.client.data.AsyncReader;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileStatus;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Adds the bytes of an open last chunk, which only its replicas know, to the master's lengths. */
final class FileLengths {
  private final Function<FileStatus, AsyncReader> readers;

  FileLengths(Function<FileStatus, AsyncReader> readers) {
    this.readers = readers;
  }

  /** Returns the status with all flushed bytes, whether or not the file has writers. */
  FileStatus withFlushedLength(FileStatus status) {
    if (isUnsealed(status)) {
      return Waits.join(measureClosed(status));
    }
    if (status.folder() || status.openWriters() == 0 || status.chunkCount() == 0) {
      return status;
    }
    try {
      return Waits.join(measure(status));
    } catch (LeaseFsException failure) {
      if (failure.code() == ErrorCode.PERMISSION) {
        return status;
      }
      throw failure;
    }
  }

  /** Completes the lengths of the closed files of a listing, all in parallel. */
  List<FileStatus> withClosedLengths(List<FileStatus> entries) {
    if (entries.stream().noneMatch(FileLengths::isUnsealed)) {
      return entries;
    }
    List<CompletableFuture<FileStatus>> measured =
        entries.stream()
            .map(
                each ->
                    isUnsealed(each)
                        ? measureClosed(each)
                        : CompletableFuture.completedFuture(each))
            .toList();
    return measured.stream().map(Waits::join).toList();
  }

  private static boolean isUnsealed(FileStatus status) {
    return status.lengthIncomplete() && status.openWriters() == 0;
  }

  /**
   * A failure leaves the length marked as incomplete, because a file whose last chunk is lost must
   * still be listed, moved and deleted.
   */
  private CompletableFuture<FileStatus> measureClosed(FileStatus status) {
    return measure(status).exceptionally(unavailable -> status);
  }

  private CompletableFuture<FileStatus> measure(FileStatus status) {
    return readers.apply(status).length().thenApply(status::withLength);
  }
}
