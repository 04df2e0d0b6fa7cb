package io.leasefs.simulator.rules;

import io.leasefs.chunkserver.replica.ReplicaImage;
import io.leasefs.chunkserver.store.ChunkStore;
import io.leasefs.chunkserver.store.StoredChunk;
import io.leasefs.chunkserver.store.chunk.ReplicaContent;
import io.leasefs.chunkserver.store.directory.ChunkNames;
import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.simulator.disk.SimulatedDisk;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.SecondDisk;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * I29: without a command, a chunkserver gives up an undamaged replica with the logged content only
 * for another one that is as good. It cannot know what other servers hold.
 *
 * <p>The rule compares what the data directories hold before and after, so it covers every way to
 * delete: a replacement by a copy, a move, and the choice between two disks' replicas.
 */
final class LocalDeletionRules {
  static final String NAME = "I29.local";

  /**
   * A replica in a data directory.
   *
   * @param intactBlocks counted only if the server has a second replica of the chunk, else -1
   */
  private record Held(ChunkStore store, ReplicaContent content, int intactBlocks) {}

  /** What a server held, and how many faults had hit its disk by then. */
  private record Inventory(Map<ChunkHandle, List<Held>> replicas, long size, long faults) {}

  private final EventLoop loop;
  private final ClusterView cluster;
  private final DiskDamage damage;
  private final Map<ServerId, Inventory> inventories = new HashMap<>();

  /** The replicas whose last report said that they are damaged. */
  private final Set<ReplicaName> damaged = new HashSet<>();

  /** The replicas whose last report had no seal. */
  private final Set<ReplicaName> unsealed = new HashSet<>();

  /** What each replica had promised when it was deleted at the master's command. */
  private final Map<ReplicaName, Long> endedPromises = new HashMap<>();

  LocalDeletionRules(EventLoop loop, ClusterView cluster, DiskDamage damage) {
    this.loop = loop;
    this.cluster = cluster;
    this.damage = damage;
  }

  /** Called when a process has opened its data directories, before it compares them. */
  void opened(ServerId server, List<ChunkStore> stores) {
    inventories.put(server, inventory(server, stores));
  }

  void sent(Heartbeat.Request request) {
    for (Heartbeat.ReplicaReport report : ClusterView.reportsIn(request)) {
      ReplicaName name =
          new ReplicaName(request.server(), report.spec().handle(), report.replica());
      if (report.promised() < endedPromises.getOrDefault(name, 0L)) {
        loop.reached("DELETED_REPLICA_RETURNS_WITH_OLDER_PROMISE");
      }
      var _ = report.seal().isEmpty() ? unsealed.add(name) : unsealed.remove(name);
      if (report.state() == Heartbeat.ReplicaState.DAMAGED) {
        damaged.add(name);
      } else {
        damaged.remove(name);
      }
    }
  }

  /** Like {@link #check}, but only if the number of replicas has changed or a fault has struck. */
  void checkIfChanged(ServerId server, List<ChunkStore> stores) {
    Inventory before = inventories.get(server);
    if (before != null
        && (before.size() != size(stores) || before.faults() != damage.faults(server))) {
      check(server, stores);
    }
  }

  /** Judges the deletions since the last call. No task of the server may be under way. */
  void check(ServerId server, List<ChunkStore> stores) {
    Inventory now = inventory(server, stores);
    Inventory before = Objects.requireNonNull(inventories.put(server, now));
    before
        .replicas()
        .forEach((chunk, earlier) -> {
          List<Held> left = now.replicas().getOrDefault(chunk, List.of());
          for (Held old : earlier) {
            if (stores.contains(old.store())
                && !old.store().isUnreadable(chunk)
                && left.stream().noneMatch(one -> isSame(one, old))) {
              judge(server, old, before.faults() == now.faults() ? earlier : List.of(), left);
            }
          }
        });
  }

  /**
   * @param earlier the replicas between which the server chose, unless a fault has changed them
   */
  private void judge(ServerId server, Held old, List<Held> earlier, List<Held> left) {
    ChunkHandle chunk = old.content().handle();
    ReplicaName name = new ReplicaName(server, chunk, old.content().replica());
    if (left.isEmpty() && cluster.released.contains(name)) {
      // I3: its promise ends with it. A crash may bring back an older pack record of the replica.
      endedPromises.put(name, Objects.requireNonNullElse(cluster.promises.remove(name), 0L));
    }
    ChunkSeal seal = cluster.logged(chunk).flatMap(ChunkEntry::seal).orElse(null);
    if (seal == null || !hasContent(old, seal) || cluster.released.contains(name)) {
      return;
    }
    loop.evaluated(NAME);
    if (left.stream().noneMatch(one -> lastSerial(one.content()) >= seal.serial())
        && !damaged.contains(name)
        && !isSuccessorReleased(name)
        && !makesWayForRebuild(name)
        && !(left.isEmpty() && isBeingInstalled(server, chunk))) {
      loop.violated(NAME, name + " is deleted by its server, which keeps no current replica");
    }
    for (Held other : earlier) {
      // The replica that stays may have been repaired since the earlier count.
      if (hasContent(other, seal)
          && other.intactBlocks() < old.intactBlocks()
          && left.stream()
              .filter(one -> isSame(one, other))
              .anyMatch(one ->
                  ReplicaProbe.intactBlocks(one.content()).cardinality() < old.intactBlocks())) {
        loop.violated(NAME, name + " is deleted by its server for one with fewer intact blocks");
      }
    }
  }

  /** A replacement leaves the number of replicas as it is, so it may be seen only much later. */
  private boolean isSuccessorReleased(ReplicaName name) {
    return cluster.released.stream()
        .anyMatch(one ->
            one.server().equals(name.server())
                && one.chunk().equals(name.chunk())
                && one.replica().value() > name.replica().value());
  }

  /** Without the seal, neither its server nor the master can tell that a replica is complete. */
  private boolean makesWayForRebuild(ReplicaName name) {
    return unsealed.contains(name)
        && cluster.read(view -> view.stripes().of(name.chunk())).isPresent();
  }

  /** A copy has a journal only once it is complete. */
  private boolean isBeingInstalled(ServerId server, ChunkHandle chunk) {
    SimulatedDisk disk = Objects.requireNonNull(cluster.disks.get(server));
    ChunkNames names = new ChunkNames(chunk);
    return Stream.of(names.stagedJournal(), names.journal())
        .anyMatch(name -> disk.exists(name) || disk.exists(SecondDisk.path(name)));
  }

  private Inventory inventory(ServerId server, List<ChunkStore> stores) {
    Map<ChunkHandle, List<Held>> replicas = new LinkedHashMap<>();
    for (ChunkStore store : stores) {
      for (ChunkHandle chunk : ReplicaProbe.handles(store).toList()) {
        ReplicaContent content = content(store, chunk);
        if (content != null) {
          replicas.computeIfAbsent(chunk, _ -> new ArrayList<>()).add(new Held(store, content, -1));
        }
      }
    }
    for (List<Held> ofChunk : replicas.values()) {
      if (ofChunk.size() > 1) {
        ofChunk.replaceAll(one ->
            new Held(
                one.store(),
                one.content(),
                ReplicaProbe.intactBlocks(one.content()).cardinality()));
      }
    }
    return new Inventory(replicas, size(stores), damage.faults(server));
  }

  private static @Nullable ReplicaContent content(ChunkStore store, ChunkHandle chunk) {
    StoredChunk stored = store.chunk(chunk).orElse(null);
    return stored == null ? store.packed(chunk) : stored;
  }

  private static long size(List<ChunkStore> stores) {
    long size = 0;
    for (ChunkStore store : stores) {
      size +=
          store.health().failure().isEmpty() ? store.count() : ReplicaProbe.handles(store).count();
    }
    return size;
  }

  private static boolean isSame(Held one, Held other) {
    return one.store().equals(other.store())
        && one.content().replica().equals(other.content().replica());
  }

  private static boolean hasContent(Held held, ChunkSeal seal) {
    ReplicaContent content = held.content();
    return content.committedSerial() == seal.serial()
        && content.committedLength() == seal.lengthBytes()
        && content.checksum() == seal.checksum();
  }

  /** After a restart, a replica may not know that its last records are committed. */
  private static long lastSerial(ReplicaContent content) {
    if (content instanceof StoredChunk stored) {
      ReplicaImage image = stored.image();
      return Math.max(stored.committedSerial(), image.snapshot().serial() + image.tail().size());
    }
    return content.committedSerial();
  }
}
