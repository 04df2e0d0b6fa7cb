package io.leasefs.tools.features;

import com.google.common.io.Closer;
import io.leasefs.client.CacheOptions;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.nio.LeaseFsProvider;
import io.leasefs.s3.AccessKey;
import io.leasefs.testkit.FreePorts;
import io.leasefs.testkit.MiniCluster;
import io.leasefs.tools.s3.S3Files;
import io.leasefs.tools.torture.Frontends;
import io.leasefs.tools.torture.GuardedProcess;
import java.io.IOException;
import java.net.URI;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The interfaces of a cluster that a plan needs, each with its default settings. */
final class Testbed {
  final Plan plan;
  final Path scratch;
  final LeaseFs client;
  final LeaseFs cachingClient;
  final FileSystem observer;
  final S3Files s3;
  private final @Nullable HadoopFiles hadoop;
  private final Map<Interface, Path> roots = new EnumMap<>(Interface.class);
  private final MiniCluster cluster;
  private final Closer closer;

  /** Registers everything that it starts with the closer. */
  Testbed(MiniCluster cluster, Plan plan, Closer closer) throws IOException, InterruptedException {
    this.cluster = cluster;
    this.plan = plan;
    this.closer = closer;
    scratch = cluster.directory().resolve("bench").toAbsolutePath();
    client = cluster.connect();
    closer.register(client::close);
    cachingClient = LeaseFs.connect(cluster.clientConfig().withCache(CacheOptions.named("bench")));
    closer.register(cachingClient::close);
    observer = newFileSystem();
    roots.put(Interface.DISK, Files.createDirectories(scratch.resolve("disk")));
    roots.put(Interface.NIO, newFileSystem().getPath("/"));
    if (plan.interfaces().contains(Interface.MOUNT)) {
      // The removal of the cluster's directory must never enter a mount.
      Path point = Files.createTempDirectory("leasefs-bench-mount-").toRealPath();
      start("mount", leasefs("mount", point.toString()), point.toString(), Optional.of(point));
      roots.put(Interface.MOUNT, point);
    }
    AccessKey key = AccessKey.random();
    String address = FreePorts.next().toString();
    s3 = new S3Files(URI.create("http://" + address), key);
    if (plan.interfaces().contains(Interface.S3)) {
      ProcessBuilder gateway = leasefs("s3", "--listen", address);
      gateway.environment().put("LEASEFS_S3_ACCESS_KEY", key.id());
      gateway.environment().put("LEASEFS_S3_SECRET_KEY", key.secret());
      start("s3", gateway, address, Optional.empty());
    }
    hadoop =
        plan.interfaces().contains(Interface.HADOOP)
            ? closer.register(new HadoopFiles(plan.hadoop(), cluster.masterAddress()))
            : null;
  }

  HadoopFiles hadoop() {
    return Objects.requireNonNull(hadoop);
  }

  Path root(Interface via) {
    return Objects.requireNonNull(roots.get(via));
  }

  ProcessBuilder leasefs(String... arguments) {
    return Frontends.command(cluster, cluster.clientConfig(), arguments);
  }

  private FileSystem newFileSystem() {
    Map<String, ?> settings = Map.of("config", cluster.clientConfig());
    return closer.register(
        new LeaseFsProvider().newFileSystem(URI.create("leasefs://bench/"), settings));
  }

  private void start(String name, ProcessBuilder command, String address, Optional<Path> point)
      throws IOException, InterruptedException {
    var process = new GuardedProcess(name, command, address, point, scratch.resolve(name + ".log"));
    closer.register(process::kill);
    process.awaitReady("leave it out with --interfaces");
  }
}
