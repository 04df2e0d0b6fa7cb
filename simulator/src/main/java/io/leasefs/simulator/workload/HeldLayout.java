package io.leasefs.simulator.workload;

import com.google.common.reflect.Reflection;
import io.leasefs.client.edge.Network;
import io.leasefs.common.api.AdminApi;
import io.leasefs.common.api.ChunkApi;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.model.FileLayout;
import io.leasefs.common.model.ServerAddress;
import java.util.concurrent.CompletableFuture;

/** A client's network that withholds the master's answers to LocateWrite until it is released. */
final class HeldLayout implements Network {
  private final Network network;
  private final CompletableFuture<Boolean> arrived = new CompletableFuture<>();
  private final CompletableFuture<Boolean> released = new CompletableFuture<>();

  HeldLayout(Network network) {
    this.network = network;
  }

  /** Completes when the first layout that names a primary is being held. */
  CompletableFuture<?> arrived() {
    return arrived;
  }

  void release() {
    released.complete(true);
  }

  @Override
  public MasterApi master(ServerAddress address) {
    MasterApi master = network.master(address);
    return Reflection.newProxy(
        MasterApi.class,
        (_, method, arguments) -> {
          Object answer = method.invoke(master, arguments);
          return method.getName().equals("locateWrite")
              ? ((CompletableFuture<?>) answer).thenCompose(layout -> hold((FileLayout) layout))
              : answer;
        });
  }

  private CompletableFuture<FileLayout> hold(FileLayout layout) {
    if (layout.chunks().stream().noneMatch(chunk -> chunk.primary().isPresent())) {
      return CompletableFuture.completedFuture(layout);
    }
    arrived.complete(true);
    return released.thenApply(_ -> layout);
  }

  @Override
  public AdminApi admin(ServerAddress address) {
    return network.admin(address);
  }

  @Override
  public ChunkApi chunkServer(ServerAddress address) {
    return network.chunkServer(address);
  }

  @Override
  public void close() {
    network.close();
  }
}
