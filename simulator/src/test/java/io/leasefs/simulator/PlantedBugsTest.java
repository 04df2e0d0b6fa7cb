package io.leasefs.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import com.google.common.base.Ascii;
import com.google.common.collect.Iterables;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.LongFunction;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/**
 * How strong the simulator is: bugs planted in production classes, one at a time, each of which it
 * must find. Minutes of work: not part of every build, {@code mvn -Pplanted verify} runs it.
 */
class PlantedBugsTest {
  private static final int MOST_SEEDS = Integer.getInteger("planted.seeds", 2_000);
  private static final int JOBS = Integer.getInteger("planted.jobs", 2);
  private static final int AT_LEAST = 30;

  /** A longer search gets classes of its own, in which every kind of change has its effect. */
  private static final int SEEDS_IN_PLACE = 12;

  /** What became of one. */
  private record Found(PlantedBug bug, long seed, Optional<String> violation, long millis) {
    @Override
    public String toString() {
      String what = violation.map(text -> text.split(":", 2)[0]).orElse("MISSED");
      return String.format(
          Locale.ROOT,
          "%-44s %-6s %5d %-7s %6.1fs  %s",
          bug.name(),
          bug.rule(),
          seed,
          what,
          millis / 1e3,
          bug.bug());
    }
  }

  /** The seed that last found each bug. It is tried first; an outdated one only costs time. */
  private final SeedFile hints = new SeedFile(Path.of("src/test/planted/seeds.properties"));

  /** The seed up to which each bug has been searched for in vain. */
  private SeedFile searched;

  /** The seeds that this search has found. */
  private SeedFile confirmed;

  @TempDir Path folder;

  @Test
  void everyPlantedBugMatchesTheSource() {
    assertThat(PlantedBug.all()).isNotEmpty().allSatisfy(PlantedBug::check);
  }

  @Test
  @Tag("planted")
  void everyPlantedBugIsFound() throws Exception {
    ((Logger) LoggerFactory.getLogger("io.leasefs")).setLevel(Level.OFF);
    List<PlantedBug> bugs =
        PlantedBug.all().stream()
            .filter(bug -> bug.name().matches(System.getProperty("planted.name", ".*")))
            .toList();
    assertThat(bugs).as("files NAME.bug whose whole name matches planted.name").isNotEmpty();
    bugs.forEach(PlantedBug::check); // else the last one might end hours of search
    Path progress = Path.of(System.getProperty("planted.progress", folder.toString()));
    searched = new SeedFile(progress.resolve("searched.properties"));
    confirmed = new SeedFile(progress.resolve("found.properties"));
    List<Future<Found>> searches = new ArrayList<>();
    List<Found> all = findInPlace(bugs);
    List<Found> missed = new ArrayList<>();
    try (ExecutorService workers = Executors.newFixedThreadPool(JOBS)) {
      for (PlantedBug bug : bugs) {
        if (confirmed.get(bug) == 0) {
          searches.add(workers.submit(() -> search(bug)));
        }
      }
      for (Future<Found> search : searches) {
        Found found = search.get();
        all.add(found);
        if (found.violation().isEmpty()) {
          missed.add(found);
        }
      }
    } finally {
      ((Logger) LoggerFactory.getLogger("io.leasefs")).setLevel(null);
    }
    System.out.println("planted bug, section, seed, invariant");
    all.forEach(System.out::println);
    assertThat(missed).isEmpty();
    if (System.getProperty("planted.name") == null
        && System.getProperty("planted.folder") == null) {
      assertThat(bugs).hasSizeGreaterThanOrEqualTo(AT_LEAST);
    }
  }

  /**
   * Returns the bugs that their hints or a few other seeds find. Nothing else may simulate
   * meanwhile.
   */
  private List<Found> findInPlace(List<PlantedBug> bugs) throws Exception {
    var withoutBugs = Simulation.run(1).digest();
    List<Found> found = new ArrayList<>();
    for (PlantedBug bug : bugs) {
      if (confirmed.get(bug) == 0 && searched.get(bug) == 0) {
        bug.inPlace(folder, world -> searchBriefly(bug, world)).ifPresent(found::add);
      }
    }
    assertThat(Simulation.run(1).digest())
        .as("a run after all bugs were removed")
        .isEqualTo(withoutBugs);
    return found;
  }

  private long hint(PlantedBug bug) {
    return Math.clamp(hints.get(bug), 1, MOST_SEEDS);
  }

  private List<Long> untriedSeeds(PlantedBug bug) {
    return LongStream.rangeClosed(searched.get(bug) + 1, MOST_SEEDS)
        .filter(seed -> seed != hint(bug) && bug.mayShowIn(seed))
        .boxed()
        .toList();
  }

  private Optional<Found> searchBriefly(PlantedBug bug, LongFunction<Optional<String>> world) {
    long begun = System.nanoTime();
    Optional<String> hinted = world.apply(hint(bug));
    if (hinted.isPresent()) {
      return Optional.of(report(bug, hint(bug), hinted, begun));
    }
    if (!Boolean.getBoolean("planted.update")) {
      return Optional.empty(); // the hint probably holds, for a change that has no effect in place
    }
    for (List<Long> seeds :
        Iterables.partition(Iterables.limit(untriedSeeds(bug), SEEDS_IN_PLACE), JOBS)) {
      List<Optional<String>> violations = seeds.parallelStream().map(world::apply).toList();
      int first = Iterables.indexOf(violations, Optional::isPresent);
      if (first >= 0) {
        return Optional.of(report(bug, seeds.get(first), violations.get(first), begun));
      }
      searched.put(bug, seeds.getLast());
    }
    return Optional.empty();
  }

  private Found search(PlantedBug bug) {
    long begun = System.nanoTime();
    LongFunction<Optional<String>> world = bug.plant(folder);
    long seed = hint(bug);
    Optional<String> violation = world.apply(seed);
    for (Iterator<Long> seeds = untriedSeeds(bug).iterator();
        violation.isEmpty() && seeds.hasNext(); ) {
      seed = seeds.next();
      violation = world.apply(seed);
      if (violation.isEmpty()) {
        searched.put(bug, seed);
      }
    }
    return report(bug, seed, violation, begun);
  }

  private Found report(PlantedBug bug, long seed, Optional<String> violation, long begun) {
    if (violation.isPresent()) {
      if (Boolean.getBoolean("planted.update")) {
        hints.put(bug, seed);
      }
      confirmed.put(bug, seed);
    }
    Found found = new Found(bug, seed, violation, (System.nanoTime() - begun) / 1_000_000);
    System.out.println(
        bug.name()
            + ", seed "
            + seed
            + ": "
            + Ascii.truncate(violation.orElse("MISSED"), 300, "..."));
    return found;
  }
}
