package io.leasefs.simulator.storm;

import io.leasefs.chunkserver.ChunkServer;
import io.leasefs.common.api.Heartbeat.ReplicaState;
import io.leasefs.common.lease.LeaseTerms;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.simulator.rules.Checks;
import io.leasefs.simulator.workload.Driver;
import io.leasefs.simulator.world.ChunkNode;
import java.util.List;
import java.util.function.Predicate;

/** I25: when the log begins to rely on a single replica or a new copy, it survives a power cut. */
final class DurabilityRules implements Checks.LogObserver {
  private static final String NAME = "I25.durable";

  private final Driver driver;

  DurabilityRules(Driver driver) {
    this.driver = driver;
  }

  /** Each check reads a whole disk, so only a sample is checked. */
  @Override
  public void applied(Operation operation, OperationResult result, StateView view) {
    if (!result.isApplied()) {
      return;
    }
    if (operation instanceof Operation.JoinReplica join) {
      checkContent(join);
    }
    if (operation instanceof Operation.AddStripe add) {
      boolean synced = driver.world.swarm().durability() == Durability.SYNCED;
      for (var kept : synced ? List.of(driver.pick(add.replicas())) : add.replicas()) {
        check(kept.member().server(), kept.chunk(), kept.seal());
      }
    } else if (operation instanceof Operation.JoinReplica join && driver.random.nextInt(10) == 0) {
      check(
          join.server(),
          join.chunk(),
          view.chunk(join.chunk()).flatMap(ChunkEntry::seal).orElseThrow());
    }
  }

  /** The scrubber would find other bytes later, and hide that they were accepted. */
  private void checkContent(Operation.JoinReplica join) {
    ChunkNode node = driver.world.chunkServers().node(join.server());
    node.copyOf(join.chunk())
        .filter(copy -> copy.core().report().state() == ReplicaState.SEALED)
        .map(ChunkServer.Copy::stored)
        .filter(stored ->
            stored.replica().equals(join.replica())
                && stored.committedLength() == join.lengthBytes()
                && stored.checksum() != join.checksum())
        .ifPresent(_ -> driver.loop.violated("I10", "the copy has other bytes than " + join));
  }

  /**
   * A fault may have damaged the replica already. It may forget that its last record is committed,
   * because the master says so again.
   */
  private void check(ServerId server, ChunkHandle chunk, ChunkSeal seal) {
    ChunkNode node = driver.world.chunkServers().node(server);
    LeaseTerms terms = driver.world.terms();
    Predicate<StoredReplica> isIntact =
        one ->
            one.chunk().equals(chunk)
                && one.whole()
                && one.report().state() != ReplicaState.DAMAGED
                && one.report().lastSerial() >= seal.serial();
    driver.loop.evaluated(NAME);
    List<StoredReplica> left =
        DiskScan.afterPowerCut(node, driver.random.nextLong(), terms).stream()
            .filter(one -> one.chunk().equals(chunk))
            .toList();
    if (left.stream().noneMatch(isIntact) && DiskScan.of(node, terms).stream().anyMatch(isIntact)) {
      driver.loop.violated(
          NAME,
          "a power cut at "
              + server
              + " would leave of "
              + chunk
              + " only "
              + left.stream().map(one -> one.report() + " " + one.intact()).toList());
    }
  }
}
