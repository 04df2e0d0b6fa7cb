package io.leasefs.tools.demo;

import com.google.common.collect.Iterators;
import io.leasefs.cli.output.Json;
import io.leasefs.client.FencedLock;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.LockOptions;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.testkit.ServerChild;
import io.leasefs.tools.evidence.Checks;
import io.leasefs.tools.evidence.Evidence;
import io.leasefs.tools.evidence.ReadBack;
import io.leasefs.tools.evidence.RecordCheck;
import io.leasefs.tools.evidence.RecordWriters;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;

/** Kills the leading master under load, and checks what clients notice. */
public final class MasterDemo {
  private static final String FILE = "/records";
  private static final String DIRECTORY = "/directories";
  private static final int WRITERS = 2;
  private static final Duration REST = Duration.ofMillis(10);
  private static final Duration WARM_UP = Duration.ofSeconds(3);
  private static final long WRITE_GAP_MILLIS = 200;
  private static final long METADATA_GAP_MILLIS = 2_000;

  private final DemoStage stage;
  private final LeaseFs client;
  private final Checks checks = new Checks();
  private volatile boolean stopping;

  public MasterDemo(DemoStage stage) {
    this.stage = stage;
    this.client = stage.connect();
  }

  public DemoResult run() throws InterruptedException {
    client.create(FILE).close();
    client.mkdir(DIRECTORY);
    RecordWriters writers =
        new RecordWriters(
            stage.cluster().clientConfig(), FILE, WRITERS, true, false, REST.toNanos());
    CompletableFuture<List<Long>> created =
        CompletableFuture.supplyAsync(this::createDirectories, Thread::startVirtualThread);
    long killed;
    List<Evidence.Acknowledged> records;
    try {
      stage.say(WRITERS + " clients append records, and a third creates directories.");
      Thread.sleep(WARM_UP);
      killed = killLeader();
    } finally {
      stopping = true;
      records = writers.stop();
    }
    writers.reportTo(checks);
    List<Long> directories = created.join();
    List<Evidence.Found> found = new ReadBack(client).records(FILE);
    return result(RecordCheck.of(records, writers.refused(), found), records, directories, killed);
  }

  /** Returns the time of the kill. */
  private long killLeader() throws InterruptedException {
    try (FencedLock lock =
        stage
            .connect()
            .locks()
            .acquire(
                "demo", LockOptions.DEFAULT.withTtl(Duration.ofNanos(stage.terms().ttlNanos())))) {
      ServerChild leader = stage.cluster().leader();
      stage.say("Killing the leader, " + leader.fact("server") + ".");
      long killed = System.nanoTime();
      leader.kill();
      stage.say(LeaseFs.join(client.admin().status()).leader() + " is the new leader.");
      stage.say(
          "Waiting until every lease would have expired if the new leader had not renewed it.");
      TimeUnit.NANOSECONDS.sleep(
          stage.terms().grantorValidityNanos() + stage.terms().heartbeatNanos());
      boolean held =
          lock.isHeld()
              && client
                  .locks()
                  .get(lock.name())
                  .filter(now -> now.token() == lock.token())
                  .isPresent();
      checks.speed(held, "the lock was lost");
      stage.say("A lock from before the kill is " + (held ? "still held." : "lost."));
      return killed;
    }
  }

  /**
   * Returns the time of each acknowledgement. A request applied twice fails with ALREADY_EXISTS.
   */
  private List<Long> createDirectories() {
    List<Long> times = new ArrayList<>();
    try {
      while (!stopping) {
        client.mkdir(DIRECTORY + "/" + times.size());
        times.add(System.nanoTime());
        LockSupport.parkNanos(2 * REST.toNanos());
      }
    } catch (LeaseFsException e) {
      checks.clientFailed("mkdir failed", e);
    }
    return times;
  }

  private DemoResult result(
      RecordCheck check, List<Evidence.Acknowledged> records, List<Long> directories, long killed) {
    long lost =
        check.lost()
            + directories.size()
            - Math.min(directories.size(), Iterators.size(client.list(DIRECTORY)));
    long writeGap =
        IntStream.range(0, WRITERS)
            .mapToLong(writer ->
                longestGapMillis(
                    records.stream()
                        .filter(record -> record.client() == writer)
                        .map(Evidence.Acknowledged::atNanos)
                        .toList(),
                    killed))
            .max()
            .orElseThrow();
    long metadataGap = longestGapMillis(directories, killed);
    checks.safety(lost == 0, lost + " acknowledged changes were lost");
    checks.safety(check.doubled() == 0, check.doubled() + " records were doubled");
    checks.safety(check.outOfOrder() + check.strange() == 0, "records are out of order or corrupt");
    checks.speed(writeGap < WRITE_GAP_MILLIS, "writes paused for " + writeGap + " ms");
    checks.speed(
        metadataGap < METADATA_GAP_MILLIS, "metadata changes paused for " + metadataGap + " ms");
    return new DemoResult(
        String.format(
            "records %d   directories %d   lost %d   doubled %d%n"
                + "write gap %d ms (limit %d)   metadata gap %d ms (limit %d)",
            records.size(),
            directories.size(),
            lost,
            check.doubled(),
            writeGap,
            WRITE_GAP_MILLIS,
            metadataGap,
            METADATA_GAP_MILLIS),
        Json.object(
            "acknowledged",
            records.size(),
            "directories",
            directories.size(),
            "lost",
            lost,
            "doubled",
            check.doubled(),
            "writeGapMillis",
            writeGap,
            "metadataGapMillis",
            metadataGap),
        checks.failures());
  }

  /** The longest time between two acknowledgements that ends after the kill. */
  private long longestGapMillis(List<Long> times, long killed) {
    checks.speed(
        !times.isEmpty() && times.getFirst() < killed && times.getLast() > killed,
        "a client was not active both before and after the kill");
    long longest = 0;
    for (int i = 1; i < times.size(); i++) {
      if (times.get(i) > killed) {
        longest = Math.max(longest, times.get(i) - times.get(i - 1));
      }
    }
    return TimeUnit.NANOSECONDS.toMillis(longest);
  }
}
