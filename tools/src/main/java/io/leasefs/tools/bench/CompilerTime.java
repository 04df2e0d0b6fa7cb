package io.leasefs.tools.bench;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Measures the CPU time of Java's just-in-time compilers, which can be half of all that a short
 * benchmark uses. It is zero without Linux's {@code /proc}. Thread-safe.
 */
final class CompilerTime {
  static final CompilerTime LOCAL = new CompilerTime(Path.of("/proc"));

  private static final Duration TICK = Duration.ofMillis(10);

  // The positions in a thread's stat file, counted from the field after its name.
  private static final int USER_TICKS = 11;
  private static final int SYSTEM_TICKS = 12;

  private final Path proc;

  /** A JVM ends compiler threads that are idle. Each keeps the time at which it was last seen. */
  private final Map<Path, Long> ticksByThread = new HashMap<>();

  CompilerTime(Path proc) {
    this.proc = proc;
  }

  /** Returns the total of all Java processes so far. */
  synchronized Duration ofMachine() {
    for (Path process : numberedEntries(proc)) {
      if (read(process.resolve("comm")).strip().equals("java")) {
        sample(process);
      }
    }
    return totalUnder(proc);
  }

  /** Returns the total of one process so far. */
  synchronized Duration ofProcess(long pid) {
    Path process = proc.resolve(Long.toString(pid));
    sample(process);
    return totalUnder(process);
  }

  private void sample(Path process) {
    for (Path thread : numberedEntries(process.resolve("task"))) {
      String stat = read(thread.resolve("stat"));
      if (stat.contains(" CompilerThre) ")) { // Linux keeps 15 characters of a name.
        String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
        ticksByThread.put(
            thread, Long.parseLong(fields[USER_TICKS]) + Long.parseLong(fields[SYSTEM_TICKS]));
      }
    }
  }

  private Duration totalUnder(Path directory) {
    return TICK.multipliedBy(
        ticksByThread.entrySet().stream()
            .filter(thread -> thread.getKey().startsWith(directory))
            .mapToLong(Map.Entry::getValue)
            .sum());
  }

  private static List<Path> numberedEntries(Path directory) {
    try (Stream<Path> entries = Files.list(directory)) {
      return entries.filter(entry -> String.valueOf(entry.getFileName()).matches("\\d+")).toList();
    } catch (IOException | UncheckedIOException ended) {
      return List.of();
    }
  }

  private static String read(Path file) {
    try {
      return Files.readString(file, ISO_8859_1);
    } catch (IOException ended) {
      return "";
    }
  }
}
