package io.leasefs.client.write.frame;

import io.leasefs.client.meta.MasterRouter;
import io.leasefs.client.meta.QueueTime;
import io.leasefs.common.api.MasterApi.OpenFile;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.Ordinal;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Opens a writer's file again after its session has ended. */
public final class Reopening {
  private Reopening() {}

  /** Fails with NOT_FOUND if the path no longer leads to this file. */
  public static CompletableFuture<OpenFile> request(
      MasterRouter router, QueueTime queueTime, FilePath path, long token, FileId file) {
    return router.change(
        path + ": opening it in a new session",
        queueTime,
        (master, id) -> master.reopenForWrite(id, path, token, file));
  }

  /** Returns the reason why the writer may not continue in the new opening, if there is one. */
  public static Optional<LeaseFsException> refusal(OpenFile first, OpenFile again) {

    if (!again.status().id().equals(first.status().id())) {
      return Optional.of(
          new LeaseFsException(
              ErrorCode.NOT_FOUND, "the session expired and the file has been moved or replaced"));
    }
    if (spansRestore(first, again)) {
      return Optional.of(
          new LeaseFsException(
              ErrorCode.NOT_FOUND,
              "the cluster was restored from a backup while the file was open, so data may be lost",
              "check the file and open it again"));
    }
    return Optional.empty();
  }

  public static boolean spansRestore(OpenFile first, OpenFile again) {
    return Ordinal.generation(first.session().value())
        != Ordinal.generation(again.session().value());
  }
}
