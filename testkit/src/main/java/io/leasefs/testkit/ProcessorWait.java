package io.leasefs.testkit;

import com.google.common.base.Splitter;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/** Reads from Linux for how long a process has been runnable without getting a processor. */
final class ProcessorWait {
  private ProcessorWait() {}

  /** Returns the longest wait of one thread in this directory of {@code /proc}, or 0 if unknown. */
  static long nanos(Path process) {
    try (Stream<Path> threads = Files.list(process.resolve("task"))) {
      return threads.mapToLong(ProcessorWait::ofThread).max().orElse(0);
    } catch (IOException | UncheckedIOException ended) {
      return 0;
    }
  }

  private static long ofThread(Path thread) {
    try {
      String statistics = Files.readString(thread.resolve("schedstat"));
      return Long.parseLong(Splitter.on(' ').splitToList(statistics).get(1));
    } catch (IOException ended) {
      return 0;
    }
  }
}
