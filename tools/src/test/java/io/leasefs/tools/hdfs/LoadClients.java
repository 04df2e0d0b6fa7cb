package io.leasefs.tools.hdfs;

import io.leasefs.tools.bench.Meter;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** A {@link LoadClient} of one file system on every client host. */
final class LoadClients implements AutoCloseable {
  /** Returns when a load is to stop. */
  interface Period {
    void await() throws IOException, InterruptedException;
  }

  private static final int FILL_SPEEDUP = 4;

  private final List<Process> processes = new ArrayList<>();
  private final String system;
  private final Topology topology;
  private final Path log;

  LoadClients(String system, Topology topology, Path logs, String... arguments) throws IOException {
    this.system = system;
    this.topology = topology;
    this.log = logs.resolve(system.toLowerCase(Locale.ROOT) + "-clients.log");
    for (String host : topology.clientHosts()) {
      List<String> command = new ArrayList<>();
      command.add(System.getProperty("java.home") + "/bin/java");
      command.addAll(ManagementFactory.getRuntimeMXBean().getInputArguments());
      command.addAll(List.of("-cp", System.getProperty("java.class.path")));
      command.addAll(List.of(LoadClient.class.getName(), "" + processes.size()));
      command.addAll(List.of(arguments));
      processes.add(
          new ProcessBuilder(Topology.onHost(host, command))
              .redirectError(ProcessBuilder.Redirect.appendTo(log.toFile()))
              .start());
    }
    awaitBytes(processes.size());
  }

  /** Writes the file set, on faster links. */
  void fill(int mebibytesEach) throws IOException, InterruptedException {
    topology.scaleRates(FILL_SPEEDUP);
    send(processes.size(), LoadClient.FILL + mebibytesEach);
    awaitBytes(processes.size());
    topology.scaleRates(1);
  }

  /** The time counts until the last client has finished its operation and closed its file. */
  Point measure(Load load, int clients, Period period) throws IOException, InterruptedException {
    double busyBefore = Meter.busySeconds();
    long begun = System.nanoTime();
    send(clients, load.name());
    period.await();
    send(clients, "");
    long bytes = awaitBytes(clients);
    double seconds = (System.nanoTime() - begun) / 1e9;
    double cores = (Meter.busySeconds() - busyBefore) / seconds;
    return new Point(
        load,
        system,
        clients,
        bytes / seconds / LoadClient.MIB,
        cores / Runtime.getRuntime().availableProcessors());
  }

  private void send(int clients, String line) throws IOException {
    for (Process process : processes.subList(0, clients)) {
      if (!process.isAlive()) {
        throw failure();
      }
      process.outputWriter().append(line).append('\n').flush();
    }
  }

  private long awaitBytes(int clients) throws IOException {
    long bytes = 0;
    for (Process process : processes.subList(0, clients)) {
      String answer =
          process
              .inputReader()
              .lines()
              .filter(line -> line.startsWith(LoadClient.ANSWER))
              .findFirst()
              .orElseThrow(this::failure);
      bytes += Long.parseLong(answer.substring(LoadClient.ANSWER.length()));
    }
    return bytes;
  }

  private IOException failure() {
    return new IOException("a client has failed; see " + log);
  }

  @Override
  public void close() {
    processes.forEach(Process::destroyForcibly);
  }
}
