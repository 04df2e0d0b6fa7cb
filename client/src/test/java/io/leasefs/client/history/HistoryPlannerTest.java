package io.leasefs.client.history;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.common.api.Versions.Listing;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.model.FilePath;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.SortedMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A plan is written as its changes, followed by {@code ?} and each path that is not exact. */
class HistoryPlannerTest {
  private static final FilePath TOP = new FilePath("/d");
  private static final String TREE =
      "mkdir /d; put /d/f; mkdir /d/e; put /d/e/g; mkdir /o; put /o/x";

  private FakeMaster master = new FakeMaster();

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          put /o/x                                  | ''
          put /d/n                                  | REMOVE /d/n
          put /d/f; put /d/f                        | REPLACE /d/f
          overwrite /d/f; edit /d/f                 | REPLACE /d/f
          mv /d/f /d/f~; put /d/f; rm /d/f~         | REPLACE /d/f
          mv /d/f /d/f~; put /d/f                   | REMOVE /d/f, MOVE /d/f
          ln /d/f /o/l; put /d/n; mv /d/n /d/f      | REPLACE /d/f
          ln /d/f /d/l; rm /d/f                     | MOVE /d/f
          ln /o/x /d/l                              | REMOVE /d/l
          mv /d/e /d/junk                           | MOVE /d/e
          swap /d/e /d/f                            | MOVE /d/e, MOVE /d/f
          mv /d/e /o/e; put /o/e/g                  | CREATE /d/e, CREATE /d/e/g
          mv /o/x /d/f                              | MOVE /o/x, CREATE /d/f
          mv /o/x /d/x; ln /d/x /d/y                | MOVE /o/x, REMOVE /d/y
          mkdir /d/n; mv /o/x /d/n/x; mv /d/f /d/n/f | MOVE /d/f, MOVE /o/x, REMOVE /d/n
          rm /d/e; put /d/e                         | REMOVE /d/e, CREATE /d/e, CREATE /d/e/g
          """)
  void undoesChangesExactly(String changes, String expected) {
    master.run(TREE);
    SortedMap<String, String> before = master.describe("/d");
    assertThat(undo(changes)).isEqualTo(expected);
    assertThat(master.describe("/d")).isEqualTo(before);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          edit /d/f                                 | ? /d/f
          ln /d/f /o/l; edit /o/l                   | ? /d/f
          edit /d/f; overwrite /d/f                 | REPLACE /d/f, ? /d/f
          chmod /d/e                                | ? /d/e
          put /d/f; purge /d/f                      | ? /d/f
          rmtree /d/e; purge /d/e                   | ? /d/e
          mv /o/x /d/x; put /o/x                    | ? /d/x
          mkdir /d/n; ln /o/x /d/n/x; rm /o         | ? /d/n/x, ? /d/n
          put /d/f; rm /d/e; evict                  | CREATE /d/e, CREATE /d/e/g, REPLACE /d/f, ? /d
          put /d/n; edit /d/f; evict                | ? /d, ? /d/f, ? /d/n
          mv /o/x /d/f; evict                       | ? /d, ? /d/f
          put /d/n; evict; rm /d/n; put /d/m        | REMOVE /d/m, ? /d
          """)
  void namesWhatIsNotExactAndRemovesOnlyNewerFiles(String changes, String expected) {
    master.run(TREE);
    assertThat(undo(changes)).isEqualTo(expected);
  }

  @Test
  void linksAFileOfARemovedTreeToItsOtherName() {
    master.run(TREE + "; ln /d/f /d/e/l");
    SortedMap<String, String> before = master.describe("/d");
    assertThat(undo("rmtree /d/e")).doesNotContain("?");
    assertThat(master.describe("/d")).isEqualTo(before);
  }

  @Test
  void aDirectoryThatIsNoLongerKeptComesBackPrivateAndWithItsLinks() {
    master.run(TREE + "; ln /d/f /d/e/l");
    SortedMap<String, String> before = master.describe("/d");
    assertThat(undo("rm /d/f; rm /d/e; purge /d/e")).endsWith("CREATE /d/f, ? /d/e, ? /d/e");
    assertThat(master.describe("/d")).isEqualTo(before);
    assertThat(master.source(TOP).current(TOP.child("e")).orElseThrow().status().mode())
        .isEqualTo(0700);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          ''         | ''                   | /d     | ''
          ''         | ''                   | /d/e   | ''
          ''         | ''                   | /d/e/g | ''
          ''         | mkdir /d/e           | /d     | ''
          tag /d/e   | ''                   | /d     | /d/e
          tag /d/e   | ''                   | /d/e   | /d/e
          tag /d/e   | ''                   | /d/e/g | /d/e
          tag /d/e   | mkdir /d/e           | /d     | /d/e
          share /d/e | ''                   | /d     | /d/e
          share /d/e | ''                   | /d/e/g | /d/e
          ''         | mkdir /d/e; share /d/e | /d   | /d/e
          ''         | evict                | /d/e/g | /d/e
          """)
  void namesALostDirectoryOfABucketUnlessItsRecordShowsNoDifference(
      String before, String after, String restored, String named) {
    FilePath path = new FilePath(restored);
    for (boolean byTime : path.equals(TOP) ? List.of(true) : List.of(true, false)) {
      master = new FakeMaster();
      master.run(TREE + "; versioning;" + before);
      long time = master.now();
      master.run("rm /d/e; purge /d/e;" + after);
      HistoryPlanner planner = new HistoryPlanner(master.source(path), path, path);
      Plan plan = byTime ? planner.at(time) : planner.lastRemoval();
      assertThat(
              new StepRunner(plan, master::apply)
                  .run().stream()
                      .filter(doubt -> !doubt.reason().equals(UnrecordedChanges.INCOMPLETE))
                      .map(doubt -> doubt.path().text())
                      .collect(joining()))
          .isEqualTo(named);
      assertThat(master.describe("/d")).containsKey("/e/g");
    }
  }

  @Test
  void copiesAnAncestorThatWasRenamed() {
    master.run(TREE + "; rm /d/e/g; mv /d/e /o/e");
    FilePath path = new FilePath("/d/e/g");
    Plan plan = new HistoryPlanner(master.source(path), path, path).lastRemoval();
    assertThat(plan.steps())
        .extracting(step -> step.change.getClass().getSimpleName())
        .containsExactly("CopyVersion", "RestoreEntry");
    assertThat(carryOut(plan)).isEqualTo("CREATE /d/e, CREATE /d/e/g");
  }

  @Test
  void keepsANewDirectoryIfAnOlderFileCannotLeaveIt() {
    master.run(TREE);
    master.immovable.add("/d/n/f");
    assertThat(undo("mkdir /d/n; mv /d/f /d/n/f")).endsWith("? /d/f, ? /d/n/f, ? /d/n");
    assertThat(master.describe("/d")).containsKey("/n/f");
  }

  @Test
  void stopsIfADirectoryCannotGoBack() {
    master.run(TREE);
    master.immovable.add("/d/junk");
    assertThat(undo("mv /d/e /d/junk; put /d/f")).endsWith("? /d/e, ? /d/junk, ? /d");
    assertThat(master.describe("/d")).containsKey("/junk/g");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "swap /d/e /d/f",
        "mv /d/e /d/n; mkdir /d/e; mv /d/n /d/e/n",
        "mv /d/e /d/n; mkdir /d/e; mv /d/n /d/e/n; mv /o/x /d/e/x",
        "mv /d /n; mkdir /d; mv /n /d/n",
        "mv /d /n; mkdir /d; mv /n /d/n; mv /o/x /d/x",
        "mv /d/e /n; rm /d; mv /n /d",
        "mv /d/f /n; rm /d; mv /n /d"
      })
  void aSecondRunFinishesAnInterruptedOne(String changes) {
    for (int done = 0, steps = 1; done < steps; done++) {
      master = new FakeMaster();
      master.run(TREE);
      SortedMap<String, String> before = master.describe("/");
      long time = master.now();
      master.run(changes);
      Plan plan = planner(TOP).at(time);
      steps = plan.steps().size();
      interrupt(plan, done);
      assertThat(carryOut(planner(TOP).at(time))).as("after %d", done).doesNotContain("?");
      assertThat(master.describe("/")).as("after %d", done).isEqualTo(before);
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          edit /d/f; overwrite /d/f  | was written in place
          chmod /d/f; overwrite /d/f | attributes were changed
          overwrite /d/f; purge /d/f | is no longer kept
          """)
  void saysWhyAFileIsNotExact(String changes, String reason) {
    master.run(TREE);
    long time = master.now();
    master.run(changes);
    assertThat(planner(TOP).at(time).doubts())
        .singleElement()
        .satisfies(doubt -> assertThat(doubt.reason()).contains(reason));
  }

  @Test
  void saysThatARemovedFileIsNoLongerKept() {
    master.run("put /d; rm /d; purge /d");
    assertThatThrownBy(() -> planner(TOP).lastRemoval())
        .hasMessageContaining("was removed at 1970-01-01T00:00:00.003Z, and is no longer kept");
  }

  @Test
  void namesAnEarlierFileThatComesBackInPlaceOfAnEvictedOne() {
    master.run("put /d; rm /d; put /d; rm /d; expel");
    assertThat(carryOut(planner(TOP).lastRemoval())).isEqualTo("CREATE /d, ? /d");
  }

  @Test
  void readsNothingOfWhatHasNotChanged() {
    master.run(TREE);
    for (int i = 0; i < 100; i++) {
      master.run("put /d/e/" + i);
    }
    assertThat(undo("put /d/e/g; mv /d/e /d/junk")).isEqualTo("MOVE /d/e, REPLACE /d/e/g");
    assertThat(master.reads).isLessThan(30);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          put /d/journal; rm /d/journal; rm /d | CREATE /d, CREATE /d/e, CREATE /d/e/g, CREATE /d/f
          rm /d/e; overwrite /d/f; rm /d       | CREATE /d, CREATE /d/f
          rm /d/e; rm /d; purge /d/f           | CREATE /d, ? /d/f
          rm /d; evict                         | CREATE /d, ? /d
          """)
  void undoesOnlyTheCommandThatRemovedTheDirectory(String changes, String expected) {
    master.run(TREE + ";" + changes);
    assertThat(carryOut(planner(TOP).lastRemoval())).isEqualTo(expected);
  }

  @Test
  void summarizesEachRecursiveRemoval() {
    master.run(TREE + "; put /d/journal; rm /d/journal; rm /d");
    VersionSource source = master.source(FilePath.ROOT);
    List<Version> entries = source.versions(Listing.TRASH_BELOW, FilePath.ROOT);
    assertThat(RecursiveRemoval.summarize(source, entries))
        .extracting(entry -> entry.path() + " " + entry.lengthBytes())
        .containsExactly("/d/journal 1", "/d 2");
  }

  @Test
  void historyFollowsRenames() {
    master.run(
        TREE + "; mv /d/f /d/f~; put /d/f; rm /d/f~; overwrite /d/f; mv /d/f /o/h; put /d/f");
    master.run("rm /d/f");
    FilePath path = new FilePath("/o/h");
    assertThat(FormerStates.of(master.source(path), path).stream().sorted(Version.OLDEST_FIRST))
        .extracting(state -> state.path().text())
        .containsExactly("/d/f~", "/d/f", "/o/h");
  }

  /** The changes are repeatable with a seed, and none of them loses content. */
  @Test
  void restoresRandomChangesInPlaceAndAsACopy() {
    for (int seed = 0; seed < Integer.getInteger("seeds", 30); seed++) {
      Random random = new Random(seed);
      master = new FakeMaster();
      master.run(TREE);
      List<String> log = new ArrayList<>();
      change(random, log);
      SortedMap<String, String> before = master.describe("/d");
      long time = master.now();
      log.add("TIME");
      change(random, log);
      if (before.isEmpty()) {
        continue;
      }
      assertThat(carryOut(planner(new FilePath("/copy")).at(time)))
          .as("%s", log)
          .doesNotContain("?");
      assertThat(master.describe("/copy")).as("%s", log).isEqualTo(before);
      if (seed % 2 == 1) {
        Plan first = planner(TOP).at(time);
        int done = random.nextInt(first.steps().size() + 1);
        log.add("interrupted after " + done);
        interrupt(first, done);
      }
      List<Plan.Doubt> doubts = new StepRunner(planner(TOP).at(time), master::apply).run();
      if (doubts.isEmpty()) {
        assertThat(master.describe("/").keySet())
            .as("%s", log)
            .noneMatch(path -> path.contains(".restoring-"));
        assertThat(master.describe("/d")).as("%s", log).isEqualTo(before);
      } else {
        assertThat(doubts)
            .as("%s", log)
            .allMatch(one -> one.reason().matches("stays.*|was else.*"));
      }
    }
  }

  private void change(Random random, List<String> log) {
    List<String> commands =
        List.of(
            "mkdir",
            "mkdir",
            "put",
            "put",
            "ln",
            "mv",
            "mv",
            "mv",
            "swap",
            "rm",
            "rmtree",
            "overwrite");
    for (int i = 0; i < 16; i++) {
      String command = commands.get(random.nextInt(commands.size()));
      String line = command + " " + randomPath(random) + " " + randomPath(random);
      if (Tolerated.run(() -> master.run(line), ErrorCode.INVALID_ARGUMENT)) {
        log.add(line);
      }
    }
  }

  /** An existing path, or a name in an existing directory. */
  private String randomPath(Random random) {
    List<String> paths = new ArrayList<>(master.describe("/").keySet());
    String path = "/" + paths.get(random.nextInt(paths.size()));
    return path.equals("/") || random.nextInt(3) == 0
        ? new FilePath(path).child(List.of("d", "e", "f").get(random.nextInt(3))).text()
        : path;
  }

  private void interrupt(Plan plan, int done) {
    Plan part = new Plan(plan.target(), plan.steps().subList(0, done), List.of(), 0);
    new StepRunner(part, master::apply).run();
  }

  private String undo(String changes) {
    long time = master.now();
    master.run(changes);
    return carryOut(planner(TOP).at(time));
  }

  private HistoryPlanner planner(FilePath target) {
    return new HistoryPlanner(master.source(TOP), TOP, target);
  }

  private String carryOut(Plan plan) {
    List<Plan.Doubt> doubts = new StepRunner(plan, master::apply).run();
    return Stream.concat(
            plan.steps().stream()
                .filter(step -> step.kind != Step.Kind.OPTIONAL && step.kind != Step.Kind.SUPPORT)
                .map(step -> step.kind + " " + step.path),
            doubts.stream().map(doubt -> "? " + doubt.path()))
        .collect(joining(", "));
  }
}
