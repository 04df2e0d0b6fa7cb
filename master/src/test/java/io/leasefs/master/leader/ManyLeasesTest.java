package io.leasefs.master.leader;

import static io.leasefs.master.leader.World.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.model.ChunkHandle;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** One server holds more leases than the control loop handles in one slice. */
class ManyLeasesTest {
  private final World world = World.with("cs1");
  private final World.FakeServer holder = world.server("cs1");
  private final List<ChunkHandle> chunks = new ArrayList<>();

  @BeforeEach
  void openChunks() {
    world.checksInvariant = false;
    holder.reportsSeldom = true;
    for (int i = 0; i < 1_100; i++) {
      chunks.add(world.create("/f" + i, 1).last().orElseThrow().handle());
      holder.send();
    }
    world.pass(SECOND);
  }

  @Test
  void heartbeatThatOvertakesTheAdoptionByANewLeaderLosesNoLease() {
    world.log.lead();
    holder.sendInFull();

    assertThat(holder.held).hasSameSizeAs(chunks);
    assertThat(holder.responses).allMatch(response -> response.revocations().isEmpty());
  }

  @Test
  void everyChunkOfARestartedHolderGetsANewLease() {
    holder.kill();
    holder.start();
    world.pass(SECOND);

    assertThat(holder.held).hasSameSizeAs(chunks);
  }

  @Test
  void everyChunkOfAnExpiredWriterIsSealed() {
    world.pass(63 * SECOND);
    holder.sendInFull();

    assertThat(chunks).allMatch(chunk -> world.chunk(chunk).isSealed());
  }
}
