package io.leasefs.mirror.tree;

import io.leasefs.common.api.DirectoryComparison.Side;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.DataRange;
import io.leasefs.common.model.FileId;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.atomic.AtomicLong;

/** What a transfer has done and has left. The job's steps write them, and any thread reads. */
final class Counters {
  final AtomicLong bytesLeft = new AtomicLong();
  final AtomicLong bytesSent = new AtomicLong();
  final AtomicLong files = new AtomicLong();
  final AtomicLong renamed = new AtomicLong();
  final AtomicLong deleted = new AtomicLong();
  final Set<String> skipped = new ConcurrentSkipListSet<>();

  /** The first range of each file that the source has failed to read. */
  final Map<FileId, DataRange> failedReads = new ConcurrentHashMap<>();

  /** The files for which the target has no {@link Room}. */
  final Map<FileId, LeaseFsException> refusals = new ConcurrentHashMap<>();

  /** Why entries were skipped: the first cause of each kind. */
  final Map<ErrorCode, String> causes = new ConcurrentSkipListMap<>();

  /** Records a path that is left out. Returns false if there are too many. */
  boolean skip(String path, ErrorCode kind, String cause) {
    if (skipped.size() >= TreeTransfer.MAX_SKIPPED) {
      return false;
    }
    skipped.add(path);
    causes.putIfAbsent(kind, cause);
    return true;
  }

  /** Estimates what a file needs, before its chunks have been compared. */
  static long expectedBytes(Side file) {
    return file.sameChunks() ? 0 : file.status().lengthBytes();
  }

  /** One file's part of {@link #bytesLeft}. */
  final class Share {
    private long left;

    Share(Side file) {
      left = expectedBytes(file);
    }

    void setLeft(long bytes) {
      bytesLeft.addAndGet(bytes - left);
      left = bytes;
    }

    void sent(long bytes) {
      bytesSent.addAndGet(bytes);
      setLeft(Math.max(0, left - bytes));
    }
  }
}
