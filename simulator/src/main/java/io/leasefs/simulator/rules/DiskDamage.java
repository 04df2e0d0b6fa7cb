package io.leasefs.simulator.rules;

import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.simulator.disk.SimulatedDisk.Damage;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Records which replicas the faults have hit, so that an exemption covers no others. A fault in a
 * file that replicas share, such as a pack, counts for all replicas of its server.
 */
public final class DiskDamage {
  private static final Pattern FILE_OF_CHUNK = Pattern.compile("chunks/../(\\p{XDigit}+)\\.");

  /** The replicas that one kind of fault has hit on a server, with the log's ordinal then. */
  private static final class Hits {
    private final Map<ChunkHandle, Long> chunks = new HashMap<>();
    private long all = -1;

    boolean isEmpty() {
      return chunks.isEmpty() && all < 0;
    }

    /** Negative if no replica of the chunk was hit. */
    long lastOrdinal(ChunkHandle chunk) {
      return Math.max(all, chunks.getOrDefault(chunk, -1L));
    }
  }

  private static final class Server {
    private final Hits corrupted = new Hits();
    private final Hits unforced = new Hits();

    /** Includes the other two. */
    private final Hits lost = new Hits();

    private boolean wholeDisk;
    private long faults;
  }

  private final ClusterView cluster;
  private final Map<ServerId, Server> servers = new HashMap<>();
  private final Set<ChunkHandle> lostChunks = new HashSet<>();

  /** Whether a fault struck while no master had replayed the log. */
  private boolean awaitsLog;

  DiskDamage(ClusterView cluster) {
    this.cluster = cluster;
  }

  /** The chunk to which a file belongs, or empty if it belongs to no single one. */
  static Optional<ChunkHandle> chunkOf(String file) {
    Matcher match = FILE_OF_CHUNK.matcher(file);
    return match.find()
        ? Optional.of(new ChunkHandle(Long.parseUnsignedLong(match.group(1), 16)))
        : Optional.empty();
  }

  void record(ServerId id, Damage damage, Optional<ChunkHandle> chunk) {
    Server server = of(id);
    server.faults++;
    if (damage == Damage.WHOLE_DISK) {
      server.wholeDisk = true;
    } else {
      add(damage == Damage.CORRUPTION ? server.corrupted : server.unforced, chunk);
    }
  }

  /** Records that the server may have lost data of one chunk, or else of all. */
  void lostData(ServerId id, Optional<ChunkHandle> chunk) {
    add(of(id).lost, chunk);
    awaitsLog = true;
    recordLosses();
  }

  /** A partial copy inherits the corrupt blocks of its source. */
  void answered(ServerId id, Heartbeat.Response response) {
    for (Heartbeat.Command command : response.commands()) {
      if (command instanceof Heartbeat.CopyCommand copy && copy.partial()) {
        add(of(id).corrupted, Optional.of(copy.chunk()));
      }
    }
  }

  private void add(Hits hits, Optional<ChunkHandle> chunk) {
    long ordinal = cluster.newestOrdinal();
    chunk.ifPresentOrElse(one -> hits.chunks.put(one, ordinal), () -> hits.all = ordinal);
  }

  /** Looks at the members only directly after a fault, so no later removal excuses a loss. */
  void recordLosses() {
    if (awaitsLog && cluster.isNewest()) {
      awaitsLog = false;
      cluster.inspect(view ->
          ClusterView.chunksIn(view).stream()
              .filter(entry -> isBeyondRepair(view, entry))
              .forEach(entry -> lostChunks.add(entry.handle())));
    }
  }

  private boolean isBeyondRepair(StateView view, ChunkEntry entry) {
    int parity = view.stripes().of(entry.handle()).map(one -> one.scheme().parity()).orElse(-1);
    return areAllMembersHit(entry)
        && view.stripes().members(entry.handle()).stream().filter(this::areAllMembersHit).count()
            > parity;
  }

  private boolean areAllMembersHit(ChunkEntry entry) {
    return entry.active().members().stream().allMatch(member -> isHit(member, entry.handle()));
  }

  /** A replica's id is the ordinal of the entry that ordered it. */
  private boolean isHit(Member member, ChunkHandle chunk) {
    return of(member.server()).lost.lastOrdinal(chunk) >= member.replica().value();
  }

  /** Whether a fault has left the chunk with only such members as faults had hit. */
  public boolean hasHitAllMembers(ChunkHandle chunk) {
    return lostChunks.contains(chunk);
  }

  boolean isCorrupted(ServerId id, ChunkHandle chunk) {
    return of(id).corrupted.lastOrdinal(chunk) >= 0;
  }

  boolean hasFailedForce(ServerId id) {
    return !of(id).unforced.isEmpty();
  }

  /** Whether a file of the replica was corrupted or has failed an fsync. */
  boolean isFaulty(ServerId id, ChunkHandle chunk) {
    return isCorrupted(id, chunk) || of(id).unforced.lastOrdinal(chunk) >= 0;
  }

  /** A server that lacks a coded chunk reads the other members of its stripe. */
  boolean mayFailReads(ServerId id, ChunkHandle chunk) {
    return isHit(id, chunk)
        || cluster.read(view -> view.stripes().members(chunk)).stream()
            .anyMatch(entry ->
                entry.active().members().stream()
                    .anyMatch(member -> isHit(member.server(), entry.handle())));
  }

  boolean isHit(ServerId id, ChunkHandle chunk) {
    return of(id).wholeDisk || isFaulty(id, chunk);
  }

  boolean mayHaveLostData(ServerId id, ChunkHandle chunk) {
    return of(id).lost.lastOrdinal(chunk) >= 0;
  }

  /** How many faults have hit the server's disk. */
  long faults(ServerId id) {
    return of(id).faults;
  }

  private Server of(ServerId id) {
    return servers.computeIfAbsent(id, _ -> new Server());
  }
}
