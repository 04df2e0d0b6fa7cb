package io.leasefs.client.file;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.buffer.StreamBuffers;
import io.leasefs.client.edge.ClientEdges;
import io.leasefs.client.fake.FakeNetwork;
import io.leasefs.client.fake.Layouts;
import io.leasefs.client.fake.VirtualTime;
import io.leasefs.client.meta.ClientSession;
import io.leasefs.client.meta.MasterRouter;
import io.leasefs.client.retry.RetryPolicy;
import io.leasefs.client.write.append.OpenFiles;
import io.leasefs.client.write.frame.SendRate;
import io.leasefs.client.write.frame.WriteLimits;
import io.leasefs.client.write.small.SmallFileClient;
import io.leasefs.common.api.ChunkApi.ReadMode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.ServerAddress;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class OpenFileTest {
  private static final int HELD_BYTES = 256 << 10;
  private static final long TIMEOUT_NANOS = 30_000_000_000L;

  @Test
  void fileThatOutgrowsADelegationsMemoryWaitsIfNoSharedBufferIsLeft() {
    FileContext context = context(StreamBuffers.forHeap(16 << 20)); // two shared frames
    assertThat(outgrowMemory(context)).isCompleted();
    assertThat(outgrowMemory(context)).isCompleted();
    assertThat(outgrowMemory(context)).isNotDone();
  }

  private static CompletableFuture<Void> outgrowMemory(FileContext context) {
    OpenFileTable table =
        new OpenFileTable(
            context,
            new OpenFileTable.Listener() {
              @Override
              public void changed(FileId file) {}

              @Override
              public void lost(FileId file, LeaseFsException cause) {}
            });
    table.use(
        new DelegatedFiles() {
          @Override
          public Optional<HandOver> handOver(FileId file) {
            return Optional.of(
                new HandOver(ByteBuffer.allocate(HELD_BYTES), new CompletableFuture<>()));
          }
        });
    return table.adoptDelegated(Layouts.status(0, 0, 0)).write(HELD_BYTES, ByteBuffer.allocate(1));
  }

  private static FileContext context(StreamBuffers buffers) {
    VirtualTime time = new VirtualTime();
    ClientEdges edges = new ClientEdges(time, time, () -> 0, new FakeNetwork());
    MasterRouter router =
        new MasterRouter(
            List.of(ServerAddress.parse("master:1")),
            new ClientId(1, 1),
            edges,
            RetryPolicy.DEFAULT,
            TIMEOUT_NANOS);
    ClientSession session = new ClientSession(edges, router);
    OpenFiles openings = new OpenFiles(edges, router, session, WriteLimits.DEFAULT, new SendRate());
    return new FileContext(
        openings,
        new SmallFileClient(edges, router, session, openings, WriteLimits.DEFAULT),
        () -> {
          throw new AssertionError("nothing is read");
        },
        ReadMode.DEFAULT,
        edges,
        router,
        buffers,
        4,
        1 << 20,
        TIMEOUT_NANOS);
  }
}
