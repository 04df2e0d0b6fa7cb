package io.leasefs.simulator.workload;

import static io.leasefs.simulator.runtime.SplitMixRandom.pick;

import io.leasefs.client.change.NamespaceClient;
import io.leasefs.client.edge.Futures;
import io.leasefs.client.meta.MasterRouter;
import io.leasefs.client.meta.MetadataCache;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.Locality;
import io.leasefs.common.model.PublishOptions;
import io.leasefs.simulator.runtime.SimulatedProcess;
import io.leasefs.simulator.runtime.SplitMixRandom;
import io.leasefs.simulator.runtime.Swarm;
import io.leasefs.simulator.world.SimulatedWorld;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * One caching client, which looks up, lists and changes a few paths that all such clients share.
 */
public final class CacheWorkload {
  private static final long MILLI = 1_000_000;
  static final List<FilePath> CHANGED =
      Stream.of("/c/a", "/c/b", "/c/a/x", "/c/b/x", "/c/a/x/y").map(FilePath::new).toList();

  /** Includes files that {@link SmallFileWorkload} writes, reopens and deletes. */
  static final List<FilePath> READ =
      Stream.concat(
              CHANGED.stream(),
              Stream.of("/c", "/small", "/small/1-1", "/small/2-1").map(FilePath::new))
          .toList();

  static final int MAX_LISTED = 8;

  public final MasterRouter router;
  public final MetadataCache cache;

  /** Without retries, and without the checks of a client's calls. */
  public final List<MasterApi> masters;

  private final NamespaceClient namespace;
  private final SimulatedProcess process;
  private final Swarm swarm;
  private final CacheRules rules;
  private final Random random;
  private boolean changing;
  private int lookups;

  public CacheWorkload(
      SimulatedWorld world,
      CacheRules rules,
      SimulatedProcess process,
      int maxEntries,
      Random seeds) {
    this.process = process;
    this.swarm = world.swarm();
    this.rules = rules;
    this.random =
        new SplitMixRandom(seeds.nextLong()); // Consecutive seeds give overlapping streams.
    // The checks read its clock from a master's task, which must not be paused by the read.
    ClientStack stack = ClientStack.withHostClock(world, process);
    masters = world.masters().addresses().stream().map(stack.uncheckedNetwork::master).toList();
    router = stack.router;
    namespace = stack.newNamespaceClient();
    cache = new MetadataCache(stack.edges, router, process.host().name(), maxEntries);
    rules.watch(this);
  }

  public void runUntil(BooleanSupplier done) {
    if (done.getAsBoolean()) {
      Futures.ignore(cache.close());
      return;
    }
    if (!changing && random.nextInt(4) == 0) {
      changing = true;
      Futures.ignore(
          change(pick(random, CHANGED), pick(random, CHANGED))
              .whenComplete((_, _) -> changing = false));
    }
    if (masters.size() > 1) {
      // Any master, so that deposed leaders are asked too.
      Futures.ignore(masters.get(random.nextInt(masters.size())).stat(new FilePath("/")));
    }
    for (int i = 0; i < 2 && lookups < 4; i++) {
      lookUp(pick(random, READ));
    }
    if (lookups < 4 && random.nextBoolean()) {
      list(pick(random, READ), 1 + random.nextInt(MAX_LISTED));
    }
    var _ = process.after(random.nextInt(300) * MILLI, () -> runUntil(done));
  }

  void verify(FilePath path) {
    FileStatus status = cache.cachedStatus(path.text());
    if (status != null) {
      check(path, Optional.of(status));
    }
    List<FileStatus> names = cache.cachedNames(path, "", MAX_LISTED);
    if (isBound()) {
      rules.named(process.host(), path, names);
    }
  }

  private void list(FilePath path, int limit) {
    long misses = cache.misses();
    CompletableFuture<List<FileStatus>> answer = cache.list(path, "", limit);
    if (answer.isDone() && cache.misses() == misses && isBound()) {
      rules.listed(process.host(), path, limit, answer.join());
    }
    lookups++;
    Futures.ignore(
        answer.whenComplete((_, _) -> {
          lookups--;
          verify(path);
        }));
  }

  private void lookUp(FilePath path) {
    long misses = cache.misses();
    CompletableFuture<FileStatus> answer = cache.stat(path);
    // A miss can be done too, if this task was paused until the master had replied.
    boolean hit = answer.isDone() && cache.misses() == misses;
    lookups++;
    Futures.ignore(
        answer.whenComplete((_, failure) -> {
          lookups--;
          verify(path);
          if (hit && failure != null && Futures.failureOf(failure).code() == ErrorCode.NOT_FOUND) {
            check(path, Optional.empty());
          }
        }));
  }

  private void check(FilePath path, Optional<FileStatus> cached) {
    if (isBound()) {
      rules.answered(process.host(), path, cached);
    }
  }

  /** Whether the assumptions hold under which leases keep the cache current. */
  private boolean isBound() {
    // After a suspension, only the client's wall clock shows how much time has passed.
    boolean noClock =
        swarm.faults().contains(Swarm.Fault.WALL_STEP)
            && process.host().monotonicNanos() != process.host().bootNanos();
    return process.isAlive() && swarm.clocksInBound() && !noClock;
  }

  private CompletableFuture<?> change(FilePath path, FilePath other) {
    Optional<Integer> mode = Optional.of(random.nextInt(0777));
    return switch (random.nextInt(9)) {
      case 0, 1 -> change(path, new PathChange.Rename(other, true));
      case 2 -> change(path, new PathChange.Delete(true, false, false));
      case 3 -> change(path, new PathChange.Restore());
      case 4 ->
          change(path, new PathChange.SetAttributes(Optional.empty(), mode, Optional.empty()));
      case 5 -> put(path.parent().child(FilePath.HIDDEN_PREFIX + random.nextInt(1_000)), other);
      default -> change(path, new PathChange.Mkdir(true, 0755));
    };
  }

  /** Lookups follow at once, so that they race with the release of this client's own leases. */
  private CompletableFuture<?> change(FilePath path, PathChange change) {
    lookUp(path.parent());
    CompletableFuture<?> changed = namespace.apply(path, change);
    lookUp(path);
    return changed.whenComplete((_, _) -> READ.forEach(this::verify));
  }

  /** If publishing fails, the hidden file stays until this client's session expires. */
  private CompletableFuture<?> put(FilePath hidden, FilePath target) {
    var create =
        new MasterApi.CreateFile(
            hidden, true, 0, 0, swarm.durability(), 0644, false, Optional.empty());
    var publication =
        Optional.of(new MasterApi.Publication(target, true, Optional.empty(), PublishOptions.NONE));
    return router
        .change("create", (master, id) -> master.create(id, create, Locality.UNKNOWN))
        .thenCompose(open ->
            router.change(
                "publish",
                (master, id) ->
                    master.close(
                        id,
                        open.status().id(),
                        open.openNumber(),
                        Optional.empty(),
                        publication,
                        false)));
  }
}
