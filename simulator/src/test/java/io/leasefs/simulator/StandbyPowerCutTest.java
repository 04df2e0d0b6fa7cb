package io.leasefs.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.file.Descriptor;
import io.leasefs.common.checksum.Crc32c;
import io.leasefs.common.model.Durability;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** What a transfer counts as copied survives a power cut of all the standby's chunkservers. */
class StandbyPowerCutTest {
  private static final int CHUNK = 96 << 10;
  private static final int PAGE = 4 << 10;
  private static final int MOMENTS = 6;

  enum Change {
    SMALL_FILE,
    LARGE_FILE,
    SPARSE_FILE,
    OVERWRITE,
    OVERWRITE_WITH_SAME_CHECKSUM,
    APPEND,
    TRUNCATE
  }

  private record Round(TransferScript script, TransferScript.Job job, TransferScript.Run run) {}

  private String previousSnapshot = "";
  private List<String> previous = List.of();

  @ParameterizedTest
  @EnumSource
  @Tag("slow")
  void aCompleteRoundSurvives(Change change) {
    try (TransferScript script = prepare(1, change)) {
      script.nextRound().finish();

      cutPower(script);

      script.assertEqual();
      assertThat(script.standby.stat("f").durability()).isEqualTo(Durability.REPLICATED);
    }
  }

  @ParameterizedTest
  @EnumSource
  @Tag("slow")
  void aResumedRoundSendsWhatWasLost(Change change) {
    atManyMoments(
        change,
        round -> {
          round.script.sites.sites.kill(round.run.process.host());
          cutPower(round.script);
          round.job.finish();
          cutPower(round.script);
          round.script.assertEqual();
        });
  }

  @ParameterizedTest
  @EnumSource
  @Tag("slow")
  void aRunningRoundFailsOrSendsWhatWasLost(Change change) {
    atManyMoments(
        change,
        round -> {
          cutPower(round.script);
          if (round.script.sites.await(round.run.result.handle((_, why) -> why != null))) {
            round.run.kill();
            round.job.finish();
          }
          cutPower(round.script);
          round.script.assertEqual();
        });
  }

  @ParameterizedTest
  @EnumSource
  @Tag("slow")
  void anUndoneRoundLeavesThePreviousOne(Change change) {
    atManyMoments(
        change,
        round -> {
          TransferScript script = round.script;
          script.sites.sites.kill(round.run.process.host());
          cutPower(script);
          script.rollbackTo(previousSnapshot).finish();
          cutPower(script);
          assertThat(script.standby.describe()).isEqualTo(previous);
        });
  }

  @Test
  void aFirstCopySyncsTheFilesThatItKeeps() {
    try (TransferScript script = new TransferScript(1)) {
      ByteBuffer content = script.source.bytes(CHUNK);
      for (ScriptedTree tree : List.of(script.source, script.standby)) {
        script.sites.await(tree.client.put(ScriptedTree.path("f"), content));
      }
      script.standby.setModified("f", script.source.stat("f").modifiedTime());
      assertThat(script.nextRound().finish().bytesSent()).isZero();

      cutPower(script);

      script.assertEqual();
    }
  }

  private void atManyMoments(Change change, Consumer<Round> interruption) {
    long steps;
    try (TransferScript script = prepare(0, change)) {
      TransferScript.Job job = script.nextRound();
      long start = script.sites.main.loop.steps();
      job.finish();
      steps = script.sites.main.loop.steps() - start;
    }
    for (int moment = 1; moment <= MOMENTS; moment++) {
      try (TransferScript script = prepare(moment, change)) {
        TransferScript.Job job = script.nextRound();
        TransferScript.Run run = job.start();
        script.sites.main.steps(steps * moment / (MOMENTS + 1));
        interruption.accept(new Round(script, job, run));
      }
    }
  }

  /** Completes one round, and then changes the source. */
  private TransferScript prepare(long seed, Change change) {
    TransferScript script = new TransferScript(seed);
    ScriptedTree source = script.source;
    if (!List.of(Change.SMALL_FILE, Change.LARGE_FILE, Change.SPARSE_FILE).contains(change)) {
      source.create("f", 4, CHUNK);
    }
    if (change == Change.OVERWRITE_WITH_SAME_CHECKSUM) {
      writePagesWithTheirChecksums(source);
    }
    script.nextRound().finish();
    previousSnapshot = script.standby.snapshot();
    previous = source.describe();
    switch (change) {
      case SMALL_FILE -> List.of("f", "g", "h").forEach(name -> source.put(name, 5_000));
      case LARGE_FILE -> source.create("f", 13, CHUNK);
      case SPARSE_FILE -> {
        source.put("f", 0);
        source.resize("f", 5 << 19);
        source.write("f", 1 << 20, 2 * CHUNK);
      }
      case OVERWRITE -> source.write("f", 2 * CHUNK - 5, 10);
      case OVERWRITE_WITH_SAME_CHECKSUM -> writePagesWithTheirChecksums(source);
      case APPEND -> source.write("f", Descriptor.APPEND, 2 * CHUNK);
      case TRUNCATE -> source.resize("f", 3 * CHUNK);
    }
    // At these rates a file has enough pieces for its progress to be saved.
    script.bytesPerSecond = change == Change.LARGE_FILE ? 1 << 20 : 300_000;
    return script;
  }

  private static void writePagesWithTheirChecksums(ScriptedTree tree) {
    ByteBuffer pages = tree.bytes(2 * CHUNK).order(ByteOrder.LITTLE_ENDIAN);
    for (int at = 0; at < pages.limit(); at += PAGE) {
      pages.putInt(at + PAGE - 4, Crc32c.of(pages.slice(at, PAGE - 4)));
    }
    tree.edit("f", file -> file.write(0, pages));
  }

  private static void cutPower(TransferScript script) {
    Script site = script.sites.dr;
    site.world.chunkServers().nodes().forEach(site.world.power()::cut);
    site.world.chunkServers().nodes().forEach(site::restart);
    site.pass(Script.SECOND);
  }
}
