package io.leasefs.tools.torture;

import static io.leasefs.tools.torture.CheckedDirectory.MIB;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;

import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Samples every {@link Resource} of a run's processes at intervals. Each sample is also appended to
 * {@code log/NAME.samples}, with the largest classes on the heap. Not thread-safe.
 *
 * <p>Each fault changes the numbers of threads and descriptors by many times their tolerance, so a
 * single count says little. They are counted at every poll, and a sample has their mean.
 */
final class TrendSampler {
  private static final int SAMPLES_PER_RUN = 60;
  private static final Duration MIN_INTERVAL = Duration.ofSeconds(20);

  /** The samples of one process id. A restart would hide a leak, so it begins a new series. */
  private static final class Series {
    final OptionalLong pid;
    final List<Map<Resource, Double>> samples = new ArrayList<>();
    LongSummaryStatistics threads = new LongSummaryStatistics();
    LongSummaryStatistics descriptors = new LongSummaryStatistics();
    long lastNanos;

    Series(OptionalLong pid, long nowNanos) {
      this.pid = pid;
      this.lastNanos = nowNanos;
    }
  }

  private final Path cluster;
  private final Duration duration;
  private final long intervalNanos;
  private final Supplier<Map<String, OptionalLong>> pids;
  private final Consumer<String> log;
  private final Map<String, Series> byName = new LinkedHashMap<>();

  /** {@code pids} gives the id of each process by name, or empty while it is down. */
  TrendSampler(
      Path cluster,
      Duration duration,
      Supplier<Map<String, OptionalLong>> pids,
      Consumer<String> log) {
    this.cluster = cluster;
    this.duration = duration;
    this.intervalNanos = Math.max(MIN_INTERVAL.toNanos(), duration.toNanos() / SAMPLES_PER_RUN);
    this.pids = pids;
    this.log = log;
  }

  /**
   * Samples the processes that are due, one after another. A frozen one is tried again after each
   * of the others, because on a busy machine the next poll may be minutes away.
   *
   * @param counted whether these samples belong in the report
   */
  void poll(long nowNanos, boolean counted) throws InterruptedException {
    List<String> reached = new ArrayList<>();
    for (String next : pids.get().keySet()) {
      reached.add(next);
      for (String name : reached) {
        sampleIfDue(name, nowNanos, counted);
      }
    }
    for (Series series : byName.values()) {
      try {
        count(series);
      } catch (IOException | DirectoryIteratorException ended) {
        // The next poll begins a new series.
      }
    }
  }

  private static void count(Series series) throws IOException {
    if (series.pid.isPresent()) {
      long pid = series.pid.getAsLong();
      series.threads.accept(Long.parseLong(status(pid, "Threads:")));
      series.descriptors.accept(ProcessSample.countDescriptors(Path.of("/proc/" + pid, "fd")));
    }
  }

  private void sampleIfDue(String name, long nowNanos, boolean counted)
      throws InterruptedException {
    // The process may have ended while the others were sampled.
    OptionalLong pid = pids.get().getOrDefault(name, OptionalLong.empty());
    Series series = byName.get(name);
    if (series == null || !series.pid.equals(pid)) {
      byName.put(name, new Series(pid, nowNanos));
    } else if (pid.isPresent() && nowNanos - series.lastNanos >= intervalNanos) {
      try {
        if (!status(pid.getAsLong(), "State:").startsWith("T")) {
          series.lastNanos = nowNanos;
          Map<Resource, Double> sample = sample(name, series);
          if (counted) {
            series.samples.add(sample);
          }
        }
      } catch (IOException | DirectoryIteratorException e) {
        log.accept("a sample of " + name + " is left out: " + e.getMessage());
      }
    }
  }

  TrendReport report() {
    Map<String, List<Map<Resource, Double>>> samples = new LinkedHashMap<>();
    byName.forEach((name, series) -> samples.put(name, series.samples));
    return TrendReport.of(duration, samples);
  }

  private Map<Resource, Double> sample(String name, Series series)
      throws IOException, InterruptedException {
    long pid = series.pid.getAsLong();
    count(series);
    Map<Resource, Double> sample = LogSizes.of(cluster, name);
    ProcessSample process = ProcessSample.read(Path.of("/proc/" + pid));
    sample.put(Resource.NATIVE, (double) process.residentMib());
    sample.put(Resource.DESCRIPTORS, series.descriptors.getAverage());
    sample.put(Resource.THREADS, series.threads.getAverage());
    series.descriptors = new LongSummaryStatistics();
    series.threads = new LongSummaryStatistics();
    HeapHistogram heap = HeapHistogram.take(pid, cluster.resolve("log/" + name + ".histogram"));
    sample.put(Resource.HEAP, (double) heap.liveBytes() / MIB);

    List<String> lines = new ArrayList<>(heap.largest());
    lines.addFirst(Instant.now() + " pid=" + pid + " " + sample);
    Files.write(cluster.resolve("log/" + name + ".samples"), lines, CREATE, APPEND);
    return sample;
  }

  private static String status(long pid, String field) throws IOException {
    Path file = Path.of("/proc/" + pid, "status");
    for (String line : Files.readAllLines(file)) {
      if (line.startsWith(field)) {
        return line.substring(field.length()).strip();
      }
    }
    throw new IOException(file + " lacks " + field);
  }
}
