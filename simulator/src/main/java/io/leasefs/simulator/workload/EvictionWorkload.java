package io.leasefs.simulator.workload;

import static io.leasefs.proto.v1.EvictionStageProto.EVICTION_STAGE_DONE;

import io.leasefs.client.edge.Futures;
import io.leasefs.client.write.append.AsyncAppender;
import io.leasefs.common.api.Clients;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.state.StateView;
import io.leasefs.proto.v1.EvictClientRequest;
import io.leasefs.proto.v1.EvictionStageProto;
import io.leasefs.simulator.rules.Checks;
import io.leasefs.simulator.rules.EvictionRules;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.Exemption;
import io.leasefs.simulator.runtime.Host;
import io.leasefs.simulator.runtime.SimulatedNetwork;
import io.leasefs.simulator.runtime.SplitMixRandom;
import io.leasefs.simulator.world.SimulatedWorld;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.jspecify.annotations.Nullable;

/**
 * An operator evicts one {@link Victim} after another. Meanwhile the victim may be frozen or cut
 * off, the primary of its file may be cut off, and the leader may change. The victim returns as
 * soon as its eviction has finished. Both clients have machines of their own.
 */
public final class EvictionWorkload implements Checks.LogObserver {
  private static final long MILLI = 1_000_000;
  private static final long POLL_NANOS = 1_000 * MILLI;
  private static final FilePath ROOT = new FilePath("/evicted");
  private static final int ROUNDS = 3;

  private final SimulatedWorld world;
  private final EventLoop loop;
  private final Random random;
  private final Host victimHost;
  private final ClientStack operator;
  private @Nullable Victim victim;
  private int rounds;
  private boolean done;

  /** The term in which the current eviction was logged; 0 before that. */
  private long begunInTerm;

  public EvictionWorkload(EventLoop loop, SimulatedWorld world, Random random) {
    this.world = world;
    this.loop = loop;
    this.random = random;
    this.victimHost = world.addClientHost("victim");
    this.operator = new ClientStack(world, world.addClientHost("evictor").begin());
    world.checks().observe(this);
  }

  /** Rounds begin for as long as faults are injected. */
  public void start() {
    later(500 * MILLI, this::nextRound);
  }

  public boolean isDone() {
    return done;
  }

  public void stop() {
    victim = null;
    world.kill(victimHost);
    world.kill(operator.process.host());
  }

  @Override
  public void applied(Operation operation, OperationResult result, StateView view) {
    Victim watched = victim;
    if (watched == null || !view.evicted().contains(watched.key)) {
      return;
    }
    if (begunInTerm == 0) {
      begunInTerm = world.checks().newestTerm();
    } else if (operation instanceof Operation.FinishEviction
        && world.checks().newestTerm() > begunInTerm) {
      loop.reached("EVICTION_FINISHED_BY_ANOTHER_LEADER");
    }
    if (!loop.exempts(Exemption.CLOCKS_DRIFT, !world.swarm().clocksInBound())) {
      watched
          .brokenLease(view)
          .ifPresent(lease ->
              loop.violated(
                  EvictionRules.NAME,
                  "client " + watched.key + " still relies on " + lease + " after " + operation));
    }
  }

  private void nextRound() {
    if (!world.isInjectingFaults() || rounds == ROUNDS) {
      done = true;

    } else {
      FilePath home = ROOT.child("r" + ++rounds);
      Futures.onDone(
          operator
              .mkdirs(home.child("mounted"))
              .thenCompose(mounted ->
                  operator
                      .openFiles
                      .create(operator.streamedFile(home.child("shared"), false, 1 << 20))
                      .thenAccept(shared -> startVictim(home, shared, mounted))),
          _ -> {},
          _ -> start());
    }
  }

  private void startVictim(FilePath home, AsyncAppender shared, FileStatus mounted) {
    Victim started =
        new Victim(world, victimHost.begin(), home, new SplitMixRandom(random.nextLong()));
    victim = started;
    begunInTerm = 0;
    world.checks().evictions.watch(started.key);
    var _ = started.stack.process.after(0, () -> started.start(shared.status(), mounted));
    later(
        1_500 * MILLI,
        () -> {
          if (world.isInjectingFaults()) {
            disturbVictim();
            disturbChunk(shared.status().id());
            disturbLeader();
          }
          later(300 * MILLI, () -> evict(started, shared, Optional.empty()));
        });
  }

  private void disturbVictim() {
    SimulatedNetwork network = world.network();
    switch (random.nextInt(5)) {
      case 0 -> victimHost.freeze();
      case 1 -> world.masters().hosts().forEach(master -> network.cut(victimHost, master));
      case 2 -> world.hosts().forEach(host -> network.clog(victimHost, host));
      case 3 -> world.masters().hosts().forEach(master -> network.clog(master, victimHost));
      default -> {}
    }
  }

  /** Keeps the primary from learning of ended sessions, or from committing what it has ordered. */
  private void disturbChunk(FileId file) {
    List<Host> chain =
        world.read(view -> view.chunkAt(file, Long.MAX_VALUE)).stream()
            .flatMap(chunk -> chunk.active().members().stream())
            .map(member -> world.chunkServers().node(member.server()).host())
            .toList();
    int choice = random.nextInt(3);
    if (choice == 0 && !chain.isEmpty()) {
      world.masters().hosts().forEach(master -> clogBriefly(master, chain.getFirst()));
    } else if (choice == 1 && chain.size() > 1) {
      clogBriefly(chain.get(0), chain.get(1));
    }
  }

  private void clogBriefly(Host from, Host to) {
    world.network().clog(from, to);
    later(2 * world.swarm().ttlNanos(), () -> world.network().unclog(from, to, false));
  }

  private void disturbLeader() {
    if (random.nextBoolean()) {
      later(
          world.swarm().ttlNanos(),
          () -> {
            if (world.isInjectingFaults()) {
              world.masters().stepDown();
              later(100 * MILLI, world.masters()::leadAgain);
            }
          });
    }
  }

  private void evict(Victim target, AsyncAppender shared, Optional<EvictionStageProto> known) {
    var builder = Clients.eviction(target.key).setWaitNanos(POLL_NANOS);
    known.ifPresent(builder::setKnown);
    EvictClientRequest request = builder.build();
    Futures.onDone(
        operator.router.askAdmin("evict", POLL_NANOS, admin -> admin.evictClient(request)),
        progress -> {
          loop.note("EVICTION of " + target.key + ": " + progress);
          if (progress.getStage() == EVICTION_STAGE_DONE) {
            wake(target, shared);
          } else {
            evict(target, shared, Optional.of(progress.getStage()));
          }
        },
        failure -> {
          if (failure.code().reaction() == ErrorCode.Reaction.TELL) {
            loop.violated(EvictionRules.NAME, "an eviction fails: " + failure);
          }
          later(300 * MILLI, () -> evict(target, shared, known));
        });
  }

  private void wake(Victim target, AsyncAppender shared) {
    if (!world.read(view -> view.evicted().isFinished(target.key))) {
      loop.violated(EvictionRules.NAME, "an unfinished eviction is reported as done");
    }
    if (victimHost.isFrozen()) {
      loop.reached("EVICTED_CLIENT_WAKES");
    }
    target.evicted();
    victimHost.thaw();
    for (Host host : world.hosts()) {
      world.network().heal(victimHost, host);
      world.network().unclog(victimHost, host, true);
      world.network().unclog(host, victimHost, true);
    }
    // This reopens a chunk that was sealed, or gives it a primary again.
    Futures.ignore(shared.append(ByteBuffer.allocate(1)));
    var _ =
        operator.process.after(
            1_500 * MILLI,
            () -> {
              victim = null;
              world.kill(victimHost);
              Futures.onDone(shared.close(Optional.empty(), false), _ -> start(), _ -> start());
            });
  }

  private void later(long maxNanos, Runnable task) {
    var _ = operator.process.after(random.nextLong(maxNanos), task);
  }
}
