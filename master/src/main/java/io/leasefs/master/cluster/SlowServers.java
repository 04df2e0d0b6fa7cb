package io.leasefs.master.cluster;

import com.google.common.collect.ImmutableSet;
import io.leasefs.common.api.PeerRate;
import io.leasefs.common.model.ServerId;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * Finds the chunkservers that are much slower than their peers, from the rates at which they
 * forward mutations to each other.
 *
 * <p>Either end may be the cause of a slow transfer, so a server is blamed only if it is slow with
 * two partners. Each rate allows for the other transfers of both ends, so that a busy server does
 * not appear slow. Control loop only, except {@link #all}; no clock and no I/O.
 */
public final class SlowServers {
  /** After this time a server gets chunks again, which shows whether it is still slow. */
  public static final long SLOW_NANOS = 300_000_000_000L;

  private static final long HISTORY_NANOS = 2 * SLOW_NANOS;
  private static final long EVIDENCE_NANOS = 60_000_000_000L;
  private static final long CURRENT_NANOS = 1_500_000_000L;

  /** A slow server holds back the writers, so its peers sustain less than they could. */
  private static final int HEADROOM = 3;

  private static final int SLOW_FACTOR = 4;
  private static final int NORMAL_FACTOR = 2;
  private static final int MIN_PARTNERS = 2;
  private static final int MIN_SAMPLES = 4;
  private static final int MAX_SAMPLES = 64;
  private static final int MIN_BUSY_PERMILLE = 250;

  /** At most one of this many servers is slow. */
  private static final int SERVERS_PER_SLOW = 4;

  private record Rate(double bytesPerSecond, long nanos) {
    double within(long maxAgeNanos, long now) {
      return now - nanos <= maxAgeNanos ? bytesPerSecond : 0;
    }
  }

  private record SlowTransfer(ServerId partner, boolean sent, Rate rate) {}

  private static final class History {
    final Map<ServerId, Rate> received = new TreeMap<>();
    final ArrayDeque<SlowTransfer> evidence = new ArrayDeque<>();
    Rate sent = new Rate(0, 0);
    Rate peak = sent;
    Rate latest = sent;

    /** What it forwards has arrived too, perhaps from clients. */
    double throughput(long now) {
      received.values().removeIf(rate -> now - rate.nanos > CURRENT_NANOS);
      return Math.max(
          sent.within(CURRENT_NANOS, now),
          received.values().stream().mapToDouble(Rate::bytesPerSecond).sum());
    }

    /** Caches make short transfers fast, so the rate is limited by what it has sustained. */
    double provenRate(long now) {
      return Math.min(HEADROOM * peak.bytesPerSecond, latest.within(HISTORY_NANOS, now));
    }

    void blame(SlowTransfer transfer) {
      if (evidence.size() == MAX_SAMPLES) {
        evidence.removeFirst();
      }
      evidence.addLast(transfer);
    }

    int partners() {
      return (int) evidence.stream().map(SlowTransfer::partner).distinct().count();
    }

    double slowRate() {
      return evidence.stream().mapToDouble(one -> one.rate.bytesPerSecond).average().orElse(0);
    }
  }

  private final Map<ServerId, History> histories = new TreeMap<>();
  private final Map<ServerId, Rate> slow = new TreeMap<>();
  private double medianRate;
  private volatile Set<ServerId> published = Set.of();

  /** The slow servers, in order. Any thread. */
  public Set<ServerId> all() {
    return published;
  }

  /** Records the rates in a server's heartbeat. */
  public void reported(ServerId sender, List<PeerRate> rates, long now) {
    History from = rates.isEmpty() ? null : histories.get(sender);
    if (from == null) {
      return;
    }
    from.sent = new Rate(rates.stream().mapToDouble(PeerRate::bytesPerSecond).sum(), now);
    double busyPermille = rates.stream().mapToDouble(PeerRate::busyPermille).sum();
    for (PeerRate rate : rates) {
      History to = histories.get(rate.peer());
      if (to == null || slow.containsKey(sender) || slow.containsKey(rate.peer())) {
        continue;
      }
      to.received.put(sender, new Rate((double) rate.bytesPerSecond(), now));
      double throughput = to.throughput(now);
      if (throughput > to.peak.within(HISTORY_NANOS, now)) {
        to.peak = new Rate(throughput, now);
      }
      double alone =
          rate.bytesPerSecond() * Math.max(1000, busyPermille) / Math.max(1, rate.busyPermille());
      to.latest = new Rate(Math.max(alone, throughput), now);
      judge(sender, from, rate, to);
    }
  }

  private void judge(ServerId sender, History from, PeerRate transfer, History to) {
    double rate = to.latest.bytesPerSecond;
    if (rate * NORMAL_FACTOR >= medianRate) {
      to.evidence.clear();
      from.evidence.removeIf(SlowTransfer::sent); // A server with a slow disk still sends fast.
    } else if (rate * SLOW_FACTOR < medianRate && transfer.busyPermille() >= MIN_BUSY_PERMILLE) {
      from.blame(new SlowTransfer(transfer.peer(), /* sent= */ true, to.latest));
      to.blame(new SlowTransfer(sender, /* sent= */ false, to.latest));
    }
  }

  /** Returns a server that has now become slow. Call it about once a second. */
  public Optional<ServerId> tick(Set<ServerId> live, long now) {
    histories.keySet().retainAll(live);
    if (histories.size() < live.size()) {
      live.forEach(server -> histories.computeIfAbsent(server, _ -> new History()));
    }
    double[] rates =
        histories.values().stream()
            .mapToDouble(one -> one.provenRate(now))
            .filter(rate -> rate > 0)
            .sorted()
            .toArray();
    medianRate = rates.length == 0 ? 0 : rates[rates.length / 2];
    slow.keySet().retainAll(live);
    slow.values()
        .removeIf(was ->
            now - was.nanos >= SLOW_NANOS || was.bytesPerSecond * NORMAL_FACTOR >= medianRate);
    for (History one : histories.values()) {
      one.evidence.removeIf(
          old -> now - old.rate.nanos > EVIDENCE_NANOS || slow.containsKey(old.partner));
    }
    Optional<ServerId> found =
        slow.size() < live.size() / SERVERS_PER_SLOW ? markMostBlamed(now) : Optional.empty();
    published = ImmutableSet.copyOf(slow.keySet());
    return found;
  }

  private Optional<ServerId> markMostBlamed(long now) {
    Optional<Map.Entry<ServerId, History>> worst =
        histories.entrySet().stream()
            .filter(one -> isSlow(one.getValue()))
            .max(Comparator.comparingInt(one -> one.getValue().partners()));
    worst.ifPresent(one -> {
      slow.put(one.getKey(), new Rate(one.getValue().slowRate(), now));
      histories.put(one.getKey(), new History());
    });
    return worst.map(Map.Entry::getKey);
  }

  private boolean isSlow(History server) {
    return server.evidence.size() >= MIN_SAMPLES
        && server.partners() >= MIN_PARTNERS
        && server.slowRate() * SLOW_FACTOR < medianRate;
  }
}
