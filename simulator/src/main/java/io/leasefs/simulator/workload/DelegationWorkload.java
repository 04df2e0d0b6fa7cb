package io.leasefs.simulator.workload;

import io.leasefs.client.edge.Futures;
import io.leasefs.client.lock.LockClient;
import io.leasefs.client.lock.RangeSession;
import io.leasefs.common.api.SnapshotApi;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.LockRange;
import io.leasefs.simulator.runtime.SimulatedProcess;
import io.leasefs.simulator.runtime.Swarm;
import io.leasefs.simulator.world.SimulatedWorld;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One client that shares a small tree with others, as mounts do. It changes a set of {@link
 * ModeledFiles} in turns, while others look at them, change other names in the same directories,
 * take snapshots and compete for locks. {@link DelegationRules} judges the results.
 */
public final class DelegationWorkload extends SteppedWorkload {
  /** How the client uses delegations. */
  public enum Mode {
    PLAIN,
    DEFAULT,
    WRITE_BACK
  }

  private static final long MILLI = 1_000_000;
  private static final int STEPS = 7;
  private static final int MAX_CHANGES = 12;
  private static final Set<ErrorCode> STALE = Set.of(ErrorCode.NOT_FOUND, ErrorCode.NOT_EMPTY);
  private static final FilePath LOCKED = DelegationRules.ROOT.child("a").child("locked");

  /** Each mode has one of the first three mostly to itself, so that delegations are granted. */
  private static final List<FilePath> DIRECTORIES =
      List.of(
          DelegationRules.ROOT.child("c"),
          DelegationRules.ROOT.child("b"),
          LOCKED.parent(),
          DelegationRules.ROOT);

  private final SimulatedWorld world;
  private final DelegationRules rules;
  private final FaultyNetwork network;
  private final DelegatingClient mount;
  private final HostClock clock;
  private final LockClient lockClient;
  private final List<FileStatus> directories = new ArrayList<>();
  private @Nullable FileStatus lockedFile;
  private @Nullable RangeSession locks;
  private DelegationRules.@Nullable HeldLock held;
  private @Nullable ModeledFiles changing;
  private boolean cachingReaders;

  /** The clients of one machine. Every run has the first two machines. */
  public static List<Mode> modesOn(int machine, Random random) {
    return switch (machine) {
      case 0 -> List.of(Mode.DEFAULT, Mode.PLAIN);
      case 1 -> List.of(Mode.WRITE_BACK);
      default -> List.of(random.nextBoolean() ? Mode.DEFAULT : Mode.WRITE_BACK);
    };
  }

  public DelegationWorkload(
      SimulatedWorld world,
      SimulatedProcess process,
      DelegationRules rules,
      Mode mode,
      Random random) {
    FaultyNetwork network = new FaultyNetwork(process, world.clientNetwork(process));
    // A paused task may be the one that renews.
    if (!world.swarm().faults().contains(Swarm.Fault.PAUSE_INSIDE)) {
      network.observe(new FlushRenewalRules(process));
    }
    // The checks ask the holder from other tasks, and it reads the clock under its lock.
    HostClock clock = new HostClock(process);
    super(
        DelegationRules.NAME,
        new ClientStack(world, process, network, clock),
        random,
        STEPS,
        Set.of(ErrorCode.FENCED, ErrorCode.FILE_IN_USE));
    this.world = world;
    this.rules = rules;
    this.network = network;
    this.clock = clock;
    this.mount = new DelegatingClient(client, mode, _ -> lost());
    this.lockClient = new LockClient(client.edges, client.router);
    rules.clients.removeIf(other -> !other.isAlive());
    rules.clients.add(mount);
  }

  /** Sets whether a {@link CachingReader} sometimes reads below this client's delegations. */
  public DelegationWorkload withCachingReaders(boolean wanted) {
    cachingReaders = wanted;
    return this;
  }

  @Override
  protected CompletableFuture<?> prepare() {
    return Futures.forEach(
        DIRECTORIES.subList(directories.size(), DIRECTORIES.size()),
        path -> client.mkdirs(path).thenAccept(directories::add));
  }

  @Override
  protected CompletableFuture<?> step() {
    if (directories.size() < DIRECTORIES.size()) {
      return prepare();
    }
    return confirmLock().thenCompose(_ -> anyStep());
  }

  private CompletableFuture<?> anyStep() {
    return switch (random.nextInt(16)) {
      case 0 -> snapshot(pick(directories));
      case 1, 2 -> lock();
      case 3, 4, 5, 6 -> turn().thenCompose(_ -> lock());
      default -> turn();
    };
  }

  @Override
  protected CompletableFuture<?> end() {
    CompletableFuture<?> synced = confirmLock();
    for (ModeledFiles model : ownModels()) {
      synced = synced.thenCompose(_ -> sync(model));
    }
    return ClientStack.andFinally(
        synced,
        _ -> {
          rules.clients.remove(mount);
          return ClientStack.andFinally(mount.close(), _ -> lockClient.close());
        });
  }

  private List<ModeledFiles> ownModels() {
    return rules.models.stream().filter(model -> model.writer == mount).toList();
  }

  private void lost() {
    for (ModeledFiles model : ownModels()) {
      model.abandoned |= model.durable < model.last() || model == changing;
      model.unchecked |= model == changing && model.durable < model.returned;
    }
  }

  private CompletableFuture<?> turn() {
    ModeledFiles model = takeModel();
    model.busy = true;
    return changes(
            model, 1 + random.nextInt(mount.mode == Mode.PLAIN ? MAX_CHANGES / 4 : MAX_CHANGES))
        .thenCompose(_ -> random.nextBoolean() ? sync(model) : Futures.done())
        .whenComplete((_, _) -> model.busy = false);
  }

  /** Files pass to another client once they are durable, and only if it gets current answers. */
  private ModeledFiles takeModel() {
    FileStatus directory = random.nextInt(4) == 0 ? pick(directories) : home();
    List<ModeledFiles> free =
        rules.models.stream()
            .filter(model -> model.directory.id().equals(directory.id()))
            .filter(model -> !model.busy && !model.abandoned)
            .filter(model ->
                model.writer == mount || (rules.leasesHold && model.durable == model.last()))
            .toList();
    if (free.isEmpty() || random.nextInt(8) == 0) {
      rules.models.add(new ModeledFiles(directory, rules.models.size() + "-", mount));
      return rules.models.getLast();
    }
    ModeledFiles model = pick(free);
    model.writer = mount;
    return model;
  }

  private FileStatus home() {
    return directories.get(
        switch (mount.mode) {
          case PLAIN -> 0;
          case DEFAULT -> 1;
          case WRITE_BACK -> 2;
        });
  }

  private CompletableFuture<?> changes(ModeledFiles model, int left) {
    if (left == 0 || model.abandoned) {
      return CompletableFuture.completedFuture(true);
    }
    changing = model;
    return abandonOnFailure(model, () -> new ModeledEdits(model, rules, random).makeOne())
        .whenComplete((_, _) -> changing = null)
        .thenCompose(_ -> {
          returned(model);
          interfere(model);
          return random.nextInt(5) == 0
              ? pause(300 * MILLI)
              : CompletableFuture.completedFuture(true);
        })
        .thenCompose(_ -> changes(model, left - 1));
  }

  private void returned(ModeledFiles model) {
    rules.checkExclusive();
    if (mount.mode != Mode.WRITE_BACK) {
      rules.durable(model);
    }
    if (!model.abandoned) {
      model.returned = model.last();
    }
  }

  /** After a loss, a change may find the files in an earlier state. */
  private CompletableFuture<?> abandonOnFailure(
      ModeledFiles model, Supplier<CompletableFuture<?>> call) {
    return call.get()
        .exceptionallyCompose(thrown -> {
          boolean wasLost = model.abandoned;
          model.abandoned = true;
          return CompletableFuture.failedFuture(
              wasLost && STALE.contains(Futures.failureOf(thrown).code())
                  ? new LeaseFsException(ErrorCode.FENCED, "an earlier change was lost")
                  : thrown);
        });
  }

  private CompletableFuture<Void> sync(ModeledFiles model) {
    return abandonOnFailure(model, () -> mount.sync(model.directory))
        .thenRun(() -> {
          if (!model.abandoned && model.writer == mount && model.durable < model.last()) {
            rules.durable(model);
          }
        });
  }

  /**
   * Sometimes has a client look at the change. The holder may be cut off for longer than its lease.
   */
  private void interfere(ModeledFiles model) {
    boolean clogs =
        random.nextInt(20) == 0 && world.isInjectingFaults() && !mount.delegated().isEmpty();
    if (clogs) {
      loop.note(mount + " is cut off from the masters");
      network.clog(random.nextLong(2 * client.swarm.ttlNanos()));
    }
    if (random.nextInt(25) == 0 && !mount.delegated().isEmpty()) {
      network.refuseSpace(500 * MILLI);
    }
    boolean slows =
        random.nextInt(15) == 0 && world.isInjectingFaults() && !mount.delegated().isEmpty();
    if (slows) {
      loop.note(mount + " stores content slowly");
      network.delayContent(random.nextLong(2 * client.swarm.ttlNanos()));
    }
    if (clogs || slows || random.nextInt(8) == 0) {
      DelegatingClient reader = pick(rules.clients);
      FilePath path = model.newest;
      long delay = random.nextBoolean() ? 0 : random.nextLong(300 * MILLI);
      boolean recalls = random.nextBoolean();
      var _ =
          reader.stack.process.after(
              delay,
              () ->
                  Futures.ignore(
                      recalls ? recallAndLook(reader, model, path) : look(reader, model, path)));
    }
    if (cachingReaders && random.nextInt(6) == 0 && !mount.delegated().isEmpty()) {
      DelegatingClient reader = pick(rules.clients);
      var caching = new CachingReader(reader, rules, model.directory.path());
      var _ = reader.stack.process.after(0, () -> Futures.ignore(caching.run()));
    }
  }

  /** Creating a directory counts as a change even if it exists. */
  private CompletableFuture<?> recallAndLook(
      DelegatingClient other, ModeledFiles model, FilePath path) {
    if (!rules.clients.contains(other)) {
      return CompletableFuture.completedFuture(true);
    }
    DelegationRules.Look recall = rules.look(other, model, model.directory.path());
    return other
        .stack
        .mkdirs(model.directory.path())
        .thenRun(recall::changed)
        .thenCompose(_ -> look(other, model, path));
  }

  private CompletableFuture<?> look(DelegatingClient reader, ModeledFiles model, FilePath path) {
    if (!rules.clients.contains(reader)) {
      return CompletableFuture.completedFuture(true);
    }
    DelegationRules.Look look = rules.look(reader, model, path);
    return model
        .lookUp(reader, rules, path)
        .thenCompose(found ->
            found.filter(Trees::isFile).isPresent()
                ? reader.read(found.get()).thenAccept(look::read)
                : Futures.done());
  }

  private CompletableFuture<?> snapshot(FileStatus directory) {
    FilePath path = directory.path();
    String name = newName();
    List<DelegationRules.Look> looks =
        rules.models.stream()
            .filter(model -> model.directory.path().isWithin(path))
            .map(model -> rules.look(mount, model, model.newest))
            .toList();
    return client
        .router
        .change("snapshot " + path, (master, id) -> master.createSnapshot(id, path, name))
        .thenRun(() -> looks.forEach(DelegationRules.Look::copied))
        .thenCompose(_ -> turn())
        .thenCompose(_ -> client.deleteTree(SnapshotApi.path(path, name)));
  }

  /** Releases its lock, or else tries to get one. */
  private CompletableFuture<?> lock() {
    FileStatus file = lockedFile;
    RangeSession session = locks;
    if (file == null) {
      return findLockedFile().thenCompose(_ -> lock());
    }
    if (session == null || session.isLost()) {
      held = null;
      return lockClient
          .openResumableRanges(new LockClient.Settings(mount.toString(), 4_000 * MILLI, false))
          .thenAccept(opened -> locks = opened)
          .thenCompose(_ -> lock());
    }
    boolean unlocks = held != null;
    held = null;
    var mode = unlocks ? LockRange.Mode.UNLOCKED : LockRange.Mode.EXCLUSIVE;
    return mount
        .setLock(session, file, new LockRange(1, 0, mode, 0, 0))
        .thenCompose(conflict -> {
          if (!unlocks && conflict.isEmpty()) {
            loop.note(mount + " has the lock");
            held = rules.locked(mount);
          }
          return confirmLock();
        });
  }

  private CompletableFuture<?> findLockedFile() {
    return mount
        .entry(directories.get(DIRECTORIES.indexOf(LOCKED.parent())), LOCKED.name())
        .thenCompose(found -> {
          lockedFile = found.orElse(null);
          return found.isPresent() ? CompletableFuture.completedFuture(found) : createLockedFile();
        });
  }

  private CompletableFuture<Optional<FileStatus>> createLockedFile() {
    var create = client.smallFile(LOCKED);
    return Futures.tolerate(
        client.newSmallFileClient().put(create, ByteBuffer.allocate(0), false, Optional.empty()),
        ErrorCode.ALREADY_EXISTS);
  }

  private CompletableFuture<?> confirmLock() {
    DelegationRules.HeldLock lock = held;
    RangeSession session = locks;
    long start = loop.now();
    if (lock == null || session == null) {
      return CompletableFuture.completedFuture(true);
    }
    return mount
        .confirmLocks(session)
        .thenRun(() -> {
          if (session.isValid() && clock.isReliable()) {
            rules.stillHeld(lock, start);
          }
        });
  }
}
