package io.leasefs.tools.torture;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.AdminApi.NodeStatus;
import io.leasefs.common.api.DiskChange;
import io.leasefs.common.api.Heartbeat.DiskReport;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.testkit.MiniCluster;
import io.leasefs.testkit.ServerChild;
import io.leasefs.tools.torture.Reply.Outcome;
import io.leasefs.tools.torture.Workload.Step;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Replaces the second disk of a running chunkserver. The other workloads check the data. */
final class DiskWorkload implements Workload {
  private static final Duration LIMIT = Duration.ofSeconds(20);

  private final MiniCluster cluster;
  private final LeaseFs admin;

  /** The number in the name of each server's second disk. */
  private final Map<String, Integer> numbers = new HashMap<>();

  private final Set<String> draining = new HashSet<>();
  private @Nullable String unfinished;

  DiskWorkload(MiniCluster cluster, Clients clients) {
    this.cluster = cluster;
    this.admin = clients.admin();
  }

  @Override
  public List<Step> steps() {
    return List.of(new Step("replace-disk", this::replace));
  }

  /** An interrupted replacement continues in the next step. */
  private void replace(CheckedDirectory directory) throws InterruptedException {
    List<ServerChild> servers = cluster.chunkServers();
    String server =
        unfinished != null
            ? unfinished
            : servers.get(directory.random().nextInt(servers.size())).name();
    unfinished = server;
    try {
      replaceAt(server);
      unfinished = null;
    } catch (LeaseFsException e) {
      if (e.code() != ErrorCode.INVALID_ARGUMENT) {
        throw e;
      }
      // A disk that hangs through a registration is out of service for a while.
      if (Waiting.until(LIMIT, () -> hasLostFirstDisk(server))) {
        unfinished = null;
        throw new LeaseFsException(ErrorCode.BUSY, server + " has a failed disk", null, e);
      }
      // It may have returned just after the refusal. Any other cause refuses this attempt too.
      replaceAt(server);
      unfinished = null;
    }
  }

  private boolean hasLostFirstDisk(String server) {
    return node(server).diskReports().stream()
        .filter(DiskReport::failed)
        .anyMatch(disk -> disk.details().path().equals(path(server)));
  }

  private void replaceAt(String server) throws InterruptedException {
    int number = numbers.getOrDefault(server, 2);
    Waiting.require(
        LIMIT, () -> send(server, DiskChange.ADD, number + 1), server + " cannot add a disk yet");
    if (!draining.contains(server)
        && Waiting.until(LIMIT, () -> send(server, DiskChange.DRAIN, number))) {
      draining.add(server);
    }
    if (!draining.contains(server)
        || !Waiting.until(LIMIT, () -> send(server, DiskChange.REMOVE, number))) {
      throw new LeaseFsException(
          ErrorCode.TIMED_OUT, "the disk of " + server + " is not drained yet");
    }
    draining.remove(server);
    numbers.put(server, number + 1);
  }

  /** Returns false while a fault or a remaining replica prevents the change. */
  private boolean send(String server, DiskChange change, int number) {
    String path = path(server + "-disk" + number);
    try {
      LeaseFs.join(admin.chunkServer(node(server).address()).changeDisk(change, path));
      return true;
    } catch (LeaseFsException e) {
      if (change == DiskChange.REMOVE && e.code() == ErrorCode.NOT_FOUND) {
        return true; // The server was killed before it could answer an earlier attempt.
      }
      if (Outcome.of(e.code()).isTemporary()
          || e.code() == ErrorCode.NOT_EMPTY
          || e.code() == ErrorCode.NO_SPACE) {
        return false;
      }
      throw e;
    }
  }

  private String path(String name) {
    return cluster.folder().resolve(name).toAbsolutePath().normalize().toString();
  }

  private NodeStatus node(String server) {
    return LeaseFs.join(admin.admin().nodes()).stream()
        .filter(one -> one.server().name().equals(server))
        .findFirst()
        .orElseThrow();
  }
}
