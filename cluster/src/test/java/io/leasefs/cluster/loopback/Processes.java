package io.leasefs.cluster.loopback;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.spi.ToolProvider;

/** Named LeaseFS processes, each with its own environment and log file. */
final class Processes implements AutoCloseable {
  private final Path directory;
  private final Map<String, Process> running = new HashMap<>();

  Processes(Path directory) {
    this.directory = directory;
  }

  /** Starts the program; {@code wrapper} is a command, such as env, that executes its arguments. */
  Process start(String name, List<String> wrapper, List<String> jvmFlags, List<String> arguments)
      throws IOException {
    List<String> command = new ArrayList<>(wrapper);
    command.addAll(Programs.command(jvmFlags, arguments));
    int classPath = command.indexOf("-cp") + 1;
    command.set(classPath, asJars(command.get(classPath)));
    Process process =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(directory.resolve(name + ".log").toFile())
            .start();
    running.put(name, process);
    return process;
  }

  /** As in the distribution: loading a class from a directory would need a free descriptor. */
  private String asJars(String classPath) {
    String[] entries = classPath.split(":", -1);
    for (int i = 0; i < entries.length; i++) {
      if (!entries[i].isEmpty() && Files.isDirectory(Path.of(entries[i]))) {
        Path jar = directory.resolve(i + ".jar");
        if (!Files.exists(jar)) {
          assertThat(
                  ToolProvider.findFirst("jar")
                      .orElseThrow()
                      .run(System.out, System.err, "c0f", jar.toString(), "-C", entries[i], "."))
              .isZero();
        }
        entries[i] = jar.toString();
      }
    }
    return String.join(":", entries);
  }

  String log(String name) throws IOException {
    return new String(Files.readAllBytes(directory.resolve(name + ".log")), UTF_8);
  }

  void awaitLog(String name, String text) throws Exception {
    await(name + " logs " + text, () -> log(name).contains(text));
  }

  void await(String what, Callable<Boolean> condition) throws Exception {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(90);
    while (!condition.call()) {
      if (System.nanoTime() - deadline > 0) {
        for (String name : running.keySet()) {
          System.err.println(name + ":\n" + log(name));
        }
        throw new AssertionError("timed out waiting until " + what);
      }
      Thread.sleep(100);
    }
  }

  void kill(String name) {
    running.remove(name).destroyForcibly().onExit().join();
  }

  @Override
  public void close() {
    List.copyOf(running.keySet()).forEach(this::kill);
  }

  /** Runs a system tool; false if it is missing or fails. */
  static boolean succeeds(String... command) throws InterruptedException {
    try {
      return new ProcessBuilder(command)
              .redirectErrorStream(true)
              .redirectOutput(ProcessBuilder.Redirect.DISCARD)
              .start()
              .waitFor()
          == 0;
    } catch (IOException e) {
      return false;
    }
  }
}
