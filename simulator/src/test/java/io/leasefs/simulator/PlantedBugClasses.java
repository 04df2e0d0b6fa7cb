package io.leasefs.simulator;

import java.io.UncheckedIOException;
import java.net.MalformedURLException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Defines the classes of some modules anew, together with their tests, which need package access to
 * them. All other classes are its parent's.
 */
final class PlantedBugClasses extends URLClassLoader {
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

  static final Set<String> MODULES = SEEN_BY.keySet();

  private final Set<String> modules;

  private PlantedBugClasses(List<URL> urls, Set<String> modules, ClassLoader parent) {
    super(urls.toArray(URL[]::new), parent);
    this.modules = modules;
  }

  /** The project's classes as they were built. */
  static PlantedBugClasses withoutBug() {
    List<URL> urls = new ArrayList<>();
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
      urls.add(known.getProtectionDomain().getCodeSource().getLocation());
    }
    for (String module : MODULES) {
      urls.add(url(PlantedBug.project().resolve(module).resolve("target/test-classes")));
    }
    return new PlantedBugClasses(urls, MODULES, PlantedBug.class.getClassLoader());
  }

  /** These classes with a bug. The modules that cannot see the bug keep their compiled code. */
  PlantedBugClasses with(PlantedBug bug, Path compiled) {
    Set<String> touched = new HashSet<>();
    for (PlantedBug.Change change : bug.changes()) {
      touched.add(moduleOf(change.type()));
      touched.addAll(SEEN_BY.getOrDefault(moduleOf(change.type()), List.of()));
    }
    List<URL> urls = new ArrayList<>(List.of(getURLs()));
    urls.addFirst(url(compiled));
    return new PlantedBugClasses(urls, touched, this);
  }

  /** Empty for a class that is not ours. */
  static String moduleOf(String type) {
    return type.startsWith("io.leasefs.") ? type.split("\\.", 4)[2] : "";
  }

  private static URL url(Path directory) {
    try {
      return directory.toUri().toURL();
    } catch (MalformedURLException e) {
      throw new UncheckedIOException(e);
    }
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
