package io.leasefs.tools.hdfs;

import io.leasefs.client.CreateOptions;
import io.leasefs.client.LeaseFs;
import io.leasefs.tools.bench.ClientTarget;
import io.leasefs.tools.bench.Target;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/**
 * Runs the parts of {@code tools/benchmarks/gfs-figure}, on the master's host of {@code
 * leasefs-net}.
 */
final class GfsFigure {
  private static final String HEADER =
      """
      | Workload | System | Clients | MiB/s | Limit | Share | CPU |
      |---|---|---|---|---|---|---|\
      """;

  private final Options options = Options.fromSystemProperties();
  private final List<String> parts = Options.list("parts");
  private final Topology topology =
      new Topology(Options.number("servers"), Options.number("rate"), Options.number("uplink"));
  private final Path figures = options.logs().resolve("figures.md");
  private final List<Point> points = new ArrayList<>();

  private GfsFigure() {}

  public static void main(String[] arguments) {
    try {
      new GfsFigure().run();
    } catch (Exception e) {
      e.printStackTrace();
      System.exit(1);
    }
    System.exit(0);
  }

  private void run() throws IOException, InterruptedException {
    report(
        topology.servers()
            + " servers, links of "
            + topology.linkMegabits()
            + " Mbit/s, "
            + topology.uplinkMegabits()
            + " Mbit/s between the switches");
    measureLeaseFs();
    if (parts.contains("hdfs")) {
      measureHdfs();
    }
    System.out.println("\nThe results are in " + options.logs());
  }

  private void measureLeaseFs() throws IOException, InterruptedException {
    ClientTarget target = LoadClient.leaseFs();
    boolean repairs = parts.contains("repair") || parts.contains("loaded-repair");
    try (LeaseFs client = target.client();
        LoadClients clients = new LoadClients(Point.LEASEFS, topology, options.logs())) {
      if (repairs || isSelected(Load.READS)) {
        clients.fill(repairs ? Options.number("size") : LoadClient.READ_MIB);
      }
      measureCurves(clients, target, Load.values());
      if (repairs) {
        report("\n" + Repair.HEADER);
      }
      if (parts.contains("repair")) {
        report(new Repair(client, topology).measure(clients, 0));
      }
      if (parts.contains("loaded-repair")) {
        report(new Repair(client, topology).measure(clients, topology.servers() / 2));
      }
    }
  }

  private void measureHdfs() throws IOException, InterruptedException {
    int blockBytes = Options.number("chunk") * LoadClient.MIB;
    try (HdfsCluster hdfs =
            new HdfsCluster(
                options, "master1:9820", topology.serverHosts(), blockBytes, Topology::onHost);
        LoadClients clients =
            new LoadClients(Point.HDFS, topology, options.logs(), hdfs.siteFile())) {
      if (isSelected(Load.READS)) {
        clients.fill(LoadClient.READ_MIB);
      }
      measureCurves(clients, hdfs.target(), Load.READS, Load.WRITES);
    }
  }

  private boolean isSelected(Load load) {
    return parts.contains(load.name().toLowerCase(Locale.ROOT));
  }

  private void measureCurves(LoadClients clients, Target target, Load... supported)
      throws IOException, InterruptedException {
    List<Load> loads = Stream.of(supported).filter(this::isSelected).toList();
    if (!loads.isEmpty()) {
      report("\n" + HEADER);
    }
    for (Load load : loads) {
      var _ = measure(clients, target, load, topology.servers(), 1); // warm-up
      for (int count : topology.clientCounts()) {
        add(measure(clients, target, load, count, Options.number("seconds")));
      }
    }
  }

  private static Point measure(
      LoadClients clients, Target target, Load load, int count, int seconds)
      throws IOException, InterruptedException {
    target.mkdirs(LoadClient.OUTPUT);
    if (load == Load.APPENDS) {
      var _ =
          ((ClientTarget) target)
              .client()
              .touch(
                  LoadClient.RECORDS, CreateOptions.DEFAULT.withChunkBytes(Options.CHUNK_BYTES), 0);
    }
    Point point = clients.measure(load, count, () -> Thread.sleep(Duration.ofSeconds(seconds)));
    target.delete(LoadClient.OUTPUT);
    return point;
  }

  private void add(Point point) throws IOException {
    double limit = topology.limit(point.load(), point.clients());
    report(
        String.format(
            Locale.ROOT,
            "| %s | %s | %d | %.1f | %.1f | %.0f %% | %.0f %% |",
            point.load().title,
            point.system(),
            point.clients(),
            point.rate(),
            limit,
            100 * point.rate() / limit,
            100 * point.cpu()));
    points.add(point);
    Files.writeString(options.logs().resolve("throughput.svg"), Plot.svg(topology, points));
  }

  private void report(String line) throws IOException {
    System.out.println(line);
    Files.writeString(figures, line + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
  }
}
