package io.leasefs.console;

import static io.leasefs.console.Leader.await;

import io.leasefs.common.api.AdminApi.NodeState;
import io.leasefs.common.api.AdminApi.NodeStatus;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.rpc.table.StatisticsRpcs;
import io.leasefs.server.admin.AdminRequest;
import io.leasefs.server.admin.MasterPlugin.Host;
import io.leasefs.server.threads.TimerThread;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes the {@link Samples}. It starts when a page first asks and stops an hour after the last
 * request, so a console that nobody opens costs nothing. Thread-safe.
 */
final class History implements AutoCloseable {
  private static final Logger logger = LoggerFactory.getLogger(History.class);
  private static final long MIN_INTERVAL_MILLIS = 2_000;
  private static final long MAX_INTERVAL_MILLIS = 30_000;
  private static final long MILLIS_PER_SERVER = 20;

  /** {@code stepMillis} is the usual distance between points; a much larger one is a gap. */
  record View(long now, long stepMillis, List<Samples.Point> points) {}

  private final Leader leader;
  private final Host host;
  private final Samples samples = new Samples();
  private final TimerThread timer = new TimerThread("console-history");
  private volatile long intervalMillis = MIN_INTERVAL_MILLIS;
  private long watchedMillis; // guarded by this
  private boolean running; // guarded by this

  History(Host host, Leader leader) {
    this.host = host;
    this.leader = leader;
  }

  /** Parameter: {@code seconds} of history. */
  View get(AdminRequest request) {
    long period = 1000 * request.number("seconds", 300, Samples.KEPT_MILLIS / 1000);
    long now = watch();
    return new View(
        now, Math.max(intervalMillis, period / Samples.MAX_POINTS), samples.since(now, period));
  }

  /** Empty until there is a recent sample. */
  Optional<Samples.Space> space() {
    long now = watch();
    return samples
        .latest()
        .filter(point -> now - point.millis() <= 2 * MAX_INTERVAL_MILLIS)
        .map(Samples.Point::space);
  }

  private synchronized long watch() {
    watchedMillis = host.wallMillis().getAsLong();
    if (!running) {
      running = true;
      var _ = timer.after(0, this::run);
    }
    return watchedMillis;
  }

  private void run() {
    try {
      sample();
    } catch (LeaseFsException e) {
      logger.debug("throughput not sampled: no leader is serving", e);
    } finally {
      scheduleNext();
    }
  }

  private synchronized void scheduleNext() {
    running = host.wallMillis().getAsLong() - watchedMillis < Samples.KEPT_MILLIS;
    if (running) {
      var _ = timer.after(intervalMillis * 1_000_000, this::run);
    }
  }

  private void sample() {
    String cluster = await(leader.admin().status()).clusterId();
    List<NodeStatus> nodes = await(leader.admin().nodes());
    long now = host.wallMillis().getAsLong();
    List<CompletableFuture<Samples.Reading>> readings =
        nodes.stream()
            .filter(node -> node.state() == NodeState.LIVE)
            .map(node -> read(node, cluster))
            .toList();
    samples.add(
        now,
        host.usage().get(),
        host.replicaBytes().getAsLong(),
        readings.stream().map(CompletableFuture::join).toList());
    intervalMillis =
        Math.clamp(nodes.size() * MILLIS_PER_SERVER, MIN_INTERVAL_MILLIS, MAX_INTERVAL_MILLIS);
  }

  private CompletableFuture<Samples.Reading> read(NodeStatus node, String cluster) {
    return new StatisticsRpcs(leader.chunkServer(node, cluster).calls())
        .statistics()
        .handle((statistics, _) ->
            new Samples.Reading(
                node.server(),
                node.incarnation(),
                node.freeBytes(),
                node.totalBytes(),
                Optional.ofNullable(statistics)));
  }

  @Override
  public void close() {
    timer.close();
  }
}
