package io.leasefs.tools.features;

import io.leasefs.testkit.MiniCluster;
import io.leasefs.tools.bench.BenchResult;
import io.leasefs.tools.bench.Meter;
import io.leasefs.tools.bench.MetricsClient;
import io.leasefs.tools.features.Report.Row;
import java.io.IOException;
import java.net.URI;
import java.net.URL;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;

/** Measures jobs, and checks that each was done. */
final class FeatureBench {
  private final Testbed bed;
  private final Plan plan;
  private final URL metrics;
  private final Consumer<String> failures;
  private final Map<Path, Input> inputs = new HashMap<>();
  private int runs;
  private boolean failed;

  FeatureBench(MiniCluster cluster, Testbed bed, Consumer<String> failures) throws IOException {
    this.bed = bed;
    this.plan = bed.plan;
    this.metrics = URI.create("http://" + cluster.master().fact("admin") + "/metrics").toURL();
    this.failures = failures;
  }

  /** Returns whether every row did its job. A row that fails does not stop the others. */
  boolean run(List<Job> jobs, Report report) throws InterruptedException {
    // The unreported runs let the JVMs load and compile their code.
    var _ = measureAll(jobs.getFirst(), plan.scales().getLast(), 1);
    for (Job job : jobs) {
      var _ = measureAll(job, 1, 1);
      for (int scale : plan.scales()) {
        report.add(measureAll(job, scale, plan.rounds()));
      }
    }
    report.finish(plan.scales().getLast());
    return !failed;
  }

  private List<Row> measureAll(Job job, int scale, int rounds) throws InterruptedException {
    List<Row> rows = new ArrayList<>();
    for (Interface via : job.work().keySet()) {
      if (via == Interface.DISK || plan.interfaces().contains(via)) {
        try {
          List<Row> all = new ArrayList<>();
          while (all.size() < rounds) {
            all.add(measure(job, via, scale));
          }
          rows.add(Collections.min(all, Comparator.comparingDouble(Row::seconds)));
        } catch (IOException | RuntimeException e) {
          if (Thread.interrupted()) {
            throw new InterruptedException();
          }
          failed = true;
          failures.accept(
              "%s through %s at scale %d failed: %s".formatted(job.name(), via, scale, e));
        }
      }
    }
    return rows;
  }

  private Row measure(Job job, Interface via, int scale) throws IOException, InterruptedException {
    try (Run run = new Run(bed, via, input(job, scale), "/run-" + runs++)) {
      job.setup().run(run);
      // A check that holds already would prove nothing.
      if (scale == 1 && job.done().test(run)) {
        throw new IOException("its check holds before it has run");
      }
      long before = MetricsClient.masterCalls(metrics);
      BenchResult result =
          Meter.LOCAL.once(() -> Objects.requireNonNull(job.work().get(via)).run(run));
      long calls = MetricsClient.masterCalls(metrics) - before;
      if (!job.done().test(run)) {
        throw new IOException("its result is wrong");
      }
      return new Row(job.name(), via, scale, result.nanos() / 1e9, result.cpuSeconds(), calls);
    }
  }

  private Input input(Job job, int scale) throws IOException {
    // A copy of the input into the top directory gets the name of the tree.
    Path root = bed.scratch.resolve(job.shape() + "-" + scale, "t");
    Input input = inputs.get(root);
    if (input == null) {
      input = Input.draw(root, job.shape(), scale, plan);
      inputs.put(root, input);
    }
    return input;
  }
}
