package io.leasefs.tools.bench.scale;

import static java.util.Objects.requireNonNull;

import io.leasefs.chunkserver.session.HeartbeatUpdate;
import io.leasefs.common.api.ClusterApi;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.edge.Scheduler;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.Configuration;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.LongSupplier;

/**
 * The synthetic chunkservers of one cluster, with their totals. They all run on the one thread of
 * the scheduler. Other threads may read the totals.
 */
final class SyntheticServers {
  final AtomicLong sessionsLost = new AtomicLong();
  final AtomicLong commands = new AtomicLong();
  final AtomicLong pagedReplicas = new AtomicLong();
  final AtomicLong slowestHeartbeatNanos = new AtomicLong();
  final AtomicLong copies = new AtomicLong();

  /** The leases that ran out by their holder's clock before a renewal arrived. */
  final AtomicLong leasesLapsed = new AtomicLong();

  final Scheduler scheduler;
  final List<ServerAddress> masters;
  private final LongSupplier clock;
  private final List<SyntheticServer> inOrder = new ArrayList<>();
  private final Map<ServerId, SyntheticServer> byId = new HashMap<>();

  SyntheticServers(LongSupplier clock, Scheduler scheduler, List<ServerAddress> masters) {
    this.clock = clock;
    this.scheduler = scheduler;
    this.masters = masters;
  }

  /** Adds a server and starts it. */
  void add(int rack, int disks, Function<ServerAddress, ClusterApi> network) {
    SyntheticServer server = new SyntheticServer(inOrder.size(), rack, disks, network, this);
    inOrder.add(server);
    byId.put(server.id(), server);
    scheduler.after(0, server::start);
  }

  /** Stores a small chunk under each handle of a reservation, on the first disk of each target. */
  CompletableFuture<ChunkRange> store(SmallFiles.Reservation reservation) {
    return CompletableFuture.supplyAsync(
        () -> storeNow(reservation), task -> scheduler.after(0, task));
  }

  private ChunkRange storeNow(SmallFiles.Reservation reservation) {
    ChunkRange range =
        new ChunkRange(
            reservation.firstChunk().value(),
            reservation.firstFile().value(),
            reservation.count(),
            ChunkRange.SMALL_BYTES,
            0);
    for (SmallFiles.Target target : reservation.targets()) {
      SyntheticServer server = get(target.server());
      server.store().add(range);
      server
          .store()
          .reports(range.firstHandle() - 1, range.count())
          .forEach(report -> server.tell(new HeartbeatUpdate.Created(report)));
    }
    return range;
  }

  /** Creates the replicas of a new chunk, as its first write does. */
  void create(ChunkLayout chunk) {
    for (Member member : chunk.configuration().members()) {
      SyntheticServer server = get(member.server());
      SyntheticReplica replica =
          SyntheticReplica.created(chunk.spec(), member.replica(), member.disk());
      server.store().put(replica);
      server.tell(new HeartbeatUpdate.Created(replica.report()));
    }
  }

  /** Seals the replicas of a chunk, as its primary does. */
  void seal(ChunkHandle chunk, Configuration configuration, ChunkSeal seal) {
    for (Member member : configuration.members()) {
      SyntheticServer server = get(member.server());
      server.find(chunk).ifPresent(replica -> server.change(replica.sealed(seal)));
    }
  }

  SyntheticServer get(ServerId id) {
    return requireNonNull(byId.get(id));
  }

  List<SyntheticServer> list() {
    return Collections.unmodifiableList(inOrder);
  }

  long replicas() {
    return inOrder.stream().mapToLong(server -> server.store().size()).sum();
  }

  long nanos() {
    return clock.getAsLong();
  }
}
