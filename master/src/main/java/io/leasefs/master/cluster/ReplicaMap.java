package io.leasefs.master.cluster;

import io.leasefs.common.api.Heartbeat.ReplicaReport;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ReplicaId;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.state.format.VarintBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Where the replicas are, according to the chunkservers' reports. A chunk with three sealed
 * replicas takes under 50 bytes, including the index by server. Soft state of the control loop.
 */
public final class ReplicaMap {
  private static final int SWEEP_BATCH = 1024;

  /** What one server has reported since it was last forgotten. */
  private static final class Inventory {
    final ServerId server;
    final Map<DiskId, Integer> locations = new LinkedHashMap<>();
    final PackedLongMap chunks = new PackedLongMap(192);

    /** Replica id and version of each version start that no report reflects yet. */
    final PackedLongMap started = new PackedLongMap(256);

    boolean forgotten;

    Inventory(ServerId server) {
      this.server = server;
    }
  }

  private record Location(Inventory inventory, DiskId disk) {}

  private final PackedLongMap byChunk = new PackedLongMap(512);
  private final Map<ServerId, Inventory> byServer = new HashMap<>();
  private final List<Location> locations = new ArrayList<>();
  private final ArrayDeque<Integer> freeLocations = new ArrayDeque<>();
  private final ArrayDeque<Inventory> toSweep = new ArrayDeque<>();
  private final Executor background;
  private BiConsumer<ServerId, ChunkHandle> listener = (server, chunk) -> {};
  private Consumer<ChunkHandle> lastReplicaListener = _ -> {};

  /** The replicas of a forgotten server are removed in small tasks on {@code background}. */
  public ReplicaMap(Executor background) {
    this.background = background;
  }

  /** Adds a listener that is called after each change to a replica. It must not modify the map. */
  public void listen(BiConsumer<ServerId, ChunkHandle> added) {
    listener = listener.andThen(added);
  }

  /** Adds a listener for the chunks that a forgotten server leaves with exactly one replica. */
  public void onLastReplica(Consumer<ChunkHandle> added) {
    lastReplicaListener = lastReplicaListener.andThen(added);
  }

  /**
   * Records new or changed replicas, fastest in the order of their handles.
   *
   * @return for each report, the server's previous report of that chunk
   */
  public List<Optional<ReplicaReport>> put(ServerId server, List<ReplicaReport> reports) {
    if (reports.isEmpty()) {
      return List.of();
    }
    Inventory inventory = byServer.computeIfAbsent(server, Inventory::new);
    long[] handles = new long[reports.size()];
    Arrays.setAll(handles, i -> reports.get(i).spec().handle().value());
    List<Optional<ReplicaReport>> previous = new ArrayList<>(handles.length);
    inventory.chunks.add(handles);
    byChunk.update(
        handles,
        (i, joined) -> {
          List<PackedReplica> replicas = PackedReplica.split(joined);
          previous.add(replace(replicas, inventory, reports.get(i)));
          return PackedReplica.join(replicas);
        });
    for (int i = 0; i < handles.length; i++) {
      if (!reports.get(i).equals(previous.get(i).orElse(null))) {
        changed(inventory, reports.get(i));
      }
    }
    return Collections.unmodifiableList(previous);
  }

  private Optional<ReplicaReport> replace(
      List<PackedReplica> replicas, Inventory inventory, ReplicaReport report) {
    int index = indexOf(replicas, inventory);
    replicas.add(PackedReplica.of(location(inventory, report.disk()), report));
    return index < 0
        ? Optional.empty()
        : Optional.of(unpack(report.spec().handle(), replicas.remove(index)));
  }

  private void changed(Inventory inventory, ReplicaReport report) {
    ChunkHandle chunk = report.spec().handle();
    long started = startedVersion(inventory, chunk, report.replica());
    if (started > 0 && started <= report.accepted()) {
      inventory.started.remove(chunk.value());
    }
    listener.accept(inventory.server, chunk);
  }

  /** Records that a replica has durably started a version. */
  public void started(ServerId server, ChunkHandle chunk, ReplicaId replica, long version) {
    if (version > accepted(chunk, server, replica)) {
      VarintBuffer out = new VarintBuffer(20);
      out.writeSigned(replica.value() - chunk.value());
      out.write(version);
      byServer.computeIfAbsent(server, Inventory::new).started.put(chunk.value(), out.take());
      listener.accept(server, chunk);
    }
  }

  /** The newest version that a member is known to have started, or 0. */
  public long accepted(ChunkHandle chunk, Member member) {
    return accepted(chunk, member.server(), member.replica());
  }

  private long accepted(ChunkHandle chunk, ServerId server, ReplicaId replica) {
    ReplicaReport report = find(chunk, server).orElse(null);
    long reported = report != null && report.replica().equals(replica) ? report.accepted() : 0;
    return Math.max(reported, startedVersion(byServer.get(server), chunk, replica));
  }

  private static long startedVersion(
      @Nullable Inventory inventory, ChunkHandle chunk, ReplicaId replica) {
    byte[] started = inventory == null ? null : inventory.started.get(chunk.value());
    if (started == null) {
      return 0;
    }
    VarintBuffer in = new VarintBuffer(started);
    return chunk.value() + in.readSigned() == replica.value() ? in.read() : 0;
  }

  /** Records that a server no longer has a replica of the chunk. */
  public void remove(ServerId server, ChunkHandle chunk) {
    Inventory inventory = byServer.get(server);
    if (inventory != null) {
      removeFrom(inventory, chunk.value());
    }
  }

  private void removeFrom(Inventory inventory, long chunk) {
    boolean started = inventory.started.remove(chunk);
    boolean reported = inventory.chunks.remove(chunk);
    if (reported) {
      List<PackedReplica> replicas = replicas(chunk);
      replicas.remove(indexOf(replicas, inventory));
      if (replicas.isEmpty()) {
        byChunk.remove(chunk);
      } else {
        byChunk.put(chunk, PackedReplica.join(replicas));
      }
      if (inventory.forgotten && countVisible(replicas) == 1) {
        lastReplicaListener.accept(new ChunkHandle(chunk));
      }
    }
    if (started || reported) {
      listener.accept(inventory.server, new ChunkHandle(chunk));
    }
  }

  private int countVisible(List<PackedReplica> replicas) {
    int count = 0;
    for (PackedReplica replica : replicas) {
      count += locations.get(replica.location).inventory.forgotten ? 0 : 1;
    }
    return count;
  }

  /** Hides all replicas of a server at once. Listeners are called later, in the background. */
  public void forget(ServerId server) {
    Inventory inventory = byServer.remove(server);
    if (inventory != null) {
      inventory.forgotten = true;
      toSweep.add(inventory);
      if (toSweep.size() == 1) {
        background.execute(this::sweep);
      }
    }
  }

  /** Whether listeners have yet to hear of some replicas of a forgotten server. */
  public boolean isSweeping() {
    return !toSweep.isEmpty();
  }

  private void sweep() {
    Inventory inventory = toSweep.getFirst();
    PackedLongMap left = inventory.chunks.size() > 0 ? inventory.chunks : inventory.started;
    for (long chunk : left.keysAfter(-1, SWEEP_BATCH)) {
      removeFrom(inventory, chunk);
    }
    if (inventory.chunks.size() == 0 && inventory.started.size() == 0) {
      freeLocations.addAll(toSweep.removeFirst().locations.values());
    }
    if (!toSweep.isEmpty()) {
      background.execute(this::sweep);
    }
  }

  public Optional<ReplicaReport> find(ChunkHandle chunk, ServerId server) {
    List<PackedReplica> replicas = replicas(chunk.value());
    int index = indexOf(replicas, byServer.get(server));
    return index < 0 ? Optional.empty() : Optional.of(unpack(chunk, replicas.get(index)));
  }

  /** What the member's server has reported, unless that is another replica of the chunk. */
  public Optional<ReplicaReport> reportOf(ChunkHandle chunk, Member member) {
    return find(chunk, member.server()).filter(report -> report.replica().equals(member.replica()));
  }

  /** The disk that has the replica now. The log does not record moves within a server. */
  public DiskId diskOf(ChunkHandle chunk, Member member) {
    return reportOf(chunk, member).map(ReplicaReport::disk).orElse(member.disk());
  }

  /** The replicas of a chunk, ordered by server. */
  public Map<ServerId, ReplicaReport> of(ChunkHandle chunk) {
    Map<ServerId, ReplicaReport> reports = new TreeMap<>();
    for (PackedReplica replica : replicas(chunk.value())) {
      Inventory inventory = locations.get(replica.location).inventory;
      if (!inventory.forgotten) {
        reports.put(inventory.server, unpack(chunk, replica));
      }
    }
    return reports;
  }

  /** At most {@code limit} chunks above {@code after} with a replica on the server, ascending. */
  public List<ChunkHandle> at(ServerId server, ChunkHandle after, int limit) {
    Inventory inventory = byServer.get(server);
    return inventory == null
        ? List.of()
        : Arrays.stream(inventory.chunks.keysAfter(after.value(), limit))
            .mapToObj(ChunkHandle::new)
            .toList();
  }

  /** At most {@code limit} chunks above {@code after} with a replica anywhere, ascending. */
  public List<ChunkHandle> chunksAfter(ChunkHandle after, int limit) {
    return Arrays.stream(byChunk.keysAfter(after.value(), limit))
        .mapToObj(ChunkHandle::new)
        .toList();
  }

  public int countAt(ServerId server) {
    Inventory inventory = byServer.get(server);
    return inventory == null ? 0 : inventory.chunks.size();
  }

  /** The heap that the tables occupy. Walks all of them. */
  long heapBytes() {
    return byChunk.heapBytes()
        + byServer.values().stream()
            .mapToLong(each -> each.chunks.heapBytes() + each.started.heapBytes())
            .sum();
  }

  private List<PackedReplica> replicas(long chunk) {
    return PackedReplica.split(byChunk.get(chunk));
  }

  private int indexOf(List<PackedReplica> replicas, @Nullable Inventory inventory) {
    for (int i = 0; i < replicas.size(); i++) {
      if (locations.get(replicas.get(i).location).inventory == inventory) {
        return i;
      }
    }
    return -1;
  }

  private ReplicaReport unpack(ChunkHandle chunk, PackedReplica replica) {
    return replica.unpack(chunk, locations.get(replica.location).disk);
  }

  private int location(Inventory inventory, DiskId disk) {
    return inventory.locations.computeIfAbsent(disk, key -> allocate(new Location(inventory, key)));
  }

  private int allocate(Location location) {
    Integer free = freeLocations.poll();
    if (free == null) {
      locations.add(location);
      return locations.size() - 1;
    }
    locations.set(free, location);
    return free;
  }
}
