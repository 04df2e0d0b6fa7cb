package io.leasefs.hadoop;

import io.leasefs.client.LeaseFs;
import io.leasefs.testkit.MiniCluster;
import io.leasefs.testkit.MiniConfig;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.util.List;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileContext;
import org.apache.hadoop.fs.FileSystem;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/** One mini-cluster for all test classes. Static, since Hadoop's suites take no parameters. */
final class SharedCluster implements BeforeAllCallback {
  private static MiniCluster cluster;

  @Override
  public void beforeAll(ExtensionContext context) {
    context
        .getRoot()
        .getStore(ExtensionContext.Namespace.GLOBAL)
        .getOrComputeIfAbsent(SharedCluster.class, _ -> start());
  }

  private static AutoCloseable start() {
    try {
      cluster = MiniCluster.start(config(3));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return () -> {
      try (MiniCluster _ = cluster) {
        FileSystem.closeAll();
      }
    };
  }

  static MiniConfig config(int chunkServers) throws IOException {
    return MiniConfig.inNewFolder("leasefs-hadoop-", false, chunkServers, List.of(), List.of())
        .withJvmFlags("-XX:TieredStopAtLevel=1");
  }

  static URI uri() {
    return URI.create("leasefs://" + cluster.masterAddress());
  }

  static LeaseFs connect() {
    return cluster.connect();
  }

  static Configuration configuration() {
    Configuration conf = new Configuration(false);
    conf.set("fs.defaultFS", uri().toString());
    conf.set("fs.permissions.umask-mode", "022");
    conf.set("fs.AbstractFileSystem.leasefs.impl", LeaseAbstractFileSystem.class.getName());
    conf.set("fs.AbstractFileSystem.file.impl", "org.apache.hadoop.fs.local.LocalFs");
    return conf;
  }

  /** The cached instance, in its initial working directory. */
  static FileSystem fileSystem() throws IOException {
    FileSystem files = FileSystem.get(configuration());
    files.setWorkingDirectory(files.getHomeDirectory());
    return files;
  }

  static FileContext fileContext() throws IOException {
    return FileContext.getFileContext(configuration());
  }
}
