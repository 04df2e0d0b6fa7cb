package io.leasefs.master.leader;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.DiskDetails;
import io.leasefs.common.api.Heartbeat.DiskReport;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.Problem;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.Locality;
import io.leasefs.master.leader.World.FakeServer;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class LowSpaceTest {
  private static final long SECOND = 1_000_000_000L;

  /** A twentieth of a fake server's capacity. */
  private static final long ENOUGH_BYTES = (1L << 41) / 20;

  /** A disk with less free space is full. */
  private static final long FULL_BYTES = 64 << 20;

  private final World world = World.with("cs1", "cs2", "cs3", "cs4");
  private final World three = World.with("cs1", "cs2", "cs3");

  @Test
  void onlyExpendableVersionsGiveWayOldestFirstWhenTooFewServersHaveRoom() {
    world.writeSmallFiles(List.of("/kept", "/old", "/new"));
    world.get(world.client.delete(world.request(), FilePath.parse("/kept"), false, false));
    world.get(world.client.deleteExpendable(world.request(), FilePath.parse("/old")));
    world.get(world.client.deleteExpendable(world.request(), FilePath.parse("/new")));

    world.server("cs1").freeBytes = 0;
    world.pass(10 * SECOND);
    assertThat(trash()).containsExactly("/new", "/old", "/kept");

    world.server("cs2").freeBytes = ENOUGH_BYTES - 1;
    world.pass(4 * SECOND);
    assertThat(trash()).containsExactly("/new", "/kept");

    world.pass(20 * SECOND);
    assertThat(trash()).containsExactly("/kept");
  }

  @Test
  void aWriterWaitsForEvictionsAndIsRefusedOnlyWhenNoneAreLeft() {
    three.writeSmallFiles(List.of("/old"));
    expend(three, "/old");
    fillAll(FULL_BYTES - 1);
    assertThat(trash(three)).containsExactly("/old");
    assertThat(refusalOfAChunk()).isEqualTo(ErrorCode.STARTING);

    three.pass(10 * SECOND);
    assertThat(trash(three)).isEmpty();
    assertThat(refusalOfAChunk()).isEqualTo(ErrorCode.NO_SPACE);
  }

  @Test
  void entriesThatCannotEndTheShortageStay() {
    three.writeSmallFiles(List.of("/old"));
    expend(three, "/old");
    fillAll(FULL_BYTES / 2);
    assertThat(refusalOfAChunk()).isEqualTo(ErrorCode.NO_SPACE);

    three.pass(10 * SECOND);
    assertThat(trash(three)).containsExactly("/old");
  }

  @Test
  void aWriterWaitsForTheSpaceOfADeletedFileOnlyIfThatIsEnough() {
    three.writeSmallFiles(List.of("/a", "/b"));
    fillAll(FULL_BYTES - 2);
    assertThat(refusalOfAChunk()).isEqualTo(ErrorCode.NO_SPACE);
    three.get(three.client.delete(three.request(), FilePath.parse("/a"), false, true));
    assertThat(refusalOfAChunk()).isEqualTo(ErrorCode.NO_SPACE);
    three.get(three.client.delete(three.request(), FilePath.parse("/b"), false, true));
    assertThat(refusalOfAChunk()).isEqualTo(ErrorCode.STARTING);
    three.pass(2 * SECOND);
    assertThat(refusalOfAChunk()).isEqualTo(ErrorCode.STARTING);
  }

  @Test
  @Tag("slow")
  void entriesThatFreeNothingStayHoweverManyTheyAre() {
    List<String> kept = IntStream.range(0, 1_100).mapToObj(i -> "/d/f" + i).toList();
    three.writeSmallFiles(kept);
    three.writeSmallFiles(List.of("/last"));
    three.get(three.client.createSnapshot(three.request(), FilePath.parse("/d"), "s"));
    three.checksInvariant = false;
    kept.forEach(path -> expend(three, path));
    three.checksInvariant = true;
    long reserveForRepair = kept.size() / 20;
    fillAll(FULL_BYTES + reserveForRepair - 1);
    assertThat(refusalOfAChunk()).isEqualTo(ErrorCode.STARTING);
    three.settle();
    assertThat(refusalOfAChunk()).isEqualTo(ErrorCode.NO_SPACE);

    expend(three, "/last");
    assertThat(refusalOfAChunk()).isEqualTo(ErrorCode.STARTING);
    three.pass(2 * SECOND);
    assertThat(trash(three)).hasSameSizeAs(kept).doesNotContain("/last");
  }

  @Test
  void aFileGivesWayOnlyWithAllItsNames() {
    three.writeSmallFiles(List.of("/a"));
    var link = new PathChange.CreateLink(FilePath.parse("/a"));
    assertThat(three.outcomes(new PathChange.At(FilePath.parse("/b"), link))).containsOnly("OK");
    var unlink = new PathChange.Delete(false, true, true);
    three.outcomes(new PathChange.At(FilePath.parse("/a"), unlink));
    fillAll(FULL_BYTES - 1);
    assertThat(refusalOfAChunk()).isEqualTo(ErrorCode.NO_SPACE);
    assertThat(trash(three)).containsExactly("/a");

    three.outcomes(new PathChange.At(FilePath.parse("/b"), unlink));
    assertThat(refusalOfAChunk()).isEqualTo(ErrorCode.STARTING);
    three.pass(2 * SECOND);
    assertThat(trash(three)).isEmpty();
  }

  @Test
  void repairMakesRoomOnTheOnlyServerThatCanTakeTheReplica() {
    three.writeSmallFiles(List.of("/old"));
    expend(three, "/old");
    FakeServer full = three.server("cs3");
    fill(full, FULL_BYTES - 1);
    three.server("cs4").start();
    three.server("cs5").start();
    three.pass(5 * SECOND);
    three.create("/five", 5);
    assertThat(trash(three)).containsExactly("/old");
    three.pass(30 * SECOND);
    assertThat(trash(three)).isEmpty();
  }

  @Test
  void aFullHeapEvictsEntriesWithoutBytes() {
    FilePath inner = FilePath.parse("/a/b");
    world.get(world.client.mkdir(world.request(), inner, true, 0755));
    world.get(world.client.deleteExpendable(world.request(), inner));
    world.get(world.client.deleteExpendable(world.request(), inner.parent()));
    world.pass(3 * SECOND);
    assertThat(trash()).containsExactly("/a", "/a/b");

    world.heapNearlyFull = true;
    world.pass(3 * SECOND);
    assertThat(trash()).isEmpty();
  }

  @Test
  void evictionsAreReportedByEveryLeaderUntilTheEntriesWouldHaveExpired() {
    world.writeSmallFiles(List.of("/a", "/b"));
    world.get(world.client.deleteExpendable(world.request(), FilePath.parse("/a")));
    world.get(world.client.deleteExpendable(world.request(), FilePath.parse("/b")));
    assertThat(problems()).isEmpty();
    world.heapNearlyFull = true;
    world.pass(3 * SECOND);
    world.heapNearlyFull = false;
    assertThat(problems()).singleElement().asString().contains("2 entries", "-Xmx");

    world.log.lead();
    world.pass(15 * SECOND);
    assertThat(problems()).singleElement().asString().contains("2 entries").doesNotContain("-Xmx");
    world.pass(7 * 3600 * SECOND);
    assertThat(problems()).isEmpty();
  }

  private List<String> problems() {
    return world.get(world.operator.status()).leaderProblems().stream()
        .map(Problem::cause)
        .toList();
  }

  private static void expend(World world, String path) {
    world.get(world.client.deleteExpendable(world.request(), FilePath.parse(path)));
  }

  private void fillAll(long freeBytes) {
    three.servers.values().forEach(server -> fill(server, freeBytes));
    three.pass(2 * SECOND);
  }

  private static void fill(FakeServer server, long freeBytes) {
    server.diskReports =
        Optional.of(
            List.of(
                new DiskReport(
                    server.disk,
                    freeBytes,
                    1L << 41,
                    /* full= */ freeBytes < FULL_BYTES,
                    /* stalled= */ false,
                    DiskDetails.UNKNOWN)));
  }

  private ErrorCode refusalOfAChunk() {
    return three.refusal(
        three.client.reserveChunks(three.request(), 1, 3, List.of(), Locality.UNKNOWN));
  }

  private List<String> trash() {
    return trash(world);
  }

  private static List<String> trash(World world) {
    return world.state.trash(Optional.empty()).stream().map(one -> one.path().text()).toList();
  }
}
