package io.leasefs.master.leader;

import static io.leasefs.master.leader.World.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.AdminApi.ClusterStatus;
import io.leasefs.common.api.AdminApi.Finding;
import io.leasefs.common.api.AdminApi.Wait;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.log.Operation;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Goals that the cluster cannot meet, as repair, drains and the reports to operators see them. */
class ReplicationGoalTest {
  private static final FilePath FILE = FilePath.parse("/d/f");

  private World world = World.with("cs1", "cs2", "cs3", "cs4");

  @Test
  void replicationAboveTheNumberOfServersIsReportedButNotAsUnderReplication() {
    ChunkHandle chunk = write(10);

    assertThat(members(chunk)).isEqualTo(4);
    assertThat(status().underReplicated()).isZero();
    assertThat(status().limitedByServers()).isEqualTo(1);
    assertThat(finding(chunk)).contains("replication 10 is limited to 4", "leasefs setrep 4");

    world.server("cs5").start();
    world.pass(5 * SECOND);
    assertThat(members(chunk)).isEqualTo(5);
  }

  @Test
  void deadServerCountsUntilItIsDrained() {
    ChunkHandle chunk = write(10);
    world.server("cs4").kill();
    world.pass(60 * SECOND);
    assertThat(status().underReplicated()).isEqualTo(1);
    assertThat(finding(chunk)).startsWith("under-replicated (3 of 4)");

    drain("cs4");
    world.get(world.operator.removeNode(new ServerId("cs4")));
    assertThat(status().underReplicated()).isZero();
    assertThat(members(chunk)).isEqualTo(3);
  }

  @Test
  void drainsLowerHighReplicationToThreeAndNoFurther() {
    ChunkHandle chunk = write(10);
    drain("cs4");
    assertThat(world.server("cs4").copies).isEmpty();

    drain("cs3");
    assertThat(members(chunk)).isEqualTo(3);
    assertThat(finding(chunk)).contains("waiting to move off draining cs3", "leasefs setrep");
  }

  @Test
  void drainRemovesAServerFromAnOpenChunkWithHighReplication() {
    ChunkHandle chunk = world.create("/f", 10).last().orElseThrow().handle();
    world.pass(SECOND);
    assertThat(members(chunk)).isEqualTo(4);

    ServerId primary = world.chunk(chunk).active().primary().orElseThrow();
    drain(primary.name());

    assertThat(world.state.chunkCountAt(primary)).isZero();
    assertThat(members(chunk)).isEqualTo(3);
  }

  @Test
  void threeReplicasOnThreeServersStayUntilReplicationIsLowered() {
    world = World.with("cs1", "cs2", "cs3");
    ChunkHandle chunk = write(3);
    drain("cs3");
    assertThat(members(chunk)).isEqualTo(3);

    world.server("cs3").kill();
    world.pass(60 * SECOND);
    assertThat(status().underReplicated()).isEqualTo(1);

    setReplication(2);
    assertThat(members(chunk)).isEqualTo(2);
    assertThat(status().underReplicated()).isZero();
  }

  @Test
  void fsckNamesTheFilesInTheTrashThatTheStatusCounts() {
    ChunkHandle chunk = write(4);
    world.server("cs4").kill();
    world.pass(15 * SECOND);
    world.get(world.client.delete(world.request(), FILE.parent(), true, false));

    assertThat(status().underReplicated()).isEqualTo(1);
    assertThat(fsck())
        .singleElement()
        .returns(FILE, Finding::path)
        .extracting(Finding::what)
        .asString()
        .startsWith("in the trash: under-replicated (3 of 4)");
    assertThat(world.get(world.operator.why(chunk)).getLast().what()).contains("trash empty");
    assertThat(world.get(world.operator.check(FilePath.ROOT, FILE.text(), 10))).isEmpty();
  }

  @Test
  void permanentlyDeletedFileThatCannotBePurgedYetIsNotCounted() {
    ChunkHandle chunk = world.create("/f", 3).last().orElseThrow().handle();
    world.pass(SECOND);
    world.servers.values().forEach(World.FakeServer::kill);
    world.pass(15 * SECOND);
    assertThat(status().unavailable()).isEqualTo(1);

    world.get(world.client.delete(world.request(), FilePath.parse("/f"), false, true));
    world.pass(2 * SECOND);

    assertThat(world.state.chunk(chunk)).isPresent();
    assertThat(fsck()).isEmpty();
    assertThat(status().unavailable()).isZero();
  }

  @Test
  void concatBetweenTwoReadsOfARepairCheckRemovesNoReplica() {
    boolean applied = true;
    for (int reads = 1; applied; reads++) {
      world = World.with("cs1", "cs2", "cs3");
      world.writeSmallFiles(List.of("/target", "/source"));
      world.server("cs3").kill();
      world.pass(12 * SECOND);
      world.log.loseQuorum();
      var concat =
          world.client.concat(
              world.request(), FilePath.parse("/target"), List.of(FilePath.parse("/source")));
      world.settle();

      long moment = world.stateReads + reads;
      world.beforeRead =
          () -> {
            if (world.stateReads == moment) {
              world.log.commitNext();
            }
          };
      world.pass(SECOND);

      applied = world.stateReads >= moment;
      assertThat(concat.isDone()).isEqualTo(applied);
      assertThat(world.log.appended).noneMatch(Operation.RemoveReplica.class::isInstance);
    }
  }

  private ChunkHandle write(int replication) {
    ChunkHandle chunk = world.closed(FILE.text());
    setReplication(replication);
    return chunk;
  }

  private void setReplication(int goal) {
    var change = new MasterApi.Attributes(Optional.of(goal), Optional.empty(), Optional.empty());
    world.get(world.client.setAttributes(world.request(), FILE, change));
    world.pass(5 * SECOND);
  }

  private void drain(String server) {
    world.get(world.operator.drain(new ServerId(server), false));
    world.pass(10 * SECOND);
  }

  private int members(ChunkHandle chunk) {
    return world.chunk(chunk).active().members().size();
  }

  private ClusterStatus status() {
    return world.get(world.operator.status());
  }

  private List<Finding> fsck() {
    return world.get(world.operator.check(FilePath.ROOT, "", 10));
  }

  /** The only finding of {@code fsck}, which {@code why} must give as well. */
  private String finding(ChunkHandle chunk) {
    assertThat(fsck()).extracting(Finding::path).containsExactly(FILE);
    String what = fsck().getFirst().what();
    assertThat(world.get(world.operator.why(chunk))).extracting(Wait::what).containsExactly(what);
    return what;
  }
}
