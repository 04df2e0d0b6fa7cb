package io.leasefs.tools.torture;

import static io.leasefs.tools.torture.CheckedDirectory.MIB;

import io.leasefs.client.CreateOptions;
import io.leasefs.client.FileWriter;
import io.leasefs.client.LeaseFs;
import io.leasefs.testkit.MiniCluster;
import io.leasefs.testkit.ServerChild;
import io.leasefs.tools.bench.MetricsClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Measures the {@link ResourceLevels} of all servers. */
final class ResourceProbe {
  private static final int MAX_UPLOADS = 6;
  private static final int PAUSES = 3;
  private static final int PAUSED_STREAMS = 12;
  private static final int PAUSED_STREAM_MIB = 6;
  private static final Duration RELEASE_LIMIT = Duration.ofSeconds(30);
  private static final Duration POLL = Duration.ofSeconds(1);
  private static final Duration HEALTH_LIMIT = Duration.ofSeconds(90);
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  private final MiniCluster cluster;
  private final MetricsClient metrics;
  private final String directory;
  private final Map<ServerChild, ProcessSample> before = new LinkedHashMap<>();
  private final Map<ServerChild, Long> uploadGrowthMib = new LinkedHashMap<>();
  private final byte[] block = new byte[MIB];

  /** Takes the first samples. */
  ResourceProbe(MiniCluster cluster, MetricsClient metrics, String directory) {
    this.cluster = cluster;
    this.metrics = metrics;
    this.directory = directory;
    sampleRole(cluster.masters());
    sampleRole(cluster.chunkServers());
  }

  /** Any server may end up as the leader or the busiest, so a role shares its highest level. */
  private void sampleRole(List<ServerChild> servers) {
    List<ProcessSample> samples = servers.stream().map(ProcessSample::of).toList();
    ProcessSample highest =
        new ProcessSample(
            samples.stream().mapToLong(ProcessSample::residentMib).max().orElseThrow(),
            samples.stream().mapToLong(ProcessSample::descriptors).max().orElseThrow());
    servers.forEach(server -> before.put(server, highest));
  }

  /**
   * Freezes a chunkserver while many large writes are in flight, so that the others must give up
   * their buffers. The random faults seldom do this to a server that is not restarted afterwards.
   */
  void failOverUnderLoad(Duration pause) throws InterruptedException {
    ServerChild victim = cluster.chunkServers().getLast();
    try (LeaseFs client = connect()) {
      for (int round = 0; round < PAUSES; round++) {
        List<FileWriter> writers = new ArrayList<>();
        for (int i = 0; i < PAUSED_STREAMS; i++) {
          FileWriter writer = create(client, "paused-" + i);
          writer.write(block, 0, 4096);
          writer.flush();
          writers.add(writer);
        }
        victim.freeze();
        try {
          writers.forEach(writer -> write(writer, PAUSED_STREAM_MIB));
          Thread.sleep(pause);
        } finally {
          victim.thaw();
        }
        writers.forEach(FileWriter::close);
        client.delete(directory, true, true);
        cluster.awaitHealthy(HEALTH_LIMIT);
      }
    }
  }

  /** Uploads until every server has stopped growing, then samples the idle cluster. */
  Map<String, ResourceLevels> measure() throws InterruptedException {
    try (LeaseFs client = connect()) {
      int uploads = 0;
      do {
        upload(client);
      } while (++uploads < MAX_UPLOADS && isAnyServerGrowing());
    }
    long deadline = System.nanoTime() + RELEASE_LIMIT.toNanos();
    Map<String, ResourceLevels> levels = levels();
    while (!levels.values().stream().allMatch(ResourceLevels::hasReleasedEverything)
        && System.nanoTime() - deadline < 0) {
      Thread.sleep(POLL);
      levels = levels();
    }
    return levels;
  }

  private void upload(LeaseFs client) {
    Map<ServerChild, ProcessSample> start = new LinkedHashMap<>();
    cluster.servers().forEach(server -> start.put(server, ProcessSample.of(server)));
    try (FileWriter writer = create(client, "upload")) {
      write(writer, ResourceLevels.UPLOAD_MIB);
    }
    start.forEach((server, sample) ->
        uploadGrowthMib.merge(
            server, ProcessSample.of(server).residentMib() - sample.residentMib(), Math::min));
    client.delete(directory, true, true);
  }

  private boolean isAnyServerGrowing() {
    return uploadGrowthMib.values().stream()
        .anyMatch(growth -> growth > ResourceLevels.MAX_UPLOAD_GROWTH_MIB);
  }

  private Map<String, ResourceLevels> levels() {
    Map<String, ResourceLevels> levels = new LinkedHashMap<>();
    before.forEach((server, first) -> {
      ProcessSample last = ProcessSample.of(server);
      levels.put(
          server.name(),
          new ResourceLevels(
              first.residentMib(),
              last.residentMib(),
              uploadGrowthMib.getOrDefault(server, 0L),
              payloadBuffers(server),
              first.descriptors(),
              last.descriptors()));
    });
    return levels;
  }

  private long payloadBuffers(ServerChild server) {
    if (cluster.masters().contains(server)) {
      return 0;
    }
    Long buffers = metrics.fetch(server).get("leasefs_payload_buffers");
    if (buffers == null) {
      throw new Violation(server.name() + " does not report its payload buffers");
    }
    return buffers;
  }

  private LeaseFs connect() {
    return LeaseFs.connect(cluster.clientConfig().withTimeout(TIMEOUT));
  }

  /** Creates a file with a replica on every chunkserver. */
  private FileWriter create(LeaseFs client, String name) {
    return client.create(
        directory + "/" + name,
        CreateOptions.DEFAULT.withParents(true).withReplication(cluster.chunkServers().size()));
  }

  private void write(FileWriter writer, int mib) {
    for (int i = 0; i < mib; i++) {
      writer.write(block);
    }
  }
}
