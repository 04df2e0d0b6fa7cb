package io.leasefs.simulator.workload;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.leasefs.common.lease.LeaseTerms;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FilePath;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.Host;
import io.leasefs.simulator.runtime.Rates;
import io.leasefs.simulator.runtime.Swarm;
import io.leasefs.simulator.world.SimulatedWorld;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** Throughput on links of 100 Mbit/s, in virtual time. */
class ScalingTest {
  private static final long MILLI = 1_000_000;
  private static final long SECOND = 1_000 * MILLI;
  private static final long LINK = 12_500_000;
  private static final int CHUNK_BYTES = 1 << 20;
  private static final int FILE_BYTES = BulkClient.MAX_FILE_BYTES;
  private static final Logger LOGGER = (Logger) LoggerFactory.getLogger("io.leasefs");

  @BeforeEach
  void silence() {
    LOGGER.setLevel(Level.OFF);
  }

  @AfterEach
  void restoreLogging() {
    LOGGER.setLevel(null);
  }

  @Test
  @Tag("slow")
  void throughputPerClientHoldsInAClusterEightTimesAsLarge() {
    Cluster small = new Cluster(8, 2);
    Cluster large = new Cluster(64, 16);
    assertThat(large.writeRate() / small.writeRate()).as("writes").isGreaterThanOrEqualTo(0.8);
    assertThat(large.readRate() / small.readRate()).as("reads").isGreaterThanOrEqualTo(0.8);
  }

  @Test
  void fourAppendersWithManyRecordsInFlightUseMostOfOneLink() {
    assertThat(4 * new Cluster(4, 4).appendRate()).isGreaterThan(0.75 * LINK);
  }

  @Test
  void writersLeaveASlowServerBehind() {
    Cluster cluster = new Cluster(7, 1);
    double usual = cluster.writeRate();
    Host slow = cluster.world.chunkServers().nodes().getLast().host();
    slow.setRates(new Rates(LINK / 20, MILLI, 200_000_000, 0));
    assertThat(cluster.writeRate()).isLessThan(usual / 2);
    for (int file = 0; file < 4; file++) {
      var _ = cluster.writeRate();
    }
    assertThat(List.of(cluster.writeRate(), cluster.writeRate()))
        .allMatch(rate -> rate > 0.8 * usual);
  }

  private static final class Cluster {
    private final EventLoop loop = new EventLoop(1, null);
    private final SimulatedWorld world;
    private int round;
    private final List<BulkClient> clients = new ArrayList<>();

    Cluster(int servers, int clientCount) {
      Swarm swarm =
          new Swarm(
              servers,
              clientCount,
              /* replication= */ 3,
              Durability.REPLICATED,
              /* ttlNanos= */ 10 * SECOND,
              /* clientTtlNanos= */ 15 * SECOND,
              /* loadNanos= */ 0,
              /* faults= */ Set.of(),
              /* everyNanos= */ 0,
              /* loss= */ 0,
              /* doubling= */ 0,
              /* wireNanos= */ MILLI / 2,
              /* slowLogNanos= */ 2 * MILLI,
              /* maxRecordBytes= */ 0,
              /* writesOn= */ true,
              /* clocksInBound= */ true,
              /* powerCuts= */ 0,
              /* scrubs= */ false,
              /* files= */ 0,
              /* readsOneIn= */ 15,
              /* lingers= */ false,
              /* clocksOpposed= */ false,
              /* heartbeatNanos= */ SECOND,
              LeaseTerms.ofTtl(10 * SECOND).driftPpm());
      world = new SimulatedWorld(loop, swarm, 1);
      world.hosts().forEach(host -> host.setRates(new Rates(LINK, MILLI, 200_000_000, 0)));
      world.startAll();
      runUntil(() -> loop.sinceTheBeginning() > 3 * SECOND);
      assertThat(world.liveServers()).isEqualTo(servers);
      for (Host host : world.clientHosts()) {
        clients.add(new BulkClient(new ClientStack(world, host.begin()), world.checks().load));
      }
    }

    double writeRate() {
      round++;
      return meanRate((client, path) -> client.writeFile(path, FILE_BYTES, CHUNK_BYTES, 128 << 10));
    }

    double readRate() {
      return meanRate((client, path) -> client.read(path, 0, FILE_BYTES));
    }

    double appendRate() {
      FilePath shared = FilePath.parse("/records");
      runUntil(clients.getFirst().writeFile(shared, 0, FILE_BYTES, 1)::isDone);
      ByteBuffer record = ByteBuffer.allocate(64 << 10);
      return meanRate((client, _) ->
          client
              .stack
              .openFiles
              .openForWrite(shared, 0)
              .thenCompose(file ->
                  BulkClient.repeat(
                      FILE_BYTES / record.capacity(), 16, _ -> file.append(record.duplicate()))));
    }

    /** Starts all clients at once, and returns the bytes per second of their mean duration. */
    private double meanRate(BiFunction<BulkClient, FilePath, CompletableFuture<?>> transfer) {
      long begun = loop.now();
      List<CompletableFuture<Long>> nanos = new ArrayList<>();
      for (BulkClient client : clients) {
        nanos.add(
            transfer
                .apply(client, FilePath.parse("/f" + round + "-" + nanos.size()))
                .thenApply(_ -> loop.now() - begun));
      }
      runUntil(() -> nanos.stream().allMatch(CompletableFuture::isDone));
      return FILE_BYTES
          * 1e9
          / nanos.stream().mapToLong(CompletableFuture::join).average().orElseThrow();
    }

    private void runUntil(BooleanSupplier isDone) {
      long limit = loop.now() + 60 * SECOND;
      while (!isDone.getAsBoolean()) {
        boolean inTime = loop.step(limit);
        assertThat(loop.violation()).isNull();
        assertThat(inTime).as("ends within a virtual minute").isTrue();
      }
    }
  }
}
