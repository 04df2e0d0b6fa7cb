package io.leasefs.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.simulator.runtime.SplitMixRandom;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Copies random changes with runs that are interrupted. {@code -Dtransfer.seeds=N} runs more. */
class RandomTreeTransferTest {
  private static final int ROUNDS = 6;

  static LongStream seeds() {
    return LongStream.rangeClosed(1, Long.getLong("transfer.seeds", 3));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void interruptedRoundsAndRollbacksEndWithEqualTrees(long seed) {
    Random random = new SplitMixRandom(seed);
    try (var script = new TransferScript(seed)) {
      var changes = new RandomTreeChanges(script.source, random);
      changes.make(20);
      for (int round = 0; round < ROUNDS; round++) {
        // A low rate makes pieces small, so that offsets are saved within these files.
        script.bytesPerSecond = random.nextInt(3) == 0 ? 200_000 : 0;
        changes.make(random.nextInt(1, 20));
        if (random.nextInt(6) == 0) {
          script.base = Optional.empty();
        }
        if (random.nextInt(3) == 0) {
          abandonRound(script, random);
        }
        finishWithInterruptions(script, script.nextRound(), random);
        script.assertEqual();
      }
    }
  }

  private static void abandonRound(TransferScript script, Random random) {
    Optional<String> base = script.base;
    String complete = script.standby.snapshot();
    List<String> expected = script.standby.describe();
    interrupt(script, script.nextRound(), random);

    finishWithInterruptions(script, script.rollbackTo(complete), random);

    assertThat(script.standby.describe()).containsExactlyElementsOf(expected);
    script.base = base;
  }

  private static void finishWithInterruptions(
      TransferScript script, TransferScript.Job job, Random random) {
    for (int left = random.nextInt(5); left > 0; left--) {
      interrupt(script, job, random);
    }
    job.finish();
  }

  private static void interrupt(TransferScript script, TransferScript.Job job, Random random) {
    int calls = 10 + random.nextInt(20 << random.nextInt(4));
    TransferScript.Run run = job.start();
    run.runUntil(() -> run.calls >= calls);
    long lastStep = script.sites.main.loop.steps() + random.nextInt(1 << random.nextInt(10));
    run.runUntil(() -> script.sites.main.loop.steps() >= lastStep);
    if (random.nextBoolean()) {
      run.kill();
    } else {
      run.cancel();
    }
  }
}
