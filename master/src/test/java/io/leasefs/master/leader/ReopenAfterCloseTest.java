package io.leasefs.master.leader;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.MasterApi.OpenFile;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.FilePath;
import io.leasefs.master.leader.World.FakeServer;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** An open that follows a close before the primary's seal has reached the master. */
class ReopenAfterCloseTest {
  private final World world = World.with("cs1", "cs2", "cs3");
  private ChunkHandle chunk;
  private FakeServer primary;

  @BeforeEach
  void closeAndDelayTheSeal() {
    OpenFile open = world.create("/log", 3);
    world.pass(World.SECOND);
    chunk = open.last().orElseThrow().handle();
    primary = world.server(world.chunk(chunk).active().primary().orElseThrow().name());
    primary.sendsLate = true;
    world.get(
        world.client.close(
            world.request(),
            open.status().id(),
            open.openNumber(),
            Optional.empty(),
            Optional.empty(),
            false));
    assertThat(primary.copy(chunk).sealed).isTrue();
    assertThat(world.chunk(chunk).seal()).isEmpty();
  }

  @Test
  void waitsForTheSealAndReopensTheChunk() {
    long version = world.chunk(chunk).active().version();
    CompletableFuture<OpenFile> opening = open();
    primary.late.run();

    assertThat(world.get(opening).last().orElseThrow().handle()).isEqualTo(chunk);
    assertThat(world.chunk(chunk).seal()).isEmpty();
    assertThat(world.chunk(chunk).active().version()).isGreaterThan(version);
    assertThat(open()).as("a second writer does not wait").isCompleted();
  }

  @Test
  void isAnsweredIfTheSealNeverArrives() {
    primary.freeze();
    CompletableFuture<OpenFile> opening = open();

    world.pass(2 * World.SECOND);

    assertThat(opening).isCompleted();
  }

  private CompletableFuture<OpenFile> open() {
    var opening = world.client.openForWrite(world.request(), FilePath.parse("/log"), 0);
    world.settle();
    return opening;
  }
}
