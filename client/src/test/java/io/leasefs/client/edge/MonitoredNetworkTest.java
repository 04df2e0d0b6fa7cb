package io.leasefs.client.edge;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.fake.FakeChunkServer;
import io.leasefs.client.fake.FakeNetwork;
import io.leasefs.client.fake.Layouts;
import io.leasefs.client.fake.VirtualTime;
import io.leasefs.common.api.ChunkApi;
import io.leasefs.common.api.ProbeAnswer;
import io.leasefs.common.edge.Scheduler;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkPosition;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.peer.LagAwareScheduler;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

class MonitoredNetworkTest {
  private static final long MS = 1_000_000;
  private final VirtualTime time = new VirtualTime();
  private final List<CompletableFuture<Void>> calls = new ArrayList<>();
  private final ChunkApi server;
  private Supplier<CompletableFuture<ProbeAnswer>> answers =
      () -> CompletableFuture.completedFuture(ProbeAnswer.WORKING);
  private int probes;
  private Executor networkThread = Runnable::run;

  MonitoredNetworkTest() {
    FakeNetwork network = new FakeNetwork();
    network.chunkServers.put(
        Layouts.address(1).toString(),
        new FakeChunkServer() {
          @Override
          public CompletableFuture<ProbeAnswer> probe(Optional<ServerId> from) {
            probes++;
            return answers.get();
          }

          @Override
          public CompletableFuture<Void> sync(
              ChunkHandle chunk, long version, Optional<ChunkSeal> seal, ChunkPosition follows) {
            calls.add(new CompletableFuture<>());
            return calls.get(calls.size() - 1);
          }
        });
    Scheduler ticks = new LagAwareScheduler(time, time, () -> List.of(networkThread));
    server = new MonitoredNetwork(network, ticks).chunkServer(Layouts.address(1));
  }

  private CompletableFuture<Void> call() {
    return server.sync(new ChunkHandle(1), 1, Optional.empty(), ChunkPosition.NONE);
  }

  private void assertFailsBetween(CompletableFuture<Void> call, long fromMillis, long toMillis) {
    time.pass(fromMillis * MS);
    assertThat(call).isNotDone();
    time.pass((toMillis - fromMillis) * MS);
    assertThat(call.handle((done, failure) -> Futures.failureOf(failure).code()))
        .isCompletedWithValue(ErrorCode.TIMED_OUT);
  }

  @Test
  void frozenServerFailsWithinASecondAndItsCallIsCancelled() {
    CompletableFuture<Void> call = call();
    time.pass(5_000 * MS);
    answers = CompletableFuture::new;
    assertFailsBetween(call, 700, 1_000);
    assertThat(calls.get(0)).isCancelled();
  }

  @Test
  void overloadedProcessWaitsLongerUntilItsLoadEnds() {
    CompletableFuture<Void> call = call();
    time.pass(5_000 * MS);
    var working = answers;
    networkThread = task -> time.after(400 * MS, task);
    answers = CompletableFuture::new;
    time.pass(2_000 * MS);
    assertThat(call).isNotDone();

    networkThread = Runnable::run;
    answers = working;
    time.pass(60_000 * MS);
    answers = CompletableFuture::new;
    assertFailsBetween(call, 700, 1_010);
  }

  @Test
  void newServerOnABusyMachineMayPauseAfterItsFirstAnswer() {
    networkThread = task -> time.after(60 * MS, task);
    CompletableFuture<Void> call = call();
    time.pass(300 * MS);
    assertThat(probes).isEqualTo(1);
    answers = CompletableFuture::new;
    assertFailsBetween(call, 2_200, 3_500);
  }

  @Test
  void blockedNetworkThreadDelaysAFailureByAtMostEightTimes() {
    CompletableFuture<Void> call = call();
    time.pass(5_000 * MS);
    List<Runnable> queued = new ArrayList<>();
    networkThread = queued::add;
    answers = CompletableFuture::new;
    assertFailsBetween(call, 2_000, 8_000);
    assertThat(queued).hasSize(1);
  }

  @Test
  void firstContactMayTakeTwoSeconds() {
    answers = CompletableFuture::new;
    assertFailsBetween(call(), 2_000, 2_100);
  }

  @Test
  void workingServerHasTenMinutes() {
    assertFailsBetween(call(), 599_000, 601_000);
  }

  @Test
  void stalledDiskEndsTheWait() {
    answers = () -> CompletableFuture.completedFuture(ProbeAnswer.DISK_STALLED);
    assertFailsBetween(call(), 900, 1_200);
  }

  @Test
  void olderServerThatRefusesProbesIsAlive() {
    answers =
        () ->
            CompletableFuture.failedFuture(
                new LeaseFsException(ErrorCode.INVALID_ARGUMENT, "no such method"));
    assertFailsBetween(call(), 29_000, 31_000);
  }

  @Test
  void longRoundTripsRaiseTheLimit() {
    answers =
        () -> {
          CompletableFuture<ProbeAnswer> late = new CompletableFuture<>();
          time.after(750 * MS, () -> late.complete(ProbeAnswer.WORKING));
          return late;
        };
    CompletableFuture<Void> call = call();
    time.pass(10_000 * MS);
    answers = CompletableFuture::new;
    assertFailsBetween(call, 2_500, 4_000);
  }

  @Test
  void answersToOtherCallsShowThatTheServerIsAlive() {
    answers = CompletableFuture::new;
    CompletableFuture<Void> waiting = call();
    for (int i = 1; i < 100; i++) {
      assertThat(call()).isNotDone();
      time.pass(500 * MS);
      calls.get(i).complete(null);
    }
    assertThat(waiting).isNotDone();
  }

  @Test
  void promptOrIdleServerIsNotProbed() {
    assertThat(call()).isNotDone();
    time.pass(50 * MS);
    calls.get(0).complete(null);
    time.pass(10_000 * MS);
    assertThat(probes).isZero();
  }

  @Test
  void mistakenFailureRaisesTheLimitForAWhile() {
    CompletableFuture<Void> first = call();
    time.pass(1_000 * MS);
    CompletableFuture<ProbeAnswer> late = new CompletableFuture<>();
    answers = () -> late;
    assertFailsBetween(first, 700, 2_000);
    late.complete(ProbeAnswer.WORKING);
    answers = CompletableFuture::new;
    assertFailsBetween(call(), 5_000, 9_000);
    time.pass(20_000 * MS);
    assertFailsBetween(call(), 900, 1_000);
  }
}
