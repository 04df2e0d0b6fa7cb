package io.leasefs.simulator.rules;

import io.leasefs.chunkserver.store.ChunkStore;
import io.leasefs.chunkserver.volume.VolumeSet;
import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.lease.LeaseTerms;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.replicated.ReplicatedState;
import io.leasefs.master.state.StateView;
import io.leasefs.simulator.runtime.EventLoop;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** Routes what the simulator observes to the rules for giving up and replacing replicas. */
public final class RemovalChecks implements Checks.LogObserver {
  private final ClusterView cluster;
  private final Redundancy redundancy;
  private final VerificationRules verifications;
  private final MarginRules margins;
  private final DeletionRules deletions;
  private final LocalDeletionRules localDeletions;
  private final ReadmissionRules readmissions;
  private final CopyOnWriteRules copies;
  private final StripeRules stripes;

  /** The data directories that each server had in service when it was last seen. */
  private final Map<ServerId, List<ChunkStore>> working = new HashMap<>();

  RemovalChecks(EventLoop loop, ClusterView cluster, DiskDamage damage, LeaseTerms terms) {
    this.cluster = cluster;
    this.redundancy = new Redundancy(loop, cluster, terms.grantorValidityNanos());
    this.verifications = new VerificationRules(loop, cluster);
    this.margins = new MarginRules(loop, cluster, redundancy, verifications);
    this.deletions = new DeletionRules(loop, cluster, redundancy, margins);
    this.localDeletions = new LocalDeletionRules(loop, cluster, damage);
    this.readmissions = new ReadmissionRules(loop, cluster, verifications);
    this.copies = new CopyOnWriteRules(loop, cluster, damage);
    this.stripes = new StripeRules(loop, cluster, margins);
  }

  /** Called when a chunkserver has opened its data directories, before it compares them. */
  public void opened(ServerId server, List<ChunkStore> stores) {
    localDeletions.opened(server, stores);
  }

  /** Called when a server decides to remove a replica. */
  public void decided(String reason) {
    verifications.decided(reason);
  }

  /** Adds the rules that hold only while the log is never restored, and no thread pauses. */
  public void addStormRules() {
    verifications.judgeDecisions();
    margins.judgeDamagedMembers();
  }

  /** Called after a chunkserver's task. */
  public void stepped(ServerId server) {
    VolumeSet volumes = cluster.volumes.get(server);
    if (volumes != null && isBetweenTasks(server)) {
      localDeletions.checkIfChanged(server, volumes.all());
    }
  }

  void check() {
    noticeDisks();
    deletions.checkReplaced();
    for (ServerId server : cluster.servers.keySet()) {
      if (isBetweenTasks(server)) {
        localDeletions.check(server, Objects.requireNonNull(cluster.volumes.get(server)).all());
      }
    }
  }

  private boolean isBetweenTasks(ServerId server) {
    return Objects.requireNonNull(cluster.hosts.get(server)).stopped().isEmpty();
  }

  /** A restart counts as a change, because the new process opens its directories anew. */
  private void noticeDisks() {
    cluster.volumes.forEach((server, volumes) -> {
      List<ChunkStore> now = volumes.working();
      if (!now.equals(working.put(server, now))) {
        redundancy.disksChanged(server);
      }
    });
  }

  void sent(Heartbeat.Request request) {
    verifications.sent(request);
    localDeletions.sent(request);
    copies.sent(request);
  }

  void answered(ServerId server, Heartbeat.Response response) {
    if (response.commands().isEmpty()) {
      return;
    }
    noticeDisks();
    verifications.answered(server, response);
    deletions.answered(server, response);
    readmissions.answered(server, response);
    copies.answered(server, response);
  }

  @Override
  public void applied(Operation operation, OperationResult result, StateView view) {
    if (operation instanceof Operation.ReplaceChunk replace
        && result instanceof OperationResult.Rejected rejected) {
      copies.rejected(replace, rejected, view);
    }
    if (!result.isApplied()) {
      return;
    }
    noticeDisks();
    stripes.applied(operation, result, view);
    margins.applied(operation, view);
    if (operation instanceof Operation.ReplaceChunk replace) {
      copies.replaced(replace, view);
    } else if (operation instanceof Operation.ReadmitReplica readmit) {
      readmissions.readmitted(readmit, view);
      deletions.readmitted(readmit.chunk(), readmit.replica().member());
    }
  }

  void started(ServerId server) {
    deletions.started(server);
  }

  void logReplaced(ReplicatedState saved) {
    deletions.logReplaced();
    margins.logReplaced(saved);
  }
}
