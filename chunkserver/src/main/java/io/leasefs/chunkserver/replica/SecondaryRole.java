package io.leasefs.chunkserver.replica;

import static com.google.common.base.Preconditions.checkState;

import io.leasefs.common.api.Mutation;
import io.leasefs.common.api.PeerMessage.ChainProgress;
import io.leasefs.common.api.PeerMessage.Forward;
import io.leasefs.common.api.PeerMessage.Health;
import io.leasefs.common.api.PeerMessage.MemberProgress;
import io.leasefs.common.api.PeerRate;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ServerId;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A member of the replication chain other than the primary, in one version. Appends mutations in
 * serial order, forwards them, and reports its own and all downstream progress upstream (protocol,
 * section 5).
 */
final class SecondaryRole {
  /** Maximum number of out-of-order mutations to buffer. */
  static final int HELD_BACK = 64;

  private static final long PROGRESS_NANOS = 100_000_000;

  /** The interval of reports while no mutation waits, such as those of a failed member. */
  private static final long IDLE_PROGRESS_NANOS = 1_000_000_000;

  private final Replica replica;
  private final long version;
  private final List<Member> chain;
  private final ServerId upstream;
  private final @Nullable ChainLink link;
  private final TreeMap<Long, Mutation> heldBack = new TreeMap<>();
  private long committed;
  private boolean diverged;
  private boolean progressDue;
  private long reportedAt;
  private long reportedSerial;

  /** The last mutation by which the upstream member measures this one's speed. */
  private long measuredSerial;

  /**
   * Creates the role for this position in the chain.
   *
   * @param from the serial of the version start, which all members have
   */
  SecondaryRole(Replica replica, long version, List<Member> chain, int position, long from) {
    this.replica = replica;
    this.version = version;
    this.chain = chain;
    this.upstream = chain.get(position - 1).server();
    this.link = ChainLink.below(replica, version, chain, position, from);
    this.committed = from;
    this.reportedAt = replica.now();
  }

  long version() {
    return version;
  }

  boolean isIn(List<Member> members) {
    return chain.equals(members);
  }

  ServerId primary() {
    return chain.get(0).server();
  }

  /** Handles a mutation forwarded by the upstream member. */
  void forward(ServerId from, Forward forward) {
    replica.checkPromised(version);
    checkState(replica.actsIn(version), "a mutation reached an inactive member: %s", replica);
    if (!from.equals(upstream)) {
      return;
    }
    committed(
        forward
            .committedSerial()); // Recorded first, so that forwarding the mutation also carries the
    // commit point downstream.
    Mutation mutation = forward.mutation();
    long last = replica.log.lastSerial();
    if (mutation.serial() == last + 1) {
      append(mutation);
      while (!heldBack.isEmpty() && heldBack.firstKey() == replica.log.lastSerial() + 1) {
        append(heldBack.pollFirstEntry().getValue());
      }
    } else if (mutation.serial() > last) {
      if (heldBack.size() < HELD_BACK) {
        // The received buffer is recycled after this step.
        heldBack.put(mutation.serial(), mutation.withCopiedPayload());
      }
      progressDue = true;
    } else {
      diverged |= !same(mutation);
      progressDue =
          true; // A duplicate. The last progress report may have been lost, so it is sent again.
    }
  }

  private void append(Mutation mutation) {
    if (PeerRate.isMeasured(mutation)) {
      measuredSerial = mutation.serial();
    }
    replica.append(mutation, /* force= */ false, link != null, null);
    if (link != null) {
      link.forwardNewest();
    }
  }

  /** Whether the mutation equals the one that the log already has at its serial. */
  private boolean same(Mutation mutation) {
    if (mutation.serial() <= replica.log.committedSerial()) {
      return replica.log.versionAt(mutation.serial()) == mutation.version();
    }
    Mutation own = replica.log.pending(mutation.serial());
    return own.version() == mutation.version()
        && own.kind() == mutation.kind()
        && own.offset() == mutation.offset()
        && own.session().equals(mutation.session())
        && own.sequence() == mutation.sequence()
        && own.payloadBytes() == mutation.payloadBytes()
        && own.checksums().equals(mutation.checksums());
  }

  /** Records the primary's commit point. */
  void committed(long serial) {
    committed = Math.max(committed, serial);
    settle();
  }

  /**
   * Records and forwards a commit point that arrived in a message of its own. Serial 0 requests a
   * progress report. Other serials get no reply, because the upstream member resends the commit
   * point after every report, which would loop.
   */
  void commitMessage(ServerId from, long serial) {
    replica.checkPromised(version);
    if (!from.equals(upstream)) {
      return;
    }
    progressDue |= serial == 0;
    committed(serial);
    if (link != null) {
      link.sendCommitMessage();
    }
  }

  void progress(ServerId from, ChainProgress progress) {
    replica.checkPromised(version);
    if (link != null && link.next().equals(from)) {
      boolean workedBefore = link.health(0).works();
      link.heard(progress);
      // Each report is answered by a commit message, which a restarted member refuses again. A
      // reconfiguration ends that for an open chunk, but none follows for a sealed one.
      progressDue |= workedBefore || link.health(0).works() || !replica.log.sealed();
    }
  }

  void broken(ServerId peer) {
    if (link != null && link.next().equals(peer)) {
      // Each report is answered by a commit message, and forwarding that fails again.
      progressDue |= link.broken();
    }
  }

  /** Called when the durable serial has advanced. */
  void durable() {
    replica.checkPromised(version);
    // The primary can commit more only if the next member is also further along.
    progressDue |=
        link == null || link.serial(0) > reportedSerial || measuredSerial > reportedSerial;
    settle();
  }

  private void settle() {
    long before = replica.log.committedSerial();
    if (replica.actsIn(version)) {
      replica.commitTo(committed);
    }
    if (link != null && replica.log.committedSerial() > before) {
      link.scheduleCommitMessage();
    }
  }

  /** Makes this step end with a progress report. */
  void reportProgress() {
    progressDue = true;
  }

  /** Sends at most one progress report upstream. Called at the end of each step. */
  void flush() {
    if (progressDue) {
      progressDue = false;
      reportedAt = replica.now();
      Health health = diverged ? Health.DIVERGED : replica.health(version);
      // Acknowledge nothing if a higher version has been promised since the append.
      long serial = replica.actsIn(version) ? replica.disk.durableSerial() : 0;
      reportedSerial = serial;
      MemberProgress own = new MemberProgress(replica.self.server(), serial, health);
      replica.send(
          upstream,
          new ChainProgress(
              replica.handle(), version, link == null ? List.of(own) : link.vector(own)));
    }
  }

  /** Sends a final report upstream when the role ends, such as after a higher promise. */
  void end() {
    progressDue = true;
    flush();
  }

  boolean busy() {
    return hasUncommitted() || (link != null && link.busy());
  }

  private boolean hasUncommitted() {
    return replica.log.committedSerial() < replica.log.lastSerial() || !heldBack.isEmpty();
  }

  long wakeAt() {
    return link == null ? Long.MAX_VALUE : link.commitMessageDueAt();
  }

  void tick() {
    if (link != null) {
      link.tick();
    }
    long interval = hasUncommitted() ? PROGRESS_NANOS : IDLE_PROGRESS_NANOS;
    if (busy() && replica.now() - reportedAt >= interval) {
      progressDue = true;
    }
  }
}
