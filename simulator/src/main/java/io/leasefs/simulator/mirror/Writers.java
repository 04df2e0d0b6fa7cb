package io.leasefs.simulator.mirror;

import io.leasefs.client.edge.Futures;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.model.FilePath;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.Host;
import io.leasefs.simulator.runtime.SimulatedProcess;
import io.leasefs.simulator.workload.MarkWriter;
import io.leasefs.simulator.workload.PlainClient;
import io.leasefs.simulator.workload.TreeChurn;
import io.leasefs.simulator.world.SimulatedWorld;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** The users of the mirrored directory. Each site has its own, who try to write in every role. */
final class Writers {
  private static final int CHURNERS = 2;
  private static final List<String> MARK_DIRECTORIES =
      Stream.of(MarkWriter.Kind.values()).map(kind -> "/" + kind).toList();

  private final EventLoop loop;
  private final WriteRules rules;
  private final Random random;
  private final Map<SimulatedWorld, Host> hosts = new LinkedHashMap<>();
  private long lastMark;
  private boolean restores;

  Writers(EventLoop loop, WriteRules rules, Random random) {
    this.loop = loop;
    this.rules = rules;
    this.random = random;
  }

  /** Whether this directory, given as in {@link StoredTree}, holds the files of a mark writer. */
  static boolean hasMarks(String directory) {
    return MARK_DIRECTORIES.contains(directory);
  }

  /** From now on, writers that start also restore snapshots and change who may read. */
  void enableRestores() {
    restores = true;
  }

  void start(MirroredDirectory side) {
    SimulatedWorld world = side.world();
    Host host = world.addClientHost("user");
    SimulatedProcess process = host.begin();
    hosts.put(world, host);
    new LateSuccessRules(loop, rules, side).watch(host);
    long ttl = world.terms().ttlNanos();
    for (int i = 0; i < CHURNERS; i++) {
      FilePath root = side.resolve(restores && i > 0 ? RestoreChurn.KEPT : "/tree");
      var churn = new TreeChurn(world, new PlainClient(world, process), root, random);
      repeat(process, ttl / 2, churn::step);
    }
    if (restores) {
      var churn = new RestoreChurn(loop, side, new PlainClient(world, process), random);
      repeat(process, ttl / 2, churn::step);
    }
    for (MarkWriter.Kind kind : MarkWriter.Kind.values()) {
      var writer =
          new MarkWriter(kind, new PlainClient(world, process), side.path().child(kind.name()));
      long maxPauseNanos =
          switch (kind) {
            case RECORD_APPEND, OVERWRITE -> ttl / 2;
            case SMALL_FILE, DELEGATED_FILE -> 2 * ttl;
          };
      repeat(process, maxPauseNanos, () -> write(side, writer));
    }
  }

  /** Kills them, so that their files stay open. */
  void stop() {
    hosts.forEach(SimulatedWorld::kill);
  }

  Optional<Host> hostIn(SimulatedWorld site) {
    return Optional.ofNullable(hosts.get(site));
  }

  private CompletableFuture<?> write(MirroredDirectory side, MarkWriter writer) {
    long mark = ++lastMark;
    long start = loop.now();
    rules.begins(side);
    if (writer.holdsDelegation()) {
      rules.delegated(side);
    }
    return writer
        .write(mark)
        .thenApply(file -> file.text().substring(side.path().text().length()))
        .thenAccept(
            file -> rules.acknowledged(new WriteRules.Write(side, file, mark, start, loop.now())));
  }

  /** Takes steps in bursts, and pauses for longer after a refusal by the mirror. */
  private void repeat(
      SimulatedProcess process, long maxPauseNanos, Supplier<CompletableFuture<?>> step) {
    LongConsumer pause =
        maxNanos -> {
          var _ =
              process.after(random.nextLong(maxNanos), () -> repeat(process, maxPauseNanos, step));
        };
    Futures.onDone(
        step.get(),
        _ -> pause.accept(random.nextInt(3) == 0 ? MirrorPlan.MILLI : maxPauseNanos),
        failure -> {
          loop.remember(() -> "MIRROR " + process.host() + " fails to write: " + failure);
          if (failure.code() == ErrorCode.INTERNAL) {
            loop.violated("BUG", process.host() + " fails with " + failure);
          }
          boolean refused = failure.reason() == ErrorReason.READ_ONLY_MIRROR;
          pause.accept(refused ? 2 * maxPauseNanos : maxPauseNanos);
        });
  }
}
