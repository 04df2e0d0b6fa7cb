package io.leasefs.tools.torture.run;

import io.leasefs.cli.output.Quantities;
import io.leasefs.client.FileWriter;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsConfig;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.lease.LeaseTerms;
import io.leasefs.common.model.ClusterEvent;
import io.leasefs.testkit.Hosts;
import io.leasefs.testkit.MiniCluster;
import io.leasefs.testkit.MiniConfig;
import io.leasefs.testkit.RaftLinks;
import io.leasefs.tools.demo.MiniDemoCluster;
import io.leasefs.tools.evidence.Evidence.Acknowledged;
import io.leasefs.tools.evidence.Evidence.Copy;
import io.leasefs.tools.evidence.Evidence.Found;
import io.leasefs.tools.evidence.Evidence.Refused;
import io.leasefs.tools.evidence.Evidence.Unanswered;
import io.leasefs.tools.evidence.ReadBack;
import io.leasefs.tools.evidence.RecordCheck;
import io.leasefs.tools.evidence.RecordWriters;
import io.leasefs.tools.torture.ChunkSizes;
import io.leasefs.tools.torture.Frontends;
import io.leasefs.tools.torture.HeapHistogram;
import io.leasefs.tools.torture.MixReport;
import io.leasefs.tools.torture.ScheduleWorkload;
import io.leasefs.tools.torture.ScratchDisk;
import io.leasefs.tools.torture.WorkloadMix;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Clients append records to several files and others read them while servers are killed, frozen,
 * partitioned and run out of disk space. After the given duration all faults are reverted, the
 * cluster must recover in bounded time, and everything is read back. The processes are real, so a
 * seed gives the same faults in the same order, but not the same run. A {@link WorkloadMix} runs
 * all other operations at the same time, also through mounts, NIO and S3. The run ends with a
 * backup and restore of the master.
 */
public final class Torture {
  private static final long SECOND = 1_000_000_000;
  private static final int NODES = 5;
  private static final long WARM_UP_NANOS = 5 * SECOND;
  private static final long MAX_WARM_UP_NANOS = 60 * SECOND;
  private static final int CLIENTS_PER_FILE = 3;

  /** Runs up to this length have no fixed limit on their rate. */
  private static final long FAST_NANOS = 600 * SECOND;

  /** Each takes about 400 bytes of memory during the checks. */
  private static final long MAX_RECORDS = 1_200_000;

  private static final long MIN_READER_REST_NANOS = SECOND / 10;

  /** About 50 bytes of memory each. */
  private static final long MAX_READS = 1_000_000;

  private static final Duration MIN_STEP_PAUSE = Duration.ofMillis(500);

  /** The limit for each workload. More would overflow the servers' event files. */
  private static final long MAX_STEPS = 2_000;

  private static final long CHUNK_BYTES = 1 << 20;
  private static final String DIRECTORY = "/torture";

  /** For each file, whether appends may continue in a new chunk. */
  private static final Map<String, Boolean> FILES =
      new TreeMap<>(
          Map.of(
              DIRECTORY + "/appends-1", true,
              DIRECTORY + "/appends-2", true,
              DIRECTORY + "/staying", false));

  private final long durationNanos;
  private final LeaseTerms terms;
  private final long seed;
  private final int masterCount;
  private final boolean mounts;
  private final boolean defaults;
  private final ChunkSizes chunkSizes;
  private final Set<FaultInjector.Kind> kinds;
  private final WrongClocks clocks;
  private final BiConsumer<Double, String> lines;
  private final long beganNanos = System.nanoTime();

  /**
   * Configures a run.
   *
   * @param mounts whether two mounts take part
   * @param defaults whether to use the default chunk size and JVM flags, and check that the use of
   *     resources levels off
   * @param faults the names of the faults to inject (see {@link #faults}), or empty for all
   * @param lines receives each progress line with the seconds since the start
   */
  public Torture(
      long durationNanos,
      long ttlNanos,
      long seed,
      int masters,
      boolean mounts,
      boolean defaults,
      List<String> faults,
      BiConsumer<Double, String> lines) {
    this.durationNanos = durationNanos;
    this.terms = LeaseTerms.ofTtl(ttlNanos);
    this.seed = seed;
    this.masterCount = masters;
    this.mounts = mounts;
    this.defaults = defaults;
    this.chunkSizes = defaults ? ChunkSizes.DEFAULT : ChunkSizes.SMALL;
    this.kinds = EnumSet.noneOf(FaultInjector.Kind.class);
    for (FaultInjector.Kind kind : FaultInjector.Kind.values()) {
      if (faults.isEmpty() || faults.contains(kind.text())) {
        kinds.add(kind);
      }
    }
    if (masters == 1) {
      kinds.remove(FaultInjector.Kind.MASTER_CUT);
    }
    if (!mounts) {
      kinds.removeIf(FaultInjector.Kind::isOfMount);
    }
    this.clocks =
        kinds.contains(FaultInjector.Kind.WRONG_CLOCKS)
            ? WrongClocks.draw(new Random(seed), terms.driftPpm(), masters, NODES)
            : WrongClocks.none();
    this.lines = lines;
  }

  /** Returns the names of all faults. */
  public static List<String> faults() {
    return EnumSet.allOf(FaultInjector.Kind.class).stream().map(FaultInjector.Kind::text).toList();
  }

  /**
   * Runs it.
   *
   * @param keep whether the cluster's directory is kept even if the run passes
   * @param secure whether it uses mutual TLS
   * @param directPort whether data may bypass gRPC
   * @param disk if present, it holds the cluster's directory and loses its power after the faults
   */
  public TortureVerdict run(
      boolean keep, boolean secure, boolean directPort, Hosts hosts, Optional<ScratchDisk> disk)
      throws IOException, InterruptedException {
    hosts.require(masterCount, NODES);
    List<String> launcher = defaults ? Distribution.launcher() : List.of();
    if (defaults) {
      HeapHistogram.checkSupport();
    }
    if (mounts) {
      Frontends.checkMountSupport();
    } else {
      tell("mounts are not tested, because of --no-mounts");
    }
    MiniConfig config =
        new MiniConfig(
            disk.isPresent()
                ? disk.get().directory().resolve("cluster")
                : Files.createTempDirectory("leasefs-torture-"),
            !keep,
            NODES,
            Stream.of(
                    MiniConfig.leaseTtl(terms.ttlNanos()),
                    WorkloadMix.MASTER_FLAGS,
                    List.of("--allow-faults"))
                .flatMap(List::stream)
                .toList(),
            directPort
                ? List.of("--allow-faults")
                : List.of("--allow-faults", "--direct-read-connections", "0"),
            clocks.flags(),
            List.of("-XX:TieredStopAtLevel=1"),
            masterCount,
            secure);
    config = ScheduleWorkload.withBackups(config);
    tell(
        "starting "
            + Quantities.count(masterCount, "master", "masters")
            + " and "
            + NODES
            + " chunkservers in "
            + config.folder());
    if (!clocks.driftPpm().isEmpty()) {
      tell("wrong clocks: " + clocks + "; wall clocks are off by up to a day");
    }
    try (RaftLinks links = new RaftLinks(hosts);
        MiniCluster cluster =
            MiniCluster.start(links.connect(withRacksAndDisks(config)), hosts, launcher)) {
      return keepUnlessPassed(cluster, () -> runOn(cluster, links, directPort, disk));
    } finally {
      // The cluster has removed its directory unless that is to be kept.
      if (disk.isPresent() && !Files.notExists(config.folder())) {
        tell("to remove the files of this run: " + disk.get().keep());
      }
    }
  }

  private static MiniConfig withRacksAndDisks(MiniConfig config) {
    Map<String, List<String>> flags = new HashMap<>(config.ownFlags());
    for (int i = 1; i <= NODES; i++) {
      String name = "cs" + i;
      List<String> own = new ArrayList<>(flags.getOrDefault(name, List.of()));
      own.addAll(List.of("--extra-data", config.folder().resolve(name + "-disk2").toString()));
      own.addAll(List.of("--rack", FaultInjector.SMALL_RACK.contains(name) ? "r2" : "r1"));
      flags.put(name, own);
    }
    return config.withOwnFlags(flags);
  }

  /** The part of a run that needs the cluster. */
  interface Trial {
    TortureVerdict run() throws IOException, InterruptedException;
  }

  /** Keeps the cluster's logs unless the trial passes or the user interrupts it. */
  TortureVerdict keepUnlessPassed(MiniCluster cluster, Trial trial)
      throws IOException, InterruptedException {
    try {
      TortureVerdict verdict = trial.run();
      if (!verdict.passed()) {
        keepLogs(cluster);
      }
      return verdict;
    } catch (IOException | RuntimeException | Error failure) {
      if (!Thread.currentThread().isInterrupted()) {
        keepLogs(cluster);
      }
      throw failure;
    }
  }

  private void keepLogs(MiniCluster cluster) {
    cluster.keepFolder();
    tell("the run did not pass; its logs and data are kept in " + cluster.folder());
  }

  private TortureVerdict runOn(
      MiniCluster cluster, RaftLinks links, boolean directPort, Optional<ScratchDisk> disk)
      throws IOException, InterruptedException {
    List<RecordWriters> writers = new ArrayList<>();
    List<RecordReaders> readers = new ArrayList<>();
    try (LeaseFs client = cluster.connect();
        WorkloadMix mix = new WorkloadMix(cluster, DIRECTORY, chunkSizes, this::tell)) {
      var _ = client.mkdir(DIRECTORY, true, 0755);
      tell(mounts ? "starting two mounts and an S3 gateway" : "starting an S3 gateway");
      Frontends frontends = mix.startFrontends(mounts);
      FILES.forEach((file, writesOn) -> start(cluster, client, file, writers, readers));
      boolean _ = awaitProgress(writers, readers, System.nanoTime());
      long perSecond = warmUp(writers);
      tell("before the first fault: " + perSecond + " appends a second");
      FaultInjector injector =
          new FaultInjector(
              cluster,
              links,
              frontends.mounts(),
              List.of(frontends.gateway()),
              terms,
              kinds,
              seed,
              this::tell);
      boolean fastEnough = perSecond >= TortureVerdict.LEAST_PER_SECOND;
      if (fastEnough) {
        writers.forEach(RecordWriters::pace);
        mix.start(seed, stepPause(), directPort, injector::hasSlowStart);
        if (defaults) {
          injectAndSample(injector, mix);
        } else {
          injector.run(System.nanoTime() + durationNanos);
        }
        tell(injector.unhealed().isEmpty() ? "all faults are reverted" : "fault injection stopped");
      } else {
        tell("too few appends to prove anything: no faults are injected");
      }
      boolean converged = awaitProgress(writers, readers, System.nanoTime());
      stop(writers, readers);
      mix.stop();
      tell("reading everything back");
      List<String> broken = new ArrayList<>(injector.unhealed());
      FILES.keySet().forEach(file -> seal(client, file, broken));
      ReadBack back = new ReadBack(client);
      HistoryCheck.Story story = story(writers, readers, back);
      List<Copy> copies = equalCopies(back);
      if (fastEnough) {
        checkResources(mix);
      }
      // The restore moves the masters' events away.
      List<ClusterEvent> events = clocks.trueTimes(MiniDemoCluster.readAll(cluster.folder()));
      if (fastEnough && disk.isPresent()) {
        tell("cutting the power of all servers under load");
        mix.checkPowerCut(disk.get(), FILES.keySet());
      }
      if (fastEnough) {
        tell("backing up and restoring the master");
        mix.checkRestore(FILES.keySet());
      }
      return TortureVerdict.of(
          new TortureVerdict.Evidence(
              perSecond,
              converged,
              broken,
              story,
              copies,
              events,
              injector.deaths(),
              fastEnough ? counts(injector) : Map.of(),
              writers.stream().mapToLong(each -> each.failures().size()).sum(),
              fastEnough ? mix.report() : MixReport.NONE));
    } finally {
      stop(writers, readers);
    }
  }

  /** A leak shows only in a process that lives long, so only the first third has kills. */
  private void injectAndSample(FaultInjector injector, WorkloadMix mix)
      throws InterruptedException {
    long killingNanos = durationNanos / 3;
    mix.startSampling(Duration.ofNanos(durationNanos));
    injector.run(System.nanoTime() + killingNanos);
    if (injector.unhealed().isEmpty()) {
      tell("no more processes are killed, so that leaks can show; the other faults go on");
      injector.stopKilling();
      mix.stopKilling();
      injector.run(System.nanoTime() + durationNanos - killingNanos);
    }
  }

  private Duration stepPause() {
    return Duration.ofNanos(Math.max(MIN_STEP_PAUSE.toNanos(), durationNanos / MAX_STEPS));
  }

  private void checkResources(WorkloadMix mix) throws InterruptedException {
    tell("checking memory and descriptors");
    mix.checkResources(
        kinds.contains(FaultInjector.Kind.FREEZE)
            ? Optional.of(Duration.ofNanos(terms.grantorValidityNanos()))
            : Optional.empty());
  }

  /**
   * Returns the appends per second once they reach the minimum or the warm-up times out. New
   * processes are slow, and stay so for long on a busy machine.
   */
  private static long warmUp(List<RecordWriters> writers) throws InterruptedException {
    long deadline = System.nanoTime() + MAX_WARM_UP_NANOS;
    long perSecond;
    do {
      long before = count(writers);
      TimeUnit.NANOSECONDS.sleep(WARM_UP_NANOS);
      perSecond = (count(writers) - before) * SECOND / WARM_UP_NANOS;
    } while (perSecond < TortureVerdict.LEAST_PER_SECOND && System.nanoTime() - deadline < 0);
    return perSecond;
  }

  private void start(
      MiniCluster cluster,
      LeaseFs client,
      String file,
      List<RecordWriters> writers,
      List<RecordReaders> readers) {
    LeaseFsConfig config = cluster.clientConfig();
    create(client, file);
    writers.add(
        new RecordWriters(
            config,
            file,
            CLIENTS_PER_FILE,
            Boolean.TRUE.equals(FILES.get(file)),
            true,
            restNanos(durationNanos)));
    readers.add(
        new RecordReaders(
            config,
            new SeenFile(file, RecordWriters.RECORD_BYTES),
            readerRestNanos(durationNanos),
            seed));
  }

  private static void stop(List<RecordWriters> writers, List<RecordReaders> readers)
      throws InterruptedException {
    for (RecordWriters each : writers) {
      List<Acknowledged> _ = each.stop();
    }
    for (RecordReaders each : readers) {
      each.stop();
    }
  }

  /** Collects the clients' observations and reads the final content. */
  private HistoryCheck.Story story(
      List<RecordWriters> writers, List<RecordReaders> readers, ReadBack back)
      throws InterruptedException {
    List<Acknowledged> acknowledged = new ArrayList<>();
    List<Refused> refused = new ArrayList<>();
    List<Unanswered> unanswered = new ArrayList<>();
    for (RecordWriters each : writers) {
      acknowledged.addAll(each.stop());
      refused.addAll(each.refused());
      unanswered.addAll(each.unanswered());
    }
    List<Found> found = new ArrayList<>();
    List<HistoryCheck.Unreadable> unreadable = new ArrayList<>();
    for (String file : FILES.keySet()) {
      List<Found> inOrder = new ArrayList<>();
      try {
        back.records(file, inOrder);
      } catch (LeaseFsException e) {
        long readTo = (long) inOrder.size() * RecordWriters.RECORD_BYTES;
        unreadable.add(new HistoryCheck.Unreadable(file, readTo, String.valueOf(e.getMessage())));
      }
      found.addAll(inOrder);
    }
    return new HistoryCheck.Story(
        beganNanos,
        terms.grantorValidityNanos(),
        FILES.keySet().stream()
            .filter(file -> Boolean.TRUE.equals(FILES.get(file)))
            .collect(Collectors.toSet()),
        acknowledged,
        refused,
        unanswered,
        found,
        unreadable,
        readers.stream().map(RecordReaders::seen).toList());
  }

  /**
   * Returns a writer's pause after each answer. Long runs are throttled so that all their records
   * fit in memory for the checks.
   */
  static long restNanos(long durationNanos) {
    int clients = FILES.size() * CLIENTS_PER_FILE;
    return durationNanos <= FAST_NANOS ? 0 : durationNanos / MAX_RECORDS * clients;
  }

  /** Returns a reader's pause after each answer. */
  static long readerRestNanos(long durationNanos) {
    int readers = FILES.size() * ReaderKind.values().length;
    return Math.max(MIN_READER_REST_NANOS, durationNanos / MAX_READS * readers);
  }

  private Map<String, Integer> counts(FaultInjector injector) {
    Map<String, Integer> counts = new TreeMap<>();
    injector.counts().forEach((kind, count) -> counts.put(kind.text(), count));
    if (!clocks.driftPpm().isEmpty()) {
      counts.put(FaultInjector.Kind.WRONG_CLOCKS.text(), clocks.driftPpm().size());
    }
    return counts;
  }

  private synchronized void tell(String line) {
    lines.accept((System.nanoTime() - beganNanos) / 1e9, line);
  }

  private void create(LeaseFs client, String file) {
    try (FileWriter writer = client.create(file, chunkSizes.options(CHUNK_BYTES))) {
      writer.flush();
    }
  }

  /** Seals the file's last chunk, so that its replicas can be compared. */
  private static void seal(LeaseFs client, String file, List<String> broken) {
    try {
      client.append(file).close();
    } catch (LeaseFsException e) {
      broken.add(file + " cannot be opened and closed when healed: " + e.getMessage());
    }
  }

  private static long count(List<RecordWriters> all) {
    return all.stream().mapToLong(RecordWriters::count).sum();
  }

  /**
   * Returns whether every file acknowledges a write and answers all its readers within 2 T_G + 15
   * s.
   */
  private boolean awaitProgress(List<RecordWriters> writers, List<RecordReaders> readers, long from)
      throws InterruptedException {
    long deadline = from + 2 * terms.grantorValidityNanos() + 15 * SECOND;
    String last = "";
    while (System.nanoTime() - deadline < 0) {
      String waiting =
          Stream.concat(
                  writers.stream()
                      .filter(each -> each.newestAcknowledgementNanos() - from <= 0)
                      .map(each -> "the writers of " + each.file()),
                  readers.stream().flatMap(each -> each.withoutReadSince(from)))
              .collect(Collectors.joining(", "));
      if (waiting.isEmpty()) {
        tell("every file is written and read" + (last.isEmpty() ? "" : ", last by " + last));
        return true;
      }
      last = waiting;
      TimeUnit.MILLISECONDS.sleep(20);
    }
    tell("no progress by " + last);
    return false;
  }

  /** Returns the replicas as soon as they are equal, or as they are after a timeout. */
  private List<Copy> equalCopies(ReadBack back) throws InterruptedException {
    long deadline = System.nanoTime() + 4 * terms.grantorValidityNanos() + 15 * SECOND;
    while (true) {
      List<Copy> copies = new ArrayList<>();
      boolean whole = true;
      for (String file : FILES.keySet()) {
        try {
          copies.addAll(back.copies(file));
        } catch (LeaseFsException e) {
          whole = false; // a replica is being replaced
        }
      }
      boolean equal = whole && RecordCheck.differing(copies).isEmpty();
      if (equal || System.nanoTime() - deadline > 0) {
        return copies;
      }
      TimeUnit.MILLISECONDS.sleep(200);
    }
  }
}
