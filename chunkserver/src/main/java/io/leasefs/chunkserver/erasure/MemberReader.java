package io.leasefs.chunkserver.erasure;

import io.leasefs.chunkserver.pipeline.PeerConnector;
import io.leasefs.common.api.ChunkApi.ReadMode;
import io.leasefs.common.api.ChunkApi.ReadRequest;
import io.leasefs.common.api.DirectReads;
import io.leasefs.common.api.Erasure;
import io.leasefs.common.api.Frame;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;

/**
 * Reads the stored members of stripes. Like a client, it prefers the direct port and continues a
 * failed read over gRPC, which reports the cause. Thread-safe; never blocks.
 */
final class MemberReader {
  /** Each occupies a thread of the executor. Further reads use gRPC. */
  private static final int MAX_DIRECT_READS = 12;

  /** After this long without a byte, the read continues over gRPC, under the failure detector. */
  private static final long SILENCE_NANOS = 500_000_000L;

  private final PeerConnector servers;
  private final Executor executor;
  private final Semaphore directReads = new Semaphore(MAX_DIRECT_READS);

  MemberReader(PeerConnector servers, Executor executor) {
    this.servers = servers;
    this.executor = executor;
  }

  /** Puts verified bytes into an empty target. The read has failed unless that ends up full. */
  CompletableFuture<?> read(Erasure.Source source, long offset, ByteBuffer target, boolean urgent) {
    if (!target.hasRemaining()) {
      return CompletableFuture.allOf();
    }
    DirectReads direct = servers.directReads(source.server());
    // A source counts direct reads as those of clients, so a background copy would give way to
    // itself.
    if (!urgent || !direct.isOffered(source.address()) || !directReads.tryAcquire()) {
      return readOverGrpc(source, offset, target);
    }
    return CompletableFuture.runAsync(() -> readDirect(direct, source, offset, target), executor)
        .thenCompose(_ ->
            target.hasRemaining()
                ? readOverGrpc(source, offset, target).thenRun(() -> {})
                : CompletableFuture.allOf());
  }

  private void readDirect(
      DirectReads direct, Erasure.Source source, long offset, ByteBuffer target) {
    var range =
        new DirectReads.ChunkRange(
            source.chunk(), source.seal(), offset, offset + target.remaining());
    try (DirectReads.RangeReader reader = direct.open(source.address(), range, SILENCE_NANOS)) {
      if (reader != null) {
        reader.read(target, 0);
      }
    } catch (IOException ignored) {
      // The target is not full, so the read continues over gRPC.
    } finally {
      directReads.release();
    }
  }

  private CompletableFuture<?> readOverGrpc(Erasure.Source source, long offset, ByteBuffer target) {
    ReadRequest request =
        new ReadRequest(
            source.chunk(),
            source.version(),
            Optional.of(source.seal()),
            offset + target.position(),
            target.remaining(),
            ReadMode.DEFAULT,
            /* findsData= */ false,
            /* storedOnly= */ true,
            Optional.empty());
    return servers
        .connect(source.server(), source.address())
        .read(
            request,
            part -> {
              if (part.offset() == offset + target.position()
                  && part.payload().remaining() <= target.remaining()
                  && part.checksums().match(part.payload(), Frame.PIECE)) {
                target.put(part.payload().duplicate());
              }
            });
  }
}
