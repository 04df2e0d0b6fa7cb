package io.leasefs.client.file;

import io.leasefs.client.buffer.StreamBuffers;
import io.leasefs.client.data.AsyncReader;
import io.leasefs.client.data.OpenFiles;
import io.leasefs.client.edge.ClientEdges;
import io.leasefs.client.meta.MasterRouter;
import io.leasefs.client.small.SmallFileClient;
import io.leasefs.common.api.ChunkApi.ReadMode;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * The parts of a client that its open files use.
 *
 * @param reads measures lengths, so its layouts must not be stale in {@code readMode}
 * @param framesInFlight how many appends to one file may be unacknowledged
 * @param streamAfterBytes the run of sequential writes after which a file is streamed
 */
public record FileContext(
    OpenFiles openings,
    SmallFileClient smallFiles,
    Supplier<AsyncReader.Source> reads,
    ReadMode readMode,
    ClientEdges edges,
    MasterRouter router,
    StreamBuffers buffers,
    int framesInFlight,
    long streamAfterBytes,
    long timeoutNanos) {
  long now() {
    return edges.clock().nanos();
  }

  CompletableFuture<Void> pause(long nanos) {
    CompletableFuture<Void> over = new CompletableFuture<>();
    edges.scheduler().after(nanos, () -> over.complete(null));
    return over;
  }
}
