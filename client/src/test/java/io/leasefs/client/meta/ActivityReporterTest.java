package io.leasefs.client.meta;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.activity.ActivityMeter;
import io.leasefs.client.edge.ClientEdges;
import io.leasefs.client.fake.FakeMaster;
import io.leasefs.client.fake.FakeNetwork;
import io.leasefs.client.fake.VirtualTime;
import io.leasefs.client.retry.RetryPolicy;
import io.leasefs.common.api.ActivityReport;
import io.leasefs.common.api.ClientDescription;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.Locality;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.SessionId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ActivityReporterTest {
  private static final long SECOND = 1_000_000_000L;
  private static final ServerAddress FIRST = new ServerAddress("m1", 9000);
  private static final ServerAddress SECOND_MASTER = new ServerAddress("m2", 9000);

  private final VirtualTime time = new VirtualTime();
  private final FakeNetwork network = new FakeNetwork();
  private final ClientEdges edges = new ClientEdges(time, time, () -> 0, network);
  private final ActivityMeter meter = edges.activity();
  private final MasterRouter router =
      new MasterRouter(
          List.of(FIRST, SECOND_MASTER), new ClientId(1, 2), edges, RetryPolicy.DEFAULT, SECOND);
  private final ActivityReporter reporter = new ActivityReporter(edges, router);
  private final Master first = new Master();
  private final Master second = new Master();

  private static final class Master extends FakeMaster {
    final List<ActivityReport> alone = new ArrayList<>();
    final List<ActivityReport> carried = new ArrayList<>();
    @Nullable LeaseFsException refusal;

    @Override
    public CompletableFuture<Greeting> greet(
        ClientId client, Locality locality, ClientDescription description) {
      return new CompletableFuture<>();
    }

    @Override
    public CompletableFuture<Void> reportActivity(ClientId client, ActivityReport report) {
      alone.add(report);
      return refusal == null
          ? CompletableFuture.completedFuture(null)
          : CompletableFuture.failedFuture(refusal);
    }

    @Override
    public CompletableFuture<Long> renew(
        ClientId client, SessionId session, Optional<ActivityReport> activity) {
      activity.ifPresent(carried::add);
      return CompletableFuture.completedFuture(10 * SECOND);
    }
  }

  @BeforeEach
  void start() {
    network.masters.put(FIRST.toString(), first);
    network.masters.put(SECOND_MASTER.toString(), second);
    reporter.start();
  }

  @Test
  void aReaderReportsItsRateAndThenOnceThatItIsIdle() {
    time.pass(60 * SECOND);
    assertThat(first.alone).isEmpty();

    readFor(4);
    time.pass(60 * SECOND);
    assertThat(first.alone)
        .extracting(report -> report.load().perSecond(report.spanNanos()).readBytes())
        .containsExactly(1000.0, 1000.0, 0.0);
    assertThat(reporter.close()).isDone();
    assertThat(first.alone).hasSize(3);
  }

  @Test
  void renewalsCarryTheReportsAndAreNoActivityThemselves() {
    new ClientSession(edges, router).seen(new SessionId(1));
    time.pass(60 * SECOND);
    assertThat(first.carried).isEmpty();

    readFor(20);
    time.pass(60 * SECOND);
    assertThat(first.alone).isEmpty();
    assertThat(first.carried).hasSize(11);
    assertThat(first.carried.get(10).total().readBytes()).isEqualTo(20_000);
  }

  @Test
  void aCallThatHangsIsReportedButAHealthProbeIsNot() {
    for (int probe = 0; probe < 10; probe++) {
      meter.master().begin();
      time.pass(SECOND / 100);
      meter.master().end();
      time.pass(5 * SECOND);
    }
    assertThat(first.alone).isEmpty();

    meter.master().begin();
    time.pass(4 * SECOND);
    assertThat(first.alone)
        .extracting(report -> report.waits().master().nanos())
        .containsExactly(2 * SECOND, 2 * SECOND);
  }

  @Test
  void aSlowGreetingIsNoActivity() {
    CompletableFuture<?> greeting = router.greeting();
    time.pass(10 * SECOND);
    assertThat(greeting).isNotCompleted();
    assertThat(first.alone).isEmpty();
    assertThat(second.alone).isEmpty();
  }

  @Test
  void aShortCommandReportsOnlyIfItHasDoneMuch() {
    readFor(1);
    assertThat(reporter.close()).isDone();
    assertThat(first.alone).isEmpty();

    meter.count("/file", false, 16 << 20, 0, 1);
    assertThat(reporter.close()).isDone();
    assertThat(first.alone).singleElement().matches(ActivityReport::closing);
  }

  @Test
  void aReportFindsANewLeader() {
    first.refusal = new LeaseFsException(ErrorCode.NOT_LEADER, "not the leader");
    readFor(2);
    assertThat(second.alone).hasSize(1);
  }

  private void readFor(int seconds) {
    for (int i = 0; i < seconds * 10; i++) {
      meter.count("/data/file", false, 100, 0, 1);
      time.pass(SECOND / 10);
    }
  }
}
