package io.leasefs.simulator;

import io.leasefs.simulator.liveness.LivenessRun;
import io.leasefs.simulator.workload.Workload;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.net.MalformedURLException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.tools.JavaCompiler;
import javax.tools.StandardJavaFileManager;
import javax.tools.StandardLocation;
import javax.tools.ToolProvider;

/**
 * One bug, as a change of production source by exact text: compiled apart, and put before the real
 * classes on a class path of its own. A text that has changed, or is there twice, is an error: so
 * no planted bug rots unseen.
 *
 * <p>Its file: lines {@code rule:} (section of the protocol), {@code bug:} (what is wrong),
 * optionally {@code workload:} or {@code mode:}, then, once or more, {@code in:} (the class),
 * {@code was:} and {@code is:}, each of these two followed by lines of source.
 *
 * @param name of the file
 * @param rule the section of the protocol that is broken
 * @param bug what is wrong, in a sentence
 * @param workloads those that a seed needs to show it
 * @param mode the kind of run that must find it
 * @param changes to production classes
 */
record PlantedBug(
    String name,
    String rule,
    String bug,
    List<Workload> workloads,
    Mode mode,
    List<Change> changes) {
  /** The kinds of runs. */
  enum Mode {
    ORDINARY(Simulation.class),
    LIVENESS(LivenessRun.class),
    MIRROR(MirrorRun.class);

    private final Class<?> entryPoint;

    Mode(Class<?> entryPoint) {
      this.entryPoint = entryPoint;
    }
  }

  /** One change; {@code type} is a class's full name. */
  record Change(String type, String was, String is) {}

  /** Modules whose sources may be changed, each with those that see it. */
  private static final Map<String, List<String>> SEEN_BY =
      Map.of(
          "common", List.of("client", "mirror", "server", "master", "chunkserver", "simulator"),
          "client", List.of("mirror", "simulator"),
          "mirror", List.of("simulator"),
          "server", List.of("master", "chunkserver", "simulator"),
          "master", List.of("simulator"),
          "chunkserver", List.of("simulator"),
          "simulator", List.of());

  /** These run only for bugs that name them, so the seeds that find the others stay valid. */
  private static final Set<Workload> ON_REQUEST =
      Set.of(
          Workload.SNAPSHOTS,
          Workload.ATTRIBUTES,
          Workload.RANGE_LOCKS,
          Workload.ERASURE,
          Workload.OPEN_FILES,
          Workload.DELEGATIONS,
          Workload.CACHING_READERS,
          Workload.ANY_OLDER_LEVEL,
          Workload.LINKS,
          Workload.STREAMS,
          Workload.LIMITED_RATES,
          Workload.RACKS,
          Workload.MIRROR,
          Workload.LOST_ANSWERS,
          Workload.OVERLOAD);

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
  private static Path project() {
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
          if (colon < 0) {
            throw new IllegalArgumentException(file + ": no 'rule:', 'bug:' or 'in:': " + line);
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
        Stream.ofNullable(head.get("workload"))
            .flatMap(Pattern.compile(" ")::splitAsStream)
            .map(Workload::valueOf)
            .toList(),
        Mode.valueOf(head.getOrDefault("mode", "ordinary").toUpperCase(Locale.ROOT)),
        changes);
  }

  private static void add(List<Change> changes, String type, StringBuilder was, StringBuilder is) {
    if (!was.isEmpty()) {
      changes.add(new Change(type, was.toString(), is.toString()));
      was.setLength(0);
      is.setLength(0);
    }
  }

  boolean mayShowIn(long seed) {
    return Workload.draw(seed).containsAll(workloads);
  }

  private Set<String> omitted() {
    return ON_REQUEST.stream()
        .filter(workload -> !workloads.contains(workload))
        .map(Workload::name)
        .collect(Collectors.toSet());
  }

  /**
   * Runs a search with this bug in the loaded classes, which is faster than {@link #plant}. An
   * empty result proves nothing, because {@link HotSwap} cannot apply every change.
   */
  <T> Optional<T> inPlace(Path folder, Function<LongFunction<Optional<String>>, Optional<T>> search)
      throws Exception {
    return HotSwap.run(
        compiled(folder), () -> search.apply(seed -> run(seed).violation().map(Object::toString)));
  }

  private Outcome run(long seed) {
    return switch (mode) {
      case ORDINARY -> Simulation.runWithout(seed, omitted());
      case LIVENESS -> LivenessRun.run(seed);
      case MIRROR -> MirrorRun.run(seed);
    };
  }

  private Path compiled(Path folder) {
    Path classes = folder.resolve(name);
    if (!Files.exists(classes)) {
      compile(name, changed(), classes);
    }
    return classes;
  }

  /** What the simulator of a world with this bug says of a seed; empty where it finds nothing. */
  LongFunction<Optional<String>> plant(Path folder) {
    Path classes = compiled(folder);
    try {
      Class<?> simulation =
          Class.forName(
              mode.entryPoint.getName(), true, new Planted(classes, locations(), touched()));
      return seed -> {
        try {
          Object outcome =
              mode != Mode.ORDINARY
                  ? simulation.getMethod("run", long.class).invoke(null, seed)
                  : simulation
                      .getMethod("runWithout", long.class, Set.class)
                      .invoke(null, seed, omitted());
          Optional<?> violation =
              (Optional<?>) outcome.getClass().getMethod("violation").invoke(outcome);
          return violation.map(Object::toString);
        } catch (ReflectiveOperationException e) {
          throw new IllegalStateException(name + ", seed " + seed, e);
        }
      };
    } catch (ClassNotFoundException e) {
      throw new IllegalStateException(e);
    }
  }

  /**
   * Looks for the texts that it replaces.
   *
   * @throws IllegalStateException one of them is not there once
   */
  void check() {
    changed();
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
    for (String module : SEEN_BY.keySet()) {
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

  /** The modules that are changed, or see one that is. */
  private Set<String> touched() {
    Set<String> touched = new HashSet<>();
    for (Change change : changes) {
      touched.add(moduleOf(change.type()));
      touched.addAll(SEEN_BY.getOrDefault(moduleOf(change.type()), List.of()));
    }
    return touched;
  }

  /** Empty for a class that is not ours. */
  private static String moduleOf(String type) {
    return type.startsWith("io.leasefs.") ? type.split("\\.", 4)[2] : "";
  }

  /** Where the project's own classes lie. */
  private static List<URL> locations() {
    List<URL> locations = new ArrayList<>();
    for (Class<?> known :
        List.of(
            Simulation.class,
            io.leasefs.simulator.disk.SimulatedDisk.class,
            io.leasefs.master.Master.class,
            io.leasefs.chunkserver.ChunkServer.class,
            io.leasefs.client.LeaseFs.class,
            io.leasefs.mirror.Mirror.class,
            io.leasefs.server.events.EventLog.class,
            io.leasefs.common.lease.LeaseTerms.class)) {
      locations.add(known.getProtectionDomain().getCodeSource().getLocation());
    }
    return locations;
  }

  /**
   * Defines the classes of some modules anew, the changed ones first. All others are its parent's,
   * which are loaded and compiled already: that is most of the time that a search takes.
   */
  private static final class Planted extends URLClassLoader {
    private final Set<String> modules;

    Planted(Path classes, List<URL> locations, Set<String> modules) {
      super(urls(classes, locations), PlantedBug.class.getClassLoader());
      this.modules = modules;
    }

    private static URL[] urls(Path classes, List<URL> locations) {
      List<URL> urls = new ArrayList<>();
      try {
        urls.add(classes.toUri().toURL());
      } catch (MalformedURLException e) {
        throw new IllegalStateException(e);
      }
      urls.addAll(locations);
      return urls.toArray(new URL[0]);
    }

    @Override
    protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
      if (!modules.contains(moduleOf(name))) {
        return super.loadClass(name, resolve);
      }
      synchronized (getClassLoadingLock(name)) {
        Class<?> loaded = findLoadedClass(name);
        return loaded == null ? findClass(name) : loaded;
      }
    }
  }
}
