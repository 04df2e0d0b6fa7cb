package io.leasefs.master.leader;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.AdminApi.ClusterStatus;
import io.leasefs.common.api.ClusterHealth;
import io.leasefs.common.api.DiskDetails;
import io.leasefs.common.api.Heartbeat.DiskReport;
import io.leasefs.common.api.Heartbeat.ReplicaState;
import io.leasefs.common.api.Problem;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.Locality;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SnapshotSchedule;
import io.leasefs.master.log.Operation;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class HealthTest {
  private static final long SECOND = World.SECOND;
  private static final long HOUR = 3600 * SECOND;
  private static final long DAY_MILLIS = 86_400_000;

  private final World world = World.with("a", "b", "c");

  @Test
  void clusterWithoutChunkserversOnlyWarns() {
    World empty = World.with();
    ClusterHealth health = ClusterHealth.of(empty.get(empty.operator.status()), List.of());
    assertThat(health.state()).isEqualTo(ClusterHealth.State.HEALTHY);
    assertThat(health.problems()).hasSize(1);
  }

  @Test
  void drainedOrFullServersTakeNoWrites() {
    assertThat(problems()).isEmpty();
    world.get(world.operator.drain(new ServerId("a"), false));
    world.server("b").freeBytes = 1 << 20;
    world.pass(2 * SECOND);
    assertThat(problems()).containsExactly("no_space");
    world.get(world.operator.drain(new ServerId("b"), false));
    assertThat(problems()).containsExactly("too_few_servers");
  }

  @Test
  void fullHeapIsNamedWithWhatWouldFreeIt() {
    trashAFile();
    world.heapNearlyFull = true;
    assertThat(problems()).containsExactly("heap_full m1");
    assertThat(status().leaderProblems().getFirst().cause())
        .contains("empty the trash", "-Xmx")
        .doesNotContain("disks", "old versions");
    world.heapNearlyFull = false;
    assertThat(problems()).isEmpty();
  }

  @Test
  void disksAreFullOnlyIfEvictionsWouldNotMakeRoom() {
    world.writeSmallFiles(List.of("/f"));
    world.servers.values().forEach(server -> server.freeBytes = (64 << 20) - 1);
    world.pass(2 * SECOND);
    assertThat(problems()).containsExactly("no_space");
    assertThat(status().leaderProblems().getFirst().cause())
        .contains("add disks")
        .doesNotContain("chunkservers", "empty the trash");

    world.get(world.client.deleteExpendable(world.request(), FilePath.parse("/f")));
    assertThat(problems()).doesNotContain("no_space");
  }

  @Test
  void expendableTrashThatASnapshotKeepsIsNoRoom() {
    world.writeSmallFiles(List.of("/d/f"));
    world.get(world.client.createSnapshot(world.request(), FilePath.parse("/d"), "s"));
    world.get(world.client.deleteExpendable(world.request(), FilePath.parse("/d/f")));
    world.servers.values().forEach(server -> server.freeBytes = (64 << 20) - 1);
    world.pass(4 * SECOND);
    assertThat(problems()).containsExactly("no_space");
  }

  @Test
  void deadServerIsNamedAndKeepsItsReplicas() {
    world.closed("/f");
    world.server("a").kill();
    world.pass(15 * SECOND);
    assertThat(problems()).contains("server_down a");
    assertThat(world.get(world.operator.nodes()).getFirst().replicas()).isOne();
  }

  @Test
  void unreachableServersDoNotCountUntilTheyAnswerAgain() {
    world.closed("/f");
    world.server("b").acceptsProbes = false;
    world.server("c").acceptsProbes = false;
    world.pass(18 * SECOND);
    assertThat(problems()).isEmpty();
    world.pass(7 * SECOND);
    assertThat(problems())
        .containsExactly("server_unreachable b", "server_unreachable c", "too_few_servers");
    assertThat(status().tolerance().orElseThrow().servers()).isZero();
    assertThat(world.get(world.operator.checkStop(List.of(new ServerId("a"))))).isPresent();
    world.servers.values().forEach(server -> server.acceptsProbes = true);
    world.pass(2 * SECOND);
    assertThat(problems()).isEmpty();
  }

  @Test
  void isolatedServerCondemnsNoOtherAndGetsNoNewChunk() {
    world.server("a").reachesPeers = false;
    world.server("a").acceptsProbes = false;
    world.pass(60 * SECOND);
    assertThat(problems()).containsExactly("server_unreachable a");
    assertThat(world.chunk(world.closed("/f")).active().memberAt(new ServerId("a"))).isEmpty();
  }

  @Test
  void leaderThatIsAheadExpiresNothingEarly() {
    trashAFile();
    scheduleSnapshots(120_000);
    world.wallErrorMillis = DAY_MILLIS;
    world.log.lead();
    world.pass(60 * SECOND);
    assertThat(problems()).containsExactly("leader_clock_wrong m1", "clock_wrong m1");
    assertThat(status().trashEntries()).isOne();
    assertThat(status().timeForExpiry(Long.MAX_VALUE))
        .isLessThanOrEqualTo(world.now / World.MILLIS);
    assertThat(world.log.appended).noneMatch(Operation.ExpireSnapshot.class::isInstance);
    world.wallErrorMillis = 0;
    world.pass(70 * SECOND);
    assertThat(problems()).isEmpty();
    assertThat(world.log.appended).anyMatch(Operation.ExpireSnapshot.class::isInstance);
  }

  @Test
  void jumpWithoutAnyOtherClockShortensNoRetention() {
    for (World.FakeServer server : world.servers.values()) {
      server.kill();
      server.reportsClock = false;
      server.start();
    }
    world.pass(2 * SECOND);
    trashAFile();
    world.wallErrorMillis = DAY_MILLIS;
    assertTrashLastsItsTime();
  }

  @Test
  void leaderThatIsBehindDatesTheTrashByTheMajority() {
    skip(48 * HOUR);
    world.wallErrorMillis = -DAY_MILLIS;
    trashAFile();
    world.wallErrorMillis = 0;
    assertTrashLastsItsTime();
  }

  @Test
  void deadLeaderWhoseClockWasBehindShortensNoRetention() {
    skip(48 * HOUR);
    world.wallErrorMillis = -DAY_MILLIS;
    world.log.lead();
    world.pass(5 * SECOND);
    trashAFile();
    world.wallErrorMillis = 0;
    world.log.lead();
    assertTrashLastsItsTime();
  }

  @Test
  void deadLeaderWhoseClockWasBehindHoldsBackTheTimeForGateways() {
    skip(5 * HOUR);
    world.log.unreachableClockErrors.put(new ServerId("m2"), -2 * HOUR / World.MILLIS);
    world.log.lead();
    world.pass(5 * SECOND);
    assertThat(status().timeForExpiry(Long.MAX_VALUE))
        .isLessThanOrEqualTo(world.trueWallMillis() - 2 * HOUR / World.MILLIS);
    assertThat(problems()).isEmpty();
  }

  @Test
  void failingScheduleIsAWarningUntilItWorks() {
    scheduleSnapshots(120_000);
    world.heapNearlyFull = true;
    world.pass(12 * SECOND);
    world.heapNearlyFull = false;
    assertThat(problems()).singleElement().asString().startsWith("snapshots_failing");
    assertHealthy();
    world.pass(12 * SECOND);
    assertThat(problems()).isEmpty();
  }

  @Test
  void clientThatKeepsComplainingCausesOnlyAWarning() {
    ServerId a = new ServerId("a");
    for (int i = 0; i < 3; i++) {
      assertThat(problems()).isEmpty();
      world.get(
          world.client.reserveChunks(
              world.request(), 1, 2, List.of(a, new ServerId("unknown")), Locality.UNKNOWN));
      world.pass(11 * SECOND);
    }

    assertThat(problems()).containsExactly("client_writes_failing a");
    assertHealthy();
    assertThat(world.chunk(world.closed("/f")).active().memberAt(a)).isPresent();
    world.pass(60 * SECOND);
    assertThat(problems()).isEmpty();
  }

  @Test
  void replicaOnAFailedDiskIsMissingAndNotCorrupt() {
    world.closed("/f");
    World.FakeServer a = world.server("a");
    a.diskReports =
        Optional.of(List.of(new DiskReport(a.disk, 0, 0, true, false, DiskDetails.UNKNOWN)));
    a.copies.values().forEach(copy -> copy.state = ReplicaState.DAMAGED);

    world.pass(2 * SECOND);

    assertThat(problems()).containsExactly("under_replicated", "disks_failed");
  }

  @Test
  void addedDiskIsNamedAfterTheFirstOneWasReplaced() {
    reportDisks(disk("old", "/first"), disk("added", "/second"), disk("removed", "/third"));
    reportDisks(disk("old", "/first"), disk("added", "/second"));
    assertThat(problems()).isEmpty();

    world.server("a").kill();
    world.server("a").start();
    reportDisks(disk("new", "/first"));
    assertThat(status().leaderProblems())
        .extracting(Problem::command)
        .containsExactly("leasefs disk add a /second");

    reportDisks(disk("new", "/first"), disk("added", "/second"));
    assertThat(problems()).isEmpty();
  }

  private void reportDisks(DiskReport... disks) {
    world.server("a").diskReports = Optional.of(List.of(disks));
    world.pass(3 * SECOND);
  }

  private static DiskReport disk(String id, String path) {
    var details = new DiskDetails(path, "", false, 1, 0, false, 0, false, false, false);
    return new DiskReport(new DiskId(id), 1L << 40, 1L << 41, false, false, details);
  }

  private void assertHealthy() {
    assertThat(ClusterHealth.of(status(), List.of()).state())
        .isEqualTo(ClusterHealth.State.HEALTHY);
  }

  private void assertTrashLastsItsTime() {
    world.pass(World.TRASH - SECOND);
    assertThat(status().trashEntries()).isOne();
    world.pass(60 * SECOND);
    assertThat(status().trashEntries()).isZero();
  }

  private void skip(long nanos) {
    world.stall(nanos);
    world.pass(5 * SECOND);
  }

  private void scheduleSnapshots(long keepMillis) {
    world.get(
        world.client.setSnapshotSchedule(
            world.request(), FilePath.ROOT, Optional.of(new SnapshotSchedule(10_000, keepMillis))));
    world.pass(2 * SECOND);
  }

  private void trashAFile() {
    world.closed("/f");
    world.get(world.client.delete(world.request(), FilePath.parse("/f"), false, false));
  }

  private ClusterStatus status() {
    return world.get(world.operator.status());
  }

  private List<String> problems() {
    return ClusterHealth.of(status(), List.of()).problems().stream()
        .map(problem -> (problem.kind().text() + " " + problem.subject()).strip())
        .toList();
  }
}
