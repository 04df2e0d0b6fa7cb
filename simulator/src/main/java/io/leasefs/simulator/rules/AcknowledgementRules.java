package io.leasefs.simulator.rules;

import io.leasefs.chunkserver.ChunkServer;
import io.leasefs.common.api.Acknowledgement;
import io.leasefs.common.api.ChunkApi.NamedAnswer;
import io.leasefs.common.api.Frame;
import io.leasefs.common.api.FrameAnswer;
import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.api.MutationKind;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.simulator.rules.ClusterView.Version;
import io.leasefs.simulator.rules.RefusalRules.FrameId;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.Exemption;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** Checks every acknowledgement against the state of the replicas that must hold the mutation. */
public final class AcknowledgementRules {
  private final EventLoop loop;
  private final ClusterView cluster;
  private final DiskDamage damage;
  private final ReadRules reads;
  private final RefusalRules refusals;
  private final int minReplicas;

  private record PermitRequest(ServerId server, Version version, long session) {}

  /** The replica's last serial at each request that it made before promising a higher version. */
  private final Map<PermitRequest, Long> permitRequests = new HashMap<>();

  /** Every frame that has reached a chunkserver, with the number of bytes that it writes. */
  private final Map<FrameId, Integer> arrived = new HashMap<>();

  /** Frames that first arrived after their chunk was purged. */
  private final Set<FrameId> late = new HashSet<>();

  /** The first "applied" answer sent for each frame. */
  private final Map<FrameId, FrameAnswer.Applied> firstAnswers = new HashMap<>();

  /** The highest serial acknowledged to a client while each replica was a member. */
  private final Map<ReplicaName, Long> acknowledged = new HashMap<>();

  /** Deleted replicas that had acknowledged data. */
  private final Set<ReplicaName> deleted = new HashSet<>();

  private final Map<Version, ServerId> primaries = new LinkedHashMap<>();

  AcknowledgementRules(
      EventLoop loop,
      ClusterView cluster,
      DiskDamage damage,
      ReadRules reads,
      RefusalRules refusals,
      int minReplicas) {
    this.loop = loop;
    this.cluster = cluster;
    this.damage = damage;
    this.reads = reads;
    this.refusals = refusals;
    this.minReplicas = minReplicas;
  }

  /** Allows the server to have lost the data that it has acknowledged so far. */
  public void forgets(ServerId id) {
    forgets(id, Optional.empty());
  }

  /** All servers have lost power. What must have survived that is the subject of I33. */
  public void allForget() {
    firstAnswers.clear();
    reads.forgetAcknowledged();
  }

  /** Allows a server to have lost the data of one chunk, or else of all. */
  void forgets(ServerId id, Optional<ChunkHandle> chunk) {
    damage.lostData(id, chunk);
    if (acknowledged
        .keySet()
        .removeIf(
            name -> name.server().equals(id) && chunk.map(name.chunk()::equals).orElse(true))) {
      loop.exempted(Exemption.I6_FORGOTTEN);
    }
  }

  /** A deletion is not synced, so a power cut may bring back any part of a deleted replica. */
  void sent(Heartbeat.Request request) {
    if (request.replicasGone().isEmpty()) {
      return;
    }
    for (ReplicaName name : List.copyOf(acknowledged.keySet())) {
      if (name.server().equals(request.server())
          && request.replicasGone().contains(name.chunk())
          && cluster.released.contains(name)) {
        acknowledged.remove(name);
        deleted.add(name);
      }
    }
  }

  /** A restored master may have a deleted replica created again, empty and uncertain. */
  void logReplaced() {
    acknowledged.keySet().removeAll(cluster.released);
  }

  /** Returns the highest serial acknowledged while the replica was a member, or 0 if none. */
  long acknowledged(ReplicaName name) {
    if (deleted.contains(name)) {
      loop.exempted(Exemption.I6_DELETED);
    }
    return acknowledged.getOrDefault(name, 0L);
  }

  /**
   * Records a frame's arrival. A chunk is sealed before it is purged (protocol section 8), so a
   * frame that arrived before the purge may be acknowledged after it: the seal includes it.
   */
  void arrives(Frame frame) {
    refusals.arrives(frame);
    FrameId asked = new FrameId(frame.chunk(), frame.session().value(), frame.sequence());
    boolean writes = frame.kind() == MutationKind.WRITE || frame.kind() == MutationKind.APPEND;
    int bytes = writes ? frame.payload().remaining() : 0;
    if (arrived.putIfAbsent(asked, bytes) == null && cluster.isPurged(frame.chunk())) {
      late.add(asked);
    }
    if (frame.kind() == MutationKind.TRUNCATE) {
      reads.cut(frame.chunk(), frame.offset());
    }
  }

  /** Called when a chunkserver has decided on a success, and asks whether it may send it. */
  public void asksForPermit(ServerId server, Acknowledgement acknowledgement) {
    if (acknowledgement.writer().isEmpty()) {
      return;
    }
    Heartbeat.ReplicaReport report = cluster.reportOf(server, acknowledgement.chunk());
    if (report != null && report.promised() <= report.accepted()) {
      Version version = new Version(acknowledgement.chunk(), report.accepted());
      long session = acknowledgement.writer().get().session().value();
      permitRequests.put(new PermitRequest(server, version, session), report.lastSerial());
    }
  }

  /** Called when a chunkserver answers a frame. */
  public void acknowledges(ServerId server, NamedAnswer answer) {
    if (!(answer.answer() instanceof FrameAnswer.Applied applied)) {
      refusals.leaves(cluster.core(server, answer.chunk()), answer);
      return;
    }
    FrameId frame = new FrameId(answer.chunk(), answer.session(), answer.sequence());
    FrameAnswer.Applied before = firstAnswers.putIfAbsent(frame, applied);
    if (before != null
        && (before.offset() != applied.offset()
            || before.version() != applied.version()
            || before.serial() != applied.serial())) {
      loop.violated(
          "I9", server + " answers " + applied + " to what was answered " + before + ": " + answer);
    }
    if (late.contains(frame)) {
      loop.violated(
          "I6", server + " acknowledges " + answer + ", which came when its chunk was dropped");
    }
    // A mutation recovered into a later version is acknowledged by that version's members.
    Heartbeat.ReplicaReport responder = cluster.reportOf(server, answer.chunk());
    long at = responder == null ? 0 : responder.accepted();
    if (responder != null) {
      int bytes = arrived.getOrDefault(frame, 0);
      reads.acknowledged(
          answer.chunk(),
          at,
          responder.state() == Heartbeat.ReplicaState.SEALED,
          bytes == 0 ? 0 : applied.offset() + bytes,
          applied.version());
    }
    Version version = new Version(answer.chunk(), at);
    List<Member> chain = cluster.chains.get(version);
    if (chain == null) {
      return;
    }
    List<Heartbeat.ReplicaReport> own =
        chain.stream()
            .filter(member -> member.server().equals(server))
            .flatMap(member -> Stream.ofNullable(cluster.report(member, answer.chunk())))
            .toList();
    // A replica that holds a version's start may acknowledge committed mutations that it recovered
    // into it, even if the version continued without it. A replica created after the seal joins
    // without a new version (section 4), and a removed member that has not learned of its removal
    // still has all sealed data.
    if (loop.evaluates("I11", applied.version() == at)
        && own.isEmpty()
        && !loop.exempts(Exemption.I11_SEALED, holdsWhatIsSealed(server, answer.chunk()))) {
      loop.violated(
          "I11",
          server + " acknowledges " + applied + " in " + version + ", which it is no member of");
    }
    long promised = own.stream().mapToLong(Heartbeat.ReplicaReport::promised).max().orElse(0);
    // Mutations from earlier versions stay committed once this version's start commits. An answer
    // may also be decided before the promise and sent after it: one thread sends all of a stream's
    // answers, for all chunks, and may pause. Every member then had the mutation before its own
    // promise, so the next version has it too. To the client this looks like network delay.
    boolean decidedEarlier = loop.hasBeenStopped();
    // Under a site lease, a decided answer can also wait for the master's permit.
    boolean awaitedPermit =
        applied.serial()
            <= permitRequests.getOrDefault(
                new PermitRequest(server, version, answer.session()), 0L);
    // A sealed replica may answer late requests (I7 exempts sealed bytes): the seal and everything
    // before it are committed, so every later version has them.
    boolean sealed =
        own.stream().anyMatch(report -> report.state() == Heartbeat.ReplicaState.SEALED);
    if (loop.evaluates("I7", before == null && applied.version() == at)
        && promised > at
        && !loop.exempts(Exemption.I7_SEALED, sealed)
        && !loop.exempts(Exemption.I7_PAUSED, decidedEarlier)
        && !loop.exempts(Exemption.I7_PERMIT, awaitedPermit)) {
      loop.violated(
          "I7",
          server + " acknowledges " + applied + " in " + version + " and has promised " + promised);
    }
    loop.evaluated("I18");
    if (chain.size() < minReplicas) {
      loop.violated("I18", server + " acknowledges " + applied + " with no more than " + chain);
    }
    for (Member member : chain) {
      Heartbeat.ReplicaReport report = cluster.report(member, answer.chunk());
      if (report != null
          && loop.evaluates("I6", report.accepted() == at)
          && report.lastSerial() < applied.serial()
          && !loop.exempts(
              Exemption.I6_LOST_DATA, damage.mayHaveLostData(member.server(), answer.chunk()))
          && !loop.exempts(
              Exemption.I6_DAMAGED, report.state() == Heartbeat.ReplicaState.DAMAGED)) {
        loop.violated(
            "I6",
            server
                + " acknowledges "
                + applied
                + " of chunk "
                + answer.chunk()
                + " in version "
                + at
                + ", and "
                + member
                + " holds no more than "
                + report.lastSerial());
      }
      if (report != null && report.accepted() == at && report.lastSerial() >= applied.serial()) {
        acknowledged.merge(ReplicaName.of(member, answer.chunk()), applied.serial(), Math::max);
      }
    }
    if (primaries.putIfAbsent(version, chain.getFirst().server()) == null) {
      loop.note("FIRST ACKNOWLEDGEMENT chunk " + answer.chunk() + " version " + at);
    }
  }

  private boolean holdsWhatIsSealed(ServerId server, ChunkHandle chunk) {
    ChunkServer holder = cluster.servers.get(server);
    return holder != null
        && cluster
            .logged(chunk)
            .filter(ChunkEntry::isSealed)
            .flatMap(entry -> ReplicaProbe.find(holder, chunk).filter(name -> hasSeal(name, entry)))
            .isPresent();
  }

  private static boolean hasSeal(ChunkServer.Copy name, ChunkEntry entry) {
    Heartbeat.ReplicaReport report = name.core().report();
    return report.state() == Heartbeat.ReplicaState.SEALED && report.seal().equals(entry.seal());
  }

  /**
   * Returns the number of chunk versions with an acknowledgement: per chunk, failovers plus one.
   */
  public long tenures() {
    return primaries.size();
  }
}
