package io.leasefs.simulator;

import java.io.IOException;
import java.io.Reader;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Properties;

/** A seed for each planted bug, saved at every change. Thread-safe. */
final class SeedFile {
  private final Path file;
  private final Properties seeds = new Properties();

  SeedFile(Path file) {
    this.file = file;
    if (Files.exists(file)) {
      try (Reader in = Files.newBufferedReader(file)) {
        seeds.load(in);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  /** Returns 0 if the bug has no seed. */
  synchronized long get(PlantedBug bug) {
    return Long.parseLong(seeds.getProperty(bug.name(), "0"));
  }

  synchronized void put(PlantedBug bug, long seed) {
    seeds.setProperty(bug.name(), Long.toString(seed));
    Path next = file.resolveSibling(file.getFileName() + ".new");
    try {
      Files.createDirectories(file.getParent());
      Files.write(next, seeds.entrySet().stream().map(Object::toString).sorted().toList());
      Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
