package io.leasefs.simulator;

import static io.leasefs.simulator.runtime.SplitMixRandom.pick;

import io.leasefs.client.CreateOptions;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.simulator.runtime.SplitMixRandom;
import io.leasefs.simulator.runtime.Swarm;
import io.leasefs.simulator.workload.PlainClient;
import io.leasefs.simulator.workload.ShortageRules;
import io.leasefs.simulator.workload.ShortageWorkload;
import io.leasefs.simulator.workload.ShortageWorkload.Write;
import io.leasefs.simulator.workload.Workload;
import io.leasefs.simulator.world.ChunkNode;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A run without faults, in which disks are short of space for a while. A write must succeed if
 * removed files hold the room for it (I35), and {@link ShortageRules} checks every eviction.
 */
final class ShortageRun extends DirectedRun {
  private static final String NAME = "I35";
  private static final long PLAN = 0x73686f7274616765L;
  private static final long TTL_NANOS = 2 * SECOND;
  private static final int SHORTAGES = 2;

  /** Covers the write, the reserve for repair, and the garbage that stays in packs. */
  private static final long MARGIN_BYTES = 4 << 20;

  private enum Shortage {
    /** Writes still fit, but the master wants more room. */
    LOW,
    ALL_FULL,
    /** Only a server with a replica of the chunk that is overwritten is full. */
    ONE_FULL,
    /** The write comes right after a deletion that skips the trash. */
    JUST_DELETED,
    /** The trash holds less than the disks lack. */
    BEYOND_THE_TRASH
  }

  private final Random random;
  private final ShortageRules rules;
  private long acknowledged;

  ShortageRun(long seed, @Nullable Consumer<String> trace, long maxEvents) {
    Random random = new SplitMixRandom(new SplitMixRandom(seed ^ PLAN).nextLong());
    super(NAME, seed, drawSwarm(random), trace, maxEvents);
    this.random = random;
    this.rules = new ShortageRules(world, ShortageWorkload::isKeptElsewhere);
    loop.note(world.swarm().toString());
  }

  private static Swarm drawSwarm(Random random) {
    return Swarm.withoutRandomFaults(
        /* chunkServers= */ random.nextInt(3, 6),
        /* clients= */ 1,
        /* replication= */ 3,
        CreateOptions.DEFAULT.durability(),
        TTL_NANOS,
        /* clientTtlNanos= */ 15 * SECOND,
        /* wireNanos= */ random.nextInt(4) == 0 ? 10 * MILLI : MILLI / 2,
        /* writesOn= */ true);
  }

  Outcome run() {
    startServers();
    PlainClient client = new PlainClient(world, world.clientHosts().getFirst().begin());
    for (int i = 0; i < SHORTAGES && !loop.isOver(); i++) {
      Shortage shortage = pick(random, List.of(Shortage.values()));
      Write write =
          shortage == Shortage.ONE_FULL ? Write.OVERWRITE : pick(random, List.of(Write.values()));
      loop.note("SHORTAGE " + shortage + " " + write);
      var files = new ShortageWorkload(client, random, new FilePath("/shortage" + i));
      finish("the preparation", () -> files.prepare(write));
      pass(2 * SECOND, () -> false);
      if (!loop.isOver()) {
        goThrough(shortage, write, files);
      }
    }
    world.checks().all();
    return outcome(Workload.SHORTAGE, acknowledged, world.swarm().toString());
  }

  private void goThrough(Shortage shortage, Write write, ShortageWorkload files) {
    Map<ServerId, Long> removable = bytesByServer(files.largeFiles());
    Set<ServerId> needed =
        write == Write.OVERWRITE ? bytesByServer(List.of(files.overwritten())).keySet() : Set.of();
    if (shortage != Shortage.JUST_DELETED) {
      finish("the removals", files::moveLargeFilesToTrash);
    }
    if (shortage == Shortage.ONE_FULL) {
      removable.keySet().retainAll(Set.of(pick(random, List.copyOf(needed))));
    }
    for (ChunkNode node : world.chunkServers().nodes()) {
      shrink(node, shortage, removable.getOrDefault(node.id(), 0L) - MARGIN_BYTES);
    }
    start("the removal of tiny files", files::removeTinyFiles);
    switch (shortage) {
      case LOW, ALL_FULL, ONE_FULL -> {
        pass(SECOND + random.nextLong(SECOND), () -> false);
        write(write, files, needed);
      }
      case JUST_DELETED -> {
        pass(3 * SECOND, () -> false);
        finish("the deletion", files::deleteLargeFiles);
        write(write, files, needed);
      }
      case BEYOND_THE_TRASH -> {
        pass(12 * SECOND, () -> false);
        requireRefusal(files);
      }
    }
    pass(random.nextLong(4 * SECOND), () -> false);
    world.chunkServers().nodes().forEach(world.disks()::restoreCapacity);
    awaitJobs();
  }

  /** Takes space from the disk, as another program would. It then lacks at most these bytes. */
  private void shrink(ChunkNode node, Shortage shortage, long maxLackingBytes) {
    long free;
    if (shortage == Shortage.BEYOND_THE_TRASH) {
      free = ShortageRules.FULL_BYTES / 16;
    } else if (maxLackingBytes > 0) {
      long mark =
          shortage == Shortage.LOW ? ShortageRules.wantedBytes(node) : ShortageRules.FULL_BYTES;
      free = mark - 1 - random.nextLong(maxLackingBytes);
    } else {
      return;
    }
    loop.note("SHRUNK is the disk of " + node.host() + " to " + free + " free bytes");
    node.disk().setTotalBytes(node.disk().totalBytes() - node.disk().freeBytes() + free);
  }

  private void write(Write write, ShortageWorkload files, Set<ServerId> needed) {
    loop.evaluated(NAME);
    rules.writeBegins(needed);
    finish("the write " + write, () -> files.write(write).thenRun(() -> acknowledged++));
    rules.writeEnds();
  }

  private void requireRefusal(ShortageWorkload files) {
    loop.evaluated(NAME);
    long begun = loop.now();
    finish(
        "the write without room",
        () ->
            files
                .isRefused()
                .thenAccept(refused -> {
                  if (!refused || loop.now() - begun > SECOND) {
                    loop.violated(NAME, "full disks do not cause NO_SPACE within a second");
                  }
                }));
  }

  /** Runs a job to its end, while the others continue. */
  private void finish(String name, Supplier<CompletableFuture<?>> job) {
    CompletableFuture<Void> done = new CompletableFuture<>();
    start(name, () -> job.get().thenRun(() -> done.complete(null)));
    pass(PHASE_LIMIT_NANOS, done::isDone);
  }

  private Map<ServerId, Long> bytesByServer(List<FilePath> paths) {
    Map<ServerId, Long> bytes = new TreeMap<>();
    for (FilePath path : paths) {
      for (ChunkEntry chunk : world.read(view -> ShortageRules.chunksOf(view, view.lookUp(path)))) {
        for (Member member : chunk.active().members()) {
          bytes.merge(member.server(), chunk.loggedLength().orElse(0), Long::sum);
        }
      }
    }
    return bytes;
  }
}
