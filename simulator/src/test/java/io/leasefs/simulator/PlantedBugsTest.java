package io.leasefs.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import com.google.common.base.Ascii;
import java.io.Reader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Properties;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.LongFunction;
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
  private static final int AT_LEAST = 30;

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
  private static final Path HINTS = Path.of("src/test/planted/seeds.properties");

  private final Properties hints = new Properties();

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
    try (Reader in = Files.newBufferedReader(HINTS)) {
      hints.load(in);
    }
    List<Future<Found>> searches = new ArrayList<>();
    List<Found> all = findInPlace(bugs);
    List<Found> missed = new ArrayList<>();
    try (ExecutorService workers =
        Executors.newFixedThreadPool(Integer.getInteger("planted.jobs", 2))) {
      for (PlantedBug bug : bugs) {
        if (all.stream().noneMatch(found -> found.bug().equals(bug))) {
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
    if (Boolean.getBoolean("planted.update")) {
      all.forEach(found -> hints.setProperty(found.bug().name(), Long.toString(found.seed())));
      Files.write(HINTS, hints.entrySet().stream().map(Object::toString).sorted().toList());
    }
    if (System.getProperty("planted.name") == null
        && System.getProperty("planted.folder") == null) {
      assertThat(bugs).hasSizeGreaterThanOrEqualTo(AT_LEAST);
    }
  }

  /** Returns the bugs that their hints still find. Nothing else may simulate meanwhile. */
  private List<Found> findInPlace(List<PlantedBug> bugs) throws Exception {
    var withoutBugs = Simulation.run(1).digest();
    List<Found> found = new ArrayList<>();
    for (PlantedBug bug : bugs) {
      long begun = System.nanoTime();
      Optional<String> violation = bug.tryInPlace(folder, hint(bug));
      if (violation.isPresent()) {
        found.add(report(bug, hint(bug), violation, begun));
      }
    }
    assertThat(Simulation.run(1).digest())
        .as("a run after all bugs were removed")
        .isEqualTo(withoutBugs);
    return found;
  }

  private long hint(PlantedBug bug) {
    return Math.min(MOST_SEEDS, Long.parseLong(hints.getProperty(bug.name(), "1")));
  }

  private Found search(PlantedBug bug) {
    long begun = System.nanoTime();
    LongFunction<Optional<String>> world = bug.plant(folder);
    long seed = hint(bug);
    long hinted = seed;
    Optional<String> violation = world.apply(seed);
    for (long next = 1; violation.isEmpty() && next <= MOST_SEEDS; next++) {
      if (next != hinted && bug.mayShowIn(next)) {
        seed = next;
        violation = world.apply(seed);
      }
    }
    return report(bug, seed, violation, begun);
  }

  private static Found report(PlantedBug bug, long seed, Optional<String> violation, long begun) {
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
