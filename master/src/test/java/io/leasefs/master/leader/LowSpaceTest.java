package io.leasefs.master.leader;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.Problem;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.Locality;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class LowSpaceTest {
  private static final long SECOND = 1_000_000_000L;

  /** A twentieth of a fake server's capacity. */
  private static final long ENOUGH_BYTES = (1L << 41) / 20;

  private final World world = World.with("cs1", "cs2", "cs3", "cs4");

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
    world.writeSmallFiles(List.of("/old"));
    world.get(world.client.deleteExpendable(world.request(), FilePath.parse("/old")));
    world.servers.values().forEach(server -> server.freeBytes = 0);
    world.pass(3 * SECOND);
    assertThat(trash()).isEmpty();
    assertThat(refusalOfAChunk()).isEqualTo(ErrorCode.STARTING);

    world.pass(10 * SECOND);
    assertThat(refusalOfAChunk()).isEqualTo(ErrorCode.NO_SPACE);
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

  private ErrorCode refusalOfAChunk() {
    return world.refusal(
        world.client.reserveChunks(world.request(), 1, 3, List.of(), Locality.UNKNOWN));
  }

  private List<String> trash() {
    return world.state.trash(Optional.empty()).stream().map(one -> one.path().text()).toList();
  }
}
