package io.leasefs.tools.torture;

import static io.leasefs.common.error.LeaseFsException.invalid;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The objects that survive a full collection in another JVM, according to {@code jcmd}.
 *
 * @param largest the rows of the classes that take the most space
 */
public record HeapHistogram(long liveBytes, List<String> largest) {
  private static final Path JCMD = Path.of(System.getProperty("java.home"), "bin", "jcmd");
  private static final Pattern ROW = Pattern.compile(" *\\d+: +\\d+ +(\\d+) +(.*)");
  private static final int LARGEST_ROWS = 40;

  /** Outlasts a freeze that begins during the call. */
  private static final Duration LIMIT = Duration.ofMinutes(1);

  /** Fails if this Java runtime cannot take histograms. */
  public static void checkSupport() {
    if (!Files.isExecutable(JCMD)) {
      throw invalid(
          "--defaults measures heaps with " + JCMD + ", which is missing",
          "set LEASEFS_JAVA_HOME to a full JDK 25");
    }
  }

  /** Pauses the process for a full collection, and overwrites {@code output} with all rows. */
  static HeapHistogram take(long pid, Path output) throws IOException, InterruptedException {
    Process jcmd =
        new ProcessBuilder(
                JCMD.toString(),
                "-J-XX:TieredStopAtLevel=1",
                "-J-XX:+UseSerialGC",
                Long.toString(pid),
                "GC.class_histogram")
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    try {
      if (!jcmd.waitFor(LIMIT)) {
        throw new IOException("jcmd got no answer within " + LIMIT.toSeconds() + " s");
      }
    } finally {
      jcmd.destroyForcibly();
    }
    return parse(Files.readAllLines(output));
  }

  static HeapHistogram parse(List<String> lines) throws IOException {
    if (lines.stream().noneMatch(line -> line.startsWith("Total "))) {
      throw new IOException("jcmd gave no whole histogram: " + lines.stream().limit(2).toList());
    }
    long bytes = 0;
    List<String> rows = new ArrayList<>();
    for (String line : lines) {
      Matcher row = ROW.matcher(line);
      // A collector covers the gaps that it does not compact with filler objects.
      if (row.matches() && !row.group(2).contains("jdk.internal.vm.Filler")) {
        bytes += Long.parseLong(row.group(1));
        rows.add(line);
      }
    }
    return new HeapHistogram(bytes, rows.stream().limit(LARGEST_ROWS).toList());
  }
}
