package io.leasefs.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.mirror.tree.TreeTransfer.Phase;
import io.leasefs.simulator.runtime.SplitMixRandom;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Copies random changes with runs that are interrupted. {@code -Dtransfer.seeds=N} runs more. */
class RandomTreeTransferTest {
  private static final int ROUNDS = 6;

  static LongStream seeds() {
    // In seed 6, new files share chunks from the middle of each other.
    LongStream first = LongStream.rangeClosed(1, Long.getLong("transfer.seeds", 3));
    return LongStream.concat(first, LongStream.of(6)).distinct();
  }

  @ParameterizedTest
  @MethodSource("seeds")
  @Tag("slow")
  void interruptedRoundsAndRollbacksEndWithEqualTrees(long seed) {
    Random random = new SplitMixRandom(seed);
    try (var script = new TransferScript(seed)) {
      var changes = new RandomTreeChanges(script.source, random);
      changes.make(20);
      long allowedBytes = 0;
      long sentBytes = 0;
      for (int round = 0; round < ROUNDS; round++) {
        // A low rate makes pieces small, so that offsets are saved within these files.
        script.bytesPerSecond = random.nextInt(3) == 0 ? 200_000 : 0;
        boolean byPath = random.nextInt(6) > 0;
        script.firstPhase = byPath ? Phase.DETACH_BY_PATH : Phase.DETACH;
        changes.make(random.nextInt(1, 20));
        if (random.nextInt(6) == 0) {
          script.base = Optional.empty();
        }
        Optional<String> base = script.base;
        script.again =
            base.isPresent() && random.nextInt(6) == 0 ? damage(script, random) : List.of();
        boolean reusesAll = byPath && script.again.isEmpty();
        Map<String, FileStatus> before = script.standby.entries();
        checkOpenness(script);
        if (random.nextInt(3) == 0) {
          abandonRound(script, random);
        }
        TransferScript.Job job = script.nextRound();
        finishWithInterruptions(script, job, random);
        script.assertEqual();
        if (byPath) {
          assertDirectoriesStayed(before, script.standby.entries());
        }
        if (reusesAll) {
          // Each run may have to send again what the one before has left unfinished.
          allowedBytes += newBytes(script, base) * job.bytesSent().filter(it -> it > 0).count();
          sentBytes += job.bytesSent().sum();
        }
      }
      assertThat(sentBytes).isLessThanOrEqualTo(allowedBytes * 12 / 10);
    }
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void runsThatDisagreeOnTheLostFilesEndWithEqualTrees(long seed) {
    Random random = new SplitMixRandom(seed);
    try (var script = new TransferScript(seed)) {
      var changes = new RandomTreeChanges(script.source, random);
      changes.make(30);
      script.round();
      for (int round = 0; round < 3; round++) {
        Set<String> names = script.standby.entries().tailMap("", false).keySet();
        changes.make(random.nextInt(10));
        TransferScript.Job job = script.nextRound();
        for (int run = 0; run < 3; run++) {
          script.again = names.stream().filter(_ -> random.nextInt(3) == 0).toList();
          interrupt(script, job, random);
        }
        script.again = List.of();
        job.finish();
        script.assertEqual();
      }
    }
  }

  /** Changes the content of a copy, keeps its time, and returns one of its names. */
  private static List<String> damage(TransferScript script, Random random) {
    List<Map.Entry<String, FileStatus>> files =
        script.standby.entries().entrySet().stream()
            .filter(entry -> entry.getValue().lengthBytes() > 0)
            .toList();
    if (files.isEmpty()) {
      return List.of();
    }
    Map.Entry<String, FileStatus> file = files.get(random.nextInt(files.size()));
    script.standby.write(file.getKey(), 0, 1);
    script.standby.setModified(file.getKey(), file.getValue().modifiedTime());
    // Openness knows the content of a file only once its chunks are sealed, as in a snapshot.
    script.standby.snapshot();
    return List.of(file.getKey());
  }

  private static void checkOpenness(TransferScript script) {
    var before = new Openness(script.sites.dr, ScriptedTree.ROOT);
    FilePath sealed = ScriptedTree.path(".snapshot/" + script.source.snapshot());
    var after = new Openness(script.sites.main, sealed);
    script.afterEachChange =
        () ->
            assertThat(new Openness(script.sites.dr, ScriptedTree.ROOT).beyond(before, after))
                .isEmpty();
  }

  private static void assertDirectoriesStayed(
      Map<String, FileStatus> before, Map<String, FileStatus> after) {
    before.forEach((name, old) -> {
      FileStatus now = after.get(name);
      if (old.isDirectory() && now != null && now.isDirectory()) {
        assertThat(now.id()).as(name).isEqualTo(old.id());
      }
    });
  }

  /**
   * The length of the chunks that the newest snapshot has and the base lacks. A clone cannot lose
   * its beginning, so a chunk that has moved towards the beginning of a file counts too.
   */
  private static long newBytes(TransferScript script, Optional<String> base) {
    Map<ChunkHandle, ChunkLayout> old = base.map(script.source::chunks).orElse(Map.of());
    long bytes = 0;
    for (ChunkLayout chunk : script.source.chunks(script.base.orElseThrow()).values()) {
      ChunkLayout had = old.get(chunk.handle());
      if (had == null || had.fileOffset() > chunk.fileOffset()) {
        bytes += chunk.seal().orElseThrow().lengthBytes();
      }
    }
    return bytes;
  }

  private static void abandonRound(TransferScript script, Random random) {
    Optional<String> base = script.base;
    String complete = script.standby.snapshot();
    List<String> expected = script.standby.describe();
    interrupt(script, script.nextRound(), random);
    script.earlier = Optional.of(script.standby.snapshot());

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
