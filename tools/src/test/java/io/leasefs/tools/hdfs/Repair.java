package io.leasefs.tools.hdfs;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.AdminApi;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.ServerId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Locale;
import java.util.function.LongSupplier;

/** Kills one chunkserver, and measures how fast the others restore its replicas of the file set. */
final class Repair {
  static final String HEADER =
      """
      | Repair | Data, MiB | Time, s | MiB/s | Limit | Share | CPU | Reads before, MiB/s | Reads meanwhile |
      |---|---|---|---|---|---|---|---|---|\
      """;

  private static final Duration POLL = Duration.ofMillis(200);
  private static final Duration STALL_LIMIT = Duration.ofMinutes(5);

  private final LeaseFs client;
  private final Topology topology;
  private final int survivors;
  private final ServerId victim;
  private long deadAt;
  private double seconds;

  Repair(LeaseFs client, Topology topology) {
    this.client = client;
    this.topology = topology;
    this.survivors = liveServers() - 1;
    this.victim = new ServerId(topology.serverHosts().get(survivors));
  }

  /** Returns a row of the table. */
  String measure(LoadClients clients, int readers) throws IOException, InterruptedException {
    double mebibytes = (double) missingBytes() / LoadClient.MIB;
    String pid = Files.readString(Path.of(System.getenv("LEASEFS_NET"), victim + ".pid"));
    ProcessHandle.of(Long.parseLong(pid.strip())).orElseThrow().destroyForcibly();
    Point before = clients.measure(Load.READS, readers, this::awaitDeath);
    Point during = clients.measure(Load.READS, readers, this::awaitRepair);
    double limit = survivors * topology.link();
    return String.format(
        Locale.ROOT,
        "| %s | %.0f | %.1f | %.1f | %.1f | %.0f %% | %.0f %% | %.1f | %.1f |",
        readers == 0 ? "Idle" : readers + " readers",
        mebibytes,
        seconds,
        mebibytes / seconds,
        limit,
        100 * mebibytes / seconds / limit,
        100 * during.cpu(),
        before.rate(),
        during.rate());
  }

  /** The master has no repair delay, so it begins when the session ends. */
  private void awaitDeath() throws IOException, InterruptedException {
    awaitZero(this::sessionsOfVictim);
    deadAt = System.nanoTime();
  }

  private void awaitRepair() throws IOException, InterruptedException {
    awaitZero(this::missingBytes);
    seconds = (System.nanoTime() - deadAt) / 1e9;
  }

  private int liveServers() {
    return LeaseFs.join(client.admin().status()).nodesLive();
  }

  private long sessionsOfVictim() {
    return LeaseFs.join(client.admin().nodes()).stream()
        .filter(node -> node.server().equals(victim) && node.state() != AdminApi.NodeState.DEAD)
        .count();
  }

  private long missingBytes() {
    long bytes = 0;
    for (int file = 0; file < topology.servers(); file++) {
      for (ChunkLayout chunk : client.layout(LoadClient.setFile(file)).chunks()) {
        long others =
            chunk.configuration().members().stream()
                .filter(member -> !member.server().equals(victim))
                .count();
        bytes += Math.max(0, Options.REPLICAS - others) * chunk.seal().orElseThrow().lengthBytes();
      }
    }
    return bytes;
  }

  private void awaitZero(LongSupplier remaining) throws IOException, InterruptedException {
    long least = Long.MAX_VALUE;
    long progressAt = 0;
    for (long left = remaining.getAsLong(); left > 0; left = remaining.getAsLong()) {
      if (left < least) {
        least = left;
        progressAt = System.nanoTime();
      } else if (System.nanoTime() - progressAt > STALL_LIMIT.toNanos()) {
        throw new IOException("the repair of " + victim + " makes no progress");
      }
      Thread.sleep(POLL);
    }
  }
}
