package io.leasefs.tools.bench;

import com.google.common.collect.ImmutableMap;
import io.leasefs.client.BulkWriter;
import io.leasefs.client.CreateOptions;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.testkit.MiniCluster;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** Measures how long a restore takes. */
public final class SnapshotBench {
  private static final int SMALL_FILE_BYTES = 100;
  private static final int FILES_PER_DIRECTORY = 1000;
  private static final Duration RESTORE_LIMIT = Duration.ofSeconds(10);

  private SnapshotBench() {}

  /**
   * Undoes single changes in a tree of so many files. The command runs in a process of its own, so
   * it has its usual heap, and the times include its start.
   */
  public static void restores(
      MiniCluster cluster, LeaseFs client, int files, List<String> launcher, Results results)
      throws IOException, InterruptedException {
    fill(client, "/tree", 0, files);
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
      double millis = (System.nanoTime() - began) / 1e6;
      results.figure(
          "snapshot", "undo a " + change.getKey() + " in " + files + " files", millis, "ms");
      require(
          client.usage("/tree").files() == files
              && client.find(file).filter(one -> one.lengthBytes() == SMALL_FILE_BYTES).isPresent(),
          "the restore did not undo the " + change.getKey());
      require(
          millis < RESTORE_LIMIT.toMillis(),
          "the restore took more than " + RESTORE_LIMIT.toSeconds() + " s");
    }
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

  static void require(boolean holds, String failure) {
    if (!holds) {
      throw new LeaseFsException(ErrorCode.INTERNAL, failure);
    }
  }
}
