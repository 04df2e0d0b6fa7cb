package io.leasefs.client.read;

import io.leasefs.common.model.Location;
import io.leasefs.common.model.ServerAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Finds the replicas that have recently served reads much more slowly than another would. Rates are
 * compared only with each other, so a client whose own link is slow blames no server for long.
 * Single-threaded, with no clock and no I/O.
 *
 * <p>A server is slow if another would be more than four times as fast. One that has not been
 * measured is expected to match the latest other server, or else to deliver 10 MB/s. The replica
 * selector keeps one instance for short reads and one for long reads.
 */
final class ReadRates {
  private static final int SLOW_FACTOR = 4;

  /** A shorter read is never slow. */
  private static final long MIN_SLOW_NANOS = 40_000_000L;

  /** A slow read counts for this many times its duration, which bounds the cost of trying again. */
  private static final int PENALTY_FACTOR = 40;

  private static final long MAX_AGE_NANOS = 10_000_000_000L;
  private static final int MAX_SERVERS = 4_096;

  /** Bytes per nanosecond that are expected until a second server has been measured. */
  private static final double INITIAL_RATE = 0.01;

  /** {@code low} and {@code high} span the rates that count. */
  private record Sample(double rate, double low, double high, long nanos, long at) {}

  private final boolean confirms;
  private final Map<ServerAddress, Sample> samples = new HashMap<>();
  private @Nullable ServerAddress latestServer;
  private double latestRate = INITIAL_RATE;

  /** The last rate of a server other than the latest. */
  private double previousRate = INITIAL_RATE;

  /** If it {@code confirms}, a verdict needs two samples, because a busy disk delivers in bursts */
  ReadRates(boolean confirms) {
    this.confirms = confirms;
  }

  /**
   * Records a read. The client's own link may have been the limit, so the server's rate is only
   * known to be between the measured one and {@code busyServers} times that.
   *
   * @param local whether the server is on this host, and so says nothing about unmeasured ones
   */
  void record(
      ServerAddress server, boolean local, long bytes, long nanos, int busyServers, long now) {
    double measured = (double) bytes / Math.max(1, nanos);
    Sample last = samples.get(server);
    double before = last == null ? rateBesides(server) : last.rate();
    double rate = Math.max(measured, Math.min(measured * busyServers, before));
    double second = confirms ? before : rate;
    Sample sample = new Sample(rate, Math.min(rate, second), Math.max(rate, second), nanos, now);
    if (samples.size() >= MAX_SERVERS) {
      samples.clear();
    }
    samples.put(server, sample);
    if (!local) {
      if (!server.equals(latestServer)) {
        previousRate = latestRate;
        latestServer = server;
      }
      latestRate = sample.low();
    }
  }

  boolean isSlow(ServerAddress server, List<Location> replicas, long now) {
    Sample own = samples.get(server);
    if (own == null
        || own.nanos() < MIN_SLOW_NANOS
        || now - own.at() >= Math.min(MAX_AGE_NANOS, PENALTY_FACTOR * own.nanos())) {
      return false;
    }
    double assumed = rateBesides(server);
    return replicas.stream()
        .anyMatch(replica -> rate(replica.address(), assumed, now) > SLOW_FACTOR * own.high());
  }

  private double rateBesides(ServerAddress server) {
    return server.equals(latestServer) ? previousRate : latestRate;
  }

  private double rate(ServerAddress server, double assumed, long now) {
    Sample sample = samples.get(server);
    return sample != null && now - sample.at() < MAX_AGE_NANOS ? sample.low() : assumed;
  }
}
