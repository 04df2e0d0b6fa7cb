package io.leasefs.master.leader;

import static io.leasefs.master.leader.World.MILLIS;
import static io.leasefs.master.leader.World.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.AdminApi.ClusterStatus;
import io.leasefs.common.api.AdminApi.Finding;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.RequestId;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.gc.ReplicaDeleter;
import io.leasefs.master.leader.World.FakeServer;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.state.trash.Trash;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Repair, deletion and admin queries with more chunks than fit in one slice or window. */
class ManyFilesTest {
  private static final int FILES = 1_200;

  private final World world = World.with("cs1", "cs2", "cs3", "cs4");

  ManyFilesTest() {
    world.checksInvariant = false;
    world.servers.values().forEach(server -> server.reportsSeldom = true);
    world.writeSmallFiles(paths().stream().map(FilePath::text).toList());
    world.pass(2 * SECOND);
  }

  @Test
  void idleTicksAndStatusDoNotReadHealthyChunks() {
    long before = world.stateReads;
    world.pass(3 * SECOND);

    assertThat(status().reportsIn()).isTrue();
    assertThat(status().underReplicated()).isZero();
    assertThat(fsck(100)).isEmpty();
    assertThat(world.stateReads - before).isLessThan(FILES / 2);
  }

  @Test
  void newFileIsNotUnavailableBeforeItsFirstReport() {
    world.writeSmallFiles(List.of("/new"));

    assertThat(status().unavailable()).isZero();
  }

  @Test
  @Tag("slow")
  void repairIsPacedByCompletionsAndCountedExactly() {
    FakeServer dead = world.server("cs1");
    dead.kill();
    world.pass(38 * SECOND);
    assertThat(status().underReplicated()).isEqualTo(dead.copies.size()).isGreaterThan(FILES / 2);

    world.pass(4 * SECOND);
    assertThat(status().underReplicated()).isZero();
    assertThat(world.state.chunkCountAt(dead.id)).isZero();

    dead.start();
    world.pass(2 * SECOND);
    assertThat(dead.copies).isEmpty();
    assertThat(status().stale()).isZero();
  }

  @Test
  void stuckTargetGetsABoundedNumberOfCopiesAndBlocksNoOthers() {
    FakeServer stuck = world.server("cs2");
    stuck.makesCopies = false;
    world.get(world.operator.drain(new ServerId("cs1"), false));
    world.pass(2 * SECOND);

    assertThat(world.state.chunksAfter(new ChunkHandle(0), 100_000))
        .filteredOn(entry -> !entry.learners().isEmpty())
        .hasSize(128);
    assertThat(world.state.chunkCountAt(new ServerId("cs1")))
        .isEqualTo(FILES - stuck.copies.size());
  }

  @Test
  void massDeleteIsPacedByCompletions() {
    world.get(world.client.delete(world.request(), FilePath.parse("/d"), true, true));
    world.pass(SECOND + 200 * MILLIS);

    assertThat(world.state.chunkCount()).isZero();
    for (FakeServer server : world.servers.values()) {
      assertThat(server.copies).isEmpty();
      assertThat(server.responses)
          .allMatch(
              response -> response.commands().size() <= ReplicaDeleter.MAX_IN_FLIGHT_PER_SERVER);
    }
    assertThat(status().quarantined()).isZero();
  }

  @Test
  void largeTrashIsEmptiedInStepsAndCountedOnce() {
    paths().forEach(path -> world.get(world.client.delete(world.request(), path, false, false)));
    RequestId request = world.request();
    assertThat(world.get(world.client.emptyTrash(request, 0))).isEqualTo(FILES);
    assertThat(world.state.result(request).orElseThrow().valueOrThrow())
        .isEqualTo(new OperationResult.Counted(FILES - Trash.STEP));
    assertThat(world.state.trashCount()).isZero();
  }

  @Test
  void largeTruncationDeletesItsReplicasWithoutQuarantine() {
    FilePath path = joinAll();
    FileId file = world.get(world.client.openForWrite(world.request(), path, 0)).status().id();
    world.get(world.client.truncate(world.request(), file, 0, /* skipTrash= */ true));
    assertThat(world.state.stat(path).lengthBytes()).isZero();
    assertThat(world.state.hasDetachedChunks()).isTrue();
    assertThat(status().underReplicated()).isZero();
    world.pass(3 * SECOND);
    assertThat(world.state.chunkCount()).isZero();
    world.servers.values().forEach(server -> assertThat(server.copies).isEmpty());
  }

  @Test
  void fsckChecksEachChunkOfALargeFileOnce() {
    FilePath path = joinAll();
    world.server("cs1").kill();
    world.pass(15 * SECOND);
    for (FilePath top : List.of(path, FilePath.ROOT)) {
      assertThat(world.get(world.operator.check(top, "", 10)))
          .hasSize(world.server("cs1").copies.size());
    }
  }

  @Test
  void fsckPagesListEveryFileOnceWhenManyAreAffected() {
    world.server("cs1").kill();
    world.pass(15 * SECOND);

    assertThat(fsck(70)).hasSize(world.server("cs1").copies.size()).doesNotHaveDuplicates();
  }

  @Test
  void fsckPagesListEveryFileOnceWhenFewAreAffected() {
    List<String> paths = List.of("/d/a/11", "/d/a/3", "/d/a.b/2");
    var five = new MasterApi.Attributes(Optional.of(5), Optional.empty(), Optional.empty());
    paths.forEach(
        path -> world.get(world.client.setAttributes(world.request(), FilePath.parse(path), five)));

    assertThat(fsck(2)).isEqualTo(paths);
  }

  /** Tree order puts /d/a/1 before /d/a.b/0; string order does not. */
  private static List<FilePath> paths() {
    return IntStream.range(0, FILES)
        .mapToObj(i -> FilePath.parse((i % 2 == 0 ? "/d/a.b/" : "/d/a/") + i))
        .toList();
  }

  private FilePath joinAll() {
    List<FilePath> paths = paths();
    world.get(world.client.concat(world.request(), paths.getFirst(), paths.subList(1, FILES)));
    return paths.getFirst();
  }

  private ClusterStatus status() {
    return world.get(world.operator.status());
  }

  private List<String> fsck(int pageSize) {
    List<String> paths = new ArrayList<>();
    List<Finding> page;
    do {
      page =
          world.get(
              world.operator.check(
                  FilePath.ROOT, paths.isEmpty() ? "" : paths.getLast(), pageSize));
      assertThat(page).hasSizeLessThanOrEqualTo(pageSize);
      page.forEach(finding -> paths.add(finding.path().text()));
    } while (page.size() == pageSize);
    return paths;
  }
}
