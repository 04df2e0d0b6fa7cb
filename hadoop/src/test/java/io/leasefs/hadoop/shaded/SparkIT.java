package io.leasefs.hadoop.shaded;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.AdminApi.LeaseStatus;
import io.leasefs.hadoop.shaded.Installation.Command;
import io.leasefs.testkit.MiniCluster;
import io.leasefs.testkit.MiniConfig;
import io.leasefs.testkit.ServerChild;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Runs a Spark job in two executor processes on a secure cluster with three masters. */
@Tag("spark")
class SparkIT {
  private static final Path JARS = Path.of("runtimes/spark/target/dependency").toAbsolutePath();
  private static final long MEBIBYTES = Long.getLong("spark.mib", 1024);
  private static final long ROWS = MEBIBYTES * 1024;
  private static final String TABLE = "leasefs://test/table";

  /** Tasks are not retried, so the failover must be invisible to Spark. */
  private static final String SETTINGS =
      """
      spark.master local-cluster[2,1,1024]
      spark.task.maxFailures 1
      spark.scheduler.minRegisteredResourcesRatio 1
      spark.cores.max 2
      spark.sql.shuffle.partitions 2
      spark.ui.enabled false
      spark.executor.extraJavaOptions -XX:TieredStopAtLevel=1 -XX:+UseSerialGC
      spark.master.rest.enabled false
      spark.hadoop.fs.leasefs.impl io.leasefs.hadoop.LeaseFileSystem
      """;

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path home;

  @Test
  void aggregateMatchesLocalDiskAfterAPrimaryIsKilled() throws Exception {
    MiniConfig config =
        MiniConfig.in(home.resolve("cluster"), 4, List.of(), List.of())
            .withJvmFlags("-XX:TieredStopAtLevel=1")
            .withMasters(3)
            .withSecure(true);
    try (MiniCluster cluster = MiniCluster.start(config);
        LeaseFs files = cluster.connect();
        Installation spark = install()) {
      spark.connectTo(cluster);
      String local = home.resolve("table").toUri().toString();
      Command job = submit(spark, local);

      LeaseStatus lease = killAPrimary(cluster, files, job);
      assertThat(job.process().descendants().filter(SparkIT::isExecutor)).hasSize(2);

      String output = job.output();
      List<String> result = rows(output, TABLE);
      assertThat(result).hasSize(16).isEqualTo(rows(output, local));
      assertThat(result).allMatch(row -> Long.parseLong(row.split(" ", -1)[1]) == ROWS / 16);
      long bytes = files.list("/table", "", 100).stream().mapToLong(f -> f.lengthBytes()).sum();
      assertThat(bytes).isGreaterThan(MEBIBYTES << 20);
      long version = files.admin().chunk(lease.chunk()).join().lastVersion();
      assertThat(version).as("the chunk's version after failover").isGreaterThan(lease.version());
      System.out.printf(
          "%d bytes of Parquet match local disk; killed %s, primary of %s (version %d, now %d)%n",
          bytes, lease.holder(), lease.chunk(), lease.version(), version);
    }
  }

  /** Lays out the parts of a Spark distribution that a worker needs to start executors. */
  private Installation install() throws IOException {
    Files.createSymbolicLink(home.resolve("jars"), JARS);
    Files.createFile(home.resolve("RELEASE"));
    Files.createDirectory(home.resolve("conf"));
    Files.writeString(home.resolve("conf/spark-defaults.conf"), SETTINGS);
    Installation spark = new Installation(home, JARS.resolve("*"));
    spark.setEnvironment("SPARK_HOME", home);
    spark.setEnvironment("SPARK_SCALA_VERSION", "2.13");
    spark.setEnvironment("SPARK_LOCAL_IP", "127.0.0.1");
    spark.setEnvironment("SPARK_LOCAL_HOSTNAME", "127.0.0.1");
    return spark;
  }

  private static Command submit(Installation spark, String local) throws Exception {
    Path source = Path.of("src/spark/java/ParquetJob.java").toAbsolutePath();
    spark.java(List.of("com.sun.tools.javac.Main"), "-proc:none", "-d", "job", source).awaitExit(0);
    spark.java(List.of("sun.tools.jar.Main"), "-cf", "job.jar", "-C", "job", ".").awaitExit(0);
    List<String> sparkSubmit =
        List.of(
            "--add-opens=java.base/java.lang.invoke=ALL-UNNAMED",
            "--add-opens=java.base/java.nio=ALL-UNNAMED",
            "--add-opens=java.base/sun.nio.ch=ALL-UNNAMED",
            "org.apache.spark.deploy.SparkSubmit");
    String jars = "--jars=" + Installation.SHADED_JAR;
    return spark.java(sparkSubmit, jars, "--class=ParquetJob", "job.jar", ROWS, TABLE, local);
  }

  /**
   * Freezes the server first, so that it cannot finish the chunk between the check and the kill.
   */
  private static LeaseStatus killAPrimary(MiniCluster cluster, LeaseFs files, Command job)
      throws Exception {
    while (job.process().isAlive()) {
      for (LeaseStatus lease : files.admin().leases(Optional.empty()).join()) {
        if (isBeingWritten(files, lease)) {
          ServerChild primary = cluster.chunkServer(lease.holder().toString()).orElseThrow();
          primary.freeze();
          if (isStillHeld(files, lease)) {
            primary.kill();
            return lease;
          }
          primary.thaw();
        }
      }
      Thread.sleep(200);
    }
    throw new AssertionError("the job ended before a primary was found\n" + job.awaitExit(0));
  }

  /** Whether the chunk belongs to an open Parquet file and already holds data. */
  private static boolean isBeingWritten(LeaseFs files, LeaseStatus lease) {
    return lease
        .path()
        .map(Object::toString)
        .filter(path -> path.endsWith(".parquet"))
        .flatMap(files::find)
        .filter(file -> file.openWriters() > 0)
        .filter(file -> file.lengthBytes() > (long) lease.index() * file.chunkBytes())
        .isPresent();
  }

  private static boolean isStillHeld(LeaseFs files, LeaseStatus lease) {
    return files.admin().leases(Optional.of(lease.holder())).join().stream()
        .anyMatch(held -> held.chunk().equals(lease.chunk()) && held.version() == lease.version());
  }

  private static boolean isExecutor(ProcessHandle process) {
    return process.info().commandLine().orElse("").contains("CoarseGrainedExecutorBackend");
  }

  private static List<String> rows(String output, String uri) {
    return output
        .lines()
        .filter(line -> line.startsWith(uri + " "))
        .map(line -> line.substring(uri.length() + 1))
        .sorted()
        .toList();
  }
}
