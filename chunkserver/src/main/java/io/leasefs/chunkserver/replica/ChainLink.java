package io.leasefs.chunkserver.replica;

import io.leasefs.common.api.Mutation;
import io.leasefs.common.api.PeerMessage;
import io.leasefs.common.api.PeerMessage.Health;
import io.leasefs.common.api.PeerMessage.MemberProgress;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ServerId;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A replica's link to the next member of the replication chain (the write pipeline). Forwards
 * mutations, tracks the progress of all downstream members, and resends after a broken stream or a
 * reported gap. It never decides that a member is too slow: the failure detector breaks the stream
 * to one that has failed.
 */
final class ChainLink {
  /** The interval between requests for progress, and between attempts to reach a failed member. */
  private static final long POLL_NANOS = 300_000_000;

  /**
   * How long a new commit point waits for a forwarded mutation to carry it, before it is sent in a
   * message of its own.
   */
  private static final long COMMIT_DELAY_NANOS = 20_000_000;

  /** Maximum number of unacknowledged mutations while resending. */
  private static final int RESEND_WINDOW = 32;

  /** Older releases drop a corrupt mutation without a report. After this time, that is assumed. */
  private static final long UNREPORTED_GAP_NANOS = 300_000_000_000L;

  private final Replica replica;
  private final long version;
  private final List<Member> chain;
  private final ServerId next;

  /** The downstream members, in chain order. */
  private final ServerId[] servers;

  private final long[] serials;
  private final Health[] healths;

  private long sent;
  private boolean resending;

  /** Whether forwarded mutations may have been lost and have not been sent again yet. */
  private boolean lost;

  private long askedAt;

  /** When the next member last advanced or had everything. */
  private long advancedAt;

  private long sentCommitted;
  private long commitMessageDueAt = Long.MAX_VALUE;

  private ChainLink(Replica replica, long version, List<Member> chain, int position, long from) {
    this.replica = replica;
    this.version = version;
    this.chain = chain;
    int below = chain.size() - position - 1;
    servers = new ServerId[below];
    serials = new long[below];
    healths = new Health[below];
    for (int i = 0; i < below; i++) {
      servers[i] = chain.get(position + 1 + i).server();
      serials[i] = from;
      healths[i] = Health.GOOD;
    }
    next = servers[0];
    sent = Math.max(from, replica.log.committedSerial());
    sentCommitted = from;
    advancedAt = replica.now();
    askedAt = replica.now();
  }

  /**
   * Returns the link from the member at this position to the next, or null for the last member.
   *
   * @param from the serial that every member of the chain is known to have
   */
  static @Nullable ChainLink below(
      Replica replica, long version, List<Member> chain, int position, long from) {
    return position + 1 < chain.size()
        ? new ChainLink(replica, version, chain, position, from)
        : null;
  }

  ServerId next() {
    return next;
  }

  int size() {
    return servers.length;
  }

  ServerId server(int index) {
    return servers[index];
  }

  long serial(int index) {
    return serials[index];
  }

  Health health(int index) {
    return healths[index];
  }

  /** The highest serial that every downstream member has. */
  long lowestSerial() {
    long lowest = Long.MAX_VALUE;
    for (long serial : serials) {
      lowest = Math.min(lowest, serial);
    }
    return lowest;
  }

  /** Forwards the newest mutation, unless earlier ones must be resent first. */
  void forwardNewest() {
    long last = replica.log.lastSerial();
    if (serials[0] >= last - 1) {
      advancedAt = replica.now();
    }
    if (resending) {
      pump();
    } else {
      while (sent < last) {
        send(++sent);
      }
    }
  }

  private void pump() {
    sent = Math.max(sent, replica.log.committedSerial());
    long last = replica.log.lastSerial();
    int window = healths[0].works() ? RESEND_WINDOW : 1;
    while (!lost && sent < last && sent - serials[0] < window) {
      send(++sent);
    }
    resending = lost || sent < last;
  }

  private void send(long serial) {
    Mutation mutation = replica.log.pending(serial);
    askedAt = replica.now();
    sentCommitted = replica.log.committedSerial();
    commitMessageDueAt = Long.MAX_VALUE;
    replica.send(next, new PeerMessage.Forward(replica.spec, chain, sentCommitted, mutation));
  }

  /**
   * Schedules a message with the commit point, because it has advanced or a downstream member may
   * not know it.
   */
  void scheduleCommitMessage() {
    commitMessageDueAt = Math.min(commitMessageDueAt, replica.now() + COMMIT_DELAY_NANOS);
  }

  /** Sends the commit point now, in a message of its own. */
  void sendCommitMessage() {
    commitMessageDueAt = Long.MAX_VALUE;
    sentCommitted = replica.log.committedSerial();
    replica.send(next, new PeerMessage.Committed(replica.handle(), version, sentCommitted));
  }

  /** Asks the next member for a progress report. A commit message with serial 0 means that. */
  private void probe() {
    replica.send(next, new PeerMessage.Committed(replica.handle(), version, 0));
  }

  /**
   * Records a downstream progress report. A member's serial is never lowered, because it does not
   * lose mutations that it has journaled.
   */
  void heard(PeerMessage.ChainProgress progress) {
    for (MemberProgress member : progress.members()) {
      for (int i = 0; i < servers.length; i++) {
        if (servers[i].equals(member.server())) {
          recordProgress(i, member);
        }
      }
    }
    if (resending) {
      pump();
    }
    if (healths[0] == Health.GOOD && replica.log.committedSerial() == replica.log.lastSerial()) {
      scheduleCommitMessage(); // An unhealthy member is probed by tick() instead.
    }
  }

  private void recordProgress(int index, MemberProgress member) {
    healths[index] = member.health();
    if (index == 0 && member.lastSerial() > serials[0]) {
      advancedAt = replica.now();
    }
    serials[index] =
        Math.max(serials[index], Math.min(member.lastSerial(), replica.log.lastSerial()));
    if (index == 0
        && member.lastSerial() == 0
        && (member.health() == Health.UNREACHABLE || member.health() == Health.DIVERGED)) {
      markLost(); // The member takes no part in this version yet, so it drops what it receives.
    }
  }

  private void markLost() {
    lost = true;
    resending = true;
  }

  /** Whether the disk of any downstream member is nearly full. */
  boolean nearlyFull() {
    for (Health health : healths) {
      if (health == Health.NEARLY_FULL) {
        return true;
      }
    }
    return false;
  }

  /** Records that the stream to the next member failed. Returns whether that changed its health. */
  boolean broken() {
    boolean changed = healths[0] != Health.UNREACHABLE;
    healths[0] = Health.UNREACHABLE;
    markLost();
    return changed;
  }

  /** Whether the next member has unacknowledged mutations. */
  boolean waiting() {
    return serials[0] < replica.log.lastSerial();
  }

  /** Whether this link needs periodic ticks. */
  boolean busy() {
    return lost || needsReport() || commitMessageDueAt != Long.MAX_VALUE;
  }

  long commitMessageDueAt() {
    return commitMessageDueAt;
  }

  void tick() {
    long now = replica.now();
    if (now >= commitMessageDueAt) {
      sendCommitMessage();
    }
    if (waiting() && now - advancedAt >= UNREPORTED_GAP_NANOS) {
      advancedAt = now;
      markLost();
    }
    if (now - askedAt < POLL_NANOS) {
      return;
    }
    if (lost) {
      lost = false;
      sent = serials[0];
      pump();
    }
    // A failed member answers the mutation that was sent again. Asking it too would repeat that
    // early.
    if (askedAt != now && needsReport() && (healths[0].works() || !waiting())) {
      askedAt = now;
      probe();
    }
  }

  /**
   * Sends a message down the chain if none has gone for two lease TTLs. Members that wait only for
   * the primary's disk would otherwise take the silence for an abandoned chain.
   */
  void keepAlive() {
    if (replica.now() - askedAt >= 2 * replica.terms.ttlNanos()) {
      askedAt = replica.now();
      probe();
    }
  }

  /** A member that fails once it has the seal is not polled, or neither replica would be packed. */
  private boolean needsReport() {
    return lowestSerial() < replica.log.lastSerial()
        || (!healths[0].works() && !replica.log.sealed());
  }

  /** The progress of this member and all downstream members, to be reported upstream. */
  List<MemberProgress> vector(MemberProgress own) {
    List<MemberProgress> members = new ArrayList<>(servers.length + 1);
    members.add(own);
    for (int i = 0; i < servers.length; i++) {
      members.add(new MemberProgress(servers[i], serials[i], healths[i]));
    }
    return members;
  }
}
