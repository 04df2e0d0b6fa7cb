package io.leasefs.tools.bench;

import com.google.common.collect.ImmutableMap;
import io.leasefs.cli.output.Json;
import io.leasefs.cli.output.Quantities;
import io.leasefs.cli.transfer.Contents;
import io.leasefs.client.BulkWriter;
import io.leasefs.client.CreateOptions;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.RecordAppender;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.AppendResult;
import io.leasefs.testkit.MiniCluster;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/** Measures how long snapshots and restores take, and what other clients notice. */
public final class SnapshotBench {
  private static final int PIECE_BYTES = 1 << 20;
  private static final int SMALL_FILE_BYTES = 100;
  private static final int FILES_PER_DIRECTORY = 1000;
  private static final int WARM_UP_FILES = 10_000;
  private static final int WARM_UP_SNAPSHOTS = 5;
  private static final int MEASURED_PAUSES = 20;
  private static final int CALLS_BETWEEN_SNAPSHOTS = 20;
  private static final Duration RESTORE_LIMIT = Duration.ofSeconds(10);
  private static final byte[] RECORD = new byte[1024];

  private final MiniCluster cluster;
  private final LeaseFs client;
  private final Results results;
  private int treeFiles;

  public SnapshotBench(MiniCluster cluster, LeaseFs client, Results results) {
    this.cluster = cluster;
    this.client = client;
    this.results = results;
  }

  /** Compares a snapshot of one file with a copy of it. One replica makes the copy fastest. */
  public void largeFile(long bytes) throws IOException {
    CreateOptions options = CreateOptions.DEFAULT.withParents(true).withReplication(1);
    byte[] piece = new byte[PIECE_BYTES];
    new SplittableRandom(1).nextBytes(piece);
    try (OutputStream out = client.newOutputStream("/large/file", options)) {
      for (long left = bytes; left > 0; left -= piece.length) {
        out.write(piece, 0, (int) Math.min(left, piece.length));
      }
    }
    double snapshot = snapshotMillis("/large", "s");
    require(
        client.checksum("/large/.snapshot/s/file").equals(client.checksum("/large/file")),
        "the snapshot's checksum differs");
    long began = System.nanoTime();
    try (InputStream in = client.newInputStream("/large/file");
        OutputStream out = client.newOutputStream("/large/copy", options)) {
      Contents.copy(in, out, _ -> {});
    }
    double copy = millisSince(began);
    String file = "one file of " + Quantities.human(bytes);
    report("snapshot of " + file, snapshot, "ms");
    report("copy of " + file, copy, "ms");
    report("copy / snapshot", copy / snapshot, "x");
    client.snapshots().delete("/large", "s");
    client.delete("/large", true, true);
  }

  /** Takes a snapshot of a growing tree at each of these ascending numbers of files. */
  public void trees(List<Integer> sizes) {
    fill(client, "/warm-up", 0, Math.min(WARM_UP_FILES, sizes.getFirst()));
    for (int i = 0; i < WARM_UP_SNAPSHOTS; i++) {
      var _ = client.snapshots().create("/warm-up", "s" + i);
      client.snapshots().delete("/warm-up", "s" + i);
    }
    double first = 0;
    for (int size : sizes) {
      fill(client, "/tree", treeFiles, size);
      double millis = measureTree(size);
      if (treeFiles == 0) {
        first = millis;
      } else {
        report("  as a multiple of the first", millis / first, "x");
      }
      treeFiles = size;
    }
  }

  private double measureTree(int files) {
    String log = "/elsewhere-" + files;
    client.create(log).close();
    Set<String> leases = ConcurrentHashMap.newKeySet();
    try (LeaseFs other = cluster.connect();
        RecordAppender appender = other.recordAppender(log);
        LatencyProbe appends = new LatencyProbe(() -> leases.add(lease(appender.append(RECORD))));
        LatencyProbe lookups = new LatencyProbe(() -> other.stat("/warm-up"))) {
      double _ = appends.longestMillisAfter(CALLS_BETWEEN_SNAPSHOTS);
      double _ = lookups.longestMillisAfter(CALLS_BETWEEN_SNAPSHOTS);
      double millis = snapshotMillis("/tree", "s" + files);
      report("snapshot of " + files + " files", millis, "ms");
      report("  longest lookup elsewhere", lookups.longestMillisAfter(2), "ms");
      report("  longest append elsewhere", appends.longestMillisAfter(2), "ms");
      report("  leases lost elsewhere", leases.size() - 1, "leases");
      require(
          client.usage("/tree/.snapshot/s" + files).files() == files, "the snapshot lacks files");
      // Otherwise the next snapshot would copy only the files that have been added.
      client.snapshots().delete("/tree", "s" + files);
      return millis;
    }
  }

  /**
   * Undoes single changes in a tree of so many files. The command runs in a process of its own, so
   * it has its usual heap, and the times include its start.
   */
  public void restores(int files, List<String> launcher) throws IOException, InterruptedException {
    fill(client, "/tree", treeFiles, files);
    treeFiles = files;
    String directory = "/tree/dir-0";
    String file = directory + "/file-0";
    Map<String, Runnable> changes =
        ImmutableMap.of(
            "removal", () -> client.delete(file),
            "truncation", () -> client.truncate(file, 0),
            "rename", () -> client.rename(directory, "/tree/renamed", false));
    for (var change : changes.entrySet()) {
      List<String> command = new ArrayList<>(launcher);
      command.addAll(List.of("-m", cluster.masterAddress().toString(), "restore", "/tree"));
      command.addAll(List.of("--at", Instant.now().toString()));
      Thread.sleep(2);
      change.getValue().run();
      long began = System.nanoTime();
      Process restore = new ProcessBuilder(command).redirectErrorStream(true).start();
      String output = restore.inputReader().readAllAsString();
      require(restore.waitFor() == 0, "the restore failed: " + output.strip());
      double millis = millisSince(began);
      report("undo a " + change.getKey() + " in " + files + " files", millis, "ms");
      require(
          client.usage("/tree").files() == files
              && client.find(file).filter(one -> one.lengthBytes() == SMALL_FILE_BYTES).isPresent(),
          "the restore did not undo the " + change.getKey());
      require(
          millis < RESTORE_LIMIT.toMillis(),
          "the restore took more than " + RESTORE_LIMIT.toSeconds() + " s");
    }
  }

  private static String lease(AppendResult result) {
    return result.chunk() + " " + result.version();
  }

  /** Creates the small files with these numbers, in subdirectories. */
  static void fill(LeaseFs client, String directory, int from, int to) {
    CreateOptions options = CreateOptions.DEFAULT.withParents(true).withReplication(1);
    CompletableFuture<Boolean> failure = new CompletableFuture<>();
    try (BulkWriter writer = client.bulkWriter()) {
      for (int file = from; file < to && !failure.isDone(); file++) {
        var _ =
            writer
                .put(pathOf(directory, file), ByteBuffer.allocate(SMALL_FILE_BYTES), options)
                .handle((_, error) -> error != null && failure.completeExceptionally(error));
      }
    }
    if (failure.isDone()) {
      var _ = LeaseFs.join(failure);
    }
  }

  static String pathOf(String directory, int file) {
    return directory + "/dir-" + file / FILES_PER_DIRECTORY + "/file-" + file;
  }

  /** Measures the longest append during each of several snapshots of the appender's directory. */
  public void appenderPause() {
    client.mkdir("/live");
    client.create("/live/log").close();
    double[] pauses = new double[MEASURED_PAUSES];
    try (LeaseFs other = cluster.connect();
        RecordAppender appender = other.recordAppender("/live/log");
        LatencyProbe appends = new LatencyProbe(() -> appender.append(RECORD))) {
      double _ = appends.longestMillisAfter(CALLS_BETWEEN_SNAPSHOTS);
      for (int i = -WARM_UP_SNAPSHOTS; i < pauses.length; i++) {
        var _ = client.snapshots().create("/live", "s" + i);
        pauses[Math.max(0, i)] = appends.longestMillisAfter(CALLS_BETWEEN_SNAPSHOTS);
      }
    }
    Arrays.sort(pauses);
    report("pause of an appender, median of " + pauses.length, pauses[pauses.length / 2], "ms");
    report("pause of an appender, longest", pauses[pauses.length - 1], "ms");
  }

  private double snapshotMillis(String directory, String name) {
    long began = System.nanoTime();
    var _ = client.snapshots().create(directory, name);
    return millisSince(began);
  }

  private static double millisSince(long nanos) {
    return (System.nanoTime() - nanos) / 1e6;
  }

  static void require(boolean holds, String failure) {
    if (!holds) {
      throw new LeaseFsException(ErrorCode.INTERNAL, failure);
    }
  }

  private void report(String what, double value, String unit) {
    results.accept(
        Json.object("workload", "snapshot", "what", what.strip(), "value", value, "unit", unit),
        String.format(Locale.ROOT, "%-40s %12.1f %s", what, value, unit));
  }
}
