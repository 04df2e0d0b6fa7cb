package io.leasefs.tools.bench;

import com.google.common.math.Quantiles;
import io.leasefs.client.ChangeFeed;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.FileChange;
import io.leasefs.common.api.FileChange.Kind;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/** Measures how soon followers learn of changes, and what they cost the writers. */
public final class ChangesBench {
  private static final int CHANGES = 100;
  private static final int WRITERS = 4;
  private static final int WARM_UPS = 2;
  private static final int ROUNDS = 7;
  private static final Duration WAIT = Duration.ofMinutes(1);

  /** The time for the followers' first requests to reach the master. */
  private static final Duration SETTLING = Duration.ofMillis(500);

  /** A follower ends at this name, so that none of its requests stays at the master. */
  private static final String END = "end";

  private final LeaseFs writer;
  private final LeaseFs reader;
  private final Results results;
  private int rounds;

  public ChangesBench(LeaseFs writer, LeaseFs reader, Results results) {
    this.writer = writer;
    this.reader = reader;
    this.results = results;
  }

  /**
   * Times each file from the return of its close until a follower has it as written. A change that
   * arrives before that return counts as no delay. As many files warm up first.
   */
  public void delay(int files) {
    long[] closed = new long[2 * files];
    long[] arrived = new long[closed.length];
    writer.mkdir("/delay");
    CompletableFuture<Integer> follower =
        follow(
            "/delay",
            change -> arrived[Integer.parseInt(change.path().name())] = System.nanoTime());
    for (int i = 0; i < closed.length; i++) {
      writer.create("/delay/" + i).close();
      closed[i] = System.nanoTime();
    }
    writer.mkdir("/delay/" + END);
    requireCount(LeaseFs.join(follower), closed.length);
    double[] millis =
        IntStream.range(files, closed.length)
            .mapToDouble(i -> Math.max(0, arrived[i] - closed[i]) / 1e6)
            .toArray();
    Quantiles.percentiles()
        .indexes(50, 90, 99, 100)
        .compute(millis)
        .forEach((percent, value) -> report("delay, percentile " + percent, value, "ms"));
  }

  /** Compares the rates of creation with and without followers, in alternating rounds. */
  public void load(int files, int followers) throws IOException, InterruptedException {
    compare(followers + " followers, 1 of them busy", files, followers, 1);
    compare(followers + " followers, all busy", files / 10, followers, followers);
  }

  private void compare(String what, int files, int followers, int busy)
      throws IOException, InterruptedException {
    Turns turns =
        Turns.measure(
                WARM_UPS, ROUNDS, () -> create(files, 0, 0), () -> create(files, followers, busy))
            .getFirst();
    double alone = turns.firstMedian().perSecond();
    double followed = turns.secondMedian().perSecond();
    report("creation without followers", alone, "/s");
    report("creation with " + what, followed, "/s");
    report("ratio with " + what, followed / alone, "x");
    report(
        "fastest / slowest round without followers",
        turns.first().getLast().perSecond() / turns.first().getFirst().perSecond(),
        "x");
  }

  /** The first {@code busy} followers follow the directory in which the files are created. */
  private List<BenchResult> create(int files, int followers, int busy)
      throws IOException, InterruptedException {
    String root = "/load-" + rounds++ + "/";
    List<String> directories =
        IntStream.rangeClosed(0, followers - busy).mapToObj(i -> root + i).toList();
    directories.forEach(writer::mkdirs);
    List<CompletableFuture<Integer>> counts =
        IntStream.range(0, followers)
            .mapToObj(i -> follow(directories.get(Math.max(0, i + 1 - busy)), _ -> {}))
            .toList();
    Thread.sleep(SETTLING);
    BenchResult result =
        Meter.LOCAL.measure(
            "create",
            WRITERS,
            files / WRITERS,
            0,
            0,
            (thread, loop) ->
                loop.repeat(i -> writer.create(root + "0/" + thread + "-" + i).close()));
    directories.forEach(directory -> writer.mkdir(directory + "/" + END));
    requireCount(counts.stream().mapToLong(LeaseFs::join).sum(), busy * result.operations());
    return List.of(result);
  }

  /** Follows on a new thread until {@link #END} appears, and counts the written files. */
  private CompletableFuture<Integer> follow(String directory, Consumer<FileChange> written) {
    ChangeFeed feed = reader.changes(directory);
    return CompletableFuture.supplyAsync(
        () -> {
          int count = 0;
          while (true) {
            for (FileChange change : feed.poll(WAIT)) {
              SnapshotBench.require(change.kind() != Kind.RESCAN, "a follower has fallen behind");
              if (change.path().name().equals(END)) {
                return count;
              }
              if (change.kind() == Kind.WRITTEN) {
                written.accept(change);
                count++;
              }
            }
          }
        },
        Thread::startVirtualThread);
  }

  /** Times a reader that resumes from a cursor, as a nightly job does. */
  public void find(int files) {
    SnapshotBench.fill(writer, "/small", 0, CHANGES);
    String beforeTree = reader.changes("/small").cursor();
    SnapshotBench.fill(writer, "/tree", 0, files);
    String afterTree = reader.changes("/tree").cursor();
    find("among " + files + " files", "/tree", afterTree, files);
    find("beside " + files + " new files", "/small", beforeTree, CHANGES);
  }

  private void find(String where, String directory, String cursor, int files) {
    for (int i = 0; i < CHANGES; i++) {
      writer.truncate(SnapshotBench.pathOf(directory, i * (files / CHANGES)), 1);
    }
    long began = System.nanoTime();
    ChangeFeed feed = reader.changes(directory, cursor);
    List<FileChange> found = new ArrayList<>();
    boolean more = true;
    while (more) {
      more = found.addAll(feed.poll(Duration.ZERO));
    }
    report("find " + CHANGES + " changes " + where, (System.nanoTime() - began) / 1e6, "ms");
    report("directories to scan " + where, countPaths(found, Kind.RESCAN), "directories");
    requireCount(countPaths(found, Kind.WRITTEN), CHANGES);
  }

  private static int countPaths(List<FileChange> changes, Kind kind) {
    return (int)
        changes.stream()
            .filter(change -> change.kind() == kind)
            .map(FileChange::path)
            .distinct()
            .count();
  }

  private static void requireCount(long reported, long written) {
    SnapshotBench.require(
        reported == written, reported + " files were reported as written, not " + written);
  }

  private void report(String what, double value, String unit) {
    results.figure("changes", what, value, unit);
  }
}
