package io.leasefs.simulator.rules;

import io.leasefs.common.api.Registration;
import io.leasefs.common.lease.LeaseTerms;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import io.leasefs.master.log.OperationLog;
import io.leasefs.master.replicated.ReplicatedState;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.Host;
import java.util.HashMap;
import java.util.Map;

/**
 * Checks a session's holder and grantor separately against E1 and E3 of the protocol.
 *
 * <p>Two leases overlap only if an error exceeds all margins together and the next grant follows
 * immediately, which takes hundreds of seeds to hit. So each side is checked against its own
 * inequality, on its own clocks, whether or not their drift is bounded. The arithmetic is
 * independent of production's, so that errors there are detected too.
 */
public final class SessionRules {
  /** Tolerance for the rounding of simulated clocks. */
  private static final long SLACK_NANOS = 1_000;

  /** The masters' view of one session, in true time. Negative means that it has not happened. */
  private static final class Tenure {
    /** r_k: the arrival time of the newest heartbeat that a master answered with a renewal. */
    long received = -1;

    long ended = -1;
  }

  private final EventLoop loop;
  private final LeaseTerms terms;
  private final Map<SessionId, Tenure> tenures = new HashMap<>();

  /** s_k + T - g of the newest renewal received, on the holder's CLOCK_BOOTTIME. */
  private final Map<ServerId, Long> allowed = new HashMap<>();

  /** The newest term in which each master led and had applied all entries of earlier terms. */
  private final Map<ServerId, Long> readyIn = new HashMap<>();

  /** Servers whose disk was rolled back and that have not yet discarded its open replicas. */
  private final Map<ServerId, DiskSnapshot> oldImages = new HashMap<>();

  /** T_G in true time, for the master whose clock is fastest. */
  private long promisedNanos = Long.MAX_VALUE;

  private final boolean clocksInBound;
  private long newestServingTerm;

  SessionRules(EventLoop loop, LeaseTerms terms, boolean clocksInBound) {
    this.clocksInBound = clocksInBound;
    this.loop = loop;
    this.terms = terms;
  }

  // ---- holder -------------------------------------------------------------------------------

  public void diskRolledBack(DiskSnapshot snapshot) {
    oldImages.put(snapshot.server(), snapshot);
  }

  public void diskWiped(ServerId server) {
    oldImages.remove(server);
  }

  /**
   * Only a later registration in the log shows that an image is old. If the backup has none, the
   * restored master cannot distinguish the image from the disk itself.
   */
  public void backupRestored(ReplicatedState backup) {
    oldImages.values().removeIf(snapshot -> !backup.read(snapshot::isOldIn));
  }

  public void registers(Registration.Request request) {
    if (request.lineage().restored()) {
      oldImages.remove(request.server());
    }
  }

  /** Records a renewal for a heartbeat that was sent at this CLOCK_BOOTTIME. */
  public void renewalArrives(ServerId holder, long sentBootNanos) {
    if (oldImages.containsKey(holder)) {
      loop.violated("I3", holder + " has a session on an old image of its disk");
    }
    allowed.merge(holder, sentBootNanos + terms.ttlNanos() - terms.guardNanos(), Math::max);
  }

  /** Checks the time, on its process's clock, until which the holder would use its leases. */
  void holds(ServerId holder, Host host, long endNanos) {
    long now = host.nanos();
    if (endNanos <= now) {
      return;
    }
    long over = host.bootNanos() + (endNanos - now) - allowed.getOrDefault(holder, 0L);
    loop.evaluated("E1");
    if (over > SLACK_NANOS) {
      loop.violated("E1", holder + " would act " + over + " ns longer than s_k + T - g");
    }
  }

  // ---- grantor ------------------------------------------------------------------------------

  /** Registers a machine that may run a master. */
  public void addGrantor(Host host) {
    double rho = terms.driftPpm() / 1e6;
    long q = terms.readingErrorNanos();
    long validity = (long) ((terms.ttlNanos() + q) * (1 + rho) / (1 - rho)) + q;
    promisedNanos = Math.min(promisedNanos, host.trueNanos(validity));
  }

  /** Records that a master renews a session for a heartbeat that arrived at this true time. */
  public void renewalLeaves(SessionId session, long receivedNanos) {
    Tenure tenure = tenures.computeIfAbsent(session, s -> new Tenure());
    tenure.received = Math.max(tenure.received, receivedNanos);
    checkNotEarly(session, tenure);
  }

  /** Records that the log has ended an expired session. */
  void expired(SessionId session) {
    Tenure tenure = tenures.computeIfAbsent(session, s -> new Tenure());
    tenure.ended = loop.now();
    checkNotEarly(session, tenure);
  }

  private void checkNotEarly(SessionId session, Tenure tenure) {
    long early = tenure.received + promisedNanos - tenure.ended;
    if (tenure.received >= 0 && tenure.ended >= 0 && early > SLACK_NANOS) {
      loop.violated("E1", "session " + session + " ends " + early + " ns before r_k + T_G");
    }
  }

  /** Called when a master's role changes. */
  public void told(ServerId master, OperationLog.Role role) {
    if (role.leading() && role.ready()) {
      readyIn.put(master, role.term());
    }
  }

  /** A master has answered a lookup without a barrier. */
  public void answeredUnderLease(ServerId master, long newestTermAtArrival) {
    if (clocksInBound && readyIn.getOrDefault(master, 0L) < newestTermAtArrival) {
      loop.violated(
          "I14", master + " answers a lookup after term " + newestTermAtArrival + " began");
    }
  }

  void logReplaced() {
    readyIn.clear();
    newestServingTerm = 0;
  }

  public long newestServingTerm() {
    return newestServingTerm;
  }

  /** Called when a new leader takes over the sessions in its state. */
  public void leads(ServerId master, long term) {
    newestServingTerm = Math.max(newestServingTerm, term);
    if (readyIn.getOrDefault(master, 0L) < term) {
      loop.violated("E3", master + " leads in term " + term + " before its log is ready");
    }
  }
}
