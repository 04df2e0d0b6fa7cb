package io.leasefs.hadoop;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import java.util.function.Supplier;

/**
 * A client closes an empty file with its next batch, shortly after {@code close} returns. Another
 * client that finds a file in use therefore retries for about a second before it reports that.
 */
final class PendingCloses {
  private static final long LONGEST_PAUSE_MILLIS = 512;

  private PendingCloses() {}

  static <T> T retry(Supplier<T> change) {
    for (long pause = 2; ; pause *= 2) {
      try {
        return change.get();
      } catch (LeaseFsException failure) {
        if (failure.code() != ErrorCode.FILE_IN_USE || pause > LONGEST_PAUSE_MILLIS) {
          throw failure;
        }
        try {
          Thread.sleep(pause);
        } catch (InterruptedException interrupted) {
          Thread.currentThread().interrupt();
          throw failure;
        }
      }
    }
  }
}
