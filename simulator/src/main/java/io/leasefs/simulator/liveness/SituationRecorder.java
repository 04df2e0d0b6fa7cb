package io.leasefs.simulator.liveness;

import io.leasefs.chunkserver.store.ChunkStore;
import io.leasefs.common.api.Heartbeat.Certainty;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.session.ServerEntry;
import io.leasefs.simulator.rules.Checks;
import io.leasefs.simulator.runtime.Host;
import io.leasefs.simulator.workload.Driver;
import io.leasefs.simulator.world.BrokenDisk;
import io.leasefs.simulator.world.ChunkNode;
import io.leasefs.simulator.world.SimulatedWorld;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Counts the combinations that a run reaches, so that a regression test notices when its seed has
 * come to mean something else. It only reads the world.
 */
final class SituationRecorder implements Checks.LogObserver {
  private final Driver driver;
  private final SimulatedWorld world;
  private final Survivors survivors;
  private final Set<ChunkStore> failed = new HashSet<>();
  private final Set<ServerId> stopped = new HashSet<>();
  private final Set<Situation> now = EnumSet.noneOf(Situation.class);
  private boolean inMaintenance;
  private boolean hasBegun;
  private long term;

  SituationRecorder(Driver driver, Survivors survivors) {
    this.driver = driver;
    this.world = driver.world;
    this.survivors = survivors;
  }

  /** Call it before the step is taken. */
  void taking(Step step) {
    hasBegun = true;
    record("STEP_" + step, world.read(StateView::servers));
  }

  @Override
  public void applied(Operation operation, OperationResult result, StateView view) {
    boolean elected = term != world.checks().newestTerm();
    term = world.checks().newestTerm();
    if (!hasBegun) {
      return;
    }
    if (elected) {
      record(Situation.ELECTION.name(), view.servers());
    }
    if (failed.removeIf(store -> !isFailed(store))) {
      record(Situation.DISK_RETURN.name(), view.servers());
    }
    survivors.running().forEach(node -> failed.addAll(failedDisks(node)));
    if (result.isApplied()) {
      logged(operation, view);
    }
  }

  private void logged(Operation operation, StateView view) {
    switch (operation) {
      case Operation.SetMaintenance _ -> inMaintenance = true;
      case Operation.RecordStop stop -> {
        stopped.add(stop.server());
        record(Situation.SERVER_STOP.name(), view.servers());
      }
      case Operation.OrderReplica order -> {
        set(Situation.TARGET_BESIDE_FAILED_DISK, hasFailedDisk(order.place().server()));
        record(Situation.COPY, view.chunk(order.chunk()), view);
      }
      case Operation.RecoverReconfiguration recover ->
          record(Situation.RECOVERY, view.chunk(recover.chunk()), view);
      case Operation.RemoveReplica removal ->
          record(Situation.REMOVAL, view.chunk(removal.chunk()), view);
      default -> {}
    }
  }

  private void record(Situation moment, Optional<ChunkEntry> chunk, StateView view) {
    chunk.ifPresent(entry -> describe(entry, view));
    record(moment.name(), view.servers());
  }

  private void record(String moment, List<ServerEntry> servers) {
    describeDisks();
    describeServers(servers);
    for (Host master : world.masters().hosts()) {
      set(
          master.equals(world.masters().leader())
              ? Situation.LEADER_CLOCK_BEHIND
              : Situation.FOLLOWER_CLOCK_BEHIND,
          master.wallStepMillis() < 0);
    }
    driver.loop.reached(
        moment + now.stream().map(part -> " " + part).collect(Collectors.joining()));
    now.clear();
  }

  private void describe(ChunkEntry entry, StateView view) {
    List<Member> members = entry.active().members();
    List<ServerId> servers = members.stream().map(Member::server).toList();
    set(Situation.OPEN_CHUNK, !entry.isSealed());
    set(Situation.IN_STRIPE, view.stripes().of(entry.handle()).isPresent());
    set(Situation.ONE_USABLE_MEMBER, members.stream().filter(survivors::isUsable).count() == 1);
    set(Situation.UNCERTAIN_MEMBER, servers.stream().anyMatch(id -> isUncertain(id, entry)));
    set(Situation.UNREACHABLE_MEMBER, servers.stream().anyMatch(survivors.unreachable::contains));
    set(Situation.DEAD_MEMBER, servers.stream().anyMatch(id -> !node(id).isRunning()));
    set(Situation.MEMBER_BESIDE_FAILED_DISK, servers.stream().anyMatch(this::hasFailedDisk));
  }

  private void describeDisks() {
    for (ChunkNode node : survivors.running()) {
      List<ChunkStore> out = failedDisks(node);
      set(Situation.FAILED_DISK, !out.isEmpty());
      set(Situation.ONE_OF_TWO_DISKS_FAILED, out.size() == 1 && node.stores().size() == 2);
      set(Situation.NO_WORKING_DISK, out.size() == node.stores().size());
      set(
          Situation.BROKEN_DISK_IN_SERVICE,
          node.brokenDisks().stream().filter(BrokenDisk::isNoticed).count() > out.size());
    }
    set(Situation.TWO_BROKEN_DISKS, survivors.brokenDisks().count() >= 2);
    set(Situation.UNREPORTED_DISK, survivors.hasUnreportedFault());
  }

  private void describeServers(List<ServerEntry> servers) {

    for (ServerEntry server : servers) {
      ServerId id = server.server();
      set(Situation.DEAD_SERVER, !node(id).isRunning() && !stopped.contains(id));
      set(Situation.DRAINING_SERVER, server.draining());
      set(Situation.DRAINING_STOPPED_SERVER, server.draining() && stopped.contains(id));
      set(
          Situation.DRAINING_UNREACHABLE_SERVER,
          server.draining() && survivors.unreachable.contains(id));
    }
    set(Situation.STOPPED_SERVER, !stopped.isEmpty());
    set(Situation.TWO_STOPPED_SERVERS, stopped.size() >= 2);
    set(Situation.UNREACHABLE_SERVER, !survivors.unreachable.isEmpty());
    set(Situation.TWO_UNREACHABLE_SERVERS, survivors.unreachable.size() >= 2);
    set(
        Situation.TWO_REACHABLE_SERVERS,
        survivors.running().stream().filter(survivors::isReachable).count() == 2);
    set(Situation.THREE_SERVERS, servers.size() == 3);
    set(Situation.MAINTENANCE, inMaintenance);
  }

  private void set(Situation part, boolean holds) {
    if (holds) {
      now.add(part);
    }
  }

  private boolean isUncertain(ServerId id, ChunkEntry entry) {
    Set<Certainty> found = EnumSet.noneOf(Certainty.class);
    node(id)
        .server()
        .ifPresent(server ->
            server.eachCore(core -> {
              if (core.report().spec().handle().equals(entry.handle())) {
                found.add(core.certainty());
              }
            }));
    return found.contains(Certainty.UNCERTAIN);
  }

  private ChunkNode node(ServerId id) {
    return world.chunkServers().node(id);
  }

  private boolean hasFailedDisk(ServerId id) {
    return node(id).isRunning() && !failedDisks(node(id)).isEmpty();
  }

  private static List<ChunkStore> failedDisks(ChunkNode node) {
    return node.stores().stream().filter(SituationRecorder::isFailed).toList();
  }

  private static boolean isFailed(ChunkStore store) {
    return store.health().failure().isPresent();
  }
}
