package io.leasefs.tools.hdfs;

import io.leasefs.tools.bench.Bench;
import io.leasefs.tools.bench.Meter;
import io.leasefs.tools.bench.Target;
import io.leasefs.tools.bench.Turns;
import java.io.IOException;
import java.util.List;

/** Runs the workloads of {@code leasefs bench} on LeaseFS and on HDFS in turns. */
final class Comparison {
  private Comparison() {}

  public static void main(String[] arguments) {
    Runtime.getRuntime().addShutdownHook(new Thread(Comparison::killChildren));
    try {
      run(Options.fromSystemProperties());
    } catch (Exception e) {
      e.printStackTrace();
      System.exit(1);
    }
    System.exit(0);
  }

  private static void killChildren() {
    List<ProcessHandle> children = ProcessHandle.current().descendants().toList();
    children.forEach(ProcessHandle::destroyForcibly);
    children.forEach(child -> child.onExit().join());
  }

  private static void run(Options options) throws IOException, InterruptedException {
    try (LeaseFsCluster leaseFs = new LeaseFsCluster(options);
        HdfsCluster hdfs = HdfsCluster.onLoopback(options)) {
      Bench ours = bench(leaseFs.target());
      Bench theirs = bench(hdfs.target());
      Table.printHeader();
      for (String workload : Options.list("workloads")) {
        // HDFS has neither record appends nor overwrites.
        String reference =
            switch (workload) {
              case "a16" -> "a4";
              case "o1" -> "a1";
              default -> workload;
            };
        for (Turns operation :
            Turns.measure(
                1, Options.number("runs"), round(ours, workload), round(theirs, reference))) {
          Table.printRow(workload, reference, operation);
        }
      }
    }
  }

  private static Bench bench(Target target) {
    return new Bench(
        target,
        Meter.LOCAL,
        Options.number("size"),
        Options.number("operations"),
        Options.number("files"));
  }

  private static Turns.Round round(Bench bench, String workload) {
    return () -> {
      // Otherwise this round would pay for writing back the previous round's data.
      if (new ProcessBuilder("sync").inheritIO().start().waitFor() != 0) {
        throw new IOException("sync failed");
      }
      return bench.run(workload);
    };
  }
}
