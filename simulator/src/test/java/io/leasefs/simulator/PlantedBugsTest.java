package io.leasefs.simulator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import com.google.common.base.Ascii;
import com.google.common.base.Throwables;
import io.leasefs.simulator.Trial.Mode;
import io.leasefs.simulator.Trial.Seed;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/**
 * Plants bugs in production classes, one at a time. Each must fail its scenario, or a search of the
 * simulator if it has none. This takes minutes, so only {@code mvn -Pplanted verify} runs it.
 */
class PlantedBugsTest {
  private static final long FIRST_SEED = Long.getLong("planted.first", 1);
  private static final int JOBS = Integer.getInteger("planted.jobs", 2);

  /** Whether to measure the simulator alone, by searching for the bugs with a scenario too. */
  private static final boolean SEARCH_ALL = Boolean.getBoolean("planted.search");

  /** The share of the project's bugs that such a search must find. */
  private static final double SEARCHED_SHARE = 0.85;

  private static final int TURNS = 300;
  private static final int AT_LEAST = 30;

  /** A bug with the trial that failed. The trial is empty if the bug was missed. */
  private record Result(PlantedBug bug, Optional<Trial> foundBy, String message) {
    @Override
    public String toString() {
      return bug.name()
          + ", "
          + foundBy.map(Trial::toString).orElse("MISSED")
          + ": "
          + Ascii.truncate(message.strip().replaceAll("\\s+", " "), 300, "...");
    }
  }

  @TempDir Path folder;
  @AutoClose private final PlantedBugClasses classes = PlantedBugClasses.withoutBug();

  @Test
  void everyPlantedBugMatchesTheSource() {
    assertThat(PlantedBug.all()).isNotEmpty().allSatisfy(PlantedBug::check);
  }

  @Test
  @Tag("planted")
  void everyPlantedBugIsFound() throws Exception {
    List<PlantedBug> bugs =
        PlantedBug.all().stream()
            .filter(bug -> bug.name().matches(System.getProperty("planted.name", ".*")))
            .toList();
    assertThat(bugs).as("files NAME.bug whose whole name matches planted.name").isNotEmpty();
    // Otherwise the last one might end hours of search.
    bugs.forEach(PlantedBug::check);
    assertThat(bugs)
        .allSatisfy(bug -> assertThatCode(() -> bug.compiled(folder)).doesNotThrowAnyException());

    Logger root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
    Level level = root.getLevel();
    root.setLevel(Level.OFF);
    List<Result> results;
    try {
      results = plantEach(bugs);
      assertThat(results.stream().flatMap(result -> result.foundBy().stream()).distinct())
          .allSatisfy(
              trial -> assertThat(trial.failure(classes)).as("%s without a bug", trial).isEmpty());
    } finally {
      root.setLevel(level);
    }

    List<Result> missed = results.stream().filter(result -> result.foundBy().isEmpty()).toList();
    int found = bugs.size() - missed.size();
    System.out.println("found " + found + " of " + bugs.size() + " planted bugs");
    if (System.getProperty("planted.name") == null
        && System.getProperty("planted.folder") == null) {
      assertThat(found).as("bugs found").isGreaterThanOrEqualTo(AT_LEAST);
      if (SEARCH_ALL) {
        assertThat(found).as("bugs found").isGreaterThan((int) (SEARCHED_SHARE * bugs.size()));
        missed = missed.stream().filter(result -> result.bug().scenario().isEmpty()).toList();
      }
    }
    assertThat(missed).as("missed bugs; give each a scenario that fails with it").isEmpty();
  }

  private List<Result> plantEach(List<PlantedBug> bugs) throws Exception {
    Seed control = new Seed(Mode.ORDINARY, 1, Set.of());
    Object digest = control.outcome(classes, "digest");
    List<Result> results = new ArrayList<>();
    List<PlantedBug> remaining = new ArrayList<>();
    for (PlantedBug bug : bugs) {
      findInPlace(bug)
          .ifPresentOrElse(found -> results.add(print(found)), () -> remaining.add(bug));
    }
    assertThat(control.outcome(classes, "digest"))
        .as("a run after all bugs were removed")
        .isEqualTo(digest);

    try (ExecutorService workers = Executors.newFixedThreadPool(JOBS)) {
      List<Future<Result>> searches =
          remaining.stream().map(bug -> workers.submit(() -> print(findApart(bug)))).toList();
      for (Future<Result> search : searches) {
        results.add(search.get());
      }
    }
    return results;
  }

  /**
   * Runs the first tenth of the trials with the bug in the loaded classes, which keep their
   * compiled code. An empty result proves nothing, because {@link HotSwap} cannot apply every
   * change. Nothing else may use the classes meanwhile.
   */
  private Optional<Result> findInPlace(PlantedBug bug) throws Exception {
    List<Trial> trials = trials(bug);
    List<Trial> first = trials.subList(0, Math.ceilDiv(trials.size(), 10));
    return HotSwap.run(
        classes,
        bug.compiled(folder),
        () -> Optional.of(find(bug, first, classes)).filter(found -> found.foundBy().isPresent()));
  }

  /** Runs all trials on classes of the bug's own, in which every kind of change has its effect. */
  private Result findApart(PlantedBug bug) throws Exception {
    try (PlantedBugClasses own = classes.with(bug, bug.compiled(folder))) {
      return find(bug, trials(bug), own);
    }
  }

  private static List<Trial> trials(PlantedBug bug) {
    if (bug.scenario().isPresent() && !SEARCH_ALL) {
      return List.of(bug.scenario().get());
    }
    List<Trial> trials = new ArrayList<>();
    if (System.getProperty("planted.first") == null) {
      bug.hintedSeed().ifPresent(trials::add);
    }
    trials.addAll(
        bug.seeds(
            FIRST_SEED, mode -> Integer.getInteger("planted.seeds", TURNS * mode.seedsPerTurn)));
    return Collections.unmodifiableList(trials);
  }

  private static Result find(PlantedBug bug, List<Trial> trials, ClassLoader classes) {
    for (Trial trial : trials) {
      try {
        Optional<String> failure = trial.failure(classes);
        if (failure.isPresent()) {
          return new Result(bug, Optional.of(trial), failure.get());
        }
      } catch (ReflectiveOperationException | IllegalStateException e) {
        return new Result(
            bug, Optional.empty(), trial + " broke off: " + Throwables.getRootCause(e));
      }
    }
    return new Result(bug, Optional.empty(), "no failure, up to " + trials.getLast());
  }

  private static Result print(Result result) {
    System.out.println(result);
    return result;
  }
}
