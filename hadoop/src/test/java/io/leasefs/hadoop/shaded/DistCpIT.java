package io.leasefs.hadoop.shaded;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.hash.Hashing;
import io.leasefs.hadoop.shaded.Installation.Command;
import io.leasefs.testkit.FreePorts;
import io.leasefs.testkit.MiniCluster;
import io.leasefs.testkit.MiniConfig;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.fs.permission.FsPermission;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Copies a tree from NameNode and DataNode processes with DistCp and the shaded jar. */
@Tag("distcp")
class DistCpIT {
  private static final java.nio.file.Path JARS =
      java.nio.file.Path.of("runtimes/hdfs/target/dependency/*").toAbsolutePath();
  private static final int LARGE_BYTES = (Integer.getInteger("distcp.mib", 150) << 20) + 17;
  private static final String PRESERVE = "-prugpt";

  private final Random random = new Random(1);

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  java.nio.file.Path directory;

  @Test
  void copiesPreservesAndUpdatesATree() throws Exception {
    MiniConfig config =
        MiniConfig.in(directory.resolve("cluster"), 3, List.of(), List.of())
            .withJvmFlags("-XX:TieredStopAtLevel=1");
    try (MiniCluster cluster = MiniCluster.start(config);
        Installation hadoop = new Installation(directory, JARS, Installation.SHADED_JAR);
        FileSystem hdfs = startHdfs(hadoop);
        FileSystem leaseFs = open("leasefs://" + cluster.masterAddress())) {
      hadoop.connectTo(cluster);
      createTree(hdfs);
      String source = hdfs.getUri() + "/tree";

      distCp(hadoop, source, "leasefs://test/plain");
      assertThat(describe(leaseFs, "/plain", false)).isEqualTo(describe(hdfs, "/tree", false));

      distCp(hadoop, "-p", source, "leasefs://test/tree");
      assertThat(describe(leaseFs, "/tree", true)).isEqualTo(describe(hdfs, "/tree", true));

      changeTree(hdfs);
      assertThat(distCp(hadoop, "-update", "-delete", PRESERVE, source, "leasefs://test/tree"))
          .contains("Bytes Copied=4000\n", "Files Skipped=20\n");
      assertThat(describe(leaseFs, "/tree", true)).isEqualTo(describe(hdfs, "/tree", true));

      distCp(hadoop, PRESERVE, "leasefs://test/tree", hdfs.getUri() + "/back");
      assertThat(describe(hdfs, "/back", true)).isEqualTo(describe(hdfs, "/tree", true));
    }
  }

  private FileSystem startHdfs(Installation hadoop) throws Exception {
    Files.writeString(
        directory.resolve("log4j.properties"),
        """
        log4j.rootLogger=INFO,stderr
        log4j.appender.stderr=org.apache.log4j.ConsoleAppender
        log4j.appender.stderr.target=System.err
        log4j.appender.stderr.layout=org.apache.log4j.SimpleLayout
        """);
    // The servers require these directories, which their Maven artifacts lack.
    for (String webApp : List.of("hdfs", "datanode", "static")) {
      Files.createDirectories(directory.resolve("webapps").resolve(webApp));
    }
    String uri = "hdfs://" + FreePorts.next();
    hadoop.set("fs.defaultFS", uri);
    hadoop.set("dfs.namenode.http-address", "127.0.0.1:0");
    hadoop.set("dfs.datanode.address", "127.0.0.1:0");
    hadoop.set("dfs.datanode.http.address", "127.0.0.1:0");
    hadoop.set("dfs.datanode.ipc.address", "127.0.0.1:0");
    hadoop.set("dfs.datanode.hostname", "localhost");
    hadoop.set("mapreduce.jobtracker.staging.root.dir", directory.resolve("staging"));
    List<String> nameNodeMain = List.of("org.apache.hadoop.hdfs.server.namenode.NameNode");
    hadoop.java(nameNodeMain, "-format").awaitExit(0);
    Command nameNode = hadoop.java(nameNodeMain);
    Command dataNode = hadoop.java(List.of("org.apache.hadoop.hdfs.server.datanode.DataNode"));
    while (!Files.readString(dataNode.err()).contains("Successfully sent block report")) {
      for (Command server : List.of(nameNode, dataNode)) {
        assertThat(server.process().isAlive()).as("see %s", server.err()).isTrue();
      }
      Thread.sleep(200);
    }
    return open(uri);
  }

  private static FileSystem open(String uri) throws IOException {
    return FileSystem.newInstance(URI.create(uri), new Configuration());
  }

  /** Returns the log, which ends with the job's counters. */
  private static String distCp(Installation hadoop, Object... arguments) throws Exception {
    List<String> distCp =
        List.of("org.apache.hadoop.tools.DistCp", "-Ddfs.checksum.combine.mode=COMPOSITE_CRC");
    return hadoop.java(distCp, arguments).awaitExit(0);
  }

  private void createTree(FileSystem hdfs) throws IOException {
    write(hdfs, "/tree/large", LARGE_BYTES);
    write(hdfs, "/tree/empty", 0);
    write(hdfs, "/tree/a b/größe=100%/データ", 70_000);
    for (int i = 0; i < 20; i++) {
      write(hdfs, "/tree/logs/" + i, 1000);
    }
    hdfs.mkdirs(new Path("/tree/empty directory"));
    hdfs.setOwner(new Path("/tree/logs"), "etl", "analysts");
    hdfs.setPermission(new Path("/tree/logs"), new FsPermission("1770"));
    hdfs.setOwner(new Path("/tree/large"), "etl", "analysts");
    hdfs.setPermission(new Path("/tree/large"), new FsPermission("640"));
    hdfs.setReplication(new Path("/tree/large"), (short) 2);
  }

  private void changeTree(FileSystem hdfs) throws IOException {
    // Only the checksum reveals this change: the length and the time stay the same.
    Path rewritten = new Path("/tree/logs/0");
    long modified = hdfs.getFileStatus(rewritten).getModificationTime();
    write(hdfs, rewritten.toString(), 1000);
    hdfs.setTimes(rewritten, modified, -1);
    write(hdfs, "/tree/logs/1", 2000);
    write(hdfs, "/tree/logs/new", 1000);
    hdfs.delete(new Path("/tree/logs/2"), false);
  }

  private void write(FileSystem fs, String path, int length) throws IOException {
    byte[] data = new byte[length];
    random.nextBytes(data);
    try (var out = fs.create(new Path(path))) {
      out.write(data);
    }
  }

  /** Maps each name in a directory to its contents and, if asked, its attributes. */
  private static Map<String, Object> describe(FileSystem fs, String parent, boolean attributes)
      throws IOException {
    Map<String, Object> entries = new TreeMap<>();
    for (FileStatus status : fs.listStatus(new Path(parent))) {
      String name = status.getPath().getName();
      Object contents =
          status.isDirectory() ? describe(fs, parent + "/" + name, attributes) : digest(fs, status);
      entries.put(name, attributes ? List.of(attributes(status), contents) : contents);
    }
    return entries;
  }

  private static String digest(FileSystem fs, FileStatus file) throws IOException {
    try (var in = fs.open(file.getPath())) {
      return Hashing.sha256().hashBytes(in.readAllBytes()).toString();
    }
  }

  private static List<Object> attributes(FileStatus status) {
    return List.of(
        status.getOwner(),
        status.getGroup(),
        status.getPermission().toString(),
        status.getReplication(),
        status.getModificationTime());
  }
}
