package io.leasefs.simulator.workload;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.lease.LeaseTerms;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.Host;
import io.leasefs.simulator.runtime.Rates;
import io.leasefs.simulator.runtime.Swarm;
import io.leasefs.simulator.world.SimulatedWorld;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;

/**
 * One reader and three replicas on links of 100 Mbit/s, in virtual time. The third client shares a
 * rack with the third server.
 */
class SpreadReadsTest {
  private static final long MILLI = 1_000_000;
  private static final long SECOND = 1_000 * MILLI;
  private static final long LINK = 12_500_000;
  private static final Rates RATES = new Rates(LINK, MILLI, 2_000_000_000, 0);
  private static final int MIB = 1 << 20;
  private static final int FILE_BYTES = 32 * MIB;
  private static final FilePath PATH = FilePath.parse("/file");

  private final EventLoop loop = new EventLoop(1, null);
  private final Swarm swarm =
      new Swarm(
          /* chunkServers= */ 3,
          /* clients= */ 3,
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
  private final SimulatedWorld world = new SimulatedWorld(loop, swarm, 1);

  /** The rate in links, and the bytes from each server per byte read. */
  private record Result(double rate, List<Double> shares) {}

  @Test
  void readerUsesTheNearestReplicaUnlessOthersMakeItFaster() {
    world.hosts().forEach(host -> host.setRates(RATES));
    world.startAll();
    pass(3 * SECOND);
    world.checks().load.enforce(3);
    await(client(0).writeFile(PATH, FILE_BYTES, 4 * MIB, MIB));
    pass(10 * MILLI); // Until its seal is logged, the last chunk is read from its primary.
    assertThat(read(client(1), FILE_BYTES).shares().get(1)).as("same host").isGreaterThan(0.99);

    BulkClient reader = client(2);
    Result ordinary = read(reader, FILE_BYTES);
    assertThat(ordinary.shares().get(2)).as("same rack").isGreaterThan(0.85);
    assertThat(ordinary.rate()).isGreaterThan(0.9);

    Host nearest = world.chunkServers().nodes().get(2).host();
    nearest.setRates(RATES.withLink(LINK / 20));
    Result slow = read(reader, FILE_BYTES);
    assertThat(slow.shares().get(2)).as("slow server").isLessThan(0.1);
    assertThat(slow.rate()).isGreaterThan(0.7);

    nearest.setRates(RATES);
    pass(10 * SECOND);
    assertThat(read(reader, FILE_BYTES).shares().get(2)).as("recovered server").isGreaterThan(0.85);

    world.clientHosts().get(2).setRates(RATES.withLink(4 * LINK));
    assertThat(read(reader, FILE_BYTES).rate()).as("fast client").isGreaterThan(2);
    assertThat(read(reader, 13 * MIB + 5).shares().stream().mapToDouble(share -> share).sum())
        .as("range")
        .isBetween(1.0, 1.01);
  }

  private BulkClient client(int index) {
    return new BulkClient(
        new ClientStack(world, world.clientHosts().get(index).begin()), world.checks().load);
  }

  private Result read(BulkClient client, int bytes) {
    double[] shares = received(client);
    long begun = loop.now();
    await(client.read(PATH, 0, bytes));
    double rate = bytes * 1e9 / (loop.now() - begun) / LINK;
    pass(SECOND);
    double[] after = received(client);
    Arrays.setAll(shares, i -> (after[i] - shares[i]) / bytes);
    return new Result(rate, Arrays.stream(shares).boxed().toList());
  }

  private double[] received(BulkClient client) {
    return world.chunkServers().nodes().stream()
        .mapToDouble(node ->
            (double)
                world
                    .network()
                    .receivedBytes(
                        client.stack.process.host(), new ServerAddress(node.host().name(), 1)))
        .toArray();
  }

  private void await(CompletableFuture<?> work) {
    runUntil(work::isDone);
    assertThat(work).isCompleted();
  }

  private void pass(long nanos) {
    long end = loop.now() + nanos;
    runUntil(() -> loop.now() >= end);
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
