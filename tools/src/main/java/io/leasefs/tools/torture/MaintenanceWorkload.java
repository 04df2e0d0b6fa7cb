package io.leasefs.tools.torture;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.AdminApi.NodeState;
import io.leasefs.common.api.AdminApi.NodeStatus;
import io.leasefs.common.api.Rebalance;
import io.leasefs.common.model.ServerId;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Drains servers, puts them into maintenance and rebalances, which moves the leases and replicas
 * that the other workloads check.
 */
final class MaintenanceWorkload implements Workload {
  /** Longer than a new leader's wall clock can be ahead of the old one's. */
  private static final long LONG_MAINTENANCE_MILLIS = Duration.ofDays(3).toMillis();

  private static final long MAINTENANCE_MILLIS = 5_000;
  private static final Duration DRAIN_LIMIT = Duration.ofSeconds(30);
  private static final Duration REBALANCE_LIMIT = Duration.ofSeconds(15);

  /** How long a rebalance continues after its first move. */
  private static final Duration REBALANCE_TIME = Duration.ofSeconds(5);

  private static final Rebalance.Request START =
      new Rebalance.Request(Rebalance.Action.START, 1, 4 << 20);

  private final LeaseFs admin;
  private final Upgrade upgrade;

  MaintenanceWorkload(Clients clients, Upgrade upgrade) {
    this.admin = clients.admin();
    this.upgrade = upgrade;
  }

  @Override
  public List<Step> steps() {
    return List.of(
        new Step("drain", this::drain),
        new Step("maintenance", this::maintain),
        new Step("rebalance", _ -> rebalance()),
        new Step("throttle", this::throttle),
        new Step("finalize", _ -> upgrade.finish()));
  }

  /** Sets a rate of 8 to 64 MiB/s or resets it. The rate stays for the following steps. */
  private void throttle(CheckedDirectory directory) {
    int choice = directory.random().nextInt(5);
    Optional<Long> wanted = choice == 0 ? Optional.empty() : Optional.of(4L << (20 + choice));
    var _ = LeaseFs.join(admin.admin().setCopyRate(wanted));
  }

  private void drain(CheckedDirectory directory) throws InterruptedException {
    List<NodeStatus> nodes = nodes();
    ServerId server = nodes.get(directory.random().nextInt(nodes.size())).server();
    try {
      LeaseFs.join(admin.admin().drain(server, false));
      Waiting.require(DRAIN_LIMIT, () -> isDrained(server), server + " is not drained yet");
    } finally {
      Waiting.retryRun(() -> LeaseFs.join(admin.admin().drain(server, true)));
    }
  }

  /** Leaves the maintenance to run out during the following steps and faults. */
  private void maintain(CheckedDirectory directory) throws InterruptedException {
    List<NodeStatus> nodes = nodes();
    ServerId server = nodes.get(directory.random().nextInt(nodes.size())).server();
    try {
      LeaseFs.join(admin.admin().setMaintenance(List.of(server), LONG_MAINTENANCE_MILLIS));
      var _ = LeaseFs.join(admin.admin().checkStop(List.of(server)));
      Violation.unless(
          nodes().stream()
              .anyMatch(node -> node.server().equals(server) && node.maintenanceLeftNanos() > 0),
          server + " is not in maintenance");
    } finally {
      Waiting.retryRun(
          () -> LeaseFs.join(admin.admin().setMaintenance(List.of(server), MAINTENANCE_MILLIS)));
    }
  }

  private boolean isDrained(ServerId server) {
    return nodes().stream()
        .anyMatch(node -> node.server().equals(server) && node.state() == NodeState.DRAINED);
  }

  private List<NodeStatus> nodes() {
    return LeaseFs.join(admin.admin().nodes());
  }

  private void rebalance() throws InterruptedException {
    try {
      var _ = send(START);
      Waiting.require(
          REBALANCE_LIMIT, this::hasMovedReplicas, "the rebalance has moved nothing yet");
      Thread.sleep(REBALANCE_TIME);
    } finally {
      var _ = Waiting.retry(() -> send(Rebalance.Request.STOP));
    }
  }

  /** Starts another run if the last one ended without a move, as it does with its leader. */
  private boolean hasMovedReplicas() {
    Rebalance.Report report = send(Rebalance.Request.STATUS);
    if (report.movedReplicas() == 0 && !report.state().isActive()) {
      report = send(START);
    }
    return report.movedReplicas() > 0;
  }

  private Rebalance.Report send(Rebalance.Request request) {
    return LeaseFs.join(admin.admin().rebalance(request));
  }
}
