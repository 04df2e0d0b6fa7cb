package io.leasefs.master.gc;

import io.leasefs.common.model.ChunkHandle;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Counts the bytes of purged chunks until their disks report them as free. Single-threaded; times
 * are those at which a server's heartbeats have arrived.
 */
final class FreedSpace {
  /** Purges within this time share a record. */
  private static final long BATCH_NANOS = 1_000_000_000L;

  /**
   * After deleting a replica, a server needs this long to compact its pack and to measure the disk.
   * Space that is still missing then was taken by a write, or was never used: the replica had holes
   * or shared its blocks.
   */
  private static final long REPORT_NANOS = 3_000_000_000L;

  /** A replica that is still there after this time is not waited for. */
  private static final long MAX_NANOS = 30_000_000_000L;

  private static final class Batch {
    final long purgedNanos;
    ChunkHandle last;
    long bytes;
    boolean deleted;

    /** When it was last seen to be undeleted, or to make the free space grow. */
    long progressNanos;

    Batch(ChunkHandle first, long now) {
      this.last = first;
      this.purgedNanos = now;
    }
  }

  private static final class Disk {
    final Deque<Batch> batches = new ArrayDeque<>();
    long freeBytes;

    Disk(long freeBytes) {
      this.freeBytes = freeBytes;
    }
  }

  private final Map<ServerDisk, Disk> disks = new HashMap<>();

  /** A replica on a disk with this much free space is going to be deleted. */
  void purged(ServerDisk where, long freeBytes, ChunkHandle chunk, long bytes, long now) {
    Deque<Batch> batches = disks.computeIfAbsent(where, _ -> new Disk(freeBytes)).batches;
    Batch newest = batches.peekLast();
    if (newest == null || newest.deleted || now - newest.purgedNanos >= BATCH_NANOS) {
      newest = new Batch(chunk, now);
      batches.addLast(newest);
    }
    newest.last = chunk;
    newest.bytes += bytes;
  }

  /** Takes the latest report of a disk into account. */
  void reported(ServerDisk where, long freeBytes, Predicate<ChunkHandle> isStored, long now) {
    Disk disk = disks.get(where);
    if (disk == null) {
      return;
    }
    long grown = Math.max(0, freeBytes - disk.freeBytes);
    disk.freeBytes = freeBytes;
    for (Batch batch : disk.batches) {
      if (!batch.deleted || grown > 0) {
        batch.progressNanos = now;
      }
      batch.deleted |= !isStored.test(batch.last);
      long arrived = batch.deleted ? Math.min(grown, batch.bytes) : 0;
      batch.bytes -= arrived;
      grown -= arrived;
    }
    disk.batches.removeIf(batch ->
        batch.bytes == 0
            || now - batch.progressNanos >= REPORT_NANOS
            || now - batch.purgedNanos >= MAX_NANOS);
    if (disk.batches.isEmpty()) {
      forget(where);
    }
  }

  void forget(ServerDisk where) {
    disks.remove(where);
  }

  /** The disks that have yet to report some freed space. */
  List<ServerDisk> disks() {
    return List.copyOf(disks.keySet());
  }

  /** The bytes that each of those disks has yet to report. */
  Map<ServerDisk, Long> bytes() {
    Map<ServerDisk, Long> bytes = new HashMap<>();
    disks.forEach((where, disk) ->
        bytes.put(where, disk.batches.stream().mapToLong(batch -> batch.bytes).sum()));
    return bytes;
  }
}
