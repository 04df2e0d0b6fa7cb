package io.leasefs.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.DiskChange;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.Durability;
import io.leasefs.simulator.Script.Writer;
import io.leasefs.simulator.runtime.SecondDisk;
import io.leasefs.simulator.world.ChunkNode;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Three servers and no fourth: two of them lose a chunk that is written to, and the third has it
 * whole. What was acknowledged is there, the chunk is written to again, and gets its copies back at
 * the servers that lost theirs.
 */
class LastCopyTest {
  private static final long MILLI = 1_000_000;
  private static final long SECOND = 1_000 * MILLI;

  /** The files of a young chunk were never flushed: after a power cut they are empty or gone. */
  @Test
  @Tag("slow")
  void twoOfThreeLosePowerBeforeAYoungChunkWasFlushed() {
    for (long seed = 1; seed <= 8; seed++) {
      loseTwo(seed, 30 * MILLI, (script, node) -> script.world.power().cut(node));
    }
  }

  /** They come back with other, empty disks. */
  @Test
  void twoOfThreeComeBackWithEmptyDisks() {
    for (long seed = 1; seed <= 4; seed++) {
      loseTwo(seed, 3 * SECOND, (script, node) -> script.world.disks().wipe(node));
    }
  }

  /** The disk returns by itself, and then has the only intact copy of the block. */
  @Test
  void memberOnAFailedDiskIsNotDeletedForACopyFromACorruptOne() {
    try (Script script = new Script(1, 3, Durability.SYNCED, false)) {
      Writer writer = script.writer(1);
      writer.appendAndWait(5 * SECOND);
      ChunkHandle chunk = script.chunk().handle();
      List<ChunkNode> others = script.secondaries(script.chunk());
      ChunkNode primary =
          script.world.chunkServers().node(script.chunk().active().primary().orElseThrow());
      script.world.kill(others.getLast().host());
      writer.appendAndWait(10 * SECOND);
      ChunkNode failing = others.getFirst();
      var _ = script.world.disks().change(failing, DiskChange.ADD, SecondDisk.PATH);
      script.pass(2 * SECOND);
      script.world.disks().flipBit(primary);
      script.world.disks().timeOut(failing, List.of(failing.stores().getFirst()));

      script.pass(8 * SECOND);

      assertThat(failing.stores().getFirst().chunk(chunk)).isPresent();
      writer.appendAndWait(30 * SECOND);
      script.heal();
      script.atRest();
    }
  }

  private interface Harm {
    void to(Script script, ChunkNode node);
  }

  private static void loseTwo(long seed, long age, Harm harm) {
    try (Script script = new Script(seed, 3, Durability.REPLICATED, false)) {
      script.pass(SECOND); // until the master knows of all disks
      Writer writer = script.writer(1);
      script.pass(age);
      writer.appendAndWait(5 * SECOND);
      ChunkHandle chunk = script.chunk().handle();
      List<ChunkNode> lose = script.secondaries(script.chunk());
      assertThat(lose).hasSize(2);
      for (ChunkNode node : lose) {
        harm.to(script, node);
      }
      script.pass(50 * MILLI);
      lose.forEach(script::restart);

      writer.appendAndWait(script.world.terms().grantorValidityNanos() + 10 * SECOND);

      script.until(
          30 * SECOND,
          "three copies",
          () ->
              script.chunk(chunk).active().members().size() == 3
                  && script.chunk(chunk).pending().isEmpty()
                  && script.chunk(chunk).learners().isEmpty());
      assertThat(script.chunks()).hasSize(1);
      script.atRest();
    }
  }
}
