package io.leasefs.simulator.rules;

import static java.util.Objects.requireNonNull;

import io.leasefs.chunkserver.ChunkServer;
import io.leasefs.chunkserver.replica.ReplicaCore;
import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.api.VersionStart;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ReplicaId;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.log.Operation;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.session.ServerEntry;
import io.leasefs.simulator.rules.ClusterView.ServerVersion;
import io.leasefs.simulator.rules.ClusterView.Version;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.Exemption;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Checks that each replica keeps its promises and is created and deleted only when allowed. */
public final class ReplicaRules {
  private final EventLoop loop;
  private final ClusterView cluster;
  private final SealRules seals;
  private final SeedRules seeds;
  private final ForceRules forces;
  private final CreationRules creations;

  private record Seen(long steps, Heartbeat.ReplicaReport report) {
    boolean turnedTo(Seen now) {
      return now.report.promised() > report.promised()
          || now.report.accepted() > report.accepted()
          || now.report.lastSerial() < report.lastSerial()
          || now.report.state() != report.state();
    }
  }

  /** Reported version starts, by server. */
  private final Set<ServerVersion> started = new HashSet<>();

  /** The last observed state of each core, with its step count. */
  private final IdentityHashMap<ReplicaCore, Seen> seen = new IdentityHashMap<>();

  /**
   * The last server on which a replica promised, started a version, lost serials or changed state.
   */
  private @Nullable ServerId turned;

  private record LoggedSeal(ChunkHandle chunk, long version, ChunkSeal seal) {}

  private final Set<LoggedSeal> loggedSeals = new HashSet<>();

  /** The chunks that each process has reported as deleted, and must not create again. */
  private final Map<ServerId, Set<ChunkHandle>> gone = new TreeMap<>();

  /** Each process's latest replica of each chunk. An old disk image may hold an earlier one. */
  private final Map<ServerId, Map<ChunkHandle, ReplicaCore>> lastReplicas = new TreeMap<>();

  ReplicaRules(
      EventLoop loop,
      ClusterView cluster,
      SealRules seals,
      SeedRules seeds,
      ForceRules forces,
      CreationRules creations) {
    this.loop = loop;
    this.cluster = cluster;
    this.seals = seals;
    this.seeds = seeds;
    this.forces = forces;
    this.creations = creations;
  }

  /** Returns the highest version that the replica has reported as promised, or 0 if none. */
  long promised(ReplicaName copy) {
    return cluster.promises.getOrDefault(copy, 0L);
  }

  /** The server may have lost what its replicas promised. */
  public void forgetsPromises(ServerId id) {
    if (cluster.promises.keySet().removeIf(copy -> copy.server().equals(id))) {
      loop.exempted(Exemption.I3_LOST_DISK);
    }
  }

  void started(ServerId id) {
    gone.remove(id);
    lastReplicas.remove(id);
  }

  /** Section 4: a member has started the version in the incarnation that is registered. */
  void haveStarted(
      ChunkHandle chunk, long version, List<Operation.Participant> members, StateView view) {
    for (Operation.Participant participant : members) {
      ServerId server = participant.member().server();
      long incarnation = view.server(server).map(ServerEntry::incarnation).orElse(0L);
      Heartbeat.LeaseName name = new Heartbeat.LeaseName(chunk, version);
      if (!started.contains(new ServerVersion(server, incarnation, name))) {
        loop.violated(
            "I13",
            name + " becomes active, and " + server + " has not started it as " + incarnation);
      }
    }
  }

  void logReplaced() {
    loggedSeals.clear();
    // A restore can make a correctly deleted replica a member again.
    lastReplicas.values().forEach(replicas -> replicas.values().removeIf(core -> !isKept(core)));
  }

  private boolean isKept(ReplicaCore core) {
    Member self = core.self();
    ChunkHandle chunk = core.report().spec().handle();
    ChunkServer running = cluster.servers.get(self.server());
    return running != null
        && running.copy(chunk).filter(copy -> copy.core().self().isSameReplica(self)).isPresent()
        && !cluster.released.contains(new ReplicaName(self.server(), chunk, self.replica()));
  }

  /** An entry that repeats the logged seal of a version changes nothing, and starts no version. */
  void sealed(Operation.SealChunk seal, StateView view) {
    if (loggedSeals.add(new LoggedSeal(seal.chunk(), seal.version(), seal.seal()))) {
      haveStarted(seal.chunk(), seal.version(), seal.members(), view);
    }
  }

  void sent(Heartbeat.Request request) {
    for (Heartbeat.SealAnswer answer : request.sealAnswers()) {
      loop.mix(answer.lastSerial());
      seals.answers(request.server(), answer);
      seeds.answers(request.server(), answer);
      loop.remember(() ->
          request.server()
              + " answers the seal of chunk "
              + answer.chunk()
              + " version "
              + answer.version()
              + ": promised "
              + answer.promised()
              + " serial "
              + answer.lastSerial()
              + " "
              + answer.certainty());
      if (answer.certainty() == Heartbeat.Certainty.DAMAGED) {
        continue; // no decision relies on a corrupt replica's promise
      }
      cluster.promises.merge(
          new ReplicaName(request.server(), answer.chunk(), answer.replica()),
          answer.promised(),
          Math::max);
    }
    request.replicasGone().forEach(chunk -> isGone(request.server(), chunk));
    ClusterView.reportsIn(request).forEach(report -> reported(request.server(), report));
    for (Heartbeat.VersionStarted start : request.versionStarts()) {
      forces.tells(request.server(), start, cluster.core(request.server(), start.chunk()));
      Heartbeat.LeaseName version = new Heartbeat.LeaseName(start.chunk(), start.version());
      started.add(new ServerVersion(request.server(), request.incarnation(), version));
      cluster.promises.merge(
          new ReplicaName(request.server(), start.chunk(), start.replica()),
          start.version(),
          Math::max);
    }
  }

  /**
   * A better duplicate from a returning disk may take a member's place without being loaded. A
   * later deletion then concerns that duplicate. {@link LocalDeletionRules} judges the exchange.
   */
  private void reported(ServerId server, Heartbeat.ReplicaReport report) {
    Map<ChunkHandle, ReplicaCore> last = lastReplicas.get(server);
    ChunkHandle chunk = report.spec().handle();
    ReplicaCore core = last == null ? null : last.get(chunk);
    if (last != null
        && core != null
        && !core.self().replica().equals(report.replica())
        && cluster.keepsInPack(server, chunk, report.replica())
        && !cluster.keepsInPack(server, chunk, core.self().replica())
        && !isKept(core)) {
      last.remove(chunk);
    }
  }

  /** Section 4: a replica that its chunk relies on is never deleted. */
  private void isGone(ServerId server, ChunkHandle chunk) {
    ChunkServer running = cluster.servers.get(server);
    if (running == null || running.copy(chunk).isPresent()) {
      return; // the server has received a new replica since
    }
    if (!cluster.keepsInPack(server, chunk, new ReplicaId(chunk.value()))
        && !cluster.lacksDisk(server)) {
      gone.computeIfAbsent(server, s -> new HashSet<>()).add(chunk);
    }
    ReplicaCore deleted = lastReplicas.getOrDefault(server, Map.of()).get(chunk);
    if (deleted == null || cluster.keepsInPack(server, chunk, deleted.self().replica())) {
      return;
    }
    // A member that is being replaced on its own server is no longer needed.
    cluster
        .logged(chunk)
        .flatMap(entry -> entry.active().memberAt(server).filter(m -> !entry.isReplaced(m)))
        .filter(deleted.self()::isSameReplica)
        // A command to free space may arrive after its learner was abandoned.
        .filter(_ -> !loop.exempts(Exemption.I19_CONDEMNED, deleted.report().condemned()))
        .ifPresent(member ->
            loop.violated("I19", member + " is a member of " + chunk + " and is deleted"));
  }

  /** Called after a replica task. Checks the server's replicas that have taken a step. */
  public void coresStepped(ServerId id) {
    ChunkServer server = cluster.servers.get(id);
    if (server != null) {
      server.eachCore(core -> {
        Seen before = seen.get(core);
        if (before == null || before.steps() != core.steps()) {
          if (before == null) {
            isNew(id, core);
            creations.appears(id, core);
          }
          Seen now = new Seen(core.steps(), check(id, core));
          if (before != null && before.turnedTo(now)) {
            turned = id;
          }
          seen.put(core, now);
        }
      });
    }
  }

  /** Returns and clears the server on which a replica last made a transition. */
  public Optional<ServerId> turned() {
    Optional<ServerId> last = Optional.ofNullable(turned);
    turned = null;
    return last;
  }

  /** Section 8: an incarnation never recreates a handle that it has deleted. */
  private void isNew(ServerId id, ReplicaCore core) {
    ChunkHandle chunk = core.report().spec().handle();
    lastReplicas.computeIfAbsent(id, s -> new HashMap<>()).put(chunk, core);
    boolean original = core.self().replica().value() == chunk.value();
    if (original && gone.getOrDefault(id, Set.of()).contains(chunk)) {
      loop.violated("I3", id + " creates chunk " + chunk + " again, which it has deleted");
    }
  }

  void checkAll() {
    cluster.servers.forEach((id, server) -> server.eachCore(core -> check(id, core)));
  }

  /**
   * Checks the core's own invariant, and that it retracts no reported promise (I3, I7). I2: a
   * sealed replica does not act as primary, because the seal may have ended its lease.
   */
  private Heartbeat.ReplicaReport check(ServerId id, ReplicaCore core) {
    Heartbeat.ReplicaReport report = core.report();
    if (loop.exempts(Exemption.I3_DAMAGED, report.state() == Heartbeat.ReplicaState.DAMAGED)) {
      return report;
    }
    ReplicaName name = new ReplicaName(id, report.spec().handle(), report.replica());
    long promised = promised(name);
    if (loop.evaluates("I3", promised > 0) && report.promised() < promised) {
      loop.violated("I3", name + " promised " + promised + " and has now " + report.promised());
    }
    if (report.state() == Heartbeat.ReplicaState.SEALED
        && core.leads(requireNonNull(cluster.hosts.get(id)).nanos())) {
      loop.violated("I2", name + " has sealed and leads all the same");
    }
    if (report.seal().isPresent()
        && !core.holdsAcknowledged(report.accepted(), report.seal())
        && cluster.logged(report.spec().handle()).flatMap(ChunkEntry::seal).equals(report.seal())) {
      loop.violated("I19", name + " reports the logged seal but would not serve it");
    }
    try {
      core.invariant();
    } catch (IllegalStateException e) {
      loop.violated("CORE", id + ": " + e.getMessage());
    }
    return report;
  }

  /**
   * Whether the replica's pack record was unreadable when it was loaded. Its history is then a
   * placeholder, which is never used: a corrupt replica takes no part in recovery. It keeps that
   * history even if a promise has since moved it out of the pack.
   */
  private static boolean hasLostHistory(ChunkServer.Copy copy) {
    ReplicaCore core = copy.core();
    if (core.certainty() != Heartbeat.Certainty.DAMAGED || core.isRepairable()) {
      return false;
    }
    List<VersionStart> history = core.snapshot().history();
    return history.size() == 1
        && history.getFirst().version() > 1
        && history.getFirst().firstSerial() == 0;
  }

  /** I4: versions start at the same serial in every history. */
  void histories() {
    Map<Version, Long> starts = new LinkedHashMap<>();
    for (Map.Entry<ServerId, ChunkServer> each : cluster.servers.entrySet()) {
      for (ChunkServer.Copy copy : ReplicaProbe.all(each.getValue())) {
        if (loop.exempts(Exemption.I4_LOST_HISTORY, hasLostHistory(copy))) {
          continue;
        }
        for (VersionStart start : copy.core().snapshot().history()) {
          Version version = new Version(copy.stored().handle(), start.version());
          Long other = starts.putIfAbsent(version, start.firstSerial());
          if (other == null) {
            continue;
          }
          loop.evaluated("I4");
          if (other != start.firstSerial()) {
            loop.violated(
                "I4",
                version
                    + " starts at "
                    + other
                    + " and, at "
                    + each.getKey()
                    + ", at "
                    + start.firstSerial());
          }
        }
      }
    }
  }
}
