package io.leasefs.simulator;

import io.leasefs.client.edge.Futures;
import io.leasefs.common.api.ChunkApi.ReadMode;
import io.leasefs.common.api.Rebalance;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.simulator.fault.Chaos;
import io.leasefs.simulator.fault.LateLeaseLists;
import io.leasefs.simulator.history.FileHistory;
import io.leasefs.simulator.history.Linearizability;
import io.leasefs.simulator.log.SimulatedGroup;
import io.leasefs.simulator.rules.CrashCheck;
import io.leasefs.simulator.rules.SliceTime;
import io.leasefs.simulator.rules.StripeRules;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.Host;
import io.leasefs.simulator.runtime.Rates;
import io.leasefs.simulator.runtime.SimulatedProcess;
import io.leasefs.simulator.runtime.SplitMixRandom;
import io.leasefs.simulator.runtime.Swarm;
import io.leasefs.simulator.runtime.Violation;
import io.leasefs.simulator.workload.AttributeWorkload;
import io.leasefs.simulator.workload.CacheRules;
import io.leasefs.simulator.workload.CacheWorkload;
import io.leasefs.simulator.workload.CellLedger;
import io.leasefs.simulator.workload.CloneWorkload;
import io.leasefs.simulator.workload.ConcatWorkload;
import io.leasefs.simulator.workload.DelegationRules;
import io.leasefs.simulator.workload.DelegationWorkload;
import io.leasefs.simulator.workload.DeletionWorkload;
import io.leasefs.simulator.workload.EditWorkload;
import io.leasefs.simulator.workload.ErasureWorkload;
import io.leasefs.simulator.workload.ExclusiveWorkload;
import io.leasefs.simulator.workload.LinkWorkload;
import io.leasefs.simulator.workload.LockWorkload;
import io.leasefs.simulator.workload.OpenFileWorkload;
import io.leasefs.simulator.workload.QuotaRules;
import io.leasefs.simulator.workload.QuotaWorkload;
import io.leasefs.simulator.workload.RangeLockWorkload;
import io.leasefs.simulator.workload.RawFile;
import io.leasefs.simulator.workload.RecordLedger;
import io.leasefs.simulator.workload.RestoreWorkload;
import io.leasefs.simulator.workload.SimulatedClient;
import io.leasefs.simulator.workload.SnapshotAudit;
import io.leasefs.simulator.workload.SnapshotRules;
import io.leasefs.simulator.workload.SnapshotWorkload;
import io.leasefs.simulator.workload.StreamWorkload;
import io.leasefs.simulator.workload.Workload;
import io.leasefs.simulator.world.SimulatedWorld;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * One simulation run. A cluster starts and clients write under faults. After the faults are
 * reverted, the cluster must converge in bounded time, with every acknowledged record at its
 * reported offset and all replicas of each chunk equal.
 *
 * <p>Each task runs as one atomic event in which no time passes, unless a fault pauses it at a
 * {@code PausePoint} (see {@code TaskThread}). Tasks that share its thread in production wait for a
 * paused task, and all others continue.
 */
public final class Simulation {
  private static final long MILLI = 1_000_000;
  private static final long SECOND = 1_000 * MILLI;

  /** The search budget for one file's linearizability check. */
  private static final long LINEARIZABILITY_STEPS = 100_000;

  /** Expensive conditions are evaluated once in this many events. */
  private static final int POLL_EVERY = 200;

  /** All invariants are checked once in this many events, besides the checks after each event. */
  private static final int CHECK_EVERY = 500;

  private static final int CRASH_CHECK_EVERY = 4_000;

  /**
   * A replica's transition triggers a crash check within this many events, subject to the next
   * limit.
   */
  private static final int SOON = 40;

  private static final int CRASH_CHECK_AT_MOST_EVERY = 2_000;

  /** Salts that derive separate random sources from the seed. */
  private static final long DISK_FAULTS = 0x6c65617365667332L;

  private static final long WIDE = 0x6c65617365667333L;
  private static final long RARE_FAULTS = 0x6c65617365667334L;

  private static final long FENCES = 0x6c65617365667335L;
  private static final long TERMS = 0x6c65617365667336L;
  private static final long DELETIONS = 0x6c65617365667337L;
  private static final long CRASH_CHECKS = 0x6c65617365667338L;
  private static final long STRAYS = 0x6c65617365667339L;
  private static final long RAW = 0x6c6561736566733aL;
  private static final long LATE = 0x6c6561736566733bL;

  private static final long EDITS = 0x6564697473000000L;
  private static final long CONCAT = 0x636f6e6361740000L;
  private static final long RESTORE = 0x726573746f726500L;
  private static final long QUOTAS = 0x71756f7461730000L;
  private static final long SNAPSHOTS = 0x736e617073000000L;
  private static final long CLONES = 0x636c6f6e65730000L;
  private static final long OPEN_FILES = 0x6f70656e66696c65L;
  private static final long ATTRIBUTES = 0x7861747472730000L;
  private static final long DELEGATIONS = 0x64656c6567617465L;
  private static final long LINKS = 0x6c696e6b73000000L;
  private static final long STREAMS = 0x73747265616d7300L;
  private static final long ERASURE = 0x6572617375726500L;
  private static final long RATES = 0x7261746573000000L;
  private static final long RANGE_LOCKS = 0x72616e6765730000L;

  /** In some seeds, clients take this file over from each other with increasing fencing tokens. */
  private static final FilePath TAKEN_OVER = FilePath.parse("/taken-over");

  private final long seed;
  private final EventLoop loop;
  private final Swarm swarm;
  private final Set<Workload> workloads;
  private final int masters;
  private final SimulatedWorld world;
  private final RecordLedger records;
  private final Map<String, SimulatedClient> clients = new LinkedHashMap<>();
  private final int maxFaults;

  /** A separate random source for fencing. */
  private final Random fencing;

  /** A separate random source for deletions. */
  private final Random deleting;

  private final Random crashChecking;
  private final LockWorkload locks;
  private final RangeLockWorkload rangeLocks;
  private final CacheRules cacheRules;
  private final CrashCheck crashCheck;
  private final boolean keepsReaders;

  /** In some seeds: files that clients delete while others write to them. */
  private final @Nullable List<DeletionWorkload.Spare> spares;

  /** The files of the raw frame workload, by the host that writes each. */
  private final Map<String, RawFile> rawFiles = new TreeMap<>();

  /** A separate random source for the raw frame workload. */
  private final Random raw;

  private final EditWorkload.@Nullable Shared edited;
  private final ExclusiveWorkload.Shared exclusive = new ExclusiveWorkload.Shared();

  /** For the workloads of this run that move data between files. */
  private final Map<Workload, CellLedger> ledgers = new EnumMap<>(Workload.class);

  private final Set<FileId> conditionallyReplaced = new HashSet<>();
  private final @Nullable SnapshotRules snapshots;
  private final DelegationRules delegations;
  private final SliceTime sliceTime;
  private final @Nullable RestoreWorkload restore;
  private int writers;
  private boolean finishing;

  /** Whether a chunk has no healthy replica left, so that the cluster cannot recover by itself. */
  private boolean unrecoverable;

  private long histories;
  private long undecided;
  private long converged;
  private long nextCheck = CHECK_EVERY;
  private long nextCrashCheck = CRASH_CHECK_EVERY;
  private long lastCrashCheck;

  /** The server for the next crash check, or null for a random one. */
  private @Nullable ServerId nextCrashed;

  private Simulation(
      long seed,
      Set<Workload> workloads,
      @Nullable Consumer<String> trace,
      int maxFaults,
      long maxEvents) {
    this.seed = seed;
    this.maxFaults = maxFaults;
    this.loop = new EventLoop(seed, trace);
    loop.cutAfter(maxEvents);
    this.swarm = drawSwarm(seed, loop.random());
    this.workloads = workloads;
    this.masters = SimulatedGroup.size(seed);
    this.world = new SimulatedWorld(loop, swarm, masters);
    this.records = new RecordLedger(loop);
    this.locks = new LockWorkload(loop, world, swarm.clocksInBound(), new SplitMixRandom(~seed));
    this.rangeLocks =
        new RangeLockWorkload(loop, world, swarm.clocksInBound(), streamOf(RANGE_LOCKS));
    this.cacheRules = new CacheRules(loop, world.masters());
    this.crashChecking = new SplitMixRandom(seed ^ CRASH_CHECKS);
    this.crashCheck = new CrashCheck(loop, world.checks(), swarm, crashChecking);
    this.fencing = new SplitMixRandom(seed ^ FENCES);
    this.keepsReaders = fencing.nextInt(3) == 0 || !swarm.clocksInBound();
    if (fencing.nextInt(4) == 0) {
      world.chunkServers().setForgetting((100 + fencing.nextInt(3_000)) * MILLI);
    }
    Random straying = new SplitMixRandom(seed ^ STRAYS);
    if (straying.nextInt(3) > 0) {
      world.masters().letProposalsStray(straying);
    }
    if (runs(Workload.LIMITED_RATES)) {
      Random rates = streamOf(RATES);
      world.hosts().forEach(host -> host.setRates(Rates.drawModerate(rates)));
    }
    if (runs(Workload.LATE_MESSAGES)) {
      delayMessages(new SplitMixRandom(seed ^ LATE));
    }
    this.deleting = new SplitMixRandom(seed ^ DELETIONS);
    this.spares = runs(Workload.DELETIONS) ? new ArrayList<>() : null;
    this.edited =
        runs(Workload.EDITS)
            ? new EditWorkload.Shared(loop, new SplitMixRandom(seed ^ EDITS))
            : null;
    this.raw = new SplitMixRandom(seed ^ RAW);
    if (!swarm.clocksInBound() && raw.nextBoolean()) {
      workloads.add(Workload.RAW_FRAMES); // most useful with two primaries
    }
    if (runs(Workload.RAW_FRAMES)) {
      for (int i = raw.nextInt(2); i >= 0; i--) {
        String host = world.clientHosts().get(i).name();
        rawFiles.put(host, new RawFile(loop, FilePath.parse("/raw-" + host)));
      }
    }
    if (runs(Workload.CONCAT)) {
      ledgers.put(Workload.CONCAT, ConcatWorkload.newLedger(loop));
    }
    if (runs(Workload.QUOTAS)) {
      ledgers.put(Workload.QUOTAS, QuotaWorkload.newLedger(loop));
      world.checks().observe(new QuotaRules(loop));
    }
    this.snapshots = runs(Workload.SNAPSHOTS) ? new SnapshotRules(loop, records, edited) : null;
    // An entry may have to wait for the commit of the one before it.
    this.sliceTime = new SliceTime(loop::now, 2 * swarm.slowLogNanos() + 2 * swarm.wireNanos());
    if (snapshots != null) {
      world.checks().observe(snapshots);
      world.checks().observe(sliceTime);
      Random slicing = streamOf(SNAPSHOTS);
      world.masters().setCopySlice(slicing.nextBoolean() ? 0 : 2 + slicing.nextInt(30));
    }
    this.delegations = new DelegationRules(loop, swarm);
    if (runs(Workload.DELEGATIONS)) {
      world.checks().observe(delegations);
    }
    this.restore =
        runs(Workload.RESTORE)
            ? new RestoreWorkload(
                loop,
                world,
                swarm,
                records,
                ledgers.values(),
                snapshots,
                codesChunks(),
                streamOf(RESTORE),
                new RestoreDriver())
            : null;
    loop.note(swarm + " " + workloads);
  }

  /**
   * @param random the event loop's source, which starts from the seed
   */
  static Swarm drawSwarm(long seed, Random random) {
    return Swarm.draw(
        random,
        new SplitMixRandom(seed ^ DISK_FAULTS),
        new SplitMixRandom(seed ^ WIDE),
        new SplitMixRandom(seed ^ RARE_FAULTS),
        new SplitMixRandom(seed ^ TERMS));
  }

  private boolean runs(Workload workload) {
    return workloads.contains(workload);
  }

  private boolean codesChunks() {
    return runs(Workload.ERASURE) && swarm.chunkServers() >= ErasureWorkload.MIN_SERVERS;
  }

  private void delayMessages(Random late) {
    if (late.nextInt(3) == 0 || (!swarm.clocksInBound() && late.nextBoolean())) {
      world.repeatReads(new SplitMixRandom(late.nextLong()));
    }
    if (late.nextInt(4) == 0) {
      world.network().holdAnswers(new SplitMixRandom(late.nextLong()));
    }
    if (late.nextInt(4) == 0) {
      world
          .network()
          .onFullList(
              new LateLeaseLists(loop, world, new SplitMixRandom(late.nextLong()))::sending);
    }
  }

  /** Runs one seed, and passes one line per event to the trace. */
  public static Outcome run(long seed, Consumer<String> trace) {
    return run(seed, trace, Integer.MAX_VALUE, Long.MAX_VALUE);
  }

  /** Runs one seed. */
  public static Outcome run(long seed) {
    return run(seed, null, Integer.MAX_VALUE, Long.MAX_VALUE);
  }

  /**
   * Runs a prefix of one seed, with at most the given numbers of faults and events. At the event
   * limit, checks the invariants that must always hold.
   *
   * @param trace receives one line per event
   */
  public static Outcome run(
      long seed, @Nullable Consumer<String> trace, int maxFaults, long maxEvents) {
    return runWith(seed, Workload.draw(seed), trace, maxFaults, maxEvents);
  }

  /**
   * Runs one seed without some of the workloads that it draws. That is the run which the seed had
   * before those workloads existed.
   *
   * @param omitted names of {@link Workload}s
   */
  public static Outcome runWithout(long seed, Set<String> omitted) {
    Set<Workload> workloads = Workload.draw(seed);
    omitted.forEach(name -> workloads.remove(Workload.valueOf(name)));
    return runWith(seed, workloads, null, Integer.MAX_VALUE, Long.MAX_VALUE);
  }

  private static Outcome runWith(
      long seed,
      Set<Workload> workloads,
      @Nullable Consumer<String> trace,
      int maxFaults,
      long maxEvents) {
    if (workloads.contains(Workload.OVERLOAD)) {
      return new OverloadRun(seed, trace, maxEvents).run();
    }
    Simulation simulation = new Simulation(seed, workloads, trace, maxFaults, maxEvents);
    try {
      return simulation.run();
    } finally {
      simulation.loop.close();
    }
  }

  /**
   * Returns the shortest prefix of a failed run that violates the same invariant. The prefix is
   * identical to the failed run, event for event.
   */
  public static Outcome shortest(Outcome failed) {
    String invariant = failed.violation().orElseThrow().invariant();
    return shortest(failed, outcome -> outcome.breaks(invariant));
  }

  /** Returns the shortest prefix of a run that still satisfies the predicate. */
  static Outcome shortest(Outcome failed, Predicate<Outcome> still) {
    Outcome shortest = failed;
    long passes = -1;
    while (shortest.events() - passes > 1) {
      long middle = passes + (shortest.events() - passes) / 2;
      Outcome shorter = run(failed.seed(), null, Integer.MAX_VALUE, middle);
      if (still.test(shorter)) {
        shortest = shorter;
      } else {
        passes = middle;
      }
    }
    return shortest;
  }

  /**
   * Returns a run of the same seed with fewer faults that violates the same invariant no later, if
   * there is one. It is easier to read, but may be a different failure.
   */
  public static Optional<Outcome> simpler(Outcome failed) {
    String invariant = failed.violation().orElseThrow().invariant();
    return simpler(failed, outcome -> outcome.breaks(invariant));
  }

  static Optional<Outcome> simpler(Outcome failed, Predicate<Outcome> still) {
    for (int most = 0; most < failed.struck().size(); most++) {
      Outcome simpler = run(failed.seed(), null, most, failed.events());
      if (still.test(simpler)) {
        return Optional.of(simpler);
      }
    }
    return Optional.empty();
  }

  private Outcome run() {
    Chaos chaos =
        new Chaos(
            loop, world, swarm, maxFaults, spares == null ? null : deleting, this::killClient);
    world.startAll();
    boolean ready = pass(10 * SECOND, () -> world.liveServers() == swarm.chunkServers());
    if (!ready && !loop.isOver()) {
      loop.violated("I19", "the cluster has not started within 10 s: " + world.liveServers());
    }
    for (Host host : world.clientHosts()) {
      startClient(host);
    }
    pass(SECOND, () -> false);
    chaos.begin();
    if (restore != null) {
      restore.scheduleBackup();
    }
    world.setRefusesReads(fencing.nextInt(3) == 0 ? 2 : 0);
    if (runs(Workload.FENCING)) {
      takeOver();
    }
    pass(swarm.loadNanos(), () -> false);
    chaos.heal();
    world.setRefusesReads(0);
    if (restore == null || !restore.interruptsLoad()) {
      recover();
    } else if (!loop.isOver()) {
      finishing = true;
      world.masters().catchUp();
      check();
      linearizable();
    }
    if (restore != null && !unrecoverable && !loop.isOver()) {
      restore.restore();
      check();
    }
    return outcome(chaos);
  }

  /** After the faults, all clients must finish and the cluster must converge. */
  private void recover() {
    for (Host host : world.clientHosts()) {
      if (host.process() == null) {
        startClient(host);
      }
    }
    long healed = loop.now();
    locks.finish();
    rangeLocks.finish();
    clients.values().forEach(client -> client.easeOff(healed));
    awaitWritable(healed);
    if (!unrecoverable) {
      finish(healed);
    }
    if (!loop.isOver() && !unrecoverable) {
      rest();
    }
    if (unrecoverable) {
      check();
      linearizable();
    }
  }

  private void finish(long healed) {
    finishing = true;
    clients.values().forEach(SimulatedClient::finish);
    // Operations started during the faults may be in a long retry backoff.
    boolean done =
        pass(30 * SECOND, () -> clients.values().stream().allMatch(SimulatedClient::isDone));
    converged = loop.now() - healed;
    if (!done && !loop.isOver() && !isLost()) {
      loop.violated("I19", "clients still wait, " + converged / MILLI + " ms after: " + waits());
    }
  }

  /**
   * I19: a file with several writers accepts a record within T_G + 5 s. Each client succeeds within
   * one more session TTL, because its session may have expired and must be replaced. The bound
   * assumes intact, certain members and bounded clock drift. It is doubled if replicas may be
   * corrupt or incomplete and need repair first, or if a master's clock may be too slow. Returns as
   * soon as all clients have written.
   */
  private void awaitWritable(long healed) {
    long bound = world.terms().grantorValidityNanos() + 5 * SECOND;
    boolean whole =
        !swarm.losesAcknowledged()
            && !swarm.faults().contains(Swarm.Fault.BIT_FLIP)
            && swarm.clocksInBound();
    boolean all = passWithoutSlices(whole ? bound : 2 * bound, allHaveWritten(healed));
    if (!all && !loop.isOver()) {
      Set<FilePath> silent = new TreeSet<>();
      clients.values().forEach(client -> silent.addAll(client.shared()));
      clients.values().forEach(client -> silent.removeAll(client.writtenSince(healed)));
      if (!silent.isEmpty() && silent.stream().noneMatch(this::hasHealthyReplica)) {
        // Only an operator can recover the chunk, so liveness is not required (protocol section 4).
        loop.note("NO GOOD COPY of the last chunk of " + silent);
        unrecoverable = true;
        return;
      }
      if (!silent.isEmpty()) {
        loop.violated("I19", silent + " cannot be written long after the healing: " + waits());
      }
      if (!pass(swarm.clientTtlNanos(), allHaveWritten(healed)) && !loop.isOver() && !isLost()) {
        loop.violated("I19", "a client cannot write long after the healing: " + waits());
      }
    }
    if (!loop.isOver() && !unrecoverable) {
      loop.note("WRITABLE");
    }
  }

  /** Like {@link #pass}, but does not count the {@link SliceTime}. */
  private boolean passWithoutSlices(long nanos, BooleanSupplier condition) {
    sliceTime.reset();
    boolean holds = pass(nanos, condition);
    long added = 0;
    while (!holds && !loop.isOver() && sliceTime.nanos() > added) {
      long more = sliceTime.nanos() - added;
      added += more;
      holds = pass(more, condition);
    }
    return holds;
  }

  /** Returns whether the file's last chunk has a member that is neither corrupt nor uncertain. */
  private boolean hasHealthyReplica(FilePath path) {
    return world
        .state()
        .read(view -> view.file(view.lookUp(path)))
        .flatMap(file -> world.state().read(view -> view.chunk(file.chunks().getLast())))
        .map(world.checks().convergence::hasGoodMember)
        .orElse(true);
  }

  /**
   * Returns whether, in a run that may lose data, some chunk has only corrupt or uncertain members.
   */
  private boolean isLost() {
    if (!swarm.losesAcknowledged()) {
      return false;
    }
    List<ChunkEntry> entries =
        world.state().read(view -> view.chunksAfter(new ChunkHandle(0), 10_000));
    for (ChunkEntry entry : entries) {
      if (!world.checks().convergence.hasGoodMember(entry)) {
        loop.note("NO GOOD COPY of chunk " + entry.handle());
        unrecoverable = true;
        return true;
      }
    }
    return false;
  }

  private BooleanSupplier allHaveWritten(long healed) {
    return periodically(() -> clients.values().stream().allMatch(c -> c.hasWrittenSince(healed)));
  }

  private String waits() {
    StringBuilder waits = new StringBuilder();
    clients.forEach((name, client) -> waits.append(name).append(": ").append(client.waitsFor()));
    return waits.toString();
  }

  // ---- time ---------------------------------------------------------------------------------

  /** Runs until the condition holds or the time has passed, and returns whether it holds. */
  private boolean pass(long nanos, BooleanSupplier condition) {
    long limit = loop.now() + nanos;
    while (!loop.isOver() && !condition.getAsBoolean()) {
      if (!loop.step(limit)) {
        if (loop.isCut()) {
          check();
          linearizable();
          return false;
        }
        return condition.getAsBoolean();
      }
      if (loop.steps() >= nextCheck) {
        nextCheck = loop.steps() + CHECK_EVERY;
        check();
      }
      checkCrash();
    }
    return !loop.isOver();
  }

  private void checkCrash() {
    Optional<ServerId> turned = world.checks().replicas.turned();
    if (loop.steps() >= nextCrashCheck) {
      if (nextCrashed == null) {
        world.chunkServers().checkCrash(crashCheck, crashChecking);
      } else {
        world.chunkServers().checkCrash(crashCheck, nextCrashed);
      }
      nextCrashed = null;
      lastCrashCheck = loop.steps();
      nextCrashCheck = lastCrashCheck + CRASH_CHECK_EVERY;
    } else if (nextCrashed == null
        && turned.isPresent()
        && loop.steps() >= lastCrashCheck + CRASH_CHECK_AT_MOST_EVERY) {
      nextCrashed = turned.get();
      nextCrashCheck = Math.min(nextCrashCheck, loop.steps() + crashChecking.nextInt(SOON));
    }
  }

  /** Evaluates an expensive condition only periodically, and returns false in between. */
  private BooleanSupplier periodically(BooleanSupplier condition) {
    long[] next = {loop.steps()};
    return () -> {
      if (loop.steps() < next[0]) {
        return false;
      }
      next[0] = loop.steps() + POLL_EVERY;
      return condition.getAsBoolean();
    };
  }

  // ---- clients ------------------------------------------------------------------------------

  private void startClient(Host host) {
    writers++;
    SimulatedProcess process = host.begin(this);
    SimulatedClient client =
        new SimulatedClient(loop, world, process, swarm, records, writers, keepsReaders, spares);
    clients.put(host.name(), client);
    List<FilePath> files = new ArrayList<>();
    files.add(FilePath.parse("/shared"));
    if (swarm.files() > 0) {
      int number = writers % swarm.files();
      if (number > 0) {
        files.add(FilePath.parse("/shared-" + number));
      }
    } else if (writers % 2 == 0) {
      files.add(FilePath.parse("/own-" + host.name()));
    }
    client.work(files);
    if (runs(Workload.LOCKS)) {
      locks.start(process);
    }
    if (runs(Workload.RANGE_LOCKS)) {
      rangeLocks.start(process);
    }
    if (edited != null) {
      client.edit(edited, streamOf(EDITS));
    }
    int position = world.clientHosts().indexOf(host);
    if (runs(Workload.EXCLUSIVE_WRITERS) && position < 2) {
      client.writeExclusively(exclusive, new SplitMixRandom(~seed * 1_000 + writers));
    }
    if (runs(Workload.CACHE_LEASES) && position < 2) {
      new CacheWorkload(
              world,
              cacheRules,
              process,
              swarm,
              position == 0 ? 100 : 4,
              new SplitMixRandom(-seed * 1_000 - writers))
          .runUntil(() -> finishing);
    }
    if (runs(Workload.REBALANCE) && position == 0) {
      rebalance(process);
      throttle(process);
    }
    if (runs(Workload.SMALL_FILES)) {
      client.writeSmallFiles(new SplitMixRandom(seed * 1_000 + writers));
    }
    if (!rawFiles.isEmpty()) {
      client.workRaw(
          List.copyOf(rawFiles.values()),
          rawFiles.get(host.name()),
          new SplitMixRandom(raw.nextLong()));
    }
    CellLedger concat = ledgers.get(Workload.CONCAT);
    if (concat != null && position < 3) {
      client.run(
          new ConcatWorkload(client.stack(), concat, streamOf(CONCAT), client::gaveUpOpening));
    }
    CellLedger quotas = ledgers.get(Workload.QUOTAS);
    if (quotas != null && position < 2) {
      client.run(
          new QuotaWorkload(client.stack(), quotas, streamOf(QUOTAS), client::gaveUpOpening));
    }
    if (runs(Workload.ATTRIBUTES) && position < 2) {
      client.run(
          new AttributeWorkload(client.stack(), conditionallyReplaced, streamOf(ATTRIBUTES)));
    }
    if (runs(Workload.OPEN_FILES) && position < 2) {
      client.run(new OpenFileWorkload(client.stack(), streamOf(OPEN_FILES), client::gaveUpOpening));
    }
    if (runs(Workload.DELEGATIONS) && position < 3) {
      Random random = streamOf(DELEGATIONS);
      for (DelegationWorkload.Mode mode : DelegationWorkload.modesOn(position, random)) {
        client.run(
            DelegationWorkload.create(
                world, process, swarm, delegations, mode, new SplitMixRandom(random.nextLong())));
      }
    }
    if (runs(Workload.LINKS) && position < 2) {
      client.run(new LinkWorkload(world, client.stack(), delegations, streamOf(LINKS)));
    }
    if (runs(Workload.STREAMS) && position == 0) {
      client.run(new StreamWorkload(world, client.stack(), streamOf(STREAMS)));
    }
    if (codesChunks() && position == 0) {
      client.run(new ErasureWorkload(client.stack(), streamOf(ERASURE)));
    }
    if (snapshots != null && position < 2) {
      client.run(new SnapshotWorkload(client.stack(), snapshots, streamOf(SNAPSHOTS)));
      client.run(
          new CloneWorkload(
              world, client.stack(), snapshots, streamOf(CLONES), client::gaveUpOpening));
    }
  }

  /** A random source for one workload of the newest client. */
  private Random streamOf(long workload) {
    return new SplitMixRandom(
        new SplitMixRandom(new SplitMixRandom(seed ^ workload).nextLong() + writers).nextLong());
  }

  /** Repeatedly has a random client open the file with a higher token than its current writer. */
  private void takeOver() {
    if (finishing) {
      return;
    }
    List<SimulatedClient> alive = new ArrayList<>();
    for (Host host : world.clientHosts()) {
      SimulatedClient client = clients.get(host.name());
      if (host.process() != null && client != null) {
        alive.add(client);
      }
    }
    if (!alive.isEmpty()) {
      alive.get(fencing.nextInt(alive.size())).takeOver(TAKEN_OVER);
    }
    loop.post((50 + fencing.nextInt(1_500)) * MILLI, "take over", this::takeOver);
  }

  private void rebalance(SimulatedProcess operator) {
    if (!finishing) {
      var start = new Rebalance.Request(Rebalance.Action.START, 1, 1 << 20);
      world
          .masters()
          .addresses()
          .forEach(
              master ->
                  Futures.ignore(world.clientNetwork(operator).admin(master).rebalance(start)));
      var _ = operator.after(2 * SECOND, () -> rebalance(operator));
    }
  }

  /** Changes the copy rate, and restores it for the final repairs. */
  private void throttle(SimulatedProcess operator) {
    Optional<Long> rate =
        finishing || loop.random().nextInt(4) == 0
            ? Optional.empty()
            : Optional.of(16L << (10 + loop.random().nextInt(8)));
    for (ServerAddress master : world.masters().addresses()) {
      Futures.ignore(world.clientNetwork(operator).admin(master).setCopyRate(rate));
    }
    var _ = operator.after(3 * SECOND, () -> throttle(operator));
  }

  private void killClient() {
    List<Host> hosts = world.clientHosts();
    Host host = hosts.get(loop.random().nextInt(hosts.size()));
    world.kill(host);
    loop.post(
        loop.random().nextInt(2_000) * MILLI,
        "client starts again",
        () -> {
          if (!finishing && host.process() == null) {
            startClient(host);
          }
        });
  }

  // ---- final checks -------------------------------------------------------------------------

  private void rest() {
    if (!pass(30 * SECOND, locks::isDone) && !loop.isOver()) {
      loop.violated("I19", "the lock is still held or awaited");
    }
    if (!pass(30 * SECOND, rangeLocks::isDone) && !loop.isOver()) {
      loop.violated("I19", "a range is still locked or awaited");
    }
    clients.values().forEach(SimulatedClient::leave);
    SimulatedClient reader = clients.values().iterator().next();
    for (FilePath file : records.files()) {
      if (!awaitRead(file.text(), done -> reader.read(file, ReadMode.DEFAULT, true, done))) {
        return;
      }
    }
    if (edited != null && !awaitRead("the edited file", reader::auditEdits)) {
      return;
    }
    for (Map.Entry<Workload, CellLedger> each : ledgers.entrySet()) {
      String what = "the files of " + each.getKey();
      if (!awaitRead(what, done -> each.getValue().audit(world, reader.stack(), done))) {
        return;
      }
    }
    for (RawFile file : rawFiles.values()) {
      audit(reader, file);
    }
    if (snapshots != null && !auditCopies(new SnapshotAudit(world, snapshots, reader.stack()))) {
      return;
    }
    // A chunk that a killed client created but never wrote exists only at its primary until that
    // client's session expires.
    long most = swarm.clientTtlNanos() + 20 * SECOND;
    boolean same = pass(most, periodically(() -> difference() == null));
    String difference = same || loop.isOver() ? null : difference();
    if (difference != null && isLost()) {
      return;
    }
    if (difference != null) {
      loop.violated("I10", difference);
    }
    if (!loop.isOver()) {
      world.masters().catchUp();
      check();
      linearizable();
    }
  }

  /** Half of the runs delete the copies, and the others must bring them to their goal. */
  private boolean auditCopies(SnapshotAudit audit) {
    return awaitRead("the snapshots and clones", audit::read)
        && (streamOf(SNAPSHOTS).nextBoolean()
            || awaitRead("the deleted copies", audit::deleteCopies));
  }

  private final class RestoreDriver implements RestoreWorkload.Driver {
    @Override
    public boolean pass(long nanos, BooleanSupplier condition) {
      return Simulation.this.pass(nanos, condition);
    }

    @Override
    public @Nullable String awaitRest() {
      return pass(2 * SECOND, periodically(() -> difference() == null)) ? null : difference();
    }
  }

  /** Runs a final read. Returns false if it cannot finish because a chunk has no good replica. */
  private boolean awaitRead(String what, Consumer<Runnable> read) {
    boolean[] done = {false};
    read.accept(() -> done[0] = true);
    if (!pass(30 * SECOND, () -> done[0]) && !loop.isOver()) {
      if (isLost()) {
        return false;
      }
      loop.violated("I19", what + " cannot be read");
    }
    return true;
  }

  /** Audits the file. A dead client keeps its last chunk open until the session expires. */
  private void audit(SimulatedClient reader, RawFile file) {
    if (file.isMade()) {
      boolean[] read = {false};
      reader.auditRaw(file, () -> read[0] = true);
      if (!pass(swarm.clientTtlNanos() + 30 * SECOND, () -> read[0]) && !loop.isOver()) {
        loop.violated("I19", file + " is not at rest, or cannot be read");
      }
      loop.note("AUDITED " + file);
    }
  }

  /** Checks the invariants that must always hold. */
  private void check() {
    world.checks().all();
    try {
      String difference = world.masters().difference();
      if (difference != null) {
        loop.violated("STATE", difference);
      }
    } catch (IllegalStateException e) {
      loop.violated("STATE", String.valueOf(e.getMessage()));
    }
  }

  /** I8: checks that each file's history is linearizable. */
  private void linearizable() {
    if (edited != null) {
      Optional<Boolean> verdict = edited.history.isLinearizable((int) LINEARIZABILITY_STEPS);
      histories++;
      if (verdict.isEmpty()) {
        undecided++;
      } else if (!verdict.get()) {
        loop.violated("I22", "no order explains the edited file:" + edited.history);
      }
    }
    for (FileHistory history : records.histories()) {
      Linearizability.Verdict verdict = Linearizability.check(history, LINEARIZABILITY_STEPS);
      histories++;
      switch (verdict.kind()) {
        case LINEARIZABLE -> {}
        case UNKNOWN -> undecided++;
        case NOT_LINEARIZABLE -> loop.violated("I8", verdict.explanation());
      }
    }
  }

  /** Describes why the cluster has not converged, or returns null if it has. */
  private @Nullable String difference() {
    List<ChunkEntry> entries =
        world.state().read(view -> view.chunksAfter(new ChunkHandle(0), 10_000));
    String garbage = garbage();
    if (garbage != null) {
      return garbage;
    }
    for (ChunkEntry entry : entries) {
      if (entry.hasFixedLength()) {
        return "chunk " + entry.handle() + " is not sealed at its fixed length: " + entry;
      }
      if (world.state().read(view -> StripeRules.awaitsRemoval(view.stripes(), entry.handle()))) {
        return "the stripe of chunk " + entry.handle() + " is not removed yet";
      }
      if (entry.pending().isPresent()) {
        return "chunk " + entry.handle() + " is still being changed: " + entry.pending().get();
      }
      String difference =
          world.checks().convergence.difference(entry.handle(), entry.active().members());
      if (difference != null) {
        return difference;
      }
    }
    String unrepaired =
        snapshots == null ? null : world.state().read(SnapshotAudit::difference).orElse(null);
    if (unrepaired != null) {
      return unrepaired;
    }
    if (swarm.scrubs()) {
      for (ChunkEntry entry : entries) {
        String damage = world.checks().convergence.damage(entry.handle(), entry.active().members());
        if (damage != null) {
          return damage;
        }
      }
    }
    return null;
  }

  /** Describes what remains of permanently deleted files, or returns null if nothing does. */
  private @Nullable String garbage() {
    List<ChunkHandle> deleted = world.state().read(view -> view.deletedChunksInUse(1));
    List<FileId> files = world.state().read(view -> view.purgeable(1));
    if (!deleted.isEmpty() || !files.isEmpty()) {
      return "not purged: chunks " + deleted + ", files " + files;
    }
    return world.checks().convergence.ownerless();
  }

  private Map<String, Integer> stops() {
    Map<String, Integer> stops = new TreeMap<>();
    loop.stops().forEach((point, count) -> stops.put(point.name(), count));
    return stops;
  }

  private Outcome outcome(Chaos chaos) {
    loop.note(
        "END acknowledged="
            + records.acknowledged()
            + " unknown="
            + records.unknown()
            + " refused="
            + records.refused()
            + " messages="
            + world.network().messages()
            + " faults="
            + chaos.counts());
    Map<String, Integer> faults = new TreeMap<>();
    chaos.counts().forEach((kind, count) -> faults.put(kind.name(), count));
    Optional<Violation> violation = Optional.ofNullable(loop.violation());
    return new Outcome(
        seed,
        loop.digest(),
        loop.steps(),
        loop.sinceTheBeginning(),
        records.acknowledged(),
        records.unknown(),
        world.checks().leases.grants(),
        world.checks().acknowledgements.tenures(),
        world.checks().leases.failovers(),
        workloads.stream().map(Workload::name).toList(),
        masters,
        world.masters().elections(),
        world.checks().leases.handOverNanos(),
        world.checks().leases.earlyHandOverNanos(),
        faults,
        chaos.injected(),
        stops(),
        histories,
        undecided,
        converged,
        unrecoverable,
        violation,
        violation.isPresent() ? loop.newest() : List.of(),
        swarm + ", " + workloads + (masters == 1 ? "" : ", " + masters + " masters"));
  }
}
