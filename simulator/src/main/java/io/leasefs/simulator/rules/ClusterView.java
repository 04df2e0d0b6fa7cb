package io.leasefs.simulator.rules;

import static java.util.Objects.requireNonNull;

import io.leasefs.chunkserver.ChunkServer;
import io.leasefs.chunkserver.replica.ReplicaCore;
import io.leasefs.chunkserver.replica.ReplicaImage.Snapshot;
import io.leasefs.chunkserver.volume.VolumeSet;
import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ReplicaId;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.replicated.ReplicatedState;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.simulator.disk.SimulatedDisk;
import io.leasefs.simulator.runtime.Host;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** What the invariant checks observe: running chunkservers, granted chains and the newest log. */
public final class ClusterView {
  record Version(ChunkHandle chunk, long version) {}

  /** A chunk version at one incarnation of a server. */
  record ServerVersion(ServerId server, long incarnation, Heartbeat.LeaseName lease) {}

  final Map<ServerId, ChunkServer> servers = new TreeMap<>();
  final Map<ServerId, Host> hosts = new TreeMap<>();
  final Map<ServerId, SimulatedDisk> disks = new HashMap<>();

  /** The data directories of each running server. */
  final Map<ServerId, VolumeSet> volumes = new HashMap<>();

  final Map<Version, List<Member>> chains = new LinkedHashMap<>();

  /** The replicas that a master has told their server to delete. */
  final Set<ReplicaName> released = new HashSet<>();

  /** The highest version that each replica has reported as promised. */
  final Map<ReplicaName, Long> promises = new HashMap<>();

  /** The replicas that a master has had computed from a stripe, or copied from such a replica. */
  private final Set<ReplicaName> rebuilt = new HashSet<>();

  /** The state of each chunk's replica when it became a member of a stripe. */
  final Map<ChunkHandle, Snapshot> coded = new HashMap<>();

  private @Nullable Supplier<ReplicatedState> log;

  /** The highest ordinal that any master was seen to have applied. */
  private long mostApplied;

  /** The changed replicas in a heartbeat, followed by those in its page of a full report. */
  static List<Heartbeat.ReplicaReport> reportsIn(Heartbeat.Request request) {
    List<Heartbeat.ReplicaReport> reports = new ArrayList<>(request.replicas());
    request.page().ifPresent(page -> reports.addAll(page.replicas()));
    return reports;
  }

  public static List<ChunkEntry> chunksIn(StateView view) {
    return view.chunksAfter(new ChunkHandle(0), Integer.MAX_VALUE);
  }

  /** Sets the source of the newest replicated state. */
  public void newestLogIs(Supplier<ReplicatedState> newest) {
    log = newest;
  }

  /**
   * Whether the replica is in a pack of any disk. The packs of a disk that is out of service are
   * hidden from the server, which reports their chunks as gone, and has them again when it returns.
   */
  boolean keepsInPack(ServerId server, ChunkHandle chunk, ReplicaId replica) {
    return requireNonNull(volumes.get(server)).all().stream()
        .map(volume -> volume.packed(chunk))
        .anyMatch(packed -> packed != null && packed.report().replica().equals(replica));
  }

  /**
   * Returns the chunk's logged entry, or empty if it has none or the newest state is unavailable.
   */
  Optional<ChunkEntry> logged(ChunkHandle chunk) {
    return isNewest() ? read(view -> view.chunk(chunk)) : Optional.empty();
  }

  void heard(ServerId server, Heartbeat.Response response) {
    for (Heartbeat.Command command : response.commands()) {
      if (command instanceof Heartbeat.DeleteCommand delete) {
        released.add(new ReplicaName(server, delete.chunk(), delete.replica()));
      } else if (command instanceof Heartbeat.CopyCommand copy
          && (copy.rebuild().isPresent() || isRebuilt(copy.source(), copy.chunk()))
          && copy.original().isEmpty()) {
        rebuilt.add(new ReplicaName(server, copy.chunk(), copy.learner().replica()));
      }
    }
  }

  boolean isRebuilt(Member member, ChunkHandle chunk) {
    return rebuilt.contains(new ReplicaName(member.server(), chunk, member.replica()));
  }

  /** Reads the newest replicated state. */
  <R> R read(Function<? super StateView, ? extends R> reader) {
    return requireNonNull(log).get().read(reader);
  }

  void inspect(Consumer<StateView> check) {
    var _ =
        read(view -> {
          check.accept(view);
          return true;
        });
  }

  long newestOrdinal() {
    mostApplied = Math.max(mostApplied, read(StateView::lastApplied));
    return mostApplied;
  }

  /** Whether a running server does without one of its disks, whose replicas it may not know. */
  boolean lacksDisk(ServerId server) {
    VolumeSet opened = requireNonNull(volumes.get(server));
    return opened.working().size() < opened.known().paths().size();
  }

  /** Whether a running server has taken this disk out of service. */
  boolean hasFailed(ServerId server, DiskId disk) {
    return requireNonNull(volumes.get(server)).working().stream()
        .noneMatch(store -> store.diskId().equals(disk));
  }

  /** Returns false while a restarted master has not yet replayed everything it had applied. */
  public boolean isNewest() {
    if (log == null) {
      return false;
    }
    long now = read(StateView::lastApplied);
    mostApplied = Math.max(mostApplied, now);
    return now == mostApplied;
  }

  /** Whether the chunk is open in its first version, and no replica of it has been created yet. */
  public boolean isUnwritten(ChunkHandle chunk) {
    return logged(chunk).filter(one -> !one.isSealed() && one.active().version() == 1).isPresent()
        && servers.values().stream().allMatch(server -> server.copy(chunk).isEmpty());
  }

  boolean isPurged(ChunkHandle chunk) {
    return isNewest()
        && chunk.value() <= mostApplied
        && read(view -> view.chunkOrSpare(chunk)).isEmpty();
  }

  /** A corrupt replica serves no requests and does not report whether it was sealed. */
  boolean isDamaged(ServerId server, ChunkHandle chunk) {
    return requireNonNull(servers.get(server))
        .copy(chunk)
        .filter(held -> held.core().report().state() == Heartbeat.ReplicaState.DAMAGED)
        .isPresent();
  }

  /**
   * Returns whether the holder's own replica is sealed in its lease's version or a later one. Such
   * a seal was acknowledged, so it is committed and durable at every member, the holder first. The
   * seal ends the lease, although the holder learns of the log entry later (E3: "seal
   * acknowledgement" shortens a session's claim; protocol section 8: the master logs the length and
   * ends the lease in one entry). {@link ReplicaRules} and the core's own invariant check that the
   * holder no longer acts under the lease. A holder that has not sealed its replica is never
   * exempt: only the lease gate ends its lease.
   */
  boolean hasSealed(ServerId holder, ChunkHandle chunk, long version) {
    return copyAt(holder, chunk)
        .map(held -> held.core().report())
        .filter(report -> report.state() == Heartbeat.ReplicaState.SEALED)
        .filter(report -> report.accepted() >= version)
        .isPresent();
  }

  Heartbeat.@Nullable ReplicaReport reportOf(ServerId id, ChunkHandle chunk) {
    ReplicaCore core = core(id, chunk);
    return core == null ? null : core.report();
  }

  @Nullable ReplicaCore core(ServerId id, ChunkHandle chunk) {
    return copyAt(id, chunk).map(ChunkServer.Copy::core).orElse(null);
  }

  /**
   * Returns a granted version's members, primary first, or an empty list if it was never granted.
   */
  public List<ServerId> membersOf(ChunkHandle chunk, long version) {
    return chains.getOrDefault(new Version(chunk, version), List.of()).stream()
        .map(Member::server)
        .toList();
  }

  Heartbeat.@Nullable ReplicaReport report(Member member, ChunkHandle chunk) {
    ChunkServer.Copy held = copyAt(member.server(), chunk).orElse(null);
    return held != null && held.core().self().isSameReplica(member) ? held.core().report() : null;
  }

  ChunkServer.@Nullable Copy replica(Member member, ChunkHandle chunk) {
    return copyAt(member.server(), chunk)
        .filter(held -> held.core().self().replica().equals(member.replica()))
        .orElse(null);
  }

  /** Empty also if the server is not running. */
  private Optional<ChunkServer.Copy> copyAt(ServerId id, ChunkHandle chunk) {
    ChunkServer server = servers.get(id);
    return server == null ? Optional.empty() : ReplicaProbe.find(server, chunk);
  }
}
