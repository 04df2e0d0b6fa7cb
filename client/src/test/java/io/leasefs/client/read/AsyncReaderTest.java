package io.leasefs.client.read;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.edge.ClientEdges;
import io.leasefs.client.fake.FakeMaster;
import io.leasefs.client.fake.FakeNetwork;
import io.leasefs.client.fake.Layouts;
import io.leasefs.client.fake.VirtualTime;
import io.leasefs.client.meta.LocationCache;
import io.leasefs.client.meta.MasterRouter;
import io.leasefs.client.retry.RetryPolicy;
import io.leasefs.common.api.ChunkApi.ReadMode;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FileLayout;
import io.leasefs.common.model.FilePath;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class AsyncReaderTest {
  private static final long SECOND = 1_000_000_000L;

  /** Knows one file, with one byte in each chunk. */
  private static final class Master extends FakeMaster {
    int length = LocationCache.PAGE + 2;

    @Override
    public CompletableFuture<FileLayout> layout(FilePath path, int from, int limit) {
      return layout(Layouts.FILE, from, limit);
    }

    @Override
    public CompletableFuture<FileLayout> layout(FileId file, int from, int limit) {
      int to = Math.min(length, from + limit);
      Optional<ChunkSeal> seal = Optional.of(new ChunkSeal(2, 1, 0));
      List<ChunkLayout> chunks =
          IntStream.range(from, to)
              .mapToObj(i -> Layouts.chunk(i, i, 1 << 20, 1, 0, List.of(1), seal))
              .toList();
      return CompletableFuture.completedFuture(
          new FileLayout(file, Layouts.status(length, 0, length), chunks, to == length));
    }
  }

  @Test
  void newReaderIgnoresPagesCachedBeforeATruncation() {
    VirtualTime time = new VirtualTime();
    Master master = new Master();
    FakeNetwork network = new FakeNetwork();
    network.masters.put(Layouts.address(9).toString(), master);
    ClientEdges edges = new ClientEdges(time, time, () -> 0, network);
    MasterRouter router =
        new MasterRouter(
            List.of(Layouts.address(9)), new ClientId(1, 1), edges, RetryPolicy.DEFAULT, SECOND);
    AsyncReader.Source source =
        new AsyncReader.Source(
            edges,
            router,
            new LocationCache(1),
            new ChunkReads(edges, router),
            RetryPolicy.DEFAULT,
            10 * SECOND,
            SECOND,
            /* metadata= */ null);
    AsyncReader before = AsyncReader.open(Layouts.PATH, source, ReadMode.DEFAULT).join();
    assertThat(before.length()).isCompletedWithValue((long) master.length);

    master.length--;
    time.pass(SECOND);

    AsyncReader after = AsyncReader.open(Layouts.PATH, source, ReadMode.DEFAULT).join();
    assertThat(after.read(master.length, ByteBuffer.allocate(1))).isCompletedWithValue(-1);
  }
}
