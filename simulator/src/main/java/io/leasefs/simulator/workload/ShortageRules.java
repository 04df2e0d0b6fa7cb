package io.leasefs.simulator.workload;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.log.Operation.EvictVersions;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.trash.Trash;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.world.ChunkNode;
import io.leasefs.simulator.world.SimulatedWorld;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * I34: the master evicts an entry only if that frees space on a server which is short of it, and
 * whose shortage the earlier evictions do not cover. The check reads the free space from the disks.
 */
public final class ShortageRules {
  public static final String NAME = "I34";

  /** A disk with less free space refuses writes. */
  public static final long FULL_BYTES = 64 << 20;

  private static final long CHUNK_BYTES = 1 << 20;
  private static final long SAMPLE_NANOS = 100_000_000;

  /** How long the master may take to learn that a shortage has ended. */
  private static final long REPORT_NANOS = 3_000_000_000L;

  private static final class Shortage {
    long lastSeenNanos;
    long worstBytes;

    /** What evictions have freed on the server, less what writes may have taken again. */
    long freedBytes;
  }

  private final SimulatedWorld world;
  private final EventLoop loop;
  private final Predicate<FilePath> isKeptElsewhere;
  private final Map<ServerId, Shortage> shortages = new TreeMap<>();
  private final Set<ChunkHandle> evicted = new HashSet<>();
  private Set<ServerId> neededByWrite = Set.of();

  /**
   * @param isKeptElsewhere selects the removed files whose chunks a snapshot or a live file has
   */
  public ShortageRules(SimulatedWorld world, Predicate<FilePath> isKeptElsewhere) {
    this.world = world;
    this.loop = world.loop();
    this.isKeptElsewhere = isKeptElsewhere;
    world
        .masters()
        .onProposal((_, operation) -> {
          if (operation instanceof EvictVersions eviction) {
            eviction.deletions().forEach(ordinal -> check(trashEntry(ordinal)));
          }
        });
    sample();
  }

  /** The free space that the master tries to keep on as many servers as a chunk has replicas. */
  public static long wantedBytes(ChunkNode node) {
    return FULL_BYTES + (node.disk().totalBytes() - node.disk().freeBytes()) / 20 + 2 * CHUNK_BYTES;
  }

  /** A write of at most one chunk begins, which cannot avoid these servers. */
  public void writeBegins(Set<ServerId> needed) {
    neededByWrite = needed;
    measure();
    shortages.values().forEach(shortage -> shortage.freedBytes -= CHUNK_BYTES);
  }

  public void writeEnds() {
    neededByWrite = Set.of();
  }

  private void sample() {
    measure();
    loop.post(SAMPLE_NANOS, "free space", this::sample);
  }

  private void measure() {
    List<ChunkNode> nodes = world.chunkServers().nodes();
    long withRoom = nodes.stream().filter(node -> lackingBytes(node) <= 0).count();
    for (ChunkNode node : nodes) {
      if (lackingBytes(node) > 0
          && (withRoom < world.swarm().replication() || neededByWrite.contains(node.id()))) {
        Shortage shortage = shortages.computeIfAbsent(node.id(), _ -> new Shortage());
        shortage.lastSeenNanos = loop.now();
        shortage.worstBytes = Math.max(shortage.worstBytes, lackingBytes(node));
      }
    }
    shortages.values().removeIf(shortage -> loop.now() - shortage.lastSeenNanos > REPORT_NANOS);
  }

  private static long lackingBytes(ChunkNode node) {
    return wantedBytes(node) - node.disk().freeBytes();
  }

  private Trash.Entry trashEntry(long ordinal) {
    return world
        .read(view -> view.oldestTrash(Long.MAX_VALUE, Optional.empty(), view.trashCount()))
        .stream()
        .filter(entry -> entry.ordinal() == ordinal)
        .findFirst()
        .orElseThrow();
  }

  private void check(Trash.Entry entry) {
    loop.evaluated(NAME);
    loop.note("EVICT " + entry.path());
    if (isKeptElsewhere.test(entry.path())) {
      loop.violated(NAME, entry.path() + " is evicted, although that frees nothing");
      return;
    }
    List<ChunkEntry> chunks = world.read(view -> chunksOf(view, new FileId(entry.inode())));
    // A clone in the trash has to go with its original.
    boolean needed = chunks.stream().anyMatch(chunk -> evicted.contains(chunk.handle()));
    for (ChunkEntry chunk : chunks) {
      if (evicted.add(chunk.handle())) {
        for (Member member : chunk.active().members()) {
          Shortage shortage = shortages.get(member.server());
          if (shortage != null) {
            needed |= shortage.freedBytes < shortage.worstBytes;
            shortage.freedBytes += chunk.loggedLength().orElse(0);
          }
        }
      }
    }
    if (!needed) {
      loop.violated(
          NAME,
          entry.path() + " is evicted without need; short of space are " + shortages.keySet());
    }
  }

  public static List<ChunkEntry> chunksOf(StateView view, FileId file) {
    return view.chunksFrom(file, 0).stream().flatMap(chunk -> view.chunk(chunk).stream()).toList();
  }
}
