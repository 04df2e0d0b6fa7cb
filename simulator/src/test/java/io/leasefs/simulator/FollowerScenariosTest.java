package io.leasefs.simulator;

import static io.leasefs.simulator.Script.MILLI;
import static io.leasefs.simulator.Script.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.file.Descriptor;
import io.leasefs.client.meta.ChangeReader;
import io.leasefs.client.write.append.AsyncAppender;
import io.leasefs.common.api.AdminApi;
import io.leasefs.common.api.FileChange;
import io.leasefs.common.api.FileChange.Kind;
import io.leasefs.common.api.Following;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.model.FilePath;
import io.leasefs.simulator.log.MasterBackup;
import io.leasefs.simulator.rules.FollowerRules;
import io.leasefs.simulator.runtime.SplitMixRandom;
import io.leasefs.simulator.workload.FollowerWorkload;
import io.leasefs.simulator.workload.PlainClient;
import io.leasefs.simulator.workload.ScriptedMount;
import io.leasefs.simulator.workload.TreeChurn;
import io.leasefs.simulator.world.SimulatedWorld;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A client follows a directory that is not the root, and must end with its true tree. */
class FollowerScenariosTest {
  private static final FilePath ROOT = FilePath.parse("/followed");
  private static final FilePath FILE = ROOT.child("f");

  @AutoClose private final Script script = Script.withThreeMasters(1, 3);
  private final SimulatedWorld world = script.world;
  private final FollowerRules rules = new FollowerRules(script.loop, ROOT, Optional.empty());
  private final PlainClient client = new PlainClient(world, script.clientHost(1).begin());
  private final ChangeReader reader =
      new ChangeReader(client.router, ROOT, Following.SCAN_FIRST, Following.Mode.TREE);

  @BeforeEach
  void scanFirst() {
    await(client.mkdirs(ROOT));
    assertThat(catchUp()).containsExactly("RESCAN /followed");
  }

  @Test
  void overwriteOfEqualLengthIsReportedForEachName() {
    await(client.put(FILE, ByteBuffer.allocate(100)));
    await(client.change(ROOT.child("g"), new PathChange.CreateLink(FILE)));
    catchUp();

    await(client.editAsMount(FILE, file -> file.write(0, ByteBuffer.wrap(new byte[] {1}))));
    script.pass(5 * SECOND);

    assertThat(catchUp()).containsExactlyInAnyOrder("WRITTEN /followed/f", "WRITTEN /followed/g");
  }

  @Test
  void fileOfAVanishedWriterIsWrittenOnlyOnceItIsSealed() {
    PlainClient writer = new PlainClient(world, script.clientHost(2).begin());
    AsyncAppender file = await(writer.create(FILE));
    await(file.append(ByteBuffer.allocate(100)));
    world.kill(script.clientHost(2));
    assertThat(catchUp()).containsExactly("CREATED /followed/f");

    script.pass(25 * SECOND);

    assertThat(catchUp()).containsExactly("WRITTEN /followed/f");
  }

  @Test
  void fileOnAMountIsWrittenOnlyOnceItsProgramHasClosedIt() {
    ScriptedMount mount = new ScriptedMount(world, script.clientHost(2).begin());
    Descriptor file = await(mount.create(await(mount.mkdir(ROOT.child("d"))), "f", 100));
    await(file.close());
    script.pass(10 * SECOND);
    await(file.write(100, ByteBuffer.allocate(100)));
    script.pass(10 * SECOND);
    assertThat(catchUp()).containsExactly("CREATED /followed/d", "CREATED /followed/d/f");

    await(file.release());
    script.pass(2 * SECOND);

    assertThat(catchUp()).containsExactly("WRITTEN /followed/d/f");
  }

  @Test
  void readerScansOnlyTheDirectoryWhoseRecordsAreGone() {
    await(client.mkdirs(ROOT.child("busy")));
    await(client.mkdirs(ROOT.child("quiet")));
    catchUp();
    world.masters().limitChanges(0);

    await(client.put(ROOT.child("busy/f"), ByteBuffer.allocate(100)));

    assertThat(catchUp()).containsExactly("RESCAN /followed/busy");
  }

  /** The restored cluster has made more records than it has lost when the reader returns. */
  @Test
  void cursorFromBeforeARestoreLeadsToAScan() {
    MasterBackup backup = takeBackup();
    await(client.mkdirs(ROOT.child("lost")));
    catchUp();

    restore(backup);
    await(client.mkdirs(ROOT.child("a/b/c")));

    assertThat(catchUp()).containsExactly("RESCAN /followed");
  }

  @Test
  void changeFarBelowWakesAWaitingReader() {
    await(client.mkdirs(ROOT.child("a/b")));
    catchUp();
    CompletableFuture<List<FileChange>> waiting = reader.poll(8 * SECOND);
    script.pass(SECOND);
    assertThat(waiting).isNotDone();

    await(client.mkdirs(ROOT.child("a/b/c")));

    script.until(100 * MILLI, "the reader has the change", waiting::isDone);
    assertThat(waiting.join()).extracting(FileChange::kind).containsExactly(Kind.CREATED);
  }

  /** {@code -Dfollower.seeds=N} runs more. */
  static LongStream seeds() {
    return LongStream.rangeClosed(1, Long.getLong("follower.seeds", 2));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void readersEndWithTheTrueTreeAfterRandomChangesFailoversAndARestore(long seed) {
    Random random = new SplitMixRandom(new SplitMixRandom(seed).nextLong());
    FollowerWorkload follower = new FollowerWorkload(world, ROOT, random);
    follower.start();
    TreeChurn churn = new TreeChurn(world, client, ROOT, random);
    MasterBackup backup = takeBackup();
    for (int step = 1; step <= 200; step++) {
      await(churn.step().handle((_, _) -> true));
      if (step % 70 == 0) {
        backup = takeBackup();
        world.masters().stepDown();
      }
      if (random.nextInt(20) == 0) {
        catchUp();
      }
    }
    awaitComparison(follower);
    catchUp();

    restore(backup);

    awaitComparison(follower);
    assertThat(catchUp()).contains("RESCAN /followed");
    assertThat(script.loop.coverage().evaluated()).containsKeys("I37", "I37.written");
  }

  private void awaitComparison(FollowerWorkload follower) {
    follower.awaitComparison((nanos, done) -> {
      script.until(nanos, "the follower catches up", done);
      return true;
    });
  }

  private MasterBackup takeBackup() {
    return new MasterBackup(world.state(), world.checks().newestTerm(), script.loop.steps());
  }

  private void restore(MasterBackup backup) {
    world.masters().restore(backup);
    script.pass(2 * world.terms().grantorValidityNanos());
    await(client.router.askAdmin("raise the generation", 0, AdminApi::raiseGeneration));
  }

  /** Applies the new changes, compares the copy with the tree, and returns them. */
  private List<String> catchUp() {
    List<String> changes = new ArrayList<>();
    boolean compared = false;
    while (!compared) {
      Following.Page page = await(reader.ask(0));
      reader.accept(page).forEach(change -> changes.add(change.kind() + " " + change.path()));
      compared =
          world.read(view -> {
            rules.accept(page, view);
            return page.changes().isEmpty() && rules.compareIfCurrent(view);
          });
      script.pass(0);
    }
    return changes;
  }

  private <T> T await(CompletableFuture<T> call) {
    script.until(60 * SECOND, "the call ends", call::isDone);
    return call.join();
  }
}
