package io.leasefs.master.leader;

import static io.leasefs.master.leader.World.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.MasterApi;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.FilePath;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class UnequalRacksTest {
  private static final int FILES = 21;

  private final World world = World.with();

  @Test
  void onlyServerOfAThirdRackGetsAnEvenShare() {
    List<ChunkHandle> chunks = writeOn("a1 a2 a3 b1 b2 b3 c1");
    assertThat(world.server("c1").copies).hasSizeBetween(7, 11);
    assertThat(chunks).allMatch(chunk -> racks(chunk) >= 2);
  }

  @Test
  void equalRacksEachGetAReplica() {
    assertThat(writeOn("a1 a2 b1 b2 c1 c2")).allMatch(chunk -> racks(chunk) == 3);
  }

  @Test
  void repairDoesNotFavourTheSmallRack() {
    List<ChunkHandle> chunks = writeOn("a1 a2 a3 a4 b1 b2 b3 b4 c1");
    setReplication(4);
    assertThat(chunks).allMatch(chunk -> world.chunk(chunk).active().members().size() == 4);
    assertThat(world.server("c1").copies).hasSizeLessThan(14);
  }

  @Test
  void excessReplicasAlsoLeaveTheSmallRack() {
    List<ChunkHandle> chunks = writeOn("a1 a2 a3 b1 b2 b3 c1");
    setReplication(7);
    setReplication(3);
    assertThat(world.server("c1").copies).hasSizeLessThan(14);
    assertThat(chunks).allMatch(chunk -> racks(chunk) >= 2);
  }

  @Test
  void rackWithMostServersNeverHasAllReplicas() {
    List<ChunkHandle> chunks = writeOn("a1 a2 a3 a4 a5 a6 b1 c1");
    assertThat(chunks).allMatch(chunk -> racks(chunk) >= 2);
    setReplication(2);
    assertThat(chunks).allMatch(chunk -> racks(chunk) == 2);
  }

  @Test
  void lowerReplicationKeepsTheOnlyReplicaOfARack() {
    startServers("a1 a2 b1");
    ChunkHandle chunk = world.closed("/f");
    World.Copy alone = world.server("b1").copy(chunk);

    setReplication("/f", 2);
    world.pass(20 * SECOND);

    assertThat(world.chunk(chunk).active().members()).hasSize(2);
    assertThat(racks(chunk)).isEqualTo(2);
    assertThat(world.server("b1").copies.get(chunk)).isSameAs(alone);
  }

  private List<ChunkHandle> writeOn(String servers) {
    startServers(servers);
    return IntStream.range(0, FILES).mapToObj(i -> world.closed("/f" + i)).toList();
  }

  /** A server's rack is the first letter of its name. */
  private void startServers(String servers) {
    for (String name : servers.split(" ", -1)) {
      world.server(name).rack = name.substring(0, 1);
      world.server(name).start();
    }
    world.pass(2 * SECOND);
  }

  private void setReplication(int replication) {
    for (int i = 0; i < FILES; i++) {
      setReplication("/f" + i, replication);
    }
    world.pass(20 * SECOND);
  }

  private void setReplication(String path, int replication) {
    var attributes =
        new MasterApi.Attributes(Optional.of(replication), Optional.empty(), Optional.empty());
    world.get(world.client.setAttributes(world.request(), FilePath.parse(path), attributes));
  }

  private long racks(ChunkHandle chunk) {
    return world.chunk(chunk).active().members().stream()
        .map(member -> member.server().name().charAt(0))
        .distinct()
        .count();
  }
}
