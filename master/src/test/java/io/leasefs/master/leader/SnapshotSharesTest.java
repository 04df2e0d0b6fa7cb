package io.leasefs.master.leader;

import static io.leasefs.master.leader.World.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.leasefs.common.api.ClusterHealth;
import io.leasefs.common.api.Problem;
import io.leasefs.common.api.SnapshotApi;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.FeatureLevel;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.RequestId;
import io.leasefs.common.model.SnapshotSchedule;
import io.leasefs.common.security.Caller;
import io.leasefs.common.security.Identity;
import io.leasefs.common.security.Role;
import io.leasefs.master.snapshot.SnapshotScheduler;
import io.leasefs.master.state.snapshot.SnapshotShares;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** What the leader admits for each owner, and what it says about schedules that do not protect. */
class SnapshotSharesTest {
  private static final FilePath HOME = FilePath.parse("/homes/alice");
  private static final SnapshotSchedule HOURLY = new SnapshotSchedule(3_600_000, 7_200_000);

  /** One user may have 32 snapshots and one schedule. */
  private final World world = new World(FeatureLevel.NEWEST, new SnapshotShares(256));

  private long sequence;

  @BeforeEach
  void createHome() {
    world.log.lead();
    world.settle();
    world.get(world.client.mkdir(world.request(), HOME.parent(), false, 0777));
    world.get(asAlice(id -> world.client.mkdir(id, HOME, false, 0755)));
  }

  @Test
  void concurrentRequestsGetNoMoreThanTheShareAndAnAdministratorIsNotBoundByIt() {
    List<CompletableFuture<?>> requests = takeSnapshots(40);
    assertThat(requests.stream().filter(one -> !one.isCompletedExceptionally())).hasSize(32);
    assertThat(world.refusal(requests.getLast())).isEqualTo(ErrorCode.QUOTA_EXCEEDED);

    world.get(world.client.deleteSnapshot(world.request(), HOME, "s0"));
    world.get(asAlice(id -> world.client.createSnapshot(id, HOME, "again")));
    world.get(world.client.createSnapshot(world.request(), HOME, "by-admin"));
    world.get(world.client.setSnapshotSchedule(world.request(), HOME, Optional.of(HOURLY)));
    world.pass(2 * SECOND);
    assertThat(world.state.snapshots().count()).isEqualTo(34);
  }

  @Test
  void aUsersScheduleFailsAtHerShareAndItsNameCannotEndTheQuotedReason() {
    takeSnapshots(32);
    FilePath forged = HOME.child("a \"forged");
    world.get(asAlice(id -> world.client.mkdir(id, forged, false, 0755)));
    world.get(asAlice(id -> world.client.setSnapshotSchedule(id, forged, Optional.of(HOURLY))));
    Logger logger = (Logger) LoggerFactory.getLogger(SnapshotScheduler.class);
    var level = logger.getLevel();
    ListAppender<ILoggingEvent> lines = new ListAppender<>();
    lines.start();
    logger.addAppender(lines);
    logger.setLevel(ch.qos.logback.classic.Level.WARN);
    try {
      world.pass(3 * SECOND);
    } finally {
      logger.setLevel(level);
      logger.detachAppender(lines);
    }

    assertThat(lines.list).hasSize(1);
    assertThat(lines.list.getFirst().getFormattedMessage())
        .contains("alice has 32 snapshots")
        .doesNotContain("\"forged");
    assertThat(warnings())
        .singleElement()
        .asString()
        .contains("QUOTA_EXCEEDED")
        .doesNotContain("alice");
    world.get(world.client.setSnapshotSchedule(world.request(), forged, Optional.empty()));
    assertThat(warnings()).isEmpty();
  }

  @Test
  void statusWarnsOfAMovedLockedScheduleUntilThatIsAcknowledged() {
    FilePath moved = FilePath.parse("/old");
    world.get(world.client.lockSnapshotSchedule(world.request(), HOME, HOURLY, 60_000));
    world.pass(2 * SECOND);
    assertThat(warnings()).isEmpty();

    world.get(world.client.rename(world.request(), HOME.parent(), moved, false));
    world.log.lead();
    world.pass(2 * SECOND);
    assertThat(warnings()).singleElement().asString().contains("unprotected");

    world.get(
        world.client.acknowledgeScheduleMove(
            new SnapshotApi.ScheduleMove(world.request(), moved.child("alice"))));
    assertThat(warnings()).isEmpty();
  }

  private List<CompletableFuture<?>> takeSnapshots(int count) {
    List<CompletableFuture<?>> requests = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      String name = "s" + i;
      requests.add(asAlice(id -> world.client.createSnapshot(id, HOME, name)));
    }
    world.pass(SECOND);
    assertThat(requests).allMatch(CompletableFuture::isDone);
    return requests;
  }

  private <T> CompletableFuture<T> asAlice(Function<RequestId, CompletableFuture<T>> request) {
    RequestId id = new RequestId(new ClientId(1, 1), ++sequence, 1, 0);
    return Caller.callAs(
        Optional.of(new Identity("alice", Role.USER)), Optional.empty(), () -> request.apply(id));
  }

  private List<String> warnings() {
    return ClusterHealth.of(world.get(world.operator.status()), List.of()).problems().stream()
        .filter(problem -> problem.kind() == Problem.Kind.SNAPSHOTS_FAILING)
        .map(Problem::cause)
        .toList();
  }
}
