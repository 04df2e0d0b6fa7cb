package io.leasefs.simulator;

import static io.leasefs.simulator.Script.FILE;
import static io.leasefs.simulator.Script.MILLI;
import static io.leasefs.simulator.Script.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.Heartbeat.ReplicaState;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FilePath;
import io.leasefs.simulator.Script.Appended;
import io.leasefs.simulator.Script.Writer;
import io.leasefs.simulator.disk.SimulatedDisk;
import io.leasefs.simulator.world.ChunkNode;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Three servers have a closed and an open file, both synced. (1) The disks of the open one's
 * secondaries are copied; (2) more records are acknowledged; (3) all are killed; (4) the
 * secondaries register once more, each alone, so no new version comes of it; (5) their disks are
 * put back.
 */
class OldImageTest {
  private final Script script = new Script(49, 3, Durability.SYNCED, false, 120 * SECOND);
  private final ChunkHandle sealed = closedFile();
  private final Writer writer = script.writer(1);
  private final ChunkHandle open = script.chunk().handle();
  private final ChunkNode primary = script.primary(script.chunk());
  private final List<ChunkNode> secondaries = script.secondaries(script.chunk());

  @BeforeEach
  void putBothSecondariesBack() {
    writer.appendAndWait(SECOND);
    List<SimulatedDisk.Image> images =
        secondaries.stream().map(node -> node.disk().image()).toList();
    for (int i = 0; i < 5; i++) {
      writer.appendAndWait(SECOND);
    }
    script.world.chunkServers().nodes().forEach(node -> script.world.kill(node.host()));
    for (int i = 0; i < 2; i++) {
      script.restart(secondaries.get(i));
      script.pass(300 * MILLI);
      script.world.disks().putBack(secondaries.get(i), images.get(i));
    }
  }

  @AfterEach
  void close() {
    script.close();
  }

  /** Each start raises the incarnation: the second one used to pass, and five records were lost. */
  @Test
  @Tag("F49")
  void oldImagesAreRefusedHoweverOftenTheyAreStarted() {
    Appended waiting = writer.append(300);
    for (int start = 0; start < 5; start++) {
      secondaries.forEach(script.world.chunkServers()::restart);
      script.pass(4 * SECOND);
      assertThat(script.liveServers()).isZero();
    }
    assertThat(waiting.isAnswered()).isFalse();
  }

  @Test
  void acceptedOldImagesKeepWhatIsSealedAndWaitForTheRest() {
    long acknowledged = script.records.mustReach(FILE);
    secondaries.forEach(ChunkNode::acceptOldImage);
    secondaries.forEach(script.world.chunkServers()::restart);
    Appended waiting = writer.append(300);
    script.pass(10 * SECOND);
    assertThat(script.liveServers()).isEqualTo(2);
    assertThat(waiting.isAnswered()).isFalse();
    for (ChunkNode node : secondaries) {
      script.world.power().cut(node);
      script.restart(node);
      script.pass(3 * SECOND);
      assertThat(script.report(node, sealed).state()).isEqualTo(ReplicaState.SEALED);
      assertThat(script.report(node, open).state()).isEqualTo(ReplicaState.DAMAGED);
    }

    script.restart(primary);
    script.until(20 * SECOND, "it goes on", waiting::isAcknowledged);
    assertThat(waiting.place().fileOffset()).isEqualTo(acknowledged);
    script.atRest();
  }

  private ChunkHandle closedFile() {
    script.pass(SECOND); // until the master knows of all disks
    Writer other = script.writer(2, FilePath.parse("/closed"), 0);
    other.appendAndWait(SECOND);
    other.close();
    script.pass(SECOND);
    return script.chunk().handle();
  }
}
