package io.leasefs.fuse.fs;

import io.leasefs.client.FileHandle;
import io.leasefs.client.InternalAccess;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Serves the {@code O_DIRECT} reads of one handle, which must see every acknowledged write. It
 * keeps the file's layout only while a delegation or a cache lease rules out other writers.
 * Thread-safe.
 */
final class DirectReader {
  private static final int MIN_READS_PER_REQUEST = 8;
  private static final int MAX_READS_PER_REQUEST = 1024;

  private final Inode inode;
  private final FileHandle data;
  private final Lookups lookups;
  private final AtomicLong readsWithoutLease = new AtomicLong();

  DirectReader(Inode inode, FileHandle data, Lookups lookups) {
    this.inode = inode;
    this.data = data;
    this.lookups = lookups;
  }

  void read(long offset, ByteBuffer target) {
    InternalAccess.readThrough(data, offset, target, this::lease, () -> lookups.newReader(inode));
  }

  /** Asks for a missing lease less and less often, because some files never get one. */
  private Optional<?> lease() {
    Optional<?> lease = lookups.contentLease(inode);
    if (lease.isPresent() || lookups.isWrittenHere(inode)) {
      readsWithoutLease.set(0);
      return lease;
    }
    long reads = readsWithoutLease.incrementAndGet();
    if (reads % Math.clamp(Long.highestOneBit(reads), MIN_READS_PER_REQUEST, MAX_READS_PER_REQUEST)
        == 0) {
      lookups.requestLease(inode);
    }
    return lease;
  }
}
