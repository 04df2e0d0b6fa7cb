package io.leasefs.master.lease;

import com.google.common.collect.Multiset;
import com.google.common.collect.Multisets;
import com.google.common.collect.TreeMultiset;
import io.leasefs.common.api.Heartbeat.Certainty;
import io.leasefs.common.api.Heartbeat.MemberFailure;
import io.leasefs.common.api.Heartbeat.SealAnswer;
import io.leasefs.common.api.Heartbeat.VersionStarted;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ReplicaId;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.lease.Reconfiguration.Servers;
import io.leasefs.master.log.Operation.Participant;
import io.leasefs.master.log.Operation.Seed;
import io.leasefs.master.state.chunk.ChunkEntry;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * What the replicas and their peers have told this leader during one version of a reconfiguration.
 */
public final class Replies {
  /** A replica's reply to the seal command, in which it promises to refuse earlier versions. */
  record Promise(SealAnswer answer, long incarnation) {
    /** Whether the replica has a history that the new version can continue or replace. */
    boolean isUsable() {
      return switch (answer.certainty()) {
        case CERTAIN, UNCERTAIN -> true;
        case DAMAGED, UNKNOWN_CHUNK -> false;
      };
    }
  }

  private record Started(VersionStarted start, long incarnation) {}

  private record ReplicaKey(ServerId server, ReplicaId replica) {
    static ReplicaKey of(Member member) {
      return new ReplicaKey(member.server(), member.replica());
    }
  }

  /** Records that this seed's journal does not reach back to a replica's last serial. */
  private record Gap(ServerId seed, long lastSerial) {}

  private final long version;
  private final Map<ServerId, Promise> answers = new TreeMap<>();
  private final Map<ServerId, Started> starts = new TreeMap<>();

  /** Members that were reported as failed. Carried over to the next version. */
  private final Set<ServerId> blamed = new TreeSet<>();

  /** Replicas that cannot catch up from a seed's journal. Carried over to the next version. */
  private final Map<ReplicaKey, Gap> gaps = new LinkedHashMap<>();

  /** Targets that this version's seed has reported as unreachable. */
  private final Set<ServerId> unreachableTargets = new TreeSet<>();

  /** Servers that have reported their replica as corrupt or failed during this version. */
  private final Set<ServerId> damaged = new TreeSet<>();

  /**
   * How often each member, as the seed, has reached no target. Carried over to the next version.
   */
  private final Multiset<ServerId> failedSeeds = TreeMultiset.create();

  Replies(long version, Set<ServerId> blamed) {
    this.version = version;
    this.blamed.addAll(blamed);
  }

  /** Keeps what is known about the members, and forgets their replies. */
  Replies forVersion(long next) {
    Replies replies = new Replies(next, blamed);
    replies.gaps.putAll(gaps);
    replies.failedSeeds.addAll(failedSeeds);
    return replies;
  }

  /** Records a replica's promise. Returns false if it is for another version. */
  public boolean sealed(ServerId server, long incarnation, SealAnswer answer) {
    if (answer.version() != version || answer.promised() > version) {
      return false;
    }
    answers.put(server, new Promise(answer, incarnation));
    ReplicaKey key = new ReplicaKey(server, answer.replica());
    Gap gap = gaps.get(key);
    if (gap != null && answer.lastSerial() > gap.lastSerial()) {
      gaps.remove(key); // it has advanced, so it may be able to catch up now
    }
    return true;
  }

  /**
   * Discards the DAMAGED reply of a replica that has recovered from a full disk, so that it is
   * asked again. Returns false if there was no such reply.
   */
  public boolean repaired(ServerId server, ReplicaId replica) {
    Promise reply = answers.get(server);
    boolean wasDamaged =
        reply != null
            && reply.answer.replica().equals(replica)
            && reply.answer.certainty() == Certainty.DAMAGED;
    if (wasDamaged) {
      answers.remove(server);
    }
    return wasDamaged;
  }

  /** Records that a replica has failed, perhaps after its promise. It is then not merely slow. */
  public void damaged(ServerId server) {
    damaged.add(server);
  }

  /** Records that this version's seed cannot bring the target up to date. */
  public void targetFailed(ServerId seed, Member target, MemberFailure failure) {
    switch (failure) {
      case UNREACHABLE -> unreachableTargets.add(target.server());
      case NEEDS_COPY -> {
        Promise reply = answers.get(target.server());
        long last = reply == null ? -1 : reply.answer.lastSerial();
        gaps.put(ReplicaKey.of(target), new Gap(seed, last));
      }
    }
  }

  /**
   * Records that a replica has made the version start durable. False if it is for another version.
   */
  public boolean started(ServerId server, long incarnation, VersionStarted start) {
    if (start.version() != version) {
      return false;
    }
    starts.put(server, new Started(start, incarnation));
    return true;
  }

  /** Records a report that this member is unreachable. */
  public void blame(ServerId server) {
    blamed.add(server);
  }

  /** The reports against the other members came from a seed that is partitioned from them. */
  void blameOnly(ServerId seed) {
    blamed.clear();
    blamed.add(seed);
  }

  void seedFailed(ServerId seed) {
    failedSeeds.add(seed);
  }

  /** Members that were reported as failed and are waited for only briefly. */
  public Set<ServerId> blamed() {
    return Set.copyOf(blamed);
  }

  Multiset<ServerId> failedSeeds() {
    return Multisets.unmodifiableMultiset(failedSeeds);
  }

  /** The latest promise of each server, whatever its replica and incarnation. */
  Map<ServerId, Promise> promises() {
    return Collections.unmodifiableMap(answers);
  }

  boolean isDamaged(ServerId server) {
    return damaged.contains(server);
  }

  boolean isUnreachableFromSeed(ServerId server) {
    return unreachableTargets.contains(server);
  }

  /** Whether nothing but slowness is known to keep the server from answering. */
  boolean works(ServerId server, Servers servers) {
    return !isDamaged(server)
        && !isUnreachableFromSeed(server)
        && !servers.status(server).isStalled();
  }

  /** Whether one of these servers deserves a long wait. */
  boolean anyIsOnlySlow(List<ServerId> awaited, Servers servers) {
    return awaited.stream().anyMatch(server -> !blamed.contains(server) && works(server, servers));
  }

  /**
   * Whether the replica cannot catch up from this seed's journal, or from some seed's if none is
   * given.
   */
  boolean needsCopy(Member member, Optional<ServerId> seed) {
    Gap gap = gaps.get(ReplicaKey.of(member));
    return gap != null && seed.map(gap.seed()::equals).orElse(true);
  }

  boolean canFollow(Member member, ServerId seed) {
    return !needsCopy(member, Optional.of(seed));
  }

  /** The reply from this exact replica in its server's current incarnation, or null. */
  @Nullable Promise current(Member member, Servers servers) {
    Promise reply = answers.get(member.server());
    return reply != null
            && reply.answer.replica().equals(member.replica())
            && servers.incarnation(member.server()).equals(Optional.of(reply.incarnation))
        ? reply
        : null;
  }

  /** Whether the member's current promise has this certainty. */
  boolean is(Certainty certainty, Member member, Servers servers) {
    Promise promise = current(member, servers);
    return promise != null && promise.answer.certainty() == certainty;
  }

  /** Whether the logged seed has re-registered, is unreachable or has proved unusable. */
  boolean lostSeed(ChunkEntry chunk, Seed seed, Servers servers) {
    if (!servers.incarnation(seed.server()).equals(Optional.of(seed.incarnation()))
        || !servers.status(seed.server()).mayServeAsSource()) {
      return true;
    }
    Promise reply = answers.get(seed.server());
    if (reply == null || reply.incarnation != seed.incarnation()) {
      return false;
    }
    return switch (reply.answer.certainty()) {
      case CERTAIN -> false;
      case UNCERTAIN ->
          chunk.active().members().stream()
              .map(member -> current(member, servers))
              .anyMatch(other -> other != null && SeedChoice.isConclusive(other.answer, chunk));
      case DAMAGED, UNKNOWN_CHUNK -> true;
    };
  }

  boolean hasStarted(Participant participant) {
    Started started = starts.get(participant.member().server());
    return started != null
        && started.incarnation == participant.incarnation()
        && started.start.replica().equals(participant.member().replica());
  }

  VersionStarted startOf(Participant participant) {
    Started started = starts.get(participant.member().server());
    if (started == null) {
      throw new IllegalStateException("has not started: " + participant);
    }
    return started.start;
  }
}
