package io.leasefs.simulator.workload;

import io.leasefs.client.edge.Network;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.model.FileLayout;
import io.leasefs.simulator.rules.Calls;
import java.util.concurrent.CompletableFuture;

/** Withholds the master's answers to a client's LocateWrite until it is released. */
final class HeldLayout {
  private final CompletableFuture<Boolean> arrived = new CompletableFuture<>();
  private final CompletableFuture<Boolean> released = new CompletableFuture<>();

  /** Completes when the first layout that names a primary is being held. */
  CompletableFuture<?> arrived() {
    return arrived;
  }

  void release() {
    released.complete(true);
  }

  /** Returns a network whose answers are withheld. */
  Network watch(Network network) {
    return Calls.watch(Network.class, network, "master", (_, master) -> watch((MasterApi) master));
  }

  @SuppressWarnings("FutureReturnValueIgnored") // The watcher returns it to the caller.
  private MasterApi watch(MasterApi master) {
    return Calls.watch(
        MasterApi.class,
        master,
        "locateWrite",
        (_, answer) ->
            ((CompletableFuture<?>) answer).thenCompose(layout -> hold((FileLayout) layout)));
  }

  private CompletableFuture<FileLayout> hold(FileLayout layout) {
    if (layout.chunks().stream().noneMatch(chunk -> chunk.primary().isPresent())) {
      return CompletableFuture.completedFuture(layout);
    }
    arrived.complete(true);
    return released.thenApply(_ -> layout);
  }
}
