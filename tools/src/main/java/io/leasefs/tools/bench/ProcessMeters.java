package io.leasefs.tools.bench;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.leasefs.testkit.ServerChild;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Measures the memory and CPU time of a server process from outside. */
public final class ProcessMeters {
  private static final Pattern TOTAL = Pattern.compile("(?m)^Total\\s+\\d+\\s+(\\d+)");

  private ProcessMeters() {}

  /** The size of all reachable objects. This makes the server run a full garbage collection. */
  public static long liveHeapBytes(ServerChild server) throws IOException, InterruptedException {
    Path jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd");
    Process process =
        new ProcessBuilder(jcmd.toString(), Long.toString(server.pid()), "GC.class_histogram")
            .redirectErrorStream(true)
            .start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    Matcher total = TOTAL.matcher(output);
    if (process.waitFor() != 0 || !total.find()) {
      throw new IOException(
          "jcmd cannot measure the heap of " + server.name() + ": " + output.strip());
    }
    return Long.parseLong(total.group(1));
  }

  /** User and system time since the process started, without that of its JIT compilers. */
  public static Duration cpuTime(ServerChild server) {
    Duration compiling = CompilerTime.LOCAL.ofProcess(server.pid());
    return ProcessHandle.of(server.pid())
        .flatMap(process -> process.info().totalCpuDuration())
        .map(total -> total.minus(compiling))
        .orElseThrow(() -> new IllegalStateException(server.name() + " is not running"));
  }
}
