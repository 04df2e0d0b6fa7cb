package io.leasefs.simulator;

import io.leasefs.chunkserver.ChunkServer;
import io.leasefs.common.api.ChunkApi.NamedAnswer;
import io.leasefs.common.api.Frame;
import io.leasefs.common.api.FrameAnswer;
import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.api.MutationKind;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.state.ChunkEntry;
import io.leasefs.simulator.ClusterView.Version;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/** Checks every acknowledgement against the state of the replicas that must hold the mutation. */
final class AcknowledgementRules {
  private final EventLoop loop;
  private final ClusterView cluster;
  private final ReadRules reads;
  private final RefusalRules refusals;
  private final int minReplicas;

  private record Asked(ChunkHandle chunk, long session, long sequence) {}

  /** Servers that may have lost what they acknowledged, as the policy of their files allows. */
  private final Set<ServerId> forgetful = new TreeSet<>();

  /** The frames that ever came to some chunkserver, with the bytes that they bring to the chunk. */
  private final Map<Asked, Integer> arrived = new HashMap<>();

  /** Those of them that came for dropped chunks. */
  private final Set<Asked> late = new HashSet<>();

  /** The definite answers that left a chunkserver. */
  private final Map<Asked, FrameAnswer.Applied> places = new HashMap<>();

  /** The highest serial that was acknowledged to a client with this copy as a member. */
  private final Map<ReplicaName, Long> acknowledged = new HashMap<>();

  private final Map<Version, ServerId> primaries = new LinkedHashMap<>();

  AcknowledgementRules(
      EventLoop loop,
      ClusterView cluster,
      ReadRules reads,
      RefusalRules refusals,
      int minReplicas) {
    this.loop = loop;
    this.cluster = cluster;
    this.reads = reads;
    this.refusals = refusals;
    this.minReplicas = minReplicas;
  }

  /** The server may lack from now on what it has acknowledged. */
  void forgets(ServerId id) {
    forgetful.add(id);
    acknowledged.keySet().removeIf(copy -> copy.server().equals(id));
  }

  /** The highest serial that was acknowledged with this copy as a member; 0: none. */
  long acknowledged(ReplicaName copy) {
    return acknowledged.getOrDefault(copy, 0L);
  }

  /**
   * Section 8: a chunk is sealed before it is dropped. What had come before may be told to be done
   * later, for the seal counts it.
   */
  void arrives(Frame frame) {
    refusals.arrives(frame);
    Asked asked = new Asked(frame.chunk(), frame.session().value(), frame.sequence());
    boolean writes = frame.kind() == MutationKind.WRITE || frame.kind() == MutationKind.APPEND;
    int bytes = writes ? frame.payload().remaining() : 0;
    if (arrived.putIfAbsent(asked, bytes) == null && cluster.isPurged(frame.chunk())) {
      late.add(asked);
    }
    if (frame.kind() == MutationKind.TRUNCATE) {
      reads.cut(frame.chunk());
    }
  }

  void acknowledges(ServerId server, NamedAnswer answer) {
    if (!(answer.answer() instanceof FrameAnswer.Applied applied)) {
      refusals.leaves(cluster.core(server, answer.chunk()), answer);
      return;
    }
    FrameAnswer.Applied before =
        places.putIfAbsent(new Asked(answer.chunk(), answer.session(), answer.sequence()), applied);
    if (before != null
        && (before.offset() != applied.offset()
            || before.version() != applied.version()
            || before.serial() != applied.serial())) {
      loop.violated(
          "I9", server + " answers " + applied + " to what was answered " + before + ": " + answer);
    }
    if (late.contains(new Asked(answer.chunk(), answer.session(), answer.sequence()))) {
      loop.violated(
          "I6", server + " acknowledges " + answer + ", which came when its chunk was dropped");
    }
    // What was recovered into a later version is acknowledged by the members of that.
    Heartbeat.ReplicaReport teller = cluster.reportOf(server, answer.chunk());
    long at = teller == null ? 0 : teller.accepted();
    if (teller != null) {
      int bytes =
          arrived.getOrDefault(new Asked(answer.chunk(), answer.session(), answer.sequence()), 0);
      reads.acknowledged(
          answer.chunk(),
          at,
          teller.state() == Heartbeat.ReplicaState.SEALED,
          bytes == 0 ? 0 : applied.offset() + bytes,
          applied.version());
    }
    Version version = new Version(answer.chunk(), at);
    List<Member> chain = cluster.chains.get(version);
    if (chain == null) {
      return;
    }
    // Who holds a version's start may tell of what it has recovered into it and knows to be
    // committed, even where the version went on without it. A copy of a sealed chunk that was made
    // later becomes a member without a new version (section 4); and one that is a member no more,
    // and has not been told, has all that was sealed.
    if (applied.version() == at
        && !holdsWhatIsSealed(server, answer.chunk())
        && chain.stream()
            .noneMatch(
                member ->
                    cluster.report(member, answer.chunk()) != null
                        && member.server().equals(server))) {
      loop.violated(
          "I11",
          server + " acknowledges " + applied + " in " + version + ", which it is no member of");
    }
    long promised =
        chain.stream()
            .filter(member -> member.server().equals(server))
            .map(member -> cluster.report(member, answer.chunk()))
            .mapToLong(own -> own == null ? 0 : own.promised())
            .max()
            .orElse(0);
    // What an earlier version has ordered is committed with the start of this one, and stays so.
    // Nor is anything wrong with an answer that was decided before the promise and leaves after it:
    // one thread sends a stream's answers, also those of other chunks, and may be stopped
    // meanwhile.
    // All members had the mutation when it was decided, each before its own promise, so the next
    // version has it; to the client it is as if the answer had been long on its way.
    boolean decidedEarlier = loop.hasBeenStopped();
    // A copy that has sealed tells what it knows to whoever asks late (I7: sealed bytes apart): the
    // seal is committed and all before it, so every later version has it.
    boolean sealed =
        chain.stream()
            .filter(member -> member.server().equals(server))
            .map(member -> cluster.report(member, answer.chunk()))
            .anyMatch(own -> own != null && own.state() == Heartbeat.ReplicaState.SEALED);
    if (before == null && applied.version() == at && promised > at && !decidedEarlier && !sealed) {
      loop.violated(
          "I7",
          server + " acknowledges " + applied + " in " + version + " and has promised " + promised);
    }
    if (chain.size() < minReplicas) {
      loop.violated("I18", server + " acknowledges " + applied + " with no more than " + chain);
    }
    for (Member member : chain) {
      Heartbeat.ReplicaReport report = cluster.report(member, answer.chunk());
      if (report != null
          && !forgetful.contains(member.server())
          && report.state() != Heartbeat.ReplicaState.DAMAGED
          && report.accepted() == at
          && report.lastSerial() < applied.serial()) {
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
        acknowledged.merge(
            new ReplicaName(member.server(), answer.chunk(), member.replica()),
            applied.serial(),
            Math::max);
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
            .flatMap(entry -> ReplicaProbe.find(holder, chunk).filter(copy -> hasSeal(copy, entry)))
            .isPresent();
  }

  private static boolean hasSeal(ChunkServer.Copy copy, ChunkEntry entry) {
    Heartbeat.ReplicaReport report = copy.core().report();
    return report.state() == Heartbeat.ReplicaState.SEALED && report.seal().equals(entry.seal());
  }

  /** How many versions have acknowledged something: one more than the failovers, per chunk. */
  long tenures() {
    return primaries.size();
  }
}
