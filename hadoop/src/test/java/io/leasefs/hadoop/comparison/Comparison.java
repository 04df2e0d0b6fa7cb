package io.leasefs.hadoop.comparison;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;

/** Runs each workload and its reference in turns, so that changes in the machine affect both. */
final class Comparison {
  private static final String PUT = "put";
  private static final String TLS = "tls-";

  private final Options options;
  private final Workloads workloads;

  private Comparison(Options options) {
    this.options = options;
    this.workloads = new Workloads(options);
  }

  public static void main(String[] arguments) {
    Runtime.getRuntime().addShutdownHook(new Thread(Comparison::killChildren));
    try {
      new Comparison(Options.fromSystemProperties()).run();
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

  private void run() throws Exception {
    List<String> plain = new ArrayList<>(options.workloads());
    List<String> secure = plain.stream().filter(name -> name.startsWith(TLS)).toList();
    plain.removeAll(secure);
    boolean put = plain.removeIf(PUT::equals);

    Table.printHeader();
    if (!plain.isEmpty()) {
      compareWithHdfs(plain);
    }
    if (!secure.isEmpty()) {
      compareWithPlaintext(secure);
    }
    if (put) {
      compare(
          PUT,
          0,
          () -> runAndClose(PUT, new LeaseFsCluster(options, false)),
          "HDFS",
          () -> runAndClose(PUT, new HdfsCluster(options)));
    }
  }

  private void compareWithHdfs(List<String> names) throws Exception {
    try (Cluster leaseFs = new LeaseFsCluster(options, false);
        Cluster hdfs = new HdfsCluster(options)) {
      for (String name : names) {
        Round ours = round(name, leaseFs);
        // HDFS has neither record appends nor overwrites.
        switch (name) {
          case "a16" -> compare(name, 1, ours, "HDFS a4", round("a4", hdfs));
          case "o1" -> compare(name, 1, ours, "LeaseFS a1", round("a1", leaseFs));
          default -> compare(name, 1, ours, "HDFS", round(name, hdfs));
        }
      }
    }
  }

  /** Both clusters are new, so that their JIT compilers have had the same work. */
  private void compareWithPlaintext(List<String> names) throws Exception {
    try (Cluster secure = new LeaseFsCluster(options, true);
        Cluster plain = new LeaseFsCluster(options, false)) {
      for (String name : names) {
        String workload = name.substring(TLS.length());
        compare(name, 1, round(workload, secure), "plaintext", round(workload, plain));
      }
    }
  }

  private interface Round extends Callable<List<Sample>> {}

  private Round round(String workload, Cluster cluster) {
    return () -> {
      try {
        return workloads.run(workload, cluster);
      } catch (Exception e) {
        throw new IOException(workload + " failed on " + cluster.name(), e);
      }
    };
  }

  private List<Sample> runAndClose(String workload, Cluster cluster) throws Exception {
    try (cluster) {
      return round(workload, cluster).call();
    }
  }

  private void compare(String name, int warmUps, Round ours, String reference, Round theirs)
      throws Exception {
    for (int i = 0; i < warmUps; i++) {
      var _ = ours.call();
      var _ = theirs.call();
    }
    List<List<Sample>> ourRounds = new ArrayList<>();
    List<List<Sample>> theirRounds = new ArrayList<>();
    for (int i = 0; i < options.runs(); i++) {
      ourRounds.add(ours.call());
      theirRounds.add(theirs.call());
    }
    Table.printRows(name, ourRounds, reference, theirRounds);
  }
}
