package io.leasefs.client.delegation;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileId;
import java.util.LinkedHashMap;
import java.util.Map;

/** The inodes whose delayed changes were lost after their calls had returned. */
final class LateErrors {
  private static final int MAX_INODES = 65_536;

  private record Loss(LeaseFsException cause, boolean reportedToRename) {
    LeaseFsException toException() {
      return new LeaseFsException(
          cause.code() == ErrorCode.NO_SPACE ? cause.code() : ErrorCode.OUTCOME_UNKNOWN,
          "delayed changes were lost: " + cause.getMessage(),
          null,
          cause);
    }
  }

  private final Map<FileId, Loss> errors = new LinkedHashMap<>();

  void add(FileId inode, LeaseFsException cause) {
    errors.put(inode, new Loss(cause, false));
    if (errors.size() > MAX_INODES) {
      errors.remove(errors.keySet().iterator().next());
    }
  }

  boolean isEmpty() {
    return errors.isEmpty();
  }

  /** Throws the inode's error, once. */
  void report(FileId inode) {
    Loss loss = errors.remove(inode);
    if (loss != null) {
      throw loss.toException();
    }
  }

  /**
   * Fails the inode's first rename after a loss, because programs publish finished work by renaming
   * it. The next sync still fails too.
   */
  void reportToRename(FileId inode) {
    Loss loss = errors.get(inode);
    if (loss != null && !loss.reportedToRename()) {
      errors.put(inode, new Loss(loss.cause(), true));
      throw loss.toException();
    }
  }
}
