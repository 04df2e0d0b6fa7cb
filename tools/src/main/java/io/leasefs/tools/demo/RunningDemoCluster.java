package io.leasefs.tools.demo;

import io.leasefs.cli.command.EventPages;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsConfig;
import io.leasefs.common.api.AdminApi.NodeStatus;
import io.leasefs.common.api.ChunkApi;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.model.ClusterEvent;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;

/**
 * An existing cluster that allows faults, whose servers kill or freeze themselves on command. Their
 * events are fetched over the network. For a local mini-cluster they are read from its directory,
 * which includes those of dead servers.
 */
final class RunningDemoCluster implements DemoCluster, AutoCloseable {
  private static final int EVENTS_PAGE = 10_000;
  private static final long THAW_NANOS = 30_000_000_000L;
  private static final long POLL_NANOS = 100_000_000;

  private final LeaseFsConfig config;
  private final Optional<Path> directory;
  private final LeaseFs client;
  private final Consumer<String> lines;
  private final List<String> killed = new ArrayList<>();

  /** The events fetched so far, by server. A server's events are fetched before it is killed. */
  private final Map<String, List<ClusterEvent>> fetched = new TreeMap<>();

  RunningDemoCluster(LeaseFsConfig config, Optional<Path> directory, Consumer<String> lines) {
    this.lines = lines;
    this.config = config;
    this.directory = directory;
    this.client = LeaseFs.connect(config);
  }

  @Override
  public LeaseFsConfig clientConfig() {
    return config;
  }

  private ChunkApi server(String name) {
    for (NodeStatus node : LeaseFs.join(client.admin().nodes())) {
      if (node.server().name().equals(name)) {
        return client.chunkServer(node.address());
      }
    }
    throw new LeaseFsException(ErrorCode.NOT_FOUND, "no server named '" + name + "'");
  }

  @Override
  public void check() {
    for (NodeStatus node : LeaseFs.join(client.admin().nodes())) {
      try {
        List<String> on = LeaseFs.join(client.chunkServer(node.address()).fault("ls", List.of()));
        if (!on.isEmpty()) {
          throw new LeaseFsException(
              ErrorCode.BUSY,
              node.server() + " already has faults: " + String.join(", ", on),
              "clear them with 'leasefs fault heal'");
        }
      } catch (LeaseFsException e) {
        if (!isUnreachable(e)) {
          throw e;
        }
      }
    }
  }

  private static boolean isUnreachable(LeaseFsException e) {
    return e.code() == ErrorCode.UNREACHABLE || e.code() == ErrorCode.TIMED_OUT;
  }

  @Override
  public Optional<Rehearsal> rehearsal() {
    return Optional.empty();
  }

  @Override
  public void kill(String server) {
    fetch(server);
    killed.add(server);
    LeaseFs.join(server(server).fault("kill", List.of()));
  }

  @Override
  public void freeze(String server, long nanos) {
    LeaseFs.join(server(server).fault("freeze", List.of(Long.toString(nanos / 1_000_000))));
  }

  /**
   * Waits until the server answers again. It resumes by itself, since it cannot receive a command.
   */
  @Override
  public void thaw(String server) {
    long deadline = System.nanoTime() + THAW_NANOS;
    while (true) {
      try {
        List<String> _ = LeaseFs.join(server(server).fault("ls", List.of()));
        return;
      } catch (LeaseFsException e) {
        if (!isUnreachable(e) || System.nanoTime() - deadline > 0) {
          throw e;
        }
        LockSupport.parkNanos(POLL_NANOS);
      }
    }
  }

  private void fetch(String server) {
    ChunkApi from = server(server);
    List<ClusterEvent> all =
        EventPages.all(after -> LeaseFs.join(from.events(after, EVENTS_PAGE))).toList();
    fetched.merge(server, all, RunningDemoCluster::joined);
  }

  /**
   * Merges fetched events. A restarted server numbers its events anew, so the earlier ones are
   * kept.
   */
  private static List<ClusterEvent> joined(List<ClusterEvent> before, List<ClusterEvent> now) {
    Set<ClusterEvent> all = new LinkedHashSet<>(before);
    all.addAll(now);
    return List.copyOf(all);
  }

  @Override
  public List<ClusterEvent> recordedEvents() throws IOException {
    if (directory.isPresent()) {
      return MiniDemoCluster.readAll(directory.get());
    }
    for (NodeStatus node : LeaseFs.join(client.admin().nodes())) {
      // If the server is down, use the events fetched earlier.
      Tolerated.run(() -> fetch(node.server().name()), ErrorCode.UNREACHABLE, ErrorCode.TIMED_OUT);
    }
    List<ClusterEvent> events = new ArrayList<>();
    fetched.values().forEach(events::addAll);
    EventPages.all(after -> LeaseFs.join(client.admin().events(after, 1000, 0)))
        .forEach(events::add);
    return events;
  }

  @Override
  public void close() {
    for (String server : killed) {
      lines.accept(
          String.format(
              "%s was killed. If it is still down, run 'leasefs mini restart %<s' or 'docker compose start %<s'.",
              server));
    }
    client.close();
  }
}
