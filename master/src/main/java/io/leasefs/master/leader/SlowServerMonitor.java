package io.leasefs.master.leader;

import io.leasefs.common.edge.Clock;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.cluster.ChunksByServer;
import io.leasefs.master.cluster.ServerRegistry;
import io.leasefs.master.cluster.ServerStatus;
import io.leasefs.master.cluster.SlowServers;
import io.leasefs.master.log.Operation;
import io.leasefs.master.placer.ReplicaPlacer;
import io.leasefs.master.reconfig.ChunkCloser;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.term.ServerView;
import io.leasefs.master.term.StateReads;
import io.leasefs.master.term.TermContext;
import java.util.Set;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves writers away from a server that becomes slow, if they can avoid it. Their chunks are sealed
 * and keep all replicas.
 */
final class SlowServerMonitor {
  private static final Logger logger = LoggerFactory.getLogger(SlowServerMonitor.class);

  private final Clock clock;
  private final StateReads metadata;
  private final ServerView servers;
  private final SlowServers slowServers;
  private final ChunksByServer writeStreams;
  private final ReplicaPlacer placer;
  private final ChunkCloser closer;

  SlowServerMonitor(
      TermContext context,
      SlowServers slowServers,
      ChunksByServer writeStreams,
      ReplicaPlacer placer,
      ChunkCloser closer) {
    this.clock = context.clock();
    this.metadata = context.metadata();
    this.servers = context.servers();
    this.slowServers = slowServers;
    this.writeStreams = writeStreams;
    this.placer = placer;
    this.closer = closer;
  }

  void tick() {
    Set<ServerId> live =
        servers.where(ServerStatus::isAlive).stream()
            .map(ServerRegistry.Server::id)
            .collect(Collectors.toSet());
    slowServers.tick(live, clock.nanos()).ifPresent(this::moveWriters);
  }

  private void moveWriters(ServerId server) {
    logger.warn("chunkserver is much slower than its peers server={}", server);
    for (ChunkHandle chunk : writeStreams.at(server)) {
      ChunkEntry entry = metadata.chunk(chunk);
      if (entry != null
          && entry.pending().isEmpty()
          && placer.avoidsSlowServers(
              entry.active().members().size(), entry.spec().capacityBytes())) {
        closer.sealUnused(entry, Operation.ReconfigurationReason.CLOSE);
      }
    }
  }
}
