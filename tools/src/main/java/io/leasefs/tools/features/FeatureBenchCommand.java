package io.leasefs.tools.features;

import static io.leasefs.common.error.LeaseFsException.invalid;

import com.google.common.io.Closer;
import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.output.Quantities;
import io.leasefs.testkit.Hosts;
import io.leasefs.testkit.MiniCluster;
import io.leasefs.testkit.MiniConfig;
import io.leasefs.tools.torture.run.Distribution;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code leasefs bench features}. */
@Command(
    name = "features",
    description = "Time each feature through each interface, on a temporary mini-cluster.",
    footer =
        """

        The jobs write, read, list, copy, delete, lock and snapshot files, change their
        attributes, and use the metadata cache. Each runs on a small input (scale 1) and
        on a large one (scale 100). The output ends with the worst gaps between
        interfaces, and the rows that grow faster than their input. The exit code is 10
        if a row fails. The defaults need 10 GB of disk.

        Examples:
          leasefs bench features
          leasefs bench features 'write*' chmod --interfaces cli,mount --seed 7
        """)
public final class FeatureBenchCommand extends BaseCommand {
  @Parameters(
      paramLabel = "JOB",
      arity = "0..*",
      description = "Jobs to run. A name may end in *. Default: all.")
  private List<String> names = new ArrayList<>();

  @Option(
      names = "--interfaces",
      paramLabel = "NAME",
      split = ",",
      description = "Any of ${COMPLETION-CANDIDATES}. Default: all that can run.")
  private List<Interface> interfaces = new ArrayList<>();

  @Option(
      names = "--scales",
      paramLabel = "N",
      split = ",",
      description = "The inputs: 1, 100 or both. Default: both.")
  private List<Integer> scales = List.of(1, Plan.LARGE);

  @Option(names = "--files", paramLabel = "N", description = "Files at scale 1. Default: 10.")
  private int files = 10;

  @Option(
      names = "--size",
      paramLabel = "SIZE",
      description = "The single large file at scale 1. Default: 512KiB.")
  private String size = "512KiB";

  @Option(names = "--seed", paramLabel = "N", description = "Of the inputs. Default: a new one.")
  private long seed = ThreadLocalRandom.current().nextInt(1_000_000);

  @Option(names = "--threads", paramLabel = "N", description = "Files at once. Default: 8.")
  private int threads = 8;

  @Option(names = "--rounds", paramLabel = "N", description = "Report the best of N. Default: 1.")
  private int rounds = 1;

  @Option(
      names = "--hadoop",
      paramLabel = "JARS",
      description = "The class path of Hadoop's client, which the interface hadoop needs.")
  private String hadoop = "";

  @Override
  protected int run() throws IOException, InterruptedException {
    Plan plan = plan();
    List<Job> jobs = jobs(plan.interfaces());
    // Without a launcher, the processes run on the class path of this one.
    List<String> launcher =
        System.getProperty("leasefs.home") == null ? List.of() : Distribution.launcher();
    MiniConfig config = MiniConfig.inNewFolder("leasefs-bench-", false, 3, List.of(), List.of());
    try (MiniCluster cluster = MiniCluster.start(config, Hosts.LOOPBACK, launcher);
        Closer closer = Closer.create()) {
      var bench = new FeatureBench(cluster, new Testbed(cluster, plan, closer), this::warn);
      note("seed " + seed + ", interfaces " + plan.interfaces());
      note(Report.HEADING);
      return bench.run(jobs, new Report(out()::event)) ? ExitCode.DONE : ExitCode.CHECK_FAILED;
    }
  }

  private Plan plan() {
    long bytes = Quantities.parseSize(size);
    if (files < 1 || files > 10_000 || threads < 1 || threads > 256 || rounds < 1) {
      throw invalid("--files must be 1 to 10000, --threads 1 to 256, and --rounds at least 1");
    }
    if (bytes < 64 << 10 || bytes > 10 << 20) {
      throw invalid("--size must be 64KiB to 10MiB");
    }
    if (scales.isEmpty() || !List.of(1, Plan.LARGE).containsAll(scales)) {
      throw invalid("--scales must be 1, 100 or both");
    }
    Set<Interface> chosen =
        EnumSet.copyOf(interfaces.isEmpty() ? List.of(Interface.values()) : interfaces);
    chosen.remove(Interface.DISK);
    if (hadoop.isEmpty() && chosen.remove(Interface.HADOOP) && !interfaces.isEmpty()) {
      throw invalid(
          "the interface hadoop needs --hadoop", "pass the output of 'hadoop classpath --glob'");
    }
    List<Integer> ascending = scales.stream().sorted().distinct().toList();
    return new Plan(chosen, seed, files, (int) bytes, ascending, threads, rounds, hadoop);
  }

  private List<Job> jobs(Set<Interface> chosen) {
    List<Job> possible =
        Jobs.all().stream()
            .filter(job -> !Collections.disjoint(job.work().keySet(), chosen))
            .toList();
    List<String> wanted = names.isEmpty() ? List.of("*") : names;
    for (String name : wanted) {
      if (possible.stream().noneMatch(job -> matches(name, job))) {
        throw invalid(
            "no job named '" + name + "' for the interfaces " + chosen,
            "they have the jobs " + possible.stream().map(Job::name).toList());
      }
    }
    return possible.stream()
        .filter(job -> wanted.stream().anyMatch(name -> matches(name, job)))
        .toList();
  }

  private static boolean matches(String name, Job job) {
    return name.endsWith("*")
        ? job.name().startsWith(name.substring(0, name.length() - 1))
        : job.name().equals(name);
  }
}
