package io.leasefs.master.leader;

import static io.leasefs.master.leader.World.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.MasterApi.OpenFile;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.master.leader.World.FakeServer;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SlowVerificationTest {
  private final World world = World.with("cs1", "cs2", "cs3", "cs4");

  @ParameterizedTest
  @CsvSource({"1, false", "64, true"})
  void aLargerReplicaHasMoreTimeToBeVerified(long mebibytes, boolean readmitted) {
    OpenFile open = world.create("/f", 3);
    ChunkHandle chunk = open.last().orElseThrow().handle();
    world.pass(3 * SECOND);
    List<FakeServer> holders =
        world.servers.values().stream().filter(server -> server.copies.containsKey(chunk)).toList();
    holders.forEach(server -> server.copy(chunk).length = mebibytes << 20);
    var _ =
        world.get(
            world.client.close(
                world.request(),
                open.status().id(),
                open.openNumber(),
                Optional.empty(),
                Optional.empty(),
                false));
    world.pass(3 * SECOND);
    FakeServer slow = holders.getFirst();
    for (FakeServer server : holders.subList(0, 2)) {
      server.kill();
      world.pass(60 * SECOND);
    }

    slow.makesCopies = false;
    slow.answersVerify = false;
    slow.start();
    world.pass(45 * SECOND);
    slow.answersVerify = true;
    world.pass(10 * SECOND);

    assertThat(world.chunk(chunk).active().memberAt(slow.id).isPresent()).isEqualTo(readmitted);
  }
}
