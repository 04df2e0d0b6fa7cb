package io.leasefs.master.leader;

import com.google.common.collect.LinkedHashMultimap;
import com.google.common.collect.SetMultimap;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.state.chunk.ChunkEntry;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Decides how long a chunk stays open for overwrites (protocol, section 8).
 *
 * <p>A chunk is <i>active</i> while writers keep looking it up. It is then <i>idle</i> for a while,
 * in case a writer comes back. Idle chunks are limited in number, and the oldest goes first. A
 * chunk is idle only while nothing is wrong with it, because a sealed chunk is easier to read and
 * to repair.
 *
 * <p>No I/O and no clock; control loop only.
 */
final class ReopenedChunks {
  /** A client that is writing repeats its lookup every second. */
  static final long ACTIVE_NANOS = 3_000_000_000L;

  /** Ends before the primary releases the unused lease, after which a seal needs a new version. */
  static final long KEEP_NANOS = 50_000_000_000L;

  /** The most idle chunks. A chunk counts at each server that has one of its replicas. */
  record Limits(int perFile, int perServer, int total) {
    static final Limits DEFAULT = new Limits(512, 1_024, 8_192);
  }

  private record Idle(ChunkEntry chunk, long usedNanos) {}

  private final Limits limits;

  // All of these have the least recently used chunk first.
  private final SequencedMap<ChunkHandle, Long> active = new LinkedHashMap<>();
  private final SequencedMap<ChunkHandle, Idle> idle = new LinkedHashMap<>();
  private final SetMultimap<FileId, ChunkHandle> idleByFile = LinkedHashMultimap.create();
  private final SetMultimap<ServerId, ChunkHandle> idleByServer = LinkedHashMultimap.create();

  ReopenedChunks(Limits limits) {
    this.limits = limits;
  }

  /** A writer has looked the chunk up. */
  void used(ChunkHandle chunk, long now) {
    removeIdle(chunk);
    active.putLast(chunk, now);
  }

  boolean keeps(ChunkHandle chunk) {
    return active.containsKey(chunk) || idle.containsKey(chunk);
  }

  /** Gives up an idle chunk whose record has changed, and returns whether it did. */
  boolean dropIfChanged(ChunkHandle chunk, Function<ChunkHandle, @Nullable ChunkEntry> records) {
    Idle known = idle.get(chunk);
    boolean changed = known != null && !known.chunk().equals(records.apply(chunk));
    if (changed) {
      removeIdle(chunk);
    }
    return changed;
  }

  /**
   * Returns the chunks that are no longer kept.
   *
   * @param healthy whether a server may have replicas of idle chunks
   */
  List<ChunkHandle> expire(
      long now, Function<ChunkHandle, @Nullable ChunkEntry> records, Predicate<ServerId> healthy) {
    List<ChunkHandle> dropped = new ArrayList<>();
    while (!idle.isEmpty() && now - idle.firstEntry().getValue().usedNanos() >= KEEP_NANOS) {
      dropOldest(idle.keySet(), dropped);
    }
    for (ServerId server : List.copyOf(idleByServer.keySet())) {
      if (!healthy.test(server)) {
        limit(idleByServer.get(server), 0, dropped);
      }
    }
    while (!active.isEmpty() && now - active.firstEntry().getValue() >= ACTIVE_NANOS) {
      var oldest = active.pollFirstEntry();
      Optional.ofNullable(records.apply(oldest.getKey()))
          .filter(chunk -> mayBeIdle(chunk, healthy))
          .ifPresentOrElse(
              chunk -> addIdle(new Idle(chunk, oldest.getValue()), dropped),
              () -> dropped.add(oldest.getKey()));
    }
    return dropped;
  }

  private static boolean mayBeIdle(ChunkEntry chunk, Predicate<ServerId> healthy) {
    return chunk.hasFixedLength()
        && !chunk.isSealed()
        && chunk.pending().isEmpty()
        && chunk.learners().isEmpty()
        && chunk.lease().filter(lease -> !lease.revoked()).isPresent()
        && servers(chunk).stream().allMatch(healthy);
  }

  private void addIdle(Idle added, List<ChunkHandle> dropped) {
    ChunkEntry chunk = added.chunk();
    idle.put(chunk.handle(), added);
    idleByFile.put(chunk.spec().file(), chunk.handle());
    servers(chunk).forEach(server -> idleByServer.put(server, chunk.handle()));
    limit(idleByFile.get(chunk.spec().file()), limits.perFile(), dropped);
    servers(chunk).forEach(server -> limit(idleByServer.get(server), limits.perServer(), dropped));
    limit(idle.keySet(), limits.total(), dropped);
  }

  /** The set must be a live view of idle chunks. */
  private void limit(Set<ChunkHandle> chunks, int max, List<ChunkHandle> dropped) {
    while (chunks.size() > max) {
      dropOldest(chunks, dropped);
    }
  }

  private void dropOldest(Set<ChunkHandle> chunks, List<ChunkHandle> dropped) {
    ChunkHandle oldest = chunks.iterator().next();
    removeIdle(oldest);
    dropped.add(oldest);
  }

  private void removeIdle(ChunkHandle chunk) {
    Idle removed = idle.remove(chunk);
    if (removed != null) {
      idleByFile.remove(removed.chunk().spec().file(), chunk);
      servers(removed.chunk()).forEach(server -> idleByServer.remove(server, chunk));
    }
  }

  private static List<ServerId> servers(ChunkEntry chunk) {
    return chunk.active().members().stream().map(Member::server).toList();
  }
}
