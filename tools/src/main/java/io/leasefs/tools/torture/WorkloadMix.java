package io.leasefs.tools.torture;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.testkit.MiniCluster;
import io.leasefs.testkit.ServerChild;
import io.leasefs.tools.bench.MetricsClient;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/** Runs all workloads at once on a cluster. One thread calls its methods. */
public final class WorkloadMix implements AutoCloseable {
  /**
   * Keeps a leader whose wall clock is days ahead from expiring the trash, and leaves an upgrade to
   * finalize.
   */
  public static final List<String> MASTER_FLAGS =
      List.of("--trash-expiry", "365d", "--initial-feature-level", "4");

  private static final String RESTORE = "backup-restore";
  private static final String POWER_CUT = "power-cut";
  private static final Duration POLL = Duration.ofSeconds(3);
  private static final Duration METRICS_TIMEOUT = Duration.ofSeconds(3);
  private static final Duration PROGRESS_LIMIT = Duration.ofMinutes(2);
  private static final Duration STOP_LIMIT = Duration.ofMinutes(3);
  private static final Duration HEALTH_LIMIT = Duration.ofSeconds(90);

  private final MiniCluster cluster;
  private final String root;
  private final ChunkSizes chunkSizes;
  private final Consumer<String> log;
  private final Tally tally;
  private final Clients clients;
  private final Frontends frontends;
  private final MetricsClient metrics;
  private final Upgrade upgrade;
  private final MirrorWorkload mirror;
  private final Follower follower;
  private final List<WorkloadLoop> loops = new ArrayList<>();
  private final CountDownLatch stopping = new CountDownLatch(1);
  private final List<Thread> threads = new ArrayList<>();
  private Optional<ResourceProbe> probe = Optional.empty();
  private volatile boolean finishing;
  private volatile boolean killsHaveEnded;
  private Map<String, ResourceLevels> resources = Map.of();

  /**
   * Creates a mix that has not started.
   *
   * @param root a directory for the workloads' files
   * @param log receives failures and interrupted steps, from any thread
   */
  public WorkloadMix(
      MiniCluster cluster, String root, ChunkSizes chunkSizes, Consumer<String> log) {
    this.cluster = cluster;
    this.root = root;
    this.chunkSizes = chunkSizes;
    this.log = log;
    this.tally = new Tally(log);
    this.clients = new Clients(cluster);
    this.frontends = new Frontends(cluster, clients.config(Frontends.USER));
    this.metrics = new MetricsClient(cluster.clientConfig().credentials(), METRICS_TIMEOUT);
    this.upgrade = new Upgrade(clients);
    this.mirror = new MirrorWorkload(clients, upgrade, frontends, root);
    this.follower = new Follower(clients.admin(), root, tally);
  }

  /** Starts the S3 gateway and the mounts. It must precede {@link #start}. */
  public Frontends startFrontends(boolean withMounts) throws IOException {
    frontends.start(withMounts);
    return frontends;
  }

  private Map<String, Workload> workloadsByName() {
    Map<String, Workload> workloads = new LinkedHashMap<>();
    workloads.put("streams", new StreamWorkload());
    workloads.put("small-files", new SmallFileWorkload());
    workloads.put("edits", new EditWorkload());
    workloads.put("holes", new HoleWorkload());
    workloads.put("large-file", new LargeFileWorkload());
    workloads.put("erasure", new ErasureWorkload());
    workloads.put(ConcatRaceWorkload.NAME, new ConcatRaceWorkload(clients));
    workloads.put(RenameWorkload.NAME, new RenameWorkload(clients));
    workloads.put(
        "trash", new TrashWorkload(new RestoreSteps(clients, upgrade, cluster.masters().size())));
    workloads.put("versioning", new VersioningWorkload(clients, upgrade));
    workloads.put("snapshots", new SnapshotWorkload(clients, upgrade));
    workloads.put("snapshot-all", new SnapshotAllWorkload(clients, root));
    workloads.put("schedules", new ScheduleWorkload(clients, upgrade));
    workloads.put(MirrorWorkload.NAME, mirror);
    workloads.put("attributes", new AttributeWorkload());
    workloads.put("file-ids", new FileIdWorkload());
    workloads.put(PublishRaceWorkload.NAME, new PublishRaceWorkload(clients));
    workloads.put("quotas", new QuotaWorkload(clients));
    workloads.put(LockWorkload.NAME, new LockWorkload(clients));
    workloads.put(RangeLockWorkload.NAME, new RangeLockWorkload(clients));
    workloads.put(EvictionWorkload.NAME, new EvictionWorkload(clients, upgrade));
    workloads.put(CacheWorkload.NAME, new CacheWorkload(clients));
    workloads.put("replication", new ReplicationWorkload(cluster.chunkServers().size()));
    workloads.put("maintenance", new MaintenanceWorkload(clients, upgrade));
    workloads.put("disks", new DiskWorkload(cluster, clients));
    workloads.putAll(InterfaceWorkload.all(frontends, clients.admin()));
    workloads.put(NotificationWorkload.NAME, new NotificationWorkload(frontends, upgrade));
    if (clients.isSecure()) {
      workloads.put("permissions", new PermissionWorkload(clients, upgrade));
    }
    return workloads;
  }

  /**
   * Records the servers' resource levels and starts the workloads.
   *
   * @param pause how long each waits between its steps
   * @param directPort whether the chunkservers offer their direct port
   * @param heldBack while this is true, they begin no step
   */
  public void start(long seed, Duration pause, boolean directPort, BooleanSupplier heldBack) {
    if (ProcessSample.isSupported()) {
      probe = Optional.of(new ResourceProbe(cluster, metrics, root + "/probe"));
    }
    SplittableRandom random = new SplittableRandom(seed);
    LeaseFs admin = clients.admin();
    // The root is the bucket, in which the gateway stages its uploads.
    var _ = admin.setOwner(root, Frontends.USER, Frontends.USER);

    for (var named : workloadsByName().entrySet()) {
      Workload workload = named.getValue();
      String user = workload.user(named.getKey());
      String home = root + "/" + named.getKey();
      var _ = admin.mkdirs(home);
      var _ = admin.setOwner(home, user, user);
      LeaseFs.join(
          admin
              .admin()
              .setErasurePolicy(FilePath.parse(home), Optional.of(ErasureWorkload.POLICY)));
      WorkloadLoop loop =
          new WorkloadLoop(
              workload,
              home,
              chunkSizes,
              clients.user(user),
              random.split(),
              pause,
              stopping,
              this::isCatchingUp,
              heldBack,
              tally);
      loops.add(loop);
      threads.add(Thread.ofPlatform().name("workload " + named.getKey()).daemon().unstarted(loop));
    }
    ServerCounters counters =
        new ServerCounters(cluster.chunkServers(), directPort, metrics, tally);
    threads.add(
        Thread.ofPlatform().name("server counters").daemon().unstarted(() -> poll(counters)));
    threads.add(
        Thread.ofPlatform()
            .name(Follower.NAME)
            .daemon()
            .unstarted(() -> follower.follow(upgrade, () -> stopping.getCount() == 0)));
    threads.forEach(Thread::start);
  }

  private void poll(ServerCounters counters) {
    try {
      boolean last;
      do {
        last = stopping.await(POLL.toNanos(), TimeUnit.NANOSECONDS);
        counters.poll();
      } while (!last);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Samples all processes until {@link #stop}, in a run of this duration. Only the samples after
   * {@link #stopKilling} are judged. The collections of the earlier ones keep the heaps small,
   * whose default limits add up to more than the machine has.
   */
  public void startSampling(Duration duration) {
    TrendSampler sampler = new TrendSampler(cluster.directory(), duration, this::pids, log);
    threads.add(Thread.ofPlatform().name("sampler").daemon().start(() -> sample(sampler)));
  }

  /** Begins the part of the run in which no process is killed. */
  public void stopKilling() {
    mirror.stopKilling();
    killsHaveEnded = true;
  }

  private void sample(TrendSampler sampler) {
    try {
      do {
        sampler.poll(System.nanoTime(), killsHaveEnded);
      } while (!stopping.await(POLL.toNanos(), TimeUnit.NANOSECONDS) && !finishing);
      tally.sampled(sampler.report());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (RuntimeException | Error e) {
      tally.fail("sampling the processes: " + e);
    }
  }

  private Map<String, OptionalLong> pids() {
    Map<String, OptionalLong> pids = new LinkedHashMap<>();
    // These are frozen the longest, and the first processes get the most attempts.
    frontends.mounts().forEach(mount -> pids.put(mount.name(), mount.pid()));
    pids.put(frontends.gateway().name(), frontends.gateway().pid());
    for (ServerChild server : cluster.servers()) {
      pids.put(
          server.name(), server.isAlive() ? OptionalLong.of(server.pid()) : OptionalLong.empty());
    }
    pids.put(MirrorWorkload.NAME, mirror.pid());
    return pids;
  }

  /** Waits until every operation has run, then stops the workloads after a last verification. */
  public void stop() throws InterruptedException {
    finishing = true;
    awaitFirstRound();
    stopping.countDown();
    long deadline = System.nanoTime() + STOP_LIMIT.toNanos();
    for (Thread thread : threads) {
      if (!thread.join(Duration.ofNanos(deadline - System.nanoTime()))) {
        tally.fail(thread.getName() + " did not end within " + STOP_LIMIT.toSeconds() + " s");
      }
    }
    try {
      frontends.checkAlive();
    } catch (Violation violation) {
      tally.fail(String.valueOf(violation.getMessage()));
    }
    frontends.close();
    finishMirror();
    try {
      follower.verifyWith(clients.admin());
    } catch (Violation violation) {
      tally.fail(String.valueOf(violation.getMessage()));
    }
    clients.close();
  }

  private void finishMirror() throws InterruptedException {
    try (mirror) {
      mirror.finish(loops.stream().flatMap(loop -> loop.verified().stream()).toList());
    } catch (LeaseFsException | Violation e) {
      tally.fail("the mirror after the faults: " + e.getMessage());
    }
  }

  /**
   * Whether the run is about to stop, or is being extended for a workload, to which the others then
   * leave the CPU.
   */
  private boolean isCatchingUp() {
    return finishing
        && (tally.hasEverythingRun() || !loops.stream().allMatch(WorkloadLoop::hasRunEveryStep));
  }

  /** Gives up when no missing operation has run for a while. */
  private void awaitFirstRound() throws InterruptedException {
    while (!tally.hasEverythingRun() && !tally.hasFailed()) {
      int missing = tally.missing().size();
      if (!Waiting.until(
          PROGRESS_LIMIT, () -> tally.missing().size() < missing || tally.hasFailed())) {
        return;
      }
    }
  }

  /**
   * Checks that the cluster becomes healthy and that its servers leak nothing. All other load must
   * have ended.
   *
   * @param freeze how long to freeze a chunkserver under load first; empty for not at all
   */
  public void checkResources(Optional<Duration> freeze) throws InterruptedException {
    try {
      cluster.awaitHealthy(HEALTH_LIMIT);
      if (probe.isPresent()) {
        if (freeze.isPresent()) {
          probe.get().failOverUnderLoad(freeze.get());
        }
        resources = probe.get().measure();
      }
    } catch (LeaseFsException | Violation e) {
      tally.fail("after the faults: " + e.getMessage());
    }
    resources.forEach((server, levels) -> levels.failures(server).forEach(tally::fail));
  }

  /**
   * Backs up the master, restores it, and verifies the workloads' latest directories again.
   *
   * @param otherFiles files outside the model that must keep their content
   */
  public void checkRestore(Set<String> otherFiles) throws IOException, InterruptedException {
    checkAcross(RESTORE, otherFiles, () -> BackupRestore.run(cluster, root + "/after-backup"));
  }

  /** Like {@link #checkRestore}, for a {@link PowerCut} of the disk that holds the cluster. */
  public void checkPowerCut(ScratchDisk disk, Set<String> otherFiles)
      throws IOException, InterruptedException {
    PowerCut cut = new PowerCut(cluster, root + "/" + POWER_CUT, tally);
    checkAcross(POWER_CUT, otherFiles, () -> cut.run(disk, !frontends.mounts().isEmpty()));
  }

  private interface Event {
    void run() throws IOException, InterruptedException;
  }

  private void checkAcross(String name, Set<String> otherFiles, Event event)
      throws IOException, InterruptedException {
    tally.add(name, 0);
    String activity = name;
    try {
      Map<String, Content> before = read(otherFiles);
      event.run();
      Violation.unless(read(otherFiles).equals(before), "one of these has changed: " + otherFiles);
      try (LeaseFs client = cluster.connect()) {
        for (WorkloadLoop loop : loops) {
          for (CheckedDirectory directory : loop.verified()) {
            activity = "check of " + directory + " after the " + name;
            directory.verifyWith(client);
          }
        }
        activity = "following after the " + name;
        follower.verifyWith(client);
      }
      tally.add(name, 1);
    } catch (LeaseFsException | Violation e) {
      tally.fail(activity + ": " + e.getMessage());
    }
  }

  private Map<String, Content> read(Set<String> paths) throws InterruptedException {
    Map<String, Content> contents = new TreeMap<>();
    try (LeaseFs client = cluster.connect()) {
      for (String path : paths) {
        contents.put(path, Waiting.retry(() -> Observer.readBytes(client, path)));
      }
    }
    return contents;
  }

  public MixReport report() {
    return tally.report(resources);
  }

  /** Interrupts workloads that are still running and closes their clients. */
  @Override
  public void close() {
    stopping.countDown();
    threads.forEach(Thread::interrupt);
    frontends.close();
    mirror.close();
    metrics.close();
    clients.close();
  }
}
