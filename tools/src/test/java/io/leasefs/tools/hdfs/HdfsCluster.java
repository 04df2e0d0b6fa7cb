package io.leasefs.tools.hdfs;

import static io.leasefs.tools.hdfs.Options.CHUNK_BYTES;
import static io.leasefs.tools.hdfs.Options.METADATA_HEAP;
import static io.leasefs.tools.hdfs.Options.REPLICAS;
import static io.leasefs.tools.hdfs.Options.STORAGE_HEAP;

import io.leasefs.testkit.FreePorts;
import java.io.Closeable;
import java.io.IOException;
import java.io.Writer;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.BiFunction;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.hdfs.DistributedFileSystem;
import org.apache.hadoop.hdfs.protocol.HdfsConstants.DatanodeReportType;

/** A NameNode on this host, and its DataNodes. */
final class HdfsCluster implements Closeable {
  private static final String NAME_NODE = "org.apache.hadoop.hdfs.server.namenode.NameNode";
  private static final String DATA_NODE = "org.apache.hadoop.hdfs.server.datanode.DataNode";
  private static final String ANY_PORT = "127.0.0.1:0";

  /** The audit log is off, as in a new Hadoop installation. */
  private static final String LOGGING =
      """
      log4j.rootLogger=INFO,out
      log4j.appender.out=org.apache.log4j.ConsoleAppender
      log4j.appender.out.layout=org.apache.log4j.TTCCLayout
      log4j.logger.org.apache.hadoop.hdfs.server.namenode.FSNamesystem.audit=WARN
      """;

  private final Options options;
  private final Processes processes;
  private final DistributedFileSystem client;

  static HdfsCluster onLoopback(Options options) throws IOException, InterruptedException {
    return new HdfsCluster(
        options,
        FreePorts.next().toString(),
        Collections.nCopies(REPLICAS, "localhost"),
        CHUNK_BYTES,
        (_, command) -> command);
  }

  /** {@code onHost} returns the command that runs another on one of the DataNodes' hosts. */
  HdfsCluster(
      Options options,
      String nameNode,
      List<String> hosts,
      int blockBytes,
      BiFunction<String, List<String>, List<String>> onHost)
      throws IOException, InterruptedException {
    this.options = options;
    processes = new Processes("hdfs", options);
    Configuration configuration = new Configuration();
    configuration.addResource(configure(nameNode, blockBytes));

    processes.run("format", java(METADATA_HEAP, NAME_NODE, "-format"));
    processes.start("namenode", java(METADATA_HEAP, NAME_NODE));
    for (int i = 1; i <= hosts.size(); i++) {
      String name = "datanode" + i;
      String data = "-Ddfs.datanode.data.dir=" + processes.directory().resolve(name).toUri();
      String host = hosts.get(i - 1);
      processes.start(
          name,
          onHost.apply(
              host,
              java(
                  STORAGE_HEAP,
                  DATA_NODE,
                  data,
                  "-Ddfs.datanode.hostname=" + host,
                  "-Ddfs.datanode.address=" + host + ":0")));
    }
    client = (DistributedFileSystem) FileSystem.newInstance(configuration);
    processes.awaitReady(() ->
        client.getDataNodeStats(DatanodeReportType.LIVE).length == hosts.size()
            && !client.isInSafeMode());
  }

  /** Writes the configuration into the cluster's directory and returns the file of settings. */
  private Path configure(String nameNode, int blockBytes) throws IOException {
    var directory = processes.directory();
    Configuration site = new Configuration(false);
    site.set("fs.defaultFS", "hdfs://" + nameNode);
    site.set("hadoop.tmp.dir", directory.toString());
    site.setInt("dfs.replication", REPLICAS);
    site.setInt("dfs.blocksize", blockBytes);
    site.setInt("io.file.buffer.size", 128 << 10);
    site.setInt("dfs.namenode.handler.count", 32);
    site.set("dfs.namenode.http-address", ANY_PORT);
    site.set("dfs.datanode.http.address", ANY_PORT);
    site.set("dfs.datanode.ipc.address", ANY_PORT);
    // hdfs-default.xml overrides core-site.xml, and only HDFS reads hdfs-site.xml.
    for (String file : List.of("core-site.xml", "hdfs-site.xml")) {
      try (Writer writer = Files.newBufferedWriter(directory.resolve(file))) {
        site.writeXml(writer);
      }
    }
    Files.writeString(directory.resolve("log4j.properties"), LOGGING);
    // The servers require these directories, which their Maven artifacts lack.
    for (String webApp : List.of("hdfs", "datanode", "static")) {
      Files.createDirectories(directory.resolve("webapps").resolve(webApp));
    }
    return new Path(directory.resolve("hdfs-site.xml").toUri());
  }

  private List<String> java(String... arguments) {
    List<String> command = new ArrayList<>();
    command.add(options.hdfsJava().toString());
    command.add("-Djava.io.tmpdir=" + processes.directory());
    command.addAll(List.of("-cp", processes.directory() + ":" + options.hdfsJars().resolve("*")));
    command.addAll(List.of(arguments));
    return command;
  }

  HdfsTarget target() {
    return new HdfsTarget(client);
  }

  /** The file that configures further clients. */
  String siteFile() {
    return processes.directory().resolve("hdfs-site.xml").toString();
  }

  @Override
  public void close() throws IOException {
    try (processes) {
      client.close();
    }
  }
}
