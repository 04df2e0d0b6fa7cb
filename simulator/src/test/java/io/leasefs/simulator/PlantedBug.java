package io.leasefs.simulator;

import com.google.common.base.Splitter;
import io.leasefs.simulator.Trial.Mode;
import io.leasefs.simulator.Trial.Scenario;
import io.leasefs.simulator.Trial.Seed;
import io.leasefs.simulator.workload.Workload;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import javax.tools.JavaCompiler;
import javax.tools.StandardJavaFileManager;
import javax.tools.StandardLocation;
import javax.tools.ToolProvider;

/**
 * One bug, as a change of production source by exact text. A text that has changed, or is there
 * twice, is an error: so no planted bug rots unseen.
 *
 * <p>Its file: lines {@code rule:} (section of the protocol), {@code bug:} (what is wrong),
 * optionally {@code scenario:}, {@code hint:}, {@code workload:} or {@code mode:}, then, once or
 * more, {@code in:} (the class), {@code was:} and {@code is:}, each of these two followed by lines
 * of source.
 *
 * @param name of the file
 * @param rule the section of the protocol that is broken
 * @param bug what is wrong, in a sentence
 * @param scenario a test that must fail with it
 * @param hint a seed of its last mode that once found it; an outdated one costs only that run
 * @param workloads those that an ordinary seed needs to show it
 * @param modes the kinds of runs in which it is searched for
 * @param changes to production classes
 */
record PlantedBug(
    String name,
    String rule,
    String bug,
    Optional<Scenario> scenario,
    Optional<Long> hint,
    List<Workload> workloads,
    List<Mode> modes,
    List<Change> changes) {
  /** One change; {@code type} is a class's full name. */
  record Change(String type, String was, String is) {}

  private static final Set<String> HEADINGS =
      Set.of("rule", "bug", "scenario", "hint", "workload", "mode");

  /** These run only for bugs that name them, which makes the search for the others cheaper. */
  private static final Set<Workload> ON_REQUEST =
      Set.of(
          Workload.SNAPSHOTS,
          Workload.ATTRIBUTES,
          Workload.RANGE_LOCKS,
          Workload.ERASURE,
          Workload.OPEN_FILES,
          Workload.DELEGATIONS,
          Workload.CACHING_READERS,
          Workload.LINKS,
          Workload.STREAMS,
          Workload.LIMITED_RATES,
          Workload.RACKS,
          Workload.MIRROR,
          Workload.LOST_ANSWERS,
          Workload.VERSIONS,
          Workload.ACLS,
          Workload.FILE_DEFAULTS,
          Workload.EVICTION,
          Workload.BUCKETS,
          Workload.CONTENTS,
          Workload.FOLLOWERS,
          Workload.OVERLOAD,
          Workload.BLACKOUT,
          Workload.SHORTAGE);

  private static final JavaCompiler COMPILER = ToolProvider.getSystemJavaCompiler();

  /** Shared, because indexing the class path takes longer than compiling a bug. */
  private static final StandardJavaFileManager COMPILER_FILES =
      COMPILER.getStandardFileManager(null, null, null);

  /** All that there are, by name: the project's own, or those of {@code -Dplanted.folder}. */
  static List<PlantedBug> all() {
    Path folder =
        project().resolve(System.getProperty("planted.folder", "simulator/src/test/planted"));
    try (Stream<Path> files = Files.list(folder)) {
      return files
          .filter(file -> file.toString().endsWith(".bug"))
          .sorted()
          .map(PlantedBug::read)
          .toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** The project's folder, above wherever the tests run. */
  static Path project() {
    Path folder = Path.of("").toAbsolutePath();
    while (folder != null && !Files.exists(folder.resolve("simulator/src/test/planted"))) {
      folder = folder.getParent();
    }
    if (folder == null) {
      throw new IllegalStateException("the project's sources are not above " + Path.of(""));
    }
    return folder;
  }

  private static PlantedBug read(Path file) {
    Map<String, String> head = new LinkedHashMap<>();
    List<Change> changes = new ArrayList<>();
    String type = "";
    StringBuilder was = new StringBuilder();
    StringBuilder is = new StringBuilder();
    StringBuilder into = was;
    try {
      for (String line : Files.readAllLines(file)) {
        if (line.startsWith("in: ")) {
          add(changes, type, was, is);
          type = line.substring(4).trim();
        } else if (line.equals("was:")) {
          add(changes, type, was, is);
          into = was;
        } else if (line.equals("is:")) {
          into = is;
        } else if (type.isEmpty()) {
          int colon = line.indexOf(':');
          if (colon < 0 || !HEADINGS.contains(line.substring(0, colon))) {
            throw new IllegalArgumentException(
                file
                    + ": expected rule:, bug:, scenario:, hint:, workload:, mode: or in: at "
                    + line);
          }
          head.put(line.substring(0, colon), line.substring(colon + 1).trim());
        } else {
          into.append(line).append('\n');
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    add(changes, type, was, is);
    String name = file.getFileName().toString().replace(".bug", "");
    return new PlantedBug(
        name,
        head.getOrDefault("rule", ""),
        head.getOrDefault("bug", ""),
        Optional.ofNullable(head.get("scenario")).map(Scenario::parse),
        Optional.ofNullable(head.get("hint")).map(Long::valueOf),
        constants(Workload.class, head.getOrDefault("workload", "")),
        constants(Mode.class, head.getOrDefault("mode", "storm ordinary")),
        changes);
  }

  private static <E extends Enum<E>> List<E> constants(Class<E> type, String words) {
    return Splitter.on(' ')
        .omitEmptyStrings()
        .splitToStream(words.toUpperCase(Locale.ROOT))
        .map(word -> Enum.valueOf(type, word))
        .toList();
  }

  private static void add(List<Change> changes, String type, StringBuilder was, StringBuilder is) {
    if (!was.isEmpty()) {
      changes.add(new Change(type, was.toString(), is.toString()));
      was.setLength(0);
      is.setLength(0);
    }
  }

  /**
   * The runs that search for this bug. The modes take turns, and each turn costs about the same.
   *
   * @param limit how many seeds each mode may run
   */
  List<Trial> seeds(long first, ToIntFunction<Mode> limit) {
    List<List<Trial>> turns = new ArrayList<>();
    for (Mode mode : modes) {
      List<Seed> seeds =
          LongStream.iterate(first, seed -> seed + 1)
              .filter(seed -> mode != Mode.ORDINARY || Workload.draw(seed).containsAll(workloads))
              .limit(limit.applyAsInt(mode))
              .mapToObj(seed -> seed(mode, seed))
              .toList();
      for (int i = 0; i < seeds.size(); i++) {
        int turn = i / mode.seedsPerTurn;
        if (turn == turns.size()) {
          turns.add(new ArrayList<>());
        }
        turns.get(turn).add(seeds.get(i));
      }
    }
    return turns.stream().flatMap(List::stream).toList();
  }

  Optional<Trial> hintedSeed() {
    return hint.map(seed -> seed(modes.getLast(), seed));
  }

  private Seed seed(Mode mode, long seed) {
    return new Seed(mode, seed, mode == Mode.ORDINARY ? omitted() : Set.of());
  }

  private Set<String> omitted() {
    return ON_REQUEST.stream()
        .filter(workload -> !workloads.contains(workload))
        .map(Workload::name)
        .collect(Collectors.toSet());
  }

  /** Compiles the changed classes, unless that has been done, and returns their directory. */
  Path compiled(Path folder) {
    Path classes = folder.resolve(name);
    if (!Files.exists(classes)) {
      compile(name, changed(), classes);
    }
    return classes;
  }

  /**
   * Looks for the texts that it replaces, and for its scenario.
   *
   * @throws IllegalStateException a text is not there once, or the scenario is missing
   */
  void check() {
    changed();
    if (scenario.isPresent() && !scenario.get().exists()) {
      throw new IllegalStateException(name + ": there is no test " + scenario.get());
    }
  }

  /** The changed sources, by their path in their module. */
  private Map<Path, String> changed() {
    Map<Path, String> sources = new LinkedHashMap<>();
    for (Change change : changes) {
      Path relative = Path.of(change.type().replace('.', '/') + ".java");
      String source = sources.computeIfAbsent(relative, PlantedBug::source);
      int at = source.indexOf(change.was());
      if (at < 0 || source.indexOf(change.was(), at + 1) >= 0) {
        throw new IllegalStateException(
            String.format(
                "%s: the text, to the ends of its lines, is there %s in %s: bring the planted bug"
                    + " up to date:%n%s",
                name, at < 0 ? "no more" : "twice", relative, change.was()));
      }
      sources.put(
          relative,
          source.substring(0, at) + change.is() + source.substring(at + change.was().length()));
    }
    return sources;
  }

  private static String source(Path relative) {
    for (String module : PlantedBugClasses.MODULES) {
      Path file = project().resolve(module).resolve("src/main/java").resolve(relative);
      if (Files.exists(file)) {
        try {
          return Files.readString(file);
        } catch (IOException e) {
          throw new UncheckedIOException(e);
        }
      }
    }
    throw new IllegalStateException("no such class: " + relative);
  }

  private static synchronized void compile(String name, Map<Path, String> sources, Path classes) {
    StringWriter complaints = new StringWriter();
    try {
      Files.createDirectories(classes);
      COMPILER_FILES.setLocationFromPaths(StandardLocation.CLASS_OUTPUT, List.of(classes));
      List<Path> written = new ArrayList<>();
      for (Map.Entry<Path, String> source : sources.entrySet()) {
        Path file = classes.resolve("source").resolve(source.getKey());
        Files.createDirectories(file.getParent());
        Files.writeString(file, source.getValue());
        written.add(file);
      }
      boolean good =
          COMPILER
              .getTask(
                  complaints,
                  COMPILER_FILES,
                  null,
                  List.of("-proc:none", "-nowarn", "-parameters"),
                  null,
                  COMPILER_FILES.getJavaFileObjectsFromPaths(written))
              .call();
      if (!good) {
        throw new IllegalStateException(name + " does not compile: " + complaints);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
