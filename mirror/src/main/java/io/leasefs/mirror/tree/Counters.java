package io.leasefs.mirror.tree;

import io.leasefs.common.api.DirectoryComparison.Side;
import java.util.Set;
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
