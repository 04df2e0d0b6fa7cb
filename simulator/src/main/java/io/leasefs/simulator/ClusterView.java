package io.leasefs.simulator;

import static java.util.Objects.requireNonNull;

import io.leasefs.chunkserver.ChunkServer;
import io.leasefs.chunkserver.replica.ReplicaCore;
import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.replicated.ReplicatedState;
import io.leasefs.master.state.ChunkEntry;
import io.leasefs.master.state.StateView;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** What the invariant checks observe: running chunkservers, granted chains and the newest log. */
final class ClusterView {
  record Version(ChunkHandle chunk, long version) {}

  /** A chunk version at one incarnation of a server. */
  record ServerVersion(ServerId server, long incarnation, Heartbeat.LeaseName lease) {}

  final Map<ServerId, ChunkServer> servers = new TreeMap<>();
  final Map<ServerId, Host> hosts = new TreeMap<>();
  final Map<Version, List<Member>> chains = new LinkedHashMap<>();

  private @Nullable Supplier<ReplicatedState> log;

  /** The most that any master was seen to have applied. */
  private long mostApplied;

  /** What the masters' log says by now. */
  void newestLogIs(Supplier<ReplicatedState> newest) {
    log = newest;
  }

  /** What is logged of a chunk; empty also where the newest log is not at hand. */
  Optional<ChunkEntry> logged(ChunkHandle chunk) {
    return isNewest() ? newestLog().read(view -> view.chunk(chunk)) : Optional.empty();
  }

  ReplicatedState newestLog() {
    return requireNonNull(log).get();
  }

  /** A master that starts again has for a moment applied less than it once had. */
  boolean isNewest() {
    if (log == null) {
      return false;
    }
    long now = newestLog().read(StateView::lastApplied);
    mostApplied = Math.max(mostApplied, now);
    return now == mostApplied;
  }

  boolean isPurged(ChunkHandle chunk) {
    return isNewest()
        && chunk.value() <= mostApplied
        && newestLog().read(view -> view.chunk(chunk)).isEmpty();
  }

  /** It does nothing any more, and does not say whether it was sealed before. */
  boolean isDamaged(ServerId server, ChunkHandle chunk) {
    return requireNonNull(servers.get(server))
        .copy(chunk)
        .filter(copy -> copy.core().report().state() == Heartbeat.ReplicaState.DAMAGED)
        .isPresent();
  }

  /**
   * True where this holder's own copy is sealed in the version of its lease, or a later one. That
   * seal was acknowledged: it is committed, so it is durable at every member, the holder first. By
   * the protocol (E3: a session's claim is shortened by "seal acknowledgement"; section 8: the
   * master logs the length and ends the lease in one entry) the lease is given up with it, though
   * the holder hears of that entry later. It does nothing under that lease any more, which {@link
   * ReplicaRules} and the core's own invariant watch. A holder that has not sealed itself is never
   * left out: its lease ends by the gate alone.
   */
  boolean hasSealed(ServerId holder, ChunkHandle chunk, long version) {
    ChunkServer server = servers.get(holder);
    return server != null
        && ReplicaProbe.find(server, chunk)
            .map(copy -> copy.core().report())
            .filter(report -> report.state() == Heartbeat.ReplicaState.SEALED)
            .filter(report -> report.accepted() >= version)
            .isPresent();
  }

  Heartbeat.@Nullable ReplicaReport reportOf(ServerId id, ChunkHandle chunk) {
    ReplicaCore core = core(id, chunk);
    return core == null ? null : core.report();
  }

  @Nullable ReplicaCore core(ServerId id, ChunkHandle chunk) {
    ChunkServer server = servers.get(id);
    return server == null
        ? null
        : ReplicaProbe.find(server, chunk).map(ChunkServer.Copy::core).orElse(null);
  }

  /** The members of a version that some master has granted, the primary first; empty: none has. */
  List<ServerId> membersOf(ChunkHandle chunk, long version) {
    return chains.getOrDefault(new Version(chunk, version), List.of()).stream()
        .map(Member::server)
        .toList();
  }

  Heartbeat.@Nullable ReplicaReport report(Member member, ChunkHandle chunk) {
    ChunkServer server = servers.get(member.server());
    if (server == null) {
      return null;
    }
    ChunkServer.Copy copy = ReplicaProbe.find(server, chunk).orElse(null);
    return copy != null && copy.core().self().equals(member) ? copy.core().report() : null;
  }

  ChunkServer.@Nullable Copy replica(Member member, ChunkHandle chunk) {
    ChunkServer server = servers.get(member.server());
    if (server == null) {
      return null;
    }
    return ReplicaProbe.find(server, chunk)
        .filter(copy -> copy.core().self().replica().equals(member.replica()))
        .orElse(null);
  }
}
