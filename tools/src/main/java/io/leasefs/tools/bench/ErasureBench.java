package io.leasefs.tools.bench;

import static io.leasefs.common.error.LeaseFsException.invalid;

import com.google.common.math.Quantiles;
import io.leasefs.client.CreateOptions;
import io.leasefs.client.FileReader;
import io.leasefs.client.FileWriter;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.AdminApi.ClusterStatus;
import io.leasefs.common.api.Erasure;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ErasurePolicy;
import io.leasefs.common.model.ErasureScheme;
import io.leasefs.common.model.FilePath;
import io.leasefs.testkit.MiniCluster;
import io.leasefs.testkit.MiniConfig;
import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.zip.CRC32C;

/**
 * Converts files of 1 to 200 MiB on a cluster with as many chunkservers as a stripe has members,
 * and reads them replicated, coded and degraded.
 */
public final class ErasureBench {
  private static final int MIB = 1 << 20;
  private static final int MAX_FILE_MEBIBYTES = 200;
  private static final int READ_ROUNDS = 5;
  private static final Duration POLL = Duration.ofMillis(500);

  /** A conversion has ended once nothing has changed for this many polls. */
  private static final int QUIET_POLLS = 10;

  private static final Duration STALL_LIMIT = Duration.ofMinutes(5);

  private final ErasureScheme scheme;
  private final int mebibytes;
  private final Results results;
  private final byte[] block = new byte[MIB];

  public ErasureBench(ErasureScheme scheme, int mebibytes, Results results) {
    this.scheme = scheme;
    this.mebibytes = mebibytes;
    this.results = results;
  }

  public void run() throws IOException, InterruptedException {
    MiniConfig config =
        MiniConfig.inNewFolder(
            "leasefs-erasure-", false, scheme.width(), List.of(), List.of("--scrub-rate", "0"));
    try (MiniCluster cluster = MiniCluster.start(config);
        LeaseFs client = cluster.connect()) {
      var _ = write(client, "/first");
      report("CPU of the first conversion", convert(cluster, client, "/first"), "s/GiB");
      Map<String, Long> files = write(client, "/second");
      double replicated = readRate(client, files);
      report("replicated reads", replicated, "MiB/s");
      report("CPU of the second conversion", convert(cluster, client, "/second"), "s/GiB");
      report(
          "stored size / length",
          client.usage("/second").storedBytes() / ((double) mebibytes * MIB),
          "x");
      report("coded reads / replicated", readRate(client, files) / replicated, "x");
      for (int dead = 1; dead <= scheme.parity(); dead++) {
        cluster.chunkServers().get(dead - 1).kill();
        report(
            "reads with " + dead + " of " + scheme.width() + " servers dead / replicated",
            readRate(client, files) / replicated,
            "x");
      }
    }
  }

  /** Returns the checksum of each file. Their lengths are spread logarithmically. */
  private Map<String, Long> write(LeaseFs client, String directory) {
    Map<String, Long> files = new LinkedHashMap<>();
    SplittableRandom random = new SplittableRandom(1);
    for (long left = mebibytes; left > 0; ) {
      long length = Math.min(left, Math.round(Math.pow(MAX_FILE_MEBIBYTES, random.nextDouble())));
      String path = directory + "/file" + files.size();
      CRC32C checksum = new CRC32C();
      try (FileWriter writer = client.create(path, CreateOptions.DEFAULT.withParents(true))) {
        for (long i = 0; i < length; i++) {
          random.nextBytes(block);
          checksum.update(block);
          writer.write(block, 0, MIB);
        }
      }
      files.put(path, checksum.getValue());
      left -= length;
    }
    return files;
  }

  /** Returns the chunkservers' CPU seconds per GiB that was coded. */
  private double convert(MiniCluster cluster, LeaseFs client, String directory)
      throws InterruptedException {
    Erasure.Totals first = LeaseFs.join(client.admin().status()).erasure();
    Erasure.Totals latest = first;
    double before = cpuSeconds(cluster);
    double after = before;
    LeaseFs.join(
        client
            .admin()
            .setErasurePolicy(
                FilePath.parse(directory), Optional.of(new ErasurePolicy(scheme, 0))));
    for (int quiet = 0, stalled = 0; quiet < QUIET_POLLS; quiet++, stalled++) {
      Thread.sleep(POLL);
      ClusterStatus status = LeaseFs.join(client.admin().status());
      if (status.erasure().stripes() > latest.stripes()) {
        stalled = 0;
      } else if (stalled > STALL_LIMIT.dividedBy(POLL)) {
        throw new LeaseFsException(ErrorCode.TIMED_OUT, "the conversion makes no progress");
      }
      latest = status.erasure();
      if (stalled == 0 || latest.convertingStripes() > 0 || status.stale() > 0) {
        quiet = 0;
      }
      if (quiet <= 1) {
        after = cpuSeconds(cluster);
      }
    }
    if (latest.stripes() == first.stripes()) {
      throw invalid("the files fill no " + scheme + " stripe", "use a larger --size");
    }
    return (after - before) * (1 << 30) / (latest.dataBytes() - first.dataBytes());
  }

  private static double cpuSeconds(MiniCluster cluster) {
    return cluster.chunkServers().stream()
            .mapToLong(server -> ProcessMeters.cpuTime(server).toNanos())
            .sum()
        / 1e9;
  }

  /** The median of some rounds, in MiB/s. */
  private double readRate(LeaseFs client, Map<String, Long> files) {
    double[] rates = new double[READ_ROUNDS];
    for (int round = 0; round < READ_ROUNDS; round++) {
      long start = System.nanoTime();
      files.forEach((path, checksum) -> verify(client, path, checksum));
      rates[round] = mebibytes * 1e9 / (System.nanoTime() - start);
    }
    return Quantiles.median().compute(rates);
  }

  private void verify(LeaseFs client, String path, long expected) {
    CRC32C checksum = new CRC32C();
    try (FileReader reader = client.open(path)) {
      for (int count; (count = reader.read(block, 0, MIB)) > 0; ) {
        checksum.update(block, 0, count);
      }
    }
    if (checksum.getValue() != expected) {
      throw new LeaseFsException(ErrorCode.CORRUPT, path + " has wrong content");
    }
  }

  private void report(String what, double value, String unit) {
    results.figure("erasure", what, value, unit);
  }
}
