package io.leasefs.simulator.mirror;

import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.Swarm;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Judges the writes that either site acknowledges. A reply can be late on the wire, so it is the
 * start of a write that must lie within the site's right to write. {@link LateSuccessRules} judges
 * the time at which the reply is sent.
 */
final class WriteRules {
  static final String EXCLUSIVE = "MIRROR.exclusive";
  static final String LAG = "MIRROR.lag";

  /**
   * An acknowledged write.
   *
   * @param file relative to the mirrored directory, beginning with a slash
   */
  record Write(MirroredDirectory side, String file, long mark, long startNanos, long endNanos) {}

  private final EventLoop loop;
  private final RoundRules rounds;
  private final Swarm swarm;
  private final List<Write> writes = new ArrayList<>();

  /** The clocks of the other cluster keep to the bound that {@code swarm} assumes. */
  WriteRules(EventLoop loop, RoundRules rounds, Swarm swarm) {
    this.loop = loop;
    this.rounds = rounds;
    this.swarm = swarm;
  }

  List<Write> writes() {
    return writes;
  }

  /** Counts a write that the rules would not allow to succeed now. */
  void begins(MirroredDirectory side) {
    brokenRule(side, loop.now()).ifPresent(loop::evaluated);
  }

  void acknowledged(Write write) {
    loop.remember(() -> "MIRROR " + write);
    writes.add(write);
    brokenRule(write.side, write.startNanos)
        .ifPresent(rule -> loop.violated(rule, write + " is acknowledged under " + rounds));
  }

  /** A mount would acknowledge a write at once. */
  void delegated(MirroredDirectory side) {
    if (loop.evaluates("MIRROR.delegated", swarm.clocksInBound())) {
      brokenRule(side, loop.now())
          .ifPresent(rule ->
              loop.violated(rule, "a mount has a delegation in " + side + " under " + rounds));
    }
  }

  /** Whether the side's site lease has run out, and no switch has saved its writes. */
  boolean hasLostLease(MirroredDirectory side) {
    List<Epoch> own = epochsOf(side);
    if (own.isEmpty() || own.getLast().leaseNanos == 0 || !swarm.clocksInBound()) {
      return false;
    }
    Epoch epoch = own.getLast();
    if (epoch.endNanos != Epoch.NEVER) {
      return epoch.promoted;
    }
    // A round that shortens the lease does not take back what heartbeats have already allowed.
    return loop.now() > epoch.mirroredUntilNanos + onSlowClock(epoch.leaseNanos)
        && loop.now() > epoch.lastRoundCompletedNanos + onSlowClock(swarm.ttlNanos());
  }

  /** Whether a promotion may have left the write behind, in a snapshot of the former source. */
  boolean mayBeLeftBehind(Write write) {
    List<Epoch> own = epochsOf(write.side);
    for (int i = 0; i < own.size(); i++) {
      Epoch epoch = own.get(i);
      long nextStart = i + 1 < own.size() ? own.get(i + 1).startNanos : Epoch.NEVER;
      if (epoch.promoted
          && write.endNanos >= epoch.mirroredUntilNanos
          && write.startNanos < nextStart) {
        return true;
      }
    }
    return false;
  }

  /** When the write's side last became the source before the write ended. */
  long epochStartNanos(Write write) {
    return epochsOf(write.side).stream()
        .mapToLong(epoch -> epoch.startNanos)
        .filter(start -> start <= write.endNanos)
        .max()
        .orElseThrow();
  }

  private Optional<String> brokenRule(MirroredDirectory side, long startNanos) {
    List<Epoch> own = epochsOf(side);
    if (own.isEmpty()) {
      return Optional.of(EXCLUSIVE);
    }
    Epoch epoch = own.getLast();
    boolean leased = epoch.leaseNanos > 0 && swarm.clocksInBound();
    if (startNanos > epoch.endNanos && (leased || !epoch.promoted)) {
      return Optional.of(EXCLUSIVE);
    }
    long leaseEnd = epoch.mirroredUntilNanos + onSlowClock(epoch.leaseNanos);
    return leased && startNanos > Math.max(leaseEnd, epoch.lastRoundCompletedNanos)
        ? Optional.of(LAG)
        : Optional.empty();
  }

  /** The lease is measured on the source's clocks, which may be slow. */
  private long onSlowClock(long nanos) {
    return (long) (nanos / (1 - swarm.driftPpm() / 1e6));
  }

  private List<Epoch> epochsOf(MirroredDirectory side) {
    return rounds.epochs().stream().filter(epoch -> epoch.source.equals(side)).toList();
  }
}
