package io.leasefs.client.delegation;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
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

  /** The directories above the delegations, which the holder knows only by path. */
  private final Map<FilePath, Loss> ancestors = new LinkedHashMap<>();

  void add(FileId inode, LeaseFsException cause) {
    put(errors, inode, cause);
  }

  void addAbove(FilePath delegation, LeaseFsException cause) {
    for (FilePath below = delegation; !below.isRoot(); below = below.parent()) {
      put(ancestors, below.parent(), cause);
    }
  }

  private static <K> void put(Map<K, Loss> losses, K key, LeaseFsException cause) {
    losses.remove(key); // The newest loss is the last to be forgotten.
    losses.put(key, new Loss(cause, false));
    if (losses.size() > MAX_INODES) {
      losses.remove(losses.keySet().iterator().next());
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

  /** Throws the error of a directory or of a delegation below it, once. */
  void report(FileId directory, FilePath path) {
    Loss below = ancestors.remove(path);
    report(directory);
    if (below != null) {
      throw below.toException();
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
