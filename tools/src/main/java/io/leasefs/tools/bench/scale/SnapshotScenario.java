package io.leasefs.tools.bench.scale;

import io.leasefs.common.api.SnapshotApi;
import io.leasefs.common.model.FilePath;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryMXBean;
import java.time.Duration;
import java.util.Optional;

/** Compares the first snapshot of a tree with further ones, before which a few files change. */
final class SnapshotScenario {
  private static final FilePath TREE = new FilePath("/tree");
  private static final int FILES_PER_DIRECTORY = 100;
  private static final int CHANGED_FILES = 100;
  private static final int FURTHER = 10;

  private final SimulatedCluster cluster;
  private final SyntheticClient client;

  private SnapshotScenario(SimulatedCluster cluster) {
    this.cluster = cluster;
    this.client = cluster.newClient();
  }

  static void run(ScenarioRun run) {
    SimulatedCluster cluster = run.start(1, Scenario.MIN_SERVERS);
    cluster.load(loader -> loader.smallFiles(run.count, SnapshotScenario::file));
    new SnapshotScenario(cluster).measure(run);
  }

  /** The heap of a further snapshot includes that of the changes themselves. */
  private void measure(ScenarioRun run) {
    client.keepAlive(cluster.await(client.openEmpty("/other")));
    long withNone = usedHeap();
    double firstMillis = cpuMillis(() -> snapshot(0));
    long withOne = usedHeap();
    double furtherMillis = 0;
    for (int i = 1; i <= FURTHER; i++) {
      int round = i;
      replaceFiles(run.count, round);
      furtherMillis += cpuMillis(() -> snapshot(round)) / FURTHER;
    }
    double firstBytes = (double) Math.max(1, withOne - withNone);
    double furtherBytes = (double) (usedHeap() - withOne) / FURTHER;
    run.report("first snapshot: time", firstMillis, "ms");
    run.report("first snapshot: heap per file", firstBytes / run.count, "B");
    run.report("further snapshot: time", furtherMillis, "ms");
    run.report("further snapshot: heap", furtherBytes / 1000, "kB");
    run.report(
        "further snapshot: share of the first's time", 100 * furtherMillis / firstMillis, "%");
    run.report("further snapshot: share of the first's heap", 100 * furtherBytes / firstBytes, "%");
    run.report("comparing two snapshots", cpuMillis(this::compare), "ms");
    run.report(
        "deleting the first snapshot",
        cpuMillis(() -> cluster.await(client.change((to, id) -> to.deleteSnapshot(id, TREE, "0")))),
        "ms");
  }

  private void snapshot(int round) {
    cluster.await(
        client.change((master, id) -> master.createSnapshot(id, TREE, Integer.toString(round))));
  }

  /** The files are spread evenly over the tree. */
  private void replaceFiles(int count, int round) {
    for (int i = 0; i < CHANGED_FILES; i++) {
      FilePath path = file((i * (count / CHANGED_FILES) + round) % count);
      cluster.await(client.change((master, id) -> master.delete(id, path, false, true)));
      cluster.await(client.write(path.text(), 1));
    }
    cluster.sleep(Duration.ofSeconds(1));
  }

  private void compare() {
    Optional<String> next = Optional.empty();
    do {
      Optional<String> cursor = next;
      SnapshotApi.DiffPage page =
          cluster.await(
              client.ask(master -> master.diffSnapshots(TREE, "0", Optional.of("1"), cursor)));
      next = page.next();
    } while (next.isPresent());
  }

  private double cpuMillis(Runnable action) {
    return 1e3 * cluster.time.measure(action).cpuSeconds();
  }

  private static FilePath file(int number) {
    return TREE.child("d" + number / FILES_PER_DIRECTORY).child("file-" + number);
  }

  private static long usedHeap() {
    MemoryMXBean memory = ManagementFactory.getMemoryMXBean();
    memory.gc();
    return memory.getHeapMemoryUsage().getUsed();
  }
}
