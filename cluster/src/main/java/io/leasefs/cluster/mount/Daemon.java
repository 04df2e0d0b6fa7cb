package io.leasefs.cluster.mount;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Splitter;
import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.command.Streams;
import io.leasefs.common.config.PrivateDirectories;
import io.leasefs.fuse.kernel.Libc;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Runs this command again as a background process in its own session, because a JVM cannot fork.
 * The child's standard output is a pipe, on which it reports the mount; its standard error is a log
 * file.
 */
final class Daemon {
  private static final String MARKER = "LEASEFS_MOUNT_DAEMON";
  private static final int READY = 0;
  private static final int MAX_NAME_CHARS = 200;

  private Daemon() {}

  static boolean isThisProcess() {
    return System.getenv(MARKER) != null;
  }

  /**
   * Called in the child once it has mounted. Until then it stays in its caller's process group,
   * because autofs makes every process outside the automounter's group wait for the mount.
   */
  static void reportReady(Streams streams) {
    Libc.startSession();
    try {
      streams.out().write(READY);
      streams.out().flush();
    } catch (IOException parentGone) {
      // The mount works without it.
    }
  }

  /** Starts the child and waits until it has mounted or failed. Returns the exit code. */
  static int start(Path mountPoint, Streams streams) throws IOException, InterruptedException {
    Path log = logFile(mountPoint, streams.environment());
    // The log may be the only record of what an earlier mount has lost.
    long earlierBytes = log.toFile().length();
    ProcessBuilder builder =
        new ProcessBuilder(command())
            .redirectInput(new File("/dev/null"))
            .redirectError(ProcessBuilder.Redirect.appendTo(log.toFile()));
    builder.environment().put(MARKER, "1");
    builder.environment().remove("LEASEFS_TERMINAL");
    Process child = builder.start();
    InputStream report = child.getInputStream();
    for (int next = report.read(); next >= 0; next = report.read()) {
      if (next == READY) {
        streams.out().flush();
        return ExitCode.DONE;
      }
      streams.out().write(next);
    }
    int exitCode = child.waitFor();
    try (InputStream lines = Files.newInputStream(log)) {
      lines.skipNBytes(earlierBytes);
      streams.err().print(new String(lines.readAllBytes(), UTF_8));
    }
    return exitCode;
  }

  /** The JDK's own view of the arguments is cut off at one page. */
  private static List<String> command() throws IOException {
    String line = Files.readString(Path.of("/proc/self/cmdline"));
    List<String> words = Splitter.on('\0').splitToList(line);
    List<String> command = new ArrayList<>();
    command.add(Path.of("/proc/self/exe").toRealPath().toString());
    command.addAll(words.subList(1, words.size() - 1));
    return command;
  }

  private static Path logFile(Path mountPoint, Map<String, String> environment) throws IOException {
    String home = environment.getOrDefault("HOME", System.getProperty("user.home"));
    Path directory =
        Path.of(environment.getOrDefault("XDG_STATE_HOME", home + "/.local/state"), "leasefs");
    String name = mountPoint.toString().replaceAll("[^\\w.-]", "-");
    PrivateDirectories.create(directory);
    return directory.resolve(
        "mount" + name.substring(Math.max(0, name.length() - MAX_NAME_CHARS)) + ".log");
  }
}
