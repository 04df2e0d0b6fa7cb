package io.leasefs.simulator.workload;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.leasefs.client.write.append.AsyncAppender;
import io.leasefs.client.write.small.SmallFileClient;
import io.leasefs.common.lease.LeaseTerms;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FilePath;
import io.leasefs.simulator.rules.ReplicaProbe;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.Swarm;
import io.leasefs.simulator.world.SimulatedWorld;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/**
 * Bounds the work of the small operations in docs/internals/hand-offs.md. Each count is the median
 * of a series of operations, which leaves out heartbeats and timers.
 */
class SmallOperationCostTest {
  private static final long MILLI = 1_000_000;
  private static final long SECOND = 1_000 * MILLI;
  private static final int OPERATIONS = 201;
  private static final Logger LOGGER = (Logger) LoggerFactory.getLogger("io.leasefs");

  private final EventLoop loop = new EventLoop(1, null);
  private SimulatedWorld world;
  private ClientStack client;
  private long diskCalls;

  /** Requests and stream messages, but not the replies to requests. */
  private final Count messages = new Count(() -> world.network().messages());

  /** Everything that the network, an executor or a timer runs. Each may be a hand-off. */
  private final Count tasks = new Count(loop::steps);

  private final Count chunkServerDiskCalls = new Count(() -> diskCalls);
  private final Count logOrdinals = new Count(() -> world.state().lastApplied());

  @BeforeEach
  void start() {
    LOGGER.setLevel(Level.OFF);
    Swarm swarm =
        new Swarm(
            3,
            1,
            3,
            Durability.REPLICATED,
            10 * SECOND,
            60 * SECOND,
            0,
            Set.of(),
            SECOND,
            0,
            0,
            MILLI / 10,
            MILLI / 10,
            1 << 12,
            true,
            true,
            3,
            false,
            /* files= */ 0,
            /* readsOneIn= */ 15,
            /* lingers= */ false,
            /* clocksOpposed= */ false,
            /* heartbeatNanos= */ SECOND,
            LeaseTerms.ofTtl(10 * SECOND).driftPpm());
    world = new SimulatedWorld(loop, swarm, 1);
    world.startAll();
    runUntil(() -> world.liveServers() == 3);
    world
        .chunkServers()
        .nodes()
        .forEach(
            node -> node.disk().setHook((_, _) -> diskCalls += ReplicaProbe.isLooking() ? 0 : 1));
    client = new ClientStack(world, world.clientHosts().getFirst().begin());
  }

  @AfterEach
  void restoreLogging() {
    LOGGER.setLevel(null);
  }

  @Test
  void aLoneChange() {
    repeat(client::mkdirs);

    assertThat(messages.median()).isEqualTo(1);
    assertThat(logOrdinals.median()).isEqualTo(1);
    assertThat(tasks.median()).isLessThanOrEqualTo(7);
  }

  @Test
  void aFlushedAppend() {
    AsyncAppender file =
        await(client.openFiles.create(client.streamedFile(new FilePath("/log"), false, 1 << 20)));
    repeat(_ -> file.append(content()));

    assertThat(messages.median()).isEqualTo(6);
    assertThat(logOrdinals.median()).isZero();
    assertThat(chunkServerDiskCalls.median()).isEqualTo(6);
    assertThat(tasks.median()).isLessThanOrEqualTo(19);
  }

  @Test
  void creatingAndClosingASmallFile() {
    SmallFileClient files = client.newSmallFileClient();
    repeat(path ->
        files
            .create(client.smallFile(path))
            .thenCompose(file -> files.closeWritten(file, content(), Optional.empty()))
            .thenApply(Optional::orElseThrow));

    assertThat(messages.median()).isEqualTo(5);
    assertThat(logOrdinals.median()).isEqualTo(3);
    assertThat(chunkServerDiskCalls.median()).isEqualTo(3);
    assertThat(tasks.median()).isLessThanOrEqualTo(26);
  }

  private static ByteBuffer content() {
    return ByteBuffer.allocate(1024).put(0, (byte) 1);
  }

  private void repeat(Function<FilePath, CompletableFuture<?>> operation) {
    List<Count> counts = List.of(messages, tasks, chunkServerDiskCalls, logOrdinals);
    for (int i = 0; i < OPERATIONS; i++) {
      await(operation.apply(new FilePath("/" + i)));
      counts.forEach(Count::sample);
    }
  }

  private <T> T await(CompletableFuture<T> result) {
    runUntil(result::isDone);
    return result.join();
  }

  private void runUntil(BooleanSupplier condition) {
    long limit = loop.now() + 30 * SECOND;
    while (!condition.getAsBoolean()) {
      assertThat(loop.step(limit)).as("ends in time").isTrue();
    }
    assertThat(loop.violation()).isNull();
  }

  private static final class Count {
    private final LongSupplier total;
    private final List<Long> increases = new ArrayList<>();
    private long last;

    Count(LongSupplier total) {
      this.total = total;
    }

    void sample() {
      long now = total.getAsLong();
      increases.add(now - last);
      last = now;
    }

    long median() {
      return increases.stream().sorted().toList().get(increases.size() / 2);
    }
  }
}
