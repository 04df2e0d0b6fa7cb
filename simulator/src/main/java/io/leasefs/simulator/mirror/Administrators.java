package io.leasefs.simulator.mirror;

import static io.leasefs.simulator.mirror.MirrorPlan.SECOND;
import static java.util.Objects.requireNonNull;

import io.leasefs.client.edge.Futures;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.Host;
import io.leasefs.simulator.runtime.SimulatedProcess;
import io.leasefs.simulator.workload.PlainClient;
import io.leasefs.simulator.world.SimulatedWorld;
import io.leasefs.simulator.world.Sites;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;

/**
 * The administrator of each site in a run with {@link Hazards}. They watch the mirror's status,
 * protect the standby, and after a while repair or delete the files that the source has lost.
 */
final class Administrators {
  private static final long MAX_PATIENCE_NANOS = 8 * SECOND;

  private final EventLoop loop;
  private final RoundRules rounds;
  private final Losses losses;
  private final MirrorOperator operator;
  private final Random random;
  private final Map<SimulatedWorld, Host> hosts = new LinkedHashMap<>();
  private final Map<MirroredDirectory, MirrorProcess> repairers = new LinkedHashMap<>();

  Administrators(
      EventLoop loop, RoundRules rounds, Losses losses, MirrorOperator operator, Random random) {
    this.loop = loop;
    this.rounds = rounds;
    this.losses = losses;
    this.operator = operator;
    this.random = random;
  }

  void start(Hazards hazards, Sites sites) {
    Epoch first = rounds.epoch();
    var readability = new ReadabilityRules(loop, rounds, losses);
    rounds.observe(readability);
    for (MirroredDirectory side : List.of(first.source, first.standby)) {
      SimulatedWorld world = side.world();
      Host host = world.addClientHost("admin");
      hosts.put(world, host);
      SimulatedProcess process = host.begin();
      var client = new PlainClient(world, process);
      readability.watch(side, process, client);
      repairers.put(side, new MirrorProcess(sites, "repair" + hosts.size()));
      deleteLostFilesLater(side, process, client);
      if (hazards.protects() && side.equals(first.standby)) {
        new Protection(first, process, client, random).start(world::isInjectingFaults);
      }
    }
  }

  void stop() {
    hosts.forEach(SimulatedWorld::kill);
    repairers.values().forEach(MirrorProcess::stop);
  }

  private void deleteLostFilesLater(
      MirroredDirectory side, SimulatedProcess process, PlainClient client) {
    Runnable again = () -> deleteLostFilesLater(side, process, client);
    var _ =
        process.after(
            random.nextLong(MAX_PATIENCE_NANOS),
            () ->
                Futures.onDone(
                    repair(side).thenCompose(_ -> deleteLostFiles(side, client)),
                    _ -> again.run(),
                    failure -> {
                      // Rounds that leave a file out do not renew the lease.
                      if (failure.reason() == ErrorReason.READ_ONLY_MIRROR) {
                        operator.turnLeaseOff();
                      }
                      again.run();
                    }));
  }

  private CompletableFuture<?> repair(MirroredDirectory side) {
    return !lostAtSource(side).isEmpty() && random.nextBoolean()
        ? operator.repairSource(requireNonNull(repairers.get(side)))
        : Futures.done();
  }

  private List<String> lostAtSource(MirroredDirectory side) {
    return side.equals(rounds.epoch().source)
        ? losses.lost(side, side.world().read(side::churned))
        : List.of();
  }

  private CompletableFuture<?> deleteLostFiles(MirroredDirectory side, PlainClient client) {
    List<String> lost = lostAtSource(side);
    lost.forEach(path -> loop.note("MIRROR DELETES the lost " + side + path));
    return Futures.forAll(lost, path -> client.deleteTree(side.resolve(path)));
  }
}
