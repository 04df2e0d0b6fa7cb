package io.leasefs.chunkserver.volume;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.chunkserver.session.IncarnationStore;
import io.leasefs.chunkserver.store.ChunkStore;
import io.leasefs.chunkserver.store.directory.Incarnation;
import io.leasefs.common.api.Heartbeat.ReplicaReport;
import io.leasefs.common.edge.RandomSource;
import io.leasefs.common.edge.TransientDiskException;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.Lineage;
import io.leasefs.server.events.EventSink;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The data directories (volumes) of a server. They hold at most one replica of a chunk between
 * them, and each stores the server's incarnation, so that any of them can be lost. Lookups are
 * thread-safe. Changes block on the disks, and the caller serializes them.
 */
public final class VolumeSet implements IncarnationStore {
  private static final Logger LOG = LoggerFactory.getLogger(VolumeSet.class);

  private interface VolumeAction {
    void apply(ChunkStore volume) throws IOException;
  }

  /** The current state of the replicas that are in memory. */
  public interface LoadedReplicas {
    @Nullable ReplicaReport report(ChunkHandle chunk);
  }

  private record Location(ChunkStore volume, ChunkHandle chunk) {}

  private final VolumeHost host;
  private final RandomSource random;
  private final DeletionGate gate;
  private volatile Incarnation incarnation;
  private volatile List<ChunkStore> volumes;
  private volatile KnownDisks known;
  private volatile AbsentDisks absent;

  /** The volume that is about to return to service. No other may create a replica that it has. */
  private final AtomicReference<@Nullable ChunkStore> returning = new AtomicReference<>();

  /**
   * Combines volumes that have just been opened. The open replicas of a volume that may be an old
   * image are marked as failed.
   */
  public VolumeSet(
      List<ChunkStore> volumes,
      KnownDisks known,
      VolumeHost host,
      RandomSource random,
      EventSink events)
      throws IOException {
    this.known = known;
    this.host = host;
    this.volumes = List.copyOf(volumes);
    this.random = random;
    this.gate = new DeletionGate(events);
    if (Set.copyOf(diskIds()).size() < volumes.size()) {
      throw invalid(
          "one data directory is a copy of another: their disk ids are " + diskIds(),
          "remove the copy from the settings");
    }
    this.incarnation =
        volumes.stream()
            .map(ChunkStore::incarnation)
            .max(
                Comparator.comparingLong((Incarnation one) -> one.lineage().confirmed())
                    .thenComparingLong(Incarnation::number))
            .orElseThrow();
    Set<AbsentDisks> copies = ConcurrentHashMap.newKeySet();
    onEachWorking(volume -> copies.add(AbsentDisks.read(volume.progress().watchedDisk())));
    this.absent = AbsentDisks.newest(copies, lineage().confirmed());
    onEachWorking(volume -> {
      if (mayBeOldImage(volume)) {
        volume.markOpenReplicasFailed();
      }
    });
    if (volumes.size() > 1) {
      Set<Location> worse = ConcurrentHashMap.newKeySet();
      onEachWorking(volume -> removeDuplicates(volume, worse));
    }
    keepFailedOut();
    store(incarnation.raised(1, random));
    store(absentBesides(working()));
  }

  /**
   * Judges a volume that this process has not used yet. The registrations during its absence do not
   * count, because the server cannot have acknowledged or promised anything for that volume.
   */
  boolean mayBeOldImage(ChunkStore volume) {
    return volume.incarnation().number() < absent.lowestOf(volume.diskId(), lineage().confirmed());
  }

  private AbsentDisks absentBesides(List<ChunkStore> present) {
    Set<DiskId> disks = new LinkedHashSet<>(known.paths().keySet());
    disks.addAll(diskIds());
    present.forEach(volume -> disks.remove(volume.diskId()));
    return absent.of(disks, incarnation.number(), lineage().confirmed());
  }

  /** Gives a volume the incarnation, and ends its absence before it takes any write. */
  private void catchUp(ChunkStore volume) throws IOException {
    host.call(volume, () -> volume.storeIncarnation(incarnation));
    List<ChunkStore> working = working();
    AbsentDisks next = absentBesides(Stream.concat(working.stream(), Stream.of(volume)).toList());
    if (needsWriting(next)) {
      host.call(volume, () -> next.write(volume.progress().watchedDisk()));
    }
    if (working.isEmpty()) {
      absent = next;
    } else {
      store(next);
    }
  }

  private boolean needsWriting(AbsentDisks next) {
    return !next.lowest().isEmpty() || !absent.lowest().isEmpty();
  }

  /** A volume that has missed a check of its replicas must not return without that check. */
  private void keepFailedOut() {
    for (ChunkStore volume : volumes) {
      volume.health().failure().ifPresent(volume.health()::failUntilRestart);
    }
  }

  /**
   * Deletes the replicas that another volume has in a better or equal copy. A chunk may have been
   * copied there while this volume was out of service, or a crash may have interrupted its move.
   */
  private void removeDuplicates(ChunkStore volume, Set<Location> worse) throws IOException {
    for (ChunkStore.Unreadable lost : volume.unreadable()) {
      removeIfSuperseded(volume, lost.handle(), worse);
    }
    for (Optional<ChunkHandle> next = volume.handleAfter(new ChunkHandle(0));
        next.isPresent();
        next = volume.handleAfter(next.get())) {
      removeIfSuperseded(volume, next.get(), worse);
    }
  }

  /**
   * Deletes only from the given volume.
   *
   * @param worse the replicas for which an earlier volume has proved to have a better copy
   */
  private void removeIfSuperseded(ChunkStore volume, ChunkHandle chunk, Set<Location> worse)
      throws IOException {
    for (ChunkStore other : volumes) {
      if (other != volume && other.contains(chunk)) {
        if (worse.contains(new Location(volume, chunk))
            || !hasBetter(volume, other, chunk, _ -> null)) {
          deleteReplaced(DeletionReason.DUPLICATE_AT_START, volume, chunk, _ -> null);
          return;
        }
        worse.add(new Location(other, chunk));
      }
    }
  }

  /**
   * Begins the return of a volume that is out of service. Returns false while another one is
   * returning, unless that one hangs. The caller must call {@link #endReturn}.
   */
  public boolean beginReturn(ChunkStore volume) {
    ChunkStore other = returning.get();
    return (other == null || other.progress().isUnresponsive())
        && returning.compareAndSet(other, volume);
  }

  public void endReturn(ChunkStore volume) {
    returning.compareAndSet(volume, null);
  }

  /**
   * Deletes the replicas of a returning volume that another volume has replaced. Returns the chunks
   * that are still on two volumes, because the replica to delete may be in use.
   */
  public List<ChunkHandle> removeReplaced(ChunkStore volume, LoadedReplicas loaded)
      throws IOException {
    for (ChunkStore.Unreadable lost : volume.unreadable()) {
      if (otherHolder(volume, lost.handle()) != null) {
        deleteReplaced(DeletionReason.DUPLICATE_ON_RETURN, volume, lost.handle(), loaded);
      }
    }
    List<ChunkHandle> remaining = new ArrayList<>();
    for (Optional<ChunkHandle> next = volume.handleAfter(new ChunkHandle(0));
        next.isPresent();
        next = volume.handleAfter(next.get())) {
      ChunkStore other = otherHolder(volume, next.get());
      ReplicaReport live = loaded.report(next.get());
      boolean loadedHere = live != null && live.disk().equals(volume.diskId());
      if (other != null && (loadedHere || hasBetter(volume, other, next.get(), loaded))) {
        remaining.add(next.get());
      } else if (other != null) {
        deleteReplaced(DeletionReason.DUPLICATE_ON_RETURN, volume, next.get(), loaded);
      }
    }
    return remaining;
  }

  private void deleteReplaced(
      DeletionReason reason, ChunkStore volume, ChunkHandle chunk, LoadedReplicas loaded)
      throws IOException {
    requireReplaced(reason, volume, chunk, loaded);
    volume.delete(chunk);
  }

  /**
   * Passes the deletion of a duplicate through the gate.
   *
   * @throws IOException if the gate refuses, so that one of the two volumes stays out of service
   */
  public void requireReplaced(
      DeletionReason reason, ChunkStore volume, ChunkHandle chunk, LoadedReplicas loaded)
      throws IOException {
    ReplicaReport live = loaded.report(chunk);
    Duplicate own = Duplicate.on(volume, chunk, live);
    List<ReplicaReport> others =
        volumes.stream()
            .filter(other -> other != volume)
            .flatMap(other -> Stream.ofNullable(Duplicate.on(other, chunk, live)))
            .map(Duplicate::report)
            .toList();
    if (!gate.admits(
        reason, chunk, own == null ? null : own.report(), new DeletionGate.OnOtherDisks(others))) {
      throw new IOException(
          "no other disk has a replica that can replace the one of chunk " + chunk);
    }
  }

  /** A volume other than this one that has, or is creating, a replica of the chunk. */
  public @Nullable ChunkStore otherHolder(@Nullable ChunkStore volume, ChunkHandle chunk) {
    for (ChunkStore other : volumes) {
      if (other != volume && other.contains(chunk)) {
        return other;
      }
    }
    return null;
  }

  /** Whether a volume's replica is newer than the other's, or as new and less damaged. */
  public static boolean hasBetter(
      ChunkStore volume, ChunkStore other, ChunkHandle chunk, LoadedReplicas loaded)
      throws IOException {
    ReplicaReport live = loaded.report(chunk);
    Duplicate own = Duplicate.on(volume, chunk, live);
    Duplicate others = Duplicate.on(other, chunk, live);
    return own != null && (others == null || own.isBetterThan(others));
  }

  /** Writes what a returning volume has missed, and puts it back in service. */
  void restore(ChunkStore volume) throws IOException {
    catchUp(volume);
    host.call(volume, () -> known.write(volume.progress().watchedDisk()));
    if (returning.get() != volume) {
      throw new IOException("another disk has begun to return");
    }
    volume.health().restore();
  }

  public VolumeHost host() {
    return host;
  }

  public KnownDisks known() {
    return known;
  }

  public boolean isDraining(ChunkStore volume) {
    return known.has(volume.diskId(), KnownDisks.Mark.DRAINING);
  }

  /** The volumes that have not failed. */
  public List<ChunkStore> working() {
    return volumes.stream().filter(volume -> volume.health().failure().isEmpty()).toList();
  }

  /** Whether no volume works, and a restart would open one of them anew. */
  public boolean needsRestart() {
    return working().isEmpty() && volumes.stream().anyMatch(one -> one.health().needsRestart());
  }

  /** Durably adds a volume. One that has replicas must be out of service. */
  void add(String path, ChunkStore volume) throws IOException {
    DiskId disk = volume.diskId();
    List<ChunkStore> next = Stream.concat(volumes.stream(), Stream.of(volume)).toList();
    catchUp(volume);
    if (known.pathOf(disk).equals(path)) {
      volumes = next;
    } else {
      change(known.opened(path, disk).with(disk, KnownDisks.Mark.ADDED), next);
    }
  }

  void remove(DiskId disk) throws IOException {
    change(
        known.with(disk, KnownDisks.Mark.REMOVED),
        volumes.stream().filter(volume -> !volume.diskId().equals(disk)).toList());
  }

  /** Takes effect once a configured directory has the list, because a start looks there first. */
  void change(KnownDisks next, List<ChunkStore> nextVolumes) throws IOException {
    Map<Boolean, List<ChunkStore>> byConfigured =
        nextVolumes.stream()
            .filter(volume -> volume.health().failure().isEmpty())
            .collect(Collectors.partitioningBy(volume -> next.isConfigured(volume.diskId())));
    List<ChunkStore> configured = byConfigured.getOrDefault(true, List.of());
    if (configured.isEmpty()) {
      throw invalid(
          "one disk from 'data' or 'extra-data' must remain, because it lists the added ones",
          "list another disk in 'extra-data', and restart it");
    }
    List<IOException> failures = write(next, configured);
    if (failures.size() == configured.size()) {
      throw failures.getFirst();
    }
    var _ = write(next, byConfigured.getOrDefault(false, List.of()));
    volumes = nextVolumes;
    known = next;
  }

  private List<IOException> write(KnownDisks list, List<ChunkStore> targets) {
    List<IOException> failures = new ArrayList<>();
    for (ChunkStore volume : targets) {
      try {
        host.call(volume, () -> list.write(volume.progress().watchedDisk()));
      } catch (IOException e) {
        LOG.warn("list of disks cannot be written disk={} error={}", volume.diskId(), e.toString());
        failures.add(e);
      }
    }
    return failures;
  }

  public List<ChunkStore> all() {
    return volumes;
  }

  public List<DiskId> diskIds() {
    return volumes.stream().map(ChunkStore::diskId).toList();
  }

  /** The volume that has, or is creating, a replica of the chunk. */
  public @Nullable ChunkStore holding(ChunkHandle chunk) {
    return otherHolder(null, chunk);
  }

  /** Returns the volume with this id, or throws NOT_FOUND. */
  public ChunkStore get(DiskId disk) {
    for (ChunkStore volume : volumes) {
      if (volume.diskId().equals(disk)) {
        return volume;
      }
    }
    throw new LeaseFsException(
        ErrorCode.NOT_FOUND, "disk " + disk + " is no longer on this server");
  }

  /** Throws ALREADY_EXISTS if any volume holds the chunk. */
  public void requireAbsent(ChunkHandle chunk) {
    ChunkStore back = returning.get();
    if (holding(chunk) != null || (back != null && back.packed(chunk) != null)) {
      throw new LeaseFsException(
          ErrorCode.ALREADY_EXISTS, "a replica of chunk " + chunk + " already exists");
    }
  }

  public long replicaCount() {
    return volumes.stream().mapToLong(ChunkStore::count).sum();
  }

  public long packCompactions() {
    return volumes.stream().mapToLong(ChunkStore::packCompactions).sum();
  }

  /** The longest {@link ChunkStore#stalledNanos} of any volume. */
  public long stalledNanos() {
    return volumes.stream().mapToLong(ChunkStore::stalledNanos).max().orElse(0);
  }

  @Override
  public long raiseIncarnation(long by) throws IOException {
    store(incarnation.raised(by, random));
    return incarnation.number();
  }

  @Override
  public void confirmIncarnation() throws IOException {
    store(absentBesides(working()));
    store(incarnation.confirmed());
  }

  @Override
  public Lineage lineage() {
    return incarnation.lineage();
  }

  @Override
  public void markOpenReplicasFailed() throws IOException {
    onEachWorking(ChunkStore::markOpenReplicasFailed);
    keepFailedOut();
    store(absentBesides(working()).distrusted());
  }

  private void store(AbsentDisks next) throws IOException {
    if (needsWriting(next)) {
      onEachWorking(volume -> next.write(volume.progress().watchedDisk()));
    }
    absent = next;
  }

  private void store(Incarnation next) throws IOException {
    onEachWorking(volume -> volume.storeIncarnation(next));
    incarnation = next;
  }

  /**
   * Applies a change to all volumes in service. One that hangs or fails permanently while another
   * succeeds is taken out of service; any other error is thrown, and the caller may try again.
   */
  private void onEachWorking(VolumeAction change) throws IOException {
    List<ChunkStore> working = working();
    Map<ChunkStore, IOException> failures = new LinkedHashMap<>();
    for (ChunkStore volume : working) {
      try {
        host.call(volume, () -> change.apply(volume));
      } catch (IOException e) {
        if (e instanceof TransientDiskException && !volume.progress().isUnresponsive()) {
          throw e;
        }
        failures.put(volume, e);
      }
    }
    if (failures.size() == working.size()) {
      throw failures.values().stream()
          .findFirst()
          .orElseGet(() -> new IOException("every data directory has failed"));
    }
    failures.forEach((volume, e) -> {
      LOG.error(
          "data directory cannot be written disk={} error={}", volume.diskId(), e.getMessage());
      volume.health().fail(String.valueOf(e.getMessage()));
    });
  }
}
