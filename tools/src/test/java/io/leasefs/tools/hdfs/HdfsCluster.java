package io.leasefs.tools.hdfs;

import static io.leasefs.tools.hdfs.Options.CHUNK_BYTES;
import static io.leasefs.tools.hdfs.Options.METADATA_HEAP;
import static io.leasefs.tools.hdfs.Options.REPLICAS;
import static io.leasefs.tools.hdfs.Options.STORAGE_HEAP;

import io.leasefs.testkit.FreePorts;
import io.leasefs.tools.bench.Target;
import java.io.Closeable;
import java.io.IOException;
import java.io.Writer;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FSDataInputStream;
import org.apache.hadoop.fs.FSDataOutputStream;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.hdfs.DistributedFileSystem;
import org.apache.hadoop.hdfs.protocol.HdfsConstants.DatanodeReportType;

/** A NameNode and three DataNodes on loopback. */
final class HdfsCluster implements Target, Closeable {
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

  HdfsCluster(Options options) throws IOException, InterruptedException {
    this.options = options;
    processes = new Processes("hdfs", options);
    Configuration configuration = new Configuration();
    configuration.addResource(configure());

    processes.run("format", java(METADATA_HEAP, NAME_NODE, "-format"));
    processes.start("namenode", java(METADATA_HEAP, NAME_NODE));
    for (int i = 1; i <= REPLICAS; i++) {
      String name = "datanode" + i;
      String data = "-Ddfs.datanode.data.dir=" + processes.directory().resolve(name).toUri();
      processes.start(name, java(STORAGE_HEAP, DATA_NODE, data));
    }
    client = (DistributedFileSystem) FileSystem.newInstance(configuration);
    processes.awaitReady(
        () ->
            client.getDataNodeStats(DatanodeReportType.LIVE).length == REPLICAS
                && !client.isInSafeMode());
  }

  /** Writes the configuration into the cluster's directory and returns the file of settings. */
  private Path configure() throws IOException {
    var directory = processes.directory();
    Configuration site = new Configuration(false);
    site.set("fs.defaultFS", "hdfs://" + FreePorts.next());
    site.set("hadoop.tmp.dir", directory.toString());
    site.setInt("dfs.replication", REPLICAS);
    site.setInt("dfs.blocksize", CHUNK_BYTES);
    site.setInt("io.file.buffer.size", 128 << 10);
    site.setInt("dfs.namenode.handler.count", 32);
    site.set("dfs.namenode.http-address", ANY_PORT);
    site.set("dfs.datanode.address", ANY_PORT);
    site.set("dfs.datanode.http.address", ANY_PORT);
    site.set("dfs.datanode.ipc.address", ANY_PORT);
    site.set("dfs.datanode.hostname", "localhost");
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

  @Override
  public Output create(String path) throws IOException {
    FSDataOutputStream stream = client.create(new Path(path), false);
    return new Output() {
      @Override
      public void write(byte[] bytes, int from, int length) throws IOException {
        stream.write(bytes, from, length);
      }

      @Override
      public void flush(boolean sync) throws IOException {
        if (sync) {
          stream.hsync();
        } else {
          stream.hflush();
        }
      }

      @Override
      public void close() throws IOException {
        stream.close();
      }
    };
  }

  @Override
  public Input open(String path) throws IOException {
    FSDataInputStream stream = client.open(new Path(path));
    return new Input() {
      @Override
      public int read(byte[] bytes, int from, int length) throws IOException {
        return stream.read(bytes, from, length);
      }

      @Override
      public void readFully(long offset, byte[] bytes) throws IOException {
        stream.readFully(offset, bytes);
      }

      @Override
      public void close() throws IOException {
        stream.close();
      }
    };
  }

  @Override
  public boolean exists(String path) throws IOException {
    return client.exists(new Path(path));
  }

  @Override
  public long length(String path) throws IOException {
    return client.getFileStatus(new Path(path)).getLen();
  }

  @Override
  public int countEntries(String directory) throws IOException {
    return client.listStatus(new Path(directory)).length;
  }

  @Override
  public void mkdirs(String path) throws IOException {
    require(client.mkdirs(new Path(path)), "create", path);
  }

  @Override
  public void rename(String from, String to) throws IOException {
    require(client.rename(new Path(from), new Path(to)), "rename", from);
  }

  @Override
  public void delete(String path) throws IOException {
    require(client.delete(new Path(path), true), "delete", path);
  }

  private static void require(boolean succeeded, String action, String path) throws IOException {
    if (!succeeded) {
      throw new IOException("HDFS could not " + action + " " + path);
    }
  }

  @Override
  public void close() throws IOException {
    try (processes) {
      client.close();
    }
  }
}
