package io.leasefs.simulator;

import io.leasefs.client.edge.Futures;
import io.leasefs.common.api.Rebalance;
import io.leasefs.common.model.FeatureLevel;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.master.term.RepairDelays;
import io.leasefs.simulator.fault.LateLeaseLists;
import io.leasefs.simulator.log.SimulatedGroup;
import io.leasefs.simulator.mirror.MirrorScenario;
import io.leasefs.simulator.rules.SliceTime;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.Host;
import io.leasefs.simulator.runtime.Rates;
import io.leasefs.simulator.runtime.SimulatedProcess;
import io.leasefs.simulator.runtime.SplitMixRandom;
import io.leasefs.simulator.runtime.Swarm;
import io.leasefs.simulator.workload.AclRules;
import io.leasefs.simulator.workload.AclWorkload;
import io.leasefs.simulator.workload.AllowanceRules;
import io.leasefs.simulator.workload.AllowanceWorkload;
import io.leasefs.simulator.workload.AttributeWorkload;
import io.leasefs.simulator.workload.BucketWorkload;
import io.leasefs.simulator.workload.Buckets;
import io.leasefs.simulator.workload.CacheRules;
import io.leasefs.simulator.workload.CacheWorkload;
import io.leasefs.simulator.workload.CellLedger;
import io.leasefs.simulator.workload.CloneWorkload;
import io.leasefs.simulator.workload.ConcatWorkload;
import io.leasefs.simulator.workload.ContentWorkload;
import io.leasefs.simulator.workload.DelegationRules;
import io.leasefs.simulator.workload.DelegationWorkload;
import io.leasefs.simulator.workload.DeletionWorkload;
import io.leasefs.simulator.workload.EditWorkload;
import io.leasefs.simulator.workload.ErasureWorkload;
import io.leasefs.simulator.workload.EvictionWorkload;
import io.leasefs.simulator.workload.ExclusiveWorkload;
import io.leasefs.simulator.workload.FileDefaultsWorkload;
import io.leasefs.simulator.workload.FollowerWorkload;
import io.leasefs.simulator.workload.LinkWorkload;
import io.leasefs.simulator.workload.LockWorkload;
import io.leasefs.simulator.workload.MaintenanceWorkload;
import io.leasefs.simulator.workload.ObjectLockWorkload;
import io.leasefs.simulator.workload.OpenFileWorkload;
import io.leasefs.simulator.workload.QuotaRules;
import io.leasefs.simulator.workload.QuotaWorkload;
import io.leasefs.simulator.workload.RangeLockWorkload;
import io.leasefs.simulator.workload.RawFile;
import io.leasefs.simulator.workload.RecordLedger;
import io.leasefs.simulator.workload.RemovalRules;
import io.leasefs.simulator.workload.SimulatedClient;
import io.leasefs.simulator.workload.SnapshotLockRules;
import io.leasefs.simulator.workload.SnapshotRules;
import io.leasefs.simulator.workload.SnapshotTierRules;
import io.leasefs.simulator.workload.SnapshotWorkload;
import io.leasefs.simulator.workload.StreamWorkload;
import io.leasefs.simulator.workload.UpgradeWorkload;
import io.leasefs.simulator.workload.VersionWorkload;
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
import org.jspecify.annotations.Nullable;

/** The cluster, clients and workloads that one seed draws. */
final class Scenario {
  private static final long MILLI = 1_000_000;
  private static final long SECOND = 1_000 * MILLI;

  /** Salts that derive separate random sources from the seed. */
  private static final long DISK_FAULTS = 0x6c65617365667332L;

  private static final long WIDE = 0x6c65617365667333L;
  private static final long RARE_FAULTS = 0x6c65617365667334L;

  private static final long FENCES = 0x6c65617365667335L;
  private static final long TERMS = 0x6c65617365667336L;
  private static final long DELETIONS = 0x6c65617365667337L;
  private static final long STRAYS = 0x6c65617365667339L;
  private static final long RAW = 0x6c6561736566733aL;
  private static final long LATE = 0x6c6561736566733bL;

  private static final long EDITS = 0x6564697473000000L;
  private static final long CONCAT = 0x636f6e6361740000L;
  static final long RESTORE = 0x726573746f726500L;
  private static final long QUOTAS = 0x71756f7461730000L;
  static final long SNAPSHOTS = 0x736e617073000000L;
  private static final long TIERS = 0x7469657273000000L;
  private static final long CLONES = 0x636c6f6e65730000L;
  private static final long OPEN_FILES = 0x6f70656e66696c65L;
  private static final long ATTRIBUTES = 0x7861747472730000L;
  private static final long DELEGATIONS = 0x64656c6567617465L;
  private static final long ALLOWANCES = 0x616c6c6f77000000L;
  private static final long LINKS = 0x6c696e6b73000000L;
  private static final long STREAMS = 0x73747265616d7300L;
  private static final long ERASURE = 0x6572617375726500L;
  private static final long RATES = 0x7261746573000000L;
  private static final long RACKS = 0x7261636b73000000L;
  private static final long RANGE_LOCKS = 0x72616e6765730000L;

  private static final long ACLS = 0x61636c7300000000L;
  private static final long FILE_DEFAULTS = 0x64656661756c7473L;
  private static final long VERSIONS = 0x76657273696f6e73L;
  private static final long EVICTION = 0x6576696374000000L;
  private static final long BUCKETS = 0x6275636b65747300L;
  private static final long CONTENTS = 0x636f6e74656e7473L;
  private static final long OBJECT_LOCKS = 0x6f626a6c6f636b73L;

  private static final long FOLLOWERS = 0x666f6c6c6f770000L;
  private static final long MIRROR = 0x6d6972726f720000L;

  /** In some seeds, clients take this file over from each other with increasing fencing tokens. */
  private static final FilePath TAKEN_OVER = FilePath.parse("/taken-over");

  final long seed;
  final EventLoop loop;
  final Swarm swarm;
  final Set<Workload> workloads;
  final int masters;
  final SimulatedWorld world;
  final RecordLedger records;
  final Map<String, SimulatedClient> clients = new LinkedHashMap<>();

  /** A separate random source for fencing. */
  final Random fencing;

  /** A separate random source for deletions. */
  final Random deleting;

  final LockWorkload locks;
  final RangeLockWorkload rangeLocks;
  private final CacheRules cacheRules;
  private final boolean keepsReaders;

  /** In some seeds: files that clients delete while others write to them. */
  final @Nullable List<DeletionWorkload.Spare> spares;

  /** The files of the raw frame workload, by the host that writes each. */
  final Map<String, RawFile> rawFiles = new TreeMap<>();

  /** A separate random source for the raw frame workload. */
  private final Random raw;

  final EditWorkload.@Nullable Shared edited;
  private final ExclusiveWorkload.Shared exclusive = new ExclusiveWorkload.Shared();

  /** For the workloads of this run that move data between files. */
  final Map<Workload, CellLedger> ledgers = new EnumMap<>(Workload.class);

  private final Set<FileId> conditionallyReplaced = new HashSet<>();
  final @Nullable SnapshotRules snapshots;
  private final DelegationRules delegations;
  private final AllowanceRules allowances;
  final SliceTime sliceTime;
  final Optional<MirrorScenario> mirror;
  final Optional<EvictionWorkload> eviction;
  final Optional<FollowerWorkload> follower;
  final @Nullable Buckets buckets;
  private int writers;
  boolean finishing;

  Scenario(long seed, EventLoop loop, Set<Workload> workloads) {
    this.seed = seed;
    this.loop = loop;
    this.swarm = drawSwarm(seed, loop.random());
    this.workloads = workloads;
    this.masters = SimulatedGroup.size(seed);
    this.world = new SimulatedWorld(loop, swarm, masters);
    this.records = new RecordLedger(loop);
    this.locks = new LockWorkload(world, new SplitMixRandom(~seed));
    this.rangeLocks = new RangeLockWorkload(world, streamOf(RANGE_LOCKS));
    this.cacheRules = new CacheRules(loop, world.masters());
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
    if (runs(Workload.RACKS)) {
      Random racks = streamOf(RACKS);
      world.chunkServers().drawRacks(racks);
      // Short, so that servers return after their replicas have been replaced.
      long ttl = swarm.ttlNanos();
      world
          .masters()
          .setRepairDelays(new RepairDelays(racks.nextInt(3) * ttl / 2, racks.nextInt(6) * ttl));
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
    if (edited != null) {
      world.checks().observe(edited);
    }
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
      world.checks().observe(new QuotaRules(world));
    }
    if (runs(Workload.LINKS)) {
      world.checks().observe(new RemovalRules(loop));
    }
    if (runs(Workload.ACLS)) {
      world.checks().observe(new AclRules(loop));
    }
    this.snapshots = runs(Workload.SNAPSHOTS) ? new SnapshotRules(loop, records, edited) : null;
    // An entry may have to wait for the commit of the one before it.
    this.sliceTime = new SliceTime(loop::now, 2 * swarm.slowLogNanos() + 2 * swarm.wireNanos());
    if (snapshots != null) {
      world.checks().observe(snapshots);
      world.checks().observe(new SnapshotLockRules(loop, swarm.clocksInBound()));
      world.checks().observe(new SnapshotTierRules(loop));
      world.checks().observe(sliceTime);
      Random slicing = streamOf(SNAPSHOTS);
      world.masters().setCopySlice(slicing.nextBoolean() ? 0 : 2 + slicing.nextInt(30));
    }
    if (runs(Workload.UPGRADE)) {
      world.masters().startBeforeFinalizing(FeatureLevel.OLDEST);
    }
    this.delegations = new DelegationRules(loop, swarm);
    this.allowances = new AllowanceRules(loop);
    if (runs(Workload.DELEGATIONS)) {
      world.checks().observe(delegations);
      world.checks().observe(allowances);
    }
    this.buckets = runs(Workload.BUCKETS) ? new Buckets(loop, world) : null;
    this.eviction =
        runs(Workload.EVICTION)
            ? Optional.of(new EvictionWorkload(loop, world, streamOf(EVICTION)))
            : Optional.empty();
    this.follower =
        runs(Workload.FOLLOWERS)
            ? Optional.of(new FollowerWorkload(world, FilePath.ROOT, streamOf(FOLLOWERS)))
            : Optional.empty();
    this.mirror =
        runs(Workload.MIRROR)
            ? Optional.of(
                new MirrorScenario(world, streamOf(MIRROR), /* maxSteps= */ 1, Optional.empty()))
            : Optional.empty();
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

  boolean runs(Workload workload) {
    return workloads.contains(workload);
  }

  boolean codesChunks() {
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

  void startClient(Host host) {
    writers++;
    SimulatedProcess process = host.begin();
    SimulatedClient client =
        new SimulatedClient(world, process, records, writers, keepsReaders, spares);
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
              position == 0 ? 100 : 4,
              new SplitMixRandom(-seed * 1_000 - writers))
          .runUntil(() -> finishing);
    }
    if (runs(Workload.REBALANCE) && position == 0) {
      rebalance(process);
      throttle(process);
    }
    if (runs(Workload.MAINTENANCE) && position == 0) {
      new MaintenanceWorkload(world, process, () -> loop.sinceTheBeginning() > swarm.loadNanos())
          .start();
    }
    if (runs(Workload.UPGRADE) && position == 0) {
      new UpgradeWorkload(world, process, () -> finishing).startWithin(swarm.loadNanos());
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
      client.run(new ConcatWorkload(client.stack(), concat, streamOf(CONCAT)));
    }
    CellLedger quotas = ledgers.get(Workload.QUOTAS);
    if (quotas != null && position < 2) {
      client.run(new QuotaWorkload(client.stack(), quotas, streamOf(QUOTAS)));
    }
    if (runs(Workload.ATTRIBUTES) && position < 2) {
      client.run(
          new AttributeWorkload(client.stack(), conditionallyReplaced, streamOf(ATTRIBUTES)));
    }
    if (runs(Workload.OPEN_FILES) && position < 2) {
      client.run(new OpenFileWorkload(client.stack(), streamOf(OPEN_FILES)));
    }
    if (runs(Workload.DELEGATIONS) && position < 3) {
      Random random = streamOf(DELEGATIONS);
      for (DelegationWorkload.Mode mode : DelegationWorkload.modesOn(position, random)) {
        client.run(
            new DelegationWorkload(
                    world, process, delegations, mode, new SplitMixRandom(random.nextLong()))
                .withCachingReaders(runs(Workload.CACHING_READERS)));
      }
    }
    if (runs(Workload.DELEGATIONS) && position < 2) {
      client.run(
          new AllowanceWorkload(world, process, position == 0, allowances, streamOf(ALLOWANCES)));
    }
    if (runs(Workload.LINKS) && position < 2) {
      client.run(new LinkWorkload(world, client.stack(), delegations, streamOf(LINKS)));
    }
    if (runs(Workload.STREAMS) && position == 0) {
      client.run(new StreamWorkload(world, client.stack(), streamOf(STREAMS)));
    }
    if (runs(Workload.VERSIONS) && position == 0) {
      client.run(new VersionWorkload(client.stack(), streamOf(VERSIONS)));
    }
    if (runs(Workload.ACLS) && position < 2) {
      client.run(new AclWorkload(world, client.stack(), delegations, streamOf(ACLS)));
    }
    if (runs(Workload.FILE_DEFAULTS) && position == 0) {
      client.run(
          new FileDefaultsWorkload(
              world, client.stack(), delegations, streamOf(FILE_DEFAULTS), runs(Workload.UPGRADE)));
    }
    if (buckets != null && position == 0) {
      client.run(new BucketWorkload(client.stack(), buckets, streamOf(BUCKETS)));
    }
    if (buckets != null && position < 2) {
      client.run(new ObjectLockWorkload(world, client.stack(), buckets, streamOf(OBJECT_LOCKS)));
    }
    if (buckets != null && runs(Workload.CONTENTS) && position == 0) {
      client.run(new ContentWorkload(world, client.stack(), delegations, streamOf(CONTENTS)));
    }
    if (codesChunks() && position == 0) {
      client.run(new ErasureWorkload(client.stack(), streamOf(ERASURE)));
    }
    if (snapshots != null && position < 2) {
      client.run(
          new SnapshotWorkload(client.stack(), snapshots, streamOf(SNAPSHOTS), streamOf(TIERS)));
      client.run(new CloneWorkload(world, client.stack(), snapshots, streamOf(CLONES)));
    }
  }

  /** A random source for one workload of the newest client. */
  Random streamOf(long workload) {
    return new SplitMixRandom(
        new SplitMixRandom(new SplitMixRandom(seed ^ workload).nextLong() + writers).nextLong());
  }

  /** Repeatedly has a random client open the file with a higher token than its current writer. */
  void takeOver() {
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
          .forEach(master ->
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

  void killClient() {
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
}
