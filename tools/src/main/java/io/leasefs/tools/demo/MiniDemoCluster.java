package io.leasefs.tools.demo;

import io.leasefs.client.LeaseFsConfig;
import io.leasefs.client.Program;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ClusterEvent;
import io.leasefs.server.events.EventLines;
import io.leasefs.testkit.MiniCluster;
import io.leasefs.testkit.ServerChild;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** A mini-cluster that was started for the demo. */
public final class MiniDemoCluster implements DemoCluster {
  private final MiniCluster cluster;

  MiniDemoCluster(MiniCluster cluster) {
    this.cluster = cluster;
  }

  @Override
  public LeaseFsConfig clientConfig() {
    return cluster.clientConfig().withProgram(new Program("leasefs demo", ""));
  }

  private ServerChild server(String name) {
    return cluster
        .chunkServer(name)
        .orElseThrow(
            () -> new LeaseFsException(ErrorCode.NOT_FOUND, "no server named '" + name + "'"));
  }

  @Override
  public void check() {
    // Faults are always possible, because the servers are child processes.
  }

  @Override
  public Optional<Rehearsal> rehearsal() {
    return Optional.of(server -> {
      kill(server);
      cluster.restart(server(server));
    });
  }

  @Override
  public void kill(String server) {
    server(server).kill();
  }

  @Override
  public void freeze(String server, long nanos) {
    server(server).freeze();
  }

  @Override
  public void thaw(String server) {
    server(server).thaw();
  }

  @Override
  public List<ClusterEvent> recordedEvents() throws IOException {
    return readAll(cluster.folder());
  }

  /** Reads every server's {@code events.jsonl} in a mini-cluster's directory. */
  public static List<ClusterEvent> readAll(Path directory) throws IOException {
    List<ClusterEvent> events = new ArrayList<>();
    try (Stream<Path> servers = Files.list(directory)) {
      for (Path server : (Iterable<Path>) servers.sorted()::iterator) {
        Path recorded = server.resolve("events.jsonl");
        if (Files.exists(recorded)) {
          // Skips a torn last line.
          Files.readAllLines(recorded)
              .forEach(line -> EventLines.parse(line).ifPresent(events::add));
        }
      }
    }
    return events;
  }
}
