package io.leasefs.master.reconfig;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.LinkedHashMultimap;
import com.google.common.collect.Multiset;
import com.google.common.collect.SetMultimap;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ServerId;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.SequencedMap;
import java.util.SequencedSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Limits the reconfigurations that a server works on at once. If all open chunks of a failed server
 * changed together, their steps would time out and restart before any of them finished.
 *
 * <p>A reconfiguration also gives up its slots while it waits for the end of a lease or for a
 * missing replica. The cluster as a whole has no limit of slots, but no reconfiguration begins
 * while 1,024 proposals wait for the log.
 */
final class ReconfigurationSlots {
  /**
   * A reconfiguration loses its slots after this time if none of them has advanced for as long, so
   * that stuck reconfigurations cannot block the others. While they do advance, they are only slow,
   * and beginning more would make them slower.
   */
  private static final long STUCK_NANOS = 2_000_000_000L;

  /** A reconfiguration loses its slots after this time even if others advance. */
  private static final long MAX_HOLD_NANOS = 15_000_000_000L;

  private record Held(List<ServerId> servers, long sinceNanos) {}

  private final int slotsPerServer;

  /** Oldest first. */
  private final SequencedMap<ChunkHandle, Held> held = new LinkedHashMap<>();

  private final Multiset<ServerId> used = HashMultiset.create();

  /** The chunks that wait for a slot of each server, oldest first. */
  private final SetMultimap<ServerId, ChunkHandle> waiting = LinkedHashMultimap.create();

  /** Includes every server that has both a free slot and a waiting chunk. */
  private final SequencedSet<ServerId> freed = new LinkedHashSet<>();

  private boolean advancedSinceExpiry;
  private long advancedNanos = Long.MIN_VALUE;

  ReconfigurationSlots(int slotsPerServer) {
    this.slotsPerServer = slotsPerServer;
  }

  /**
   * Takes a slot of every server, or queues the chunk for {@link #pollWaiting} and returns false.
   */
  boolean tryAcquire(ChunkHandle chunk, List<ServerId> servers, long now) {
    if (held.containsKey(chunk)) {
      return true;
    }
    for (ServerId server : servers) {
      if (used.count(server) >= slotsPerServer) {
        waiting.put(server, chunk);
        return false;
      }
    }
    held.put(chunk, new Held(servers, now));
    used.addAll(servers);
    return true;
  }

  /** Frees the chunk's slots, if it has any. */
  void release(ChunkHandle chunk) {
    Held slots = held.remove(chunk);
    if (slots != null) {
      slots.servers().forEach(used::remove);
      slots.servers().stream().filter(waiting::containsKey).forEach(freed::add);
    }
  }

  /** Records that some reconfiguration has completed a step. */
  void advanced() {
    advancedSinceExpiry = true;
  }

  /**
   * Frees the slots that have been held for too long.
   *
   * @param waitsForLog whether the chunk waits for this master itself, and so is not stuck
   */
  void expire(long now, Predicate<ChunkHandle> waitsForLog) {
    if (advancedSinceExpiry) {
      advancedSinceExpiry = false;
      advancedNanos = now;
    }
    long limit = advancedNanos > now - STUCK_NANOS ? MAX_HOLD_NANOS : STUCK_NANOS;
    while (!held.isEmpty()
        && now - held.firstEntry().getValue().sinceNanos() >= limit
        && !waitsForLog.test(held.firstEntry().getKey())) {
      release(held.firstEntry().getKey());
    }
  }

  /** False if {@link #pollWaiting} would certainly find nothing. */
  boolean hasFreed() {
    return !freed.isEmpty();
  }

  /** Removes and returns a chunk whose server now has a free slot, if there is one. */
  @Nullable ChunkHandle pollWaiting() {
    while (hasFreed()) {
      ServerId server = freed.getFirst();
      if (waiting.containsKey(server) && used.count(server) < slotsPerServer) {
        ChunkHandle oldest = waiting.get(server).iterator().next();
        waiting.remove(server, oldest);
        return oldest;
      }
      freed.removeFirst();
    }
    return null;
  }
}
