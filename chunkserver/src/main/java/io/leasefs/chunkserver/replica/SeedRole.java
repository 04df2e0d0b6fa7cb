package io.leasefs.chunkserver.replica;

import static com.google.common.base.Preconditions.checkState;

import io.leasefs.chunkserver.replica.ReplicaImage.SealPoint;
import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.api.Heartbeat.MemberFailure;
import io.leasefs.common.api.Heartbeat.RecoverCommand;
import io.leasefs.common.api.Mutation;
import io.leasefs.common.api.MutationKind;
import io.leasefs.common.api.PeerMessage;
import io.leasefs.common.api.VersionStart;
import io.leasefs.common.checksum.Checksums;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The recovery source (seed) of one version: the replica whose log the others adopt. Appends the
 * record that starts the version to its own log, and sends the other replicas (the targets) the
 * records they lack, in a bounded window (protocol, section 4, step 4).
 */
final class SeedRole {
  /** The interval between requests to a target that has not answered. They carry no data. */
  private static final long POLL_NANOS = 300_000_000;

  /** Maximum number of bytes read from the journal at once for one target. */
  private static final long WINDOW_BYTES = 4L << 20;

  private final Replica replica;
  private final long version;

  /** The serial of the record that starts the version, which is the last one to send. */
  private final long end;

  private final TreeMap<ServerId, Target> targets = new TreeMap<>();

  /** Targets with an outstanding journal read, by the id of that read. */
  private final TreeMap<Long, Target> reading = new TreeMap<>();

  private static final class Target {
    final Member member;
    boolean reconciled;
    boolean readingBack;
    long acknowledged;
    long sent;
    long askedAt;
    boolean reported;

    Target(Member member) {
      this.member = member;
    }
  }

  private SeedRole(Replica replica, long version, long end) {
    this.replica = replica;
    this.version = version;
    this.end = end;
  }

  /**
   * Creates the role, and appends the record that starts the version unless the log already has it.
   */
  static SeedRole begin(Replica replica, RecoverCommand command, Runnable whenStarted) {
    replica.checkPromised(command.version());
    checkState(replica.healthy(), "a damaged replica became the seed: %s", replica);
    ChunkLog log = replica.log;
    if (log.version() < command.version()) {
      replica.join(command.version());
      replica.append(
          versionStart(replica, command), /* force= */ true, /* keepPayload= */ false, whenStarted);
    } else {
      replica.join(command.version());
    }
    return new SeedRole(replica, command.version(), startSerial(log));
  }

  private static long startSerial(ChunkLog log) {
    return log.history().get(log.history().size() - 1).firstSerial();
  }

  private static Mutation versionStart(Replica replica, RecoverCommand command) {
    ChunkLog log = replica.log;
    boolean sealed = log.seal() != null;
    long flags = 0;
    if (command.reopen() && sealed) {
      flags = Mutation.REOPENS;
    } else if (command.seal() && !sealed) {
      flags = Mutation.SEALS;
    }
    return new Mutation(
        command.version(),
        log.lastSerial() + 1,
        MutationKind.VERSION_START,
        flags,
        replica.spec.file(),
        new SessionId(0),
        0,
        0,
        log.lastLength(),
        Math.max(command.fenceFloor(), log.fence()),
        Checksums.NONE,
        ByteBuffer.allocate(0));
  }

  /** Starts the recovery of each listed target that is not being recovered yet. */
  void targets(List<Heartbeat.Target> wanted) {
    replica.checkPromised(version);
    for (Heartbeat.Target each : wanted) {
      Member member = each.member();
      Target known = targets.get(member.server());
      if (member.isSameReplica(replica.self) || (known != null && known.member.equals(member))) {
        continue;
      }
      Target target = new Target(member);
      targets.put(member.server(), target);
      reconcile(target);
    }
  }

  private void reconcile(Target target) {
    target.reconciled = false;
    target.askedAt = replica.now();
    ChunkLog log = replica.log;
    List<VersionStart> history = List.copyOf(log.history());
    replica.send(
        target.member.server(),
        new PeerMessage.Reconcile(
            replica.spec,
            target.member,
            version,
            replica.self.server(),
            history,
            end,
            Math.min(log.committedSerial(), end)));
  }

  /** A target drops records while it compares the logs, so a repeated answer reports a gap. */
  void reconciled(PeerMessage.Reconciled message) {
    replica.checkPromised(version);
    Target target = targets.get(message.target());
    if (target != null && message.version() == version) {
      target.acknowledged =
          target.reconciled
              ? Math.max(target.acknowledged, message.commonSerial())
              : message.commonSerial();
      target.sent = target.acknowledged;
      target.reconciled = true;
      target.reported = false;
      target.askedAt = replica.now();
      pump(target);
    }
  }

  /**
   * The stream to a peer broke. If it is a target, it is reported, and its recovery starts again.
   */
  void broken(ServerId peer) {
    Target target = targets.get(peer);
    if (target != null) {
      target.reconciled = false;
      if (!target.reported) {
        target.reported = true;
        report(target, MemberFailure.UNREACHABLE, "does not answer");
      }
    }
  }

  void refused(PeerMessage.ReconcileRefused message) {
    Target target = targets.get(message.target());
    if (target != null && message.version() == version) {
      fail(
          target,
          MemberFailure.UNREACHABLE,
          message.damaged()
              ? "is damaged or has committed what the seed lacks"
              : "has promised higher");
    }
  }

  void progress(PeerMessage.RecoveryProgress message) {
    replica.checkPromised(version);
    Target target = targets.get(message.target());
    if (target == null || message.version() != version) {
      return;
    }
    if (message.lastSerial() >= end) {
      targets.remove(message.target());
    } else if (target.reconciled && message.lastSerial() > target.acknowledged) {
      target.acknowledged = message.lastSerial();
      if (target.acknowledged == end - 1) {
        // The version start is a control message, so it may have overtaken the other records.
        target.sent = target.acknowledged;
      }
      target.askedAt = replica.now();
      pump(target);
    }
  }

  /** Reads the next records from the journal once the target has acknowledged the previous ones. */
  private void pump(Target target) {
    target.sent = Math.max(target.sent, target.acknowledged);
    if (target.reconciled
        && !target.readingBack
        && target.sent < end
        && target.acknowledged == target.sent) {
      target.readingBack = true;
      reading.put(replica.disk.readBack(target.sent + 1, WINDOW_BYTES), target);
    }
  }

  /** Sends the records of a completed journal read to their target. */
  void read(long id, List<Mutation> records) {
    replica.checkPromised(version);
    Target target = reading.remove(id);
    if (target == null || targets.get(target.member.server()) != target) {
      return;
    }
    target.readingBack = false;
    if (!target.reconciled) {
      return; // The comparison of the logs has restarted, so these records may not be the ones
      // needed.
    }
    if (records.isEmpty() || records.get(0).serial() > target.sent + 1) {
      fail(
          target,
          MemberFailure.NEEDS_COPY,
          "the seed's journal does not reach back to serial " + (target.sent + 1));
      return;
    }
    for (Mutation mutation : records) {
      if (mutation.serial() == target.sent + 1 && mutation.serial() <= end) {
        target.sent++;
        send(target, mutation);
      }
    }
    target.askedAt = replica.now();
    pump(target);
  }

  private void fail(Target target, MemberFailure failure, String reason) {
    targets.remove(target.member.server());
    report(target, failure, reason);
  }

  private void report(Target target, MemberFailure failure, String reason) {
    replica.emit(
        new ReplicaAction.ReportFailedMember(
            new Heartbeat.FailedMember(
                replica.handle(), version, target.member.server(), failure, reason)));
  }

  boolean busy() {
    return !targets.isEmpty();
  }

  /**
   * Asks the targets that have not answered again, which also keeps the failure detector watching
   * them.
   */
  void tick() {
    for (Target target : targets.values()) {
      if (replica.now() - target.askedAt < POLL_NANOS || target.readingBack) {
        continue;
      }
      if (!target.reconciled) {
        reconcile(target);
      } else if (end > replica.log.committedSerial()) {
        // The version start has no payload. A target that cannot append it reports its progress.
        target.askedAt = replica.now();
        send(target, replica.log.pending(end));
      }
    }
  }

  private void send(Target target, Mutation mutation) {
    replica.send(
        target.member.server(),
        new PeerMessage.Recovery(replica.handle(), version, replica.self.server(), mutation));
  }

  /**
   * Ends the recovery of all unfinished targets. Once the version is active or sealed, they are not
   * members of it. Before that, a repeated command starts them again.
   */
  void dropTargets() {
    targets.clear();
    reading.clear();
  }

  /**
   * Builds the report that the version has started. Returns null if the chunk is sealed and its
   * checksum is not known yet.
   */
  static Heartbeat.@Nullable VersionStarted started(Replica replica, ServerId seed) {
    ChunkLog log = replica.log;
    SealPoint seal = log.seal();
    if (seal != null && seal.checksum().isEmpty()) {
      return null;
    }
    long first = startSerial(log);
    return new Heartbeat.VersionStarted(
        replica.handle(),
        replica.self.replica(),
        log.version(),
        seed,
        first,
        log.lastLength(),
        seal == null ? Optional.empty() : seal.seal());
  }
}
