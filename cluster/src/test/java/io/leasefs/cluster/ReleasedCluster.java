package io.leasefs.cluster;

import static java.util.Objects.requireNonNull;

import io.leasefs.chunkserver.ChunkServerMain;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsConfig;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.master.MasterMain;
import io.leasefs.server.start.ServerProcess;
import io.leasefs.testkit.FreePorts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Collectors;

/**
 * Runs today's servers on the directories of a released mini-cluster. They run in this JVM, where a
 * server starts in a fraction of the time that a process needs.
 */
final class ReleasedCluster implements AutoCloseable {
  private final Path directory;
  private final int chunkServerCount;
  private final List<ServerAddress> masterAddresses = new ArrayList<>();
  private final StringJoiner peers = new StringJoiner(",");
  private final Map<Integer, ServerProcess> masters = new ConcurrentHashMap<>();
  private final Map<Integer, ServerProcess> chunkServers = new ConcurrentHashMap<>();

  ReleasedCluster(Path directory, int masterCount, int chunkServerCount) throws IOException {
    this.directory = directory;
    this.chunkServerCount = chunkServerCount;
    for (int number = 1; number <= masterCount; number++) {
      masterAddresses.add(FreePorts.next());
      peers.add(number + "=" + FreePorts.next());
    }
  }

  /** Starts all servers. The masters start together, because each waits for a leader. */
  void start(String... masterFlags) throws Exception {
    List<Callable<?>> starts = new ArrayList<>();
    for (int i = 1; i <= masterAddresses.size(); i++) {
      int number = i;
      starts.add(() -> masters.put(number, startMaster(number, List.of(masterFlags))));
    }
    try (ExecutorService threads = Executors.newCachedThreadPool()) {
      for (Future<?> started : starts.stream().map(threads::submit).toList()) {
        started.get();
      }
    }
    for (int number = 1; number <= chunkServerCount; number++) {
      chunkServers.put(number, startChunkServer(number));
    }
  }

  private ServerProcess startMaster(int number, List<String> extraFlags) throws Exception {
    Path data = directory.resolve(number == 1 ? "master" : "master" + number);
    List<String> flags = new ArrayList<>(extraFlags);
    flags.addAll(List.of("--id", Integer.toString(number), "--data", data.toString()));
    flags.addAll(List.of("--listen", masterAddresses.get(number - 1).toString()));
    flags.addAll(List.of("--admin", "127.0.0.1:0", "--trash-expiry", "36500d"));
    if (masterAddresses.size() > 1) {
      flags.addAll(List.of("--peers", peers.toString()));
    }
    return MasterMain.within(flags);
  }

  private ServerProcess startChunkServer(int number) throws Exception {
    String name = "cs" + number;
    List<String> flags = new ArrayList<>();
    flags.addAll(List.of("--name", name, "--rack", "r" + (number + 1) / 2));
    flags.addAll(List.of("--data", directory.resolve(name).toString()));
    flags.addAll(List.of("--listen", "127.0.0.1:0", "--admin", "127.0.0.1:0"));
    flags.add("--master");
    flags.add(masterAddresses.stream().map(Object::toString).collect(Collectors.joining(",")));
    return ChunkServerMain.within(flags);
  }

  int chunkServerCount() {
    return chunkServerCount;
  }

  LeaseFsConfig clientConfig() {
    return LeaseFsConfig.of(masterAddresses);
  }

  /** Opens a client, which the caller closes. */
  LeaseFs connect() {
    return LeaseFs.connect(clientConfig());
  }

  void stopMaster(int number) {
    requireNonNull(masters.remove(number)).close();
  }

  void stopChunkServer(int number) {
    requireNonNull(chunkServers.remove(number)).close();
  }

  /** Stops the servers as SIGTERM does, so that each master writes a checkpoint. */
  void stop() {
    chunkServers.values().forEach(ServerProcess::close);
    chunkServers.clear();
    masters.values().forEach(ServerProcess::close);
    masters.clear();
  }

  @Override
  public void close() {
    stop();
  }
}
