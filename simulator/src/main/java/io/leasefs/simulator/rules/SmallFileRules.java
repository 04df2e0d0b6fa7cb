package io.leasefs.simulator.rules;

import io.leasefs.client.edge.Network;
import io.leasefs.common.api.AdminApi;
import io.leasefs.common.api.ChunkApi;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.simulator.runtime.EventLoop;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * Watches one client's calls: it may commit a small chunk only after every server it was sent to
 * has acknowledged it (I6), and never sends a handle twice (I5).
 */
public final class SmallFileRules implements Network {
  private final EventLoop loop;
  private final Network network;

  /** For each chunk, the servers it was sent to and whether they have acknowledged it. */
  private final Map<ChunkHandle, Map<ServerAddress, Boolean>> sent = new HashMap<>();

  public SmallFileRules(EventLoop loop, Network network) {
    this.loop = loop;
    this.network = network;
  }

  @Override
  public MasterApi master(ServerAddress address) {
    return Calls.watch(
        MasterApi.class,
        network.master(address),
        "writeFiles",
        (arguments, answer) -> {
          ((SmallFiles.Batch) arguments[1]).members().forEach(this::commits);
          return answer;
        });
  }

  @Override
  @SuppressWarnings("FutureReturnValueIgnored") // The watcher returns it to the caller.
  public ChunkApi chunkServer(ServerAddress address) {
    return Calls.watch(
        ChunkApi.class,
        network.chunkServer(address),
        "storeChunks",
        (arguments, answer) ->
            stores(address, (List<?>) arguments[1], (CompletableFuture<?>) answer));
  }

  @Override
  public AdminApi admin(ServerAddress address) {
    return network.admin(address);
  }

  @Override
  public void close() {
    network.close();
  }

  private CompletableFuture<?> stores(
      ServerAddress server, List<?> chunks, CompletableFuture<?> answer) {
    List<ChunkHandle> handles =
        chunks.stream().map(chunk -> ((SmallFiles.Chunk) chunk).spec().handle()).toList();
    for (ChunkHandle chunk : handles) {
      if (servers(chunk).put(server, false) != null) {
        loop.violated("I5", "chunk " + chunk + " is sent to " + server + " twice");
      }
    }
    return answer.thenRun(() -> handles.forEach(chunk -> servers(chunk).put(server, true)));
  }

  private void commits(SmallFiles.Change change) {
    change
        .content()
        .map(SmallFiles.Content::chunk)
        .filter(chunk -> servers(chunk).isEmpty() || servers(chunk).containsValue(false))
        .ifPresent(chunk ->
            loop.violated(
                "I6", "chunk " + chunk + " is committed with acknowledgements " + servers(chunk)));
  }

  private Map<ServerAddress, Boolean> servers(ChunkHandle chunk) {
    return sent.computeIfAbsent(chunk, c -> new LinkedHashMap<>());
  }
}
