package io.leasefs.tools.demo;

import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsConfig;
import io.leasefs.client.Program;
import io.leasefs.common.config.Credentials;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** A client in another process, which a demo talks to in lines and can freeze. */
final class HolderProcess implements AutoCloseable {
  private final Process process;

  /** Starts a class whose first two arguments are those of {@link #connect}. */
  HolderProcess(DemoStage stage, String mainClass, String... arguments) throws IOException {
    List<String> command =
        new ArrayList<>(
            List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-Xlog:disable",
                "--enable-native-access=ALL-UNNAMED",
                "-cp",
                System.getProperty("java.class.path"),
                mainClass,
                stage.cluster().masterAddress().toString(),
                stage
                    .cluster()
                    .clientConfig()
                    .credentials()
                    .map(files -> String.valueOf(files.ca().getParent()))
                    .orElse("")));
    command.addAll(List.of(arguments));
    process =
        new ProcessBuilder(command)
            .redirectError(stage.cluster().folder().resolve("log/holder.log").toFile())
            .start();
    // A frozen process would not notice that its input has ended.
    Runtime.getRuntime().addShutdownHook(new Thread(process::destroyForcibly));
  }

  /**
   * Connects, in the other process.
   *
   * @param certificates the directory of the administrator's certificate; empty for plaintext
   */
  static LeaseFs connect(String master, String certificates) {
    LeaseFsConfig config =
        LeaseFsConfig.of(master).withProgram(new Program("leasefs demo", "holder"));
    LeaseFs client =
        LeaseFs.connect(
            certificates.isEmpty()
                ? config
                : config.withCredentials(Credentials.in(Path.of(certificates), "admin")));
    var _ = client.greeting();
    return client;
  }

  String ask(String line) throws IOException {
    process.outputWriter().append(line).append('\n').flush();
    return reply();
  }

  String reply() throws IOException {
    String line = process.inputReader().readLine();
    if (line == null) {
      throw new LeaseFsException(
          ErrorCode.INTERNAL,
          "the holder's process ended early",
          "run with --keep and see log/holder.log");
    }
    return line;
  }

  void endInput() throws IOException {
    process.outputWriter().close();
  }

  void freeze() throws IOException, InterruptedException {
    signal("STOP");
  }

  void resume() throws IOException, InterruptedException {
    signal("CONT");
  }

  private void signal(String name) throws IOException, InterruptedException {
    if (new ProcessBuilder("sh", "-c", "kill -" + name + " " + process.pid()).start().waitFor()
        != 0) {
      throw new IOException("cannot send SIG" + name + " to the holder");
    }
  }

  @Override
  public void close() {
    process.destroyForcibly();
  }
}
