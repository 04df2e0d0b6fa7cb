package io.leasefs.tools.demo;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.lease.LeaseTerms;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.Member;
import io.leasefs.testkit.MiniCluster;
import io.leasefs.testkit.MiniConfig;
import io.leasefs.testkit.ServerChild;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;

/** A demo's own mini-cluster, its clients and its narration. Thread-safe. */
public final class DemoStage implements AutoCloseable {
  /** The usual number of chunkservers. */
  public static final int NODES = 4;

  private final LeaseTerms terms;
  private final Consumer<String> narrator;
  private final MiniCluster cluster;
  private final List<LeaseFs> clients = new CopyOnWriteArrayList<>();

  /** Starts the cluster. */
  public DemoStage(MiniConfig config, long ttlNanos, Consumer<String> narrator)
      throws IOException, InterruptedException {
    this.terms = LeaseTerms.ofTtl(ttlNanos);
    this.narrator = narrator;
    say(
        "Starting a cluster with %s chunkservers in %s."
            .formatted(config.chunkServers(), config.folder()));
    this.cluster = MiniCluster.start(config);
  }

  /** One master and chunkservers that allow faults, in a new temporary directory. */
  public static MiniConfig config(long ttlNanos, boolean keep, int chunkServers)
      throws IOException {
    List<String> masterFlags = new ArrayList<>(MiniConfig.leaseTtl(ttlNanos));
    masterFlags.add("--allow-faults");
    return MiniConfig.inNewFolder(
            "leasefs-demo-", keep, chunkServers, masterFlags, List.of("--allow-faults"))
        .withJvmFlags("-XX:TieredStopAtLevel=1");
  }

  public MiniCluster cluster() {
    return cluster;
  }

  public LeaseTerms terms() {
    return terms;
  }

  /** A new client, which is closed with the stage. */
  public LeaseFs connect() {
    LeaseFs client = cluster.connect();
    clients.add(client);
    return client;
  }

  /** The first member of the chunk's configuration. */
  ServerChild primaryOf(ChunkLayout chunk) {
    Member first = chunk.configuration().members().getFirst();
    return cluster.chunkServer(first.server().name()).orElseThrow();
  }

  /** Prints a sentence with the elapsed time. */
  public void say(String sentence) {
    narrator.accept(sentence);
  }

  @Override
  public void close() {
    try (cluster) {
      clients.forEach(LeaseFs::close);
    }
  }
}
