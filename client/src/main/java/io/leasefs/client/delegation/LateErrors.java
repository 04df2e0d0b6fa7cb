package io.leasefs.client.delegation;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileId;
import java.util.LinkedHashMap;
import java.util.Map;

/** The inodes whose delayed changes were lost after their calls had returned. */
final class LateErrors {
  private static final int MAX_INODES = 65_536;

  private final Map<FileId, LeaseFsException> errors = new LinkedHashMap<>();

  void add(FileId inode, LeaseFsException cause) {
    errors.put(inode, cause);
    if (errors.size() > MAX_INODES) {
      errors.remove(errors.keySet().iterator().next());
    }
  }

  /** Throws the inode's error, once. */
  void report(FileId inode) {
    LeaseFsException cause = errors.remove(inode);
    if (cause != null) {
      throw new LeaseFsException(
          cause.code() == ErrorCode.NO_SPACE ? cause.code() : ErrorCode.OUTCOME_UNKNOWN,
          "delayed changes were lost: " + cause.getMessage(),
          null,
          cause);
    }
  }
}
