package io.leasefs.tools.hdfs;

import io.leasefs.testkit.TemporaryFolders;
import java.io.Closeable;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The processes of one cluster and the temporary directory in which they run. */
final class Processes implements Closeable {
  private static final Duration START_LIMIT = Duration.ofMinutes(2);

  private final String cluster;
  private final Path directory;
  private final Path logs;
  private final Map<String, Process> servers = new LinkedHashMap<>();

  Processes(String cluster, Options options) throws IOException {
    this.cluster = cluster;
    this.directory = Files.createTempDirectory(options.scratch(), cluster);
    this.logs = options.logs();
  }

  Path directory() {
    return directory;
  }

  /** Starts a server. Its JVM gets the option through the launcher's LEASEFS_OPTS. */
  void start(String name, List<String> command, String jvmOption) throws IOException {
    ProcessBuilder builder = builder(name, command);
    builder.environment().merge("LEASEFS_OPTS", jvmOption, (user, ours) -> ours + " " + user);
    servers.put(name, builder.start());
  }

  void start(String name, List<String> command) throws IOException {
    servers.put(name, builder(name, command).start());
  }

  /** Runs a command to its end. */
  void run(String name, List<String> command) throws IOException, InterruptedException {
    int code = builder(name, command).start().waitFor();
    if (code != 0) {
      throw new IOException(name + " exited with code " + code + "; see " + log(name));
    }
  }

  interface Condition {
    boolean holds() throws IOException;
  }

  /** Polls until the condition holds. It may throw while the servers are starting. */
  void awaitReady(Condition ready) throws IOException, InterruptedException {
    long start = System.nanoTime();
    String state = "not all storage servers have registered";
    while (System.nanoTime() - start < START_LIMIT.toNanos()) {
      for (Map.Entry<String, Process> server : servers.entrySet()) {
        if (!server.getValue().isAlive()) {
          throw new IOException(server.getKey() + " exited; see " + log(server.getKey()));
        }
      }
      try {
        if (ready.holds()) {
          return;
        }
      } catch (IOException | RuntimeException e) {
        state = e.toString();
      }
      Thread.sleep(200);
    }
    throw new IOException(cluster + " did not start: " + state + "; see " + logs);
  }

  private ProcessBuilder builder(String name, List<String> command) {
    return new ProcessBuilder(command)
        .directory(directory.toFile())
        .redirectErrorStream(true)
        .redirectOutput(Redirect.appendTo(log(name).toFile()));
  }

  private Path log(String name) {
    return logs.resolve(cluster + "-" + name + ".log");
  }

  @Override
  public void close() throws IOException {
    servers.values().forEach(Process::destroyForcibly);
    servers.values().forEach(server -> server.onExit().join());
    TemporaryFolders.remove(directory);
  }
}
