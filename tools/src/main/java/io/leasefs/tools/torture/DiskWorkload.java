package io.leasefs.tools.torture;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.AdminApi.NodeStatus;
import io.leasefs.common.api.DiskChange;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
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

/** Replaces the second disk of a running chunkserver. The other workloads check the data. */
final class DiskWorkload implements Workload {
  static final String NAME = "disks";
  private static final Duration LIMIT = Duration.ofSeconds(20);

  private final MiniCluster cluster;
  private final LeaseFs admin;

  /** The number in the name of each server's second disk. */
  private final Map<String, Integer> numbers = new HashMap<>();

  private final Set<String> draining = new HashSet<>();

  DiskWorkload(MiniCluster cluster, Clients clients) {
    this.cluster = cluster;
    this.admin = clients.admin();
  }

  @Override
  public List<Step> steps() {
    return List.of(new Step("replace-disk", this::replace));
  }

  /** An interrupted replacement continues when its server is next chosen. */
  private void replace(CheckedDirectory directory) throws InterruptedException {
    List<ServerChild> servers = cluster.chunkServers();
    String server = servers.get(directory.random().nextInt(servers.size())).name();
    int number = numbers.getOrDefault(server, 2);
    if (!Waiting.until(LIMIT, () -> send(server, DiskChange.ADD, number + 1))) {
      throw new LeaseFsException(ErrorCode.TIMED_OUT, server + " cannot add a disk yet");
    }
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

  /** Returns false while a fault, the feature level or a remaining replica prevents the change. */
  private boolean send(String server, DiskChange change, int number) {
    String path =
        cluster.folder().resolve(server + "-disk" + number).toAbsolutePath().normalize().toString();
    try {
      NodeStatus node =
          LeaseFs.join(admin.admin().nodes()).stream()
              .filter(one -> one.server().name().equals(server))
              .findFirst()
              .orElseThrow();
      LeaseFs.join(admin.chunkServer(node.address()).changeDisk(change, path));
      return true;
    } catch (LeaseFsException e) {
      if (change == DiskChange.REMOVE && e.code() == ErrorCode.NOT_FOUND) {
        return true; // The server was killed before it could answer an earlier attempt.
      }
      if (Outcome.of(e.code()).isTemporary()
          || e.code() == ErrorCode.NOT_EMPTY
          || e.code() == ErrorCode.NO_SPACE
          || e.reason() == ErrorReason.UNSUPPORTED) {
        return false;
      }
      throw e;
    }
  }
}
