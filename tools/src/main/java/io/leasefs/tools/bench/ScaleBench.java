package io.leasefs.tools.bench;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.client.BulkWriter;
import io.leasefs.client.CreateOptions;
import io.leasefs.client.FileReader;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.testkit.MiniCluster;
import io.leasefs.testkit.MiniConfig;
import io.leasefs.testkit.ServerChild;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;

/** Fills a real cluster with small files and measures memory, idle CPU and restart time. */
public final class ScaleBench {
  /** The fill is timed in this many equal parts. */
  private static final int PARTS = 10;

  private static final int FILE_BYTES = 4096;
  private static final int FILES_PER_DIRECTORY = 1000;
  private static final int REPLICAS = 3;
  private static final int SAMPLE_FILES = 2000;
  private static final Duration IDLE = Duration.ofSeconds(10);
  private static final Duration LIMIT = Duration.ofMinutes(10);

  private final int files;
  private final Results results;

  public ScaleBench(int files, Results results) {
    if (files < PARTS) {
      throw invalid("--files: 'scale' needs at least " + PARTS + ", not " + files);
    }
    this.files = files;
    this.results = results;
  }

  /** Runs on a temporary mini-cluster in which every chunkserver holds a replica of every file. */
  public void run() throws IOException, InterruptedException {
    MiniConfig config =
        MiniConfig.inNewFolder(
                "leasefs-scale-", false, REPLICAS, List.of(), List.of("--scrub-rate", "0"))
            .withJvmFlags("-Xmx" + (256 + files / 2000) + "m");
    try (MiniCluster cluster = MiniCluster.start(config)) {
      ServerChild chunkServer = cluster.chunkServers().getFirst();
      long emptyMaster = ProcessMeters.liveHeapBytes(cluster.master());
      long emptyChunkServer = ProcessMeters.liveHeapBytes(chunkServer);
      fill(cluster);
      cluster.awaitHealthy(LIMIT);
      Thread.sleep(IDLE); // lets checkpoints, write-back and compilation finish
      measureIdleCpu(cluster.servers());
      report("master heap per file", perFile(cluster.master(), emptyMaster), "B");
      report("chunkserver heap per replica", perFile(chunkServer, emptyChunkServer), "B");

      cluster.servers().forEach(ServerChild::kill);
      long killed = System.nanoTime();
      cluster.restartAll();
      cluster.awaitHealthy(LIMIT);
      report("kill -9 of all servers until healthy", secondsSince(killed), "s");
      verify(cluster);
    }
  }

  private void fill(MiniCluster cluster) {
    double[] rates = new double[PARTS];
    CreateOptions options = CreateOptions.DEFAULT.withParents(true).withReplication(REPLICAS);
    CompletableFuture<Boolean> failure = new CompletableFuture<>();
    try (LeaseFs client = cluster.connect();
        BulkWriter writer = client.bulkWriter()) {
      for (int part = 0; part < PARTS; part++) {
        long from = (long) files * part / PARTS;
        long to = (long) files * (part + 1) / PARTS;
        long started = System.nanoTime();
        for (long file = from; file < to && !failure.isDone(); file++) {
          var _ =
              writer
                  .put(path(file), ByteBuffer.wrap(content(file)), options)
                  .handle((_, error) -> error != null && failure.completeExceptionally(error));
        }
        writer.flush();
        if (failure.isDone()) {
          var _ = LeaseFs.join(failure);
        }
        rates[part] = (to - from) / secondsSince(started);
        report("write rate up to file " + to, rates[part], "files/s");
      }
    }
    report("write rate, last tenth / second tenth", rates[PARTS - 1] / rates[1], "x");
  }

  private double perFile(ServerChild server, long emptyBytes)
      throws IOException, InterruptedException {
    return (ProcessMeters.liveHeapBytes(server) - emptyBytes) / (double) files;
  }

  private void measureIdleCpu(List<ServerChild> servers) throws InterruptedException {
    List<Duration> before = servers.stream().map(ProcessMeters::cpuTime).toList();
    Thread.sleep(IDLE);
    for (int i = 0; i < servers.size(); i++) {
      Duration used = ProcessMeters.cpuTime(servers.get(i)).minus(before.get(i));
      report(
          "idle CPU of " + servers.get(i).name(),
          100.0 * used.toNanos() / IDLE.toNanos(),
          "% of a core");
    }
  }

  private void verify(MiniCluster cluster) throws IOException {
    try (LeaseFs client = cluster.connect()) {
      long stored = LeaseFs.join(client.admin().status()).files();
      if (stored != files) {
        throw new LeaseFsException(
            ErrorCode.INTERNAL, stored + " of " + files + " files exist after the restart");
      }
      int verified = 0;
      for (int file = files - 1; file >= 0; file -= Math.max(1, files / SAMPLE_FILES)) {
        try (FileReader reader = client.open(path(file))) {
          if (!Arrays.equals(reader.stream().readAllBytes(), content(file))) {
            throw new LeaseFsException(
                ErrorCode.INTERNAL, path(file) + " has wrong contents after the restart");
          }
        }
        verified++;
      }
      report("read back and compared", verified, "files");
    }
  }

  private static String path(long file) {
    return "/scale/dir-" + file / FILES_PER_DIRECTORY + "/file-" + file + ".dat";
  }

  private static byte[] content(long file) {
    byte[] bytes = new byte[FILE_BYTES];
    new SplittableRandom(file).nextBytes(bytes);
    return bytes;
  }

  private static double secondsSince(long nanos) {
    return (System.nanoTime() - nanos) / 1e9;
  }

  private void report(String what, double value, String unit) {
    results.figure("scale", what, value, unit);
  }
}
