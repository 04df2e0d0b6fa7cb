package io.leasefs.client.read;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.edge.ClientEdges;
import io.leasefs.client.edge.MonitoredNetwork;
import io.leasefs.client.fake.FakeChunkServer;
import io.leasefs.client.fake.FakeNetwork;
import io.leasefs.client.fake.Layouts;
import io.leasefs.client.fake.VirtualTime;
import io.leasefs.client.meta.MasterRouter;
import io.leasefs.client.retry.RetryPolicy;
import io.leasefs.common.api.ChunkApi.ReadEnd;
import io.leasefs.common.api.ChunkApi.ReadMode;
import io.leasefs.common.api.ChunkApi.ReadPart;
import io.leasefs.common.api.ChunkApi.ReadRequest;
import io.leasefs.common.api.ChunkApi.Sink;
import io.leasefs.common.api.Frame;
import io.leasefs.common.checksum.Checksums;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ClientId;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class HedgedReadTest {
  private static final long MS = 1_000_000;

  private final VirtualTime time = new VirtualTime();
  private final List<Asked> asked = new ArrayList<>();
  private final ByteBuffer target = ByteBuffer.allocate(4);
  private final ChunkReads reads;
  private long receivedBytes;

  private record Asked(
      int server, long offset, Sink<ReadPart> sink, CompletableFuture<ReadEnd> end) {
    void send(byte... bytes) {
      ByteBuffer payload = ByteBuffer.wrap(bytes);
      sink.accept(new ReadPart(offset, Checksums.of(payload, Frame.PIECE), payload));
    }

    void finish(byte... bytes) {
      send(bytes);
      end.complete(new ReadEnd(4, 1, true));
    }
  }

  HedgedReadTest() {
    FakeNetwork network = new FakeNetwork();
    for (int server : List.of(1, 2)) {
      network.chunkServers.put(
          Layouts.address(server).toString(),
          new FakeChunkServer() {
            @Override
            public long receivedBytes() {
              return receivedBytes;
            }

            @Override
            public CompletableFuture<ReadEnd> read(ReadRequest request, Sink<ReadPart> parts) {
              Asked read = new Asked(server, request.offset(), parts, new CompletableFuture<>());
              asked.add(read);
              return read.end();
            }
          });
    }
    ClientEdges edges = new ClientEdges(time, time, () -> 0, new MonitoredNetwork(network, time));
    reads =
        new ChunkReads(
            edges,
            new MasterRouter(
                List.of(Layouts.address(9)), new ClientId(1, 1), edges, RetryPolicy.DEFAULT, MS));
  }

  private CompletableFuture<ReadEnd> read() {
    ChunkLayout chunk =
        Layouts.chunk(0, 0, 1 << 20, 1, 0, List.of(1, 2), Optional.of(new ChunkSeal(2, 4, 0)));
    return reads.read(chunk, 0, target.clear(), ReadMode.DEFAULT, new ReadCancellation());
  }

  @Test
  void frozenReplicaCostsOneHedgeDelayAndIsThenAvoided() {
    CompletableFuture<ReadEnd> first = read();
    asked.get(0).send(new byte[] {1, 2});
    time.pass(99 * MS);
    assertThat(asked).hasSize(1);
    time.pass(2 * MS);
    asked.get(1).finish(new byte[] {3, 4});
    asked.get(0).finish(new byte[] {9, 9});

    assertThat(first).isCompleted();
    assertThat(target.array()).containsExactly(1, 2, 3, 4);
    assertThat(read()).isNotDone();
    assertThat(asked.get(2).server()).isEqualTo(asked.get(1).server());
  }

  @Test
  void slowReplicaStillServesWhenTheHedgeFails() {
    CompletableFuture<ReadEnd> read = read();
    time.pass(1_500 * MS);
    asked.get(1).end().completeExceptionally(new LeaseFsException(ErrorCode.UNREACHABLE, "down"));
    assertThat(read).isNotDone();
    asked.get(0).finish(new byte[] {1, 2, 3, 4});
    assertThat(read).isCompleted();
  }

  @Test
  void loserIsAskedAgainWhenTheWinnerFails() {
    CompletableFuture<ReadEnd> read = read();
    time.pass(101 * MS);
    asked.get(1).send(new byte[] {1});
    asked.get(1).end().completeExceptionally(new LeaseFsException(ErrorCode.UNREACHABLE, "down"));
    asked.get(2).finish(new byte[] {2, 3, 4});
    assertThat(read).isCompleted();
    assertThat(target.array()).containsExactly(1, 2, 3, 4);
  }

  @Test
  void readFailsWhenAllReplicasStaySilent() {
    CompletableFuture<ReadEnd> read = read();
    time.pass(2_300 * MS);
    assertThat(read).isCompletedExceptionally();
    assertThat(asked).hasSize(2);
  }

  @Test
  void uniformlySlowClusterStopsGettingHedges() {
    for (int i = 0; i < 4; i++) {
      asked.clear();
      CompletableFuture<ReadEnd> read = read();
      time.pass(300 * MS);
      asked.get(0).finish(new byte[4]);
      assertThat(read).isCompleted();
    }
    assertThat(asked).hasSize(1);
  }

  @Test
  void readIsNeitherHedgedNorFailedWhileBytesArrive() {
    CompletableFuture<ReadEnd> read = read();
    for (int i = 0; i < 2_000; i++) {
      receivedBytes++;
      time.pass(50 * MS);
    }
    assertThat(asked).hasSize(1);
    asked.get(0).finish(new byte[4]);
    assertThat(read).isCompleted();
  }

  @Test
  void hedgesStopWhenTheBudgetIsSpentAndResumeAfterMoreReads() {
    assertThat(reads.selector().hedges.trySpend(1 << 20)).isTrue();
    assertThat(read()).isNotDone();
    time.pass(500 * MS);
    assertThat(asked).hasSize(1);
    reads.selector().hedges.earn(20 << 20);
    time.pass(101 * MS);
    assertThat(asked).hasSize(2);
  }

  @Test
  void longReadsInProgressSendTheNextOneToAnotherReplica() {
    ChunkLayout chunk =
        Layouts.chunk(
            0, 0, 1 << 20, 1, 0, List.of(1, 2), Optional.of(new ChunkSeal(2, 1 << 20, 0)));
    for (int bytes : List.of(4, 1 << 20, 1 << 20)) {
      assertThat(
              reads.read(
                  chunk, 0, ByteBuffer.allocate(bytes), ReadMode.DEFAULT, new ReadCancellation()))
          .isNotDone();
    }
    assertThat(asked).extracting(Asked::server).containsExactly(1, 1, 2);
  }

  @Test
  void readAfterAFailedDirectReadAsksTheSameReplicaOnce() {
    reads.selector().directReadFailed(new ChunkHandle(100), Layouts.address(2));
    assertThat(read()).isNotDone();
    assertThat(read()).isNotDone();
    assertThat(asked).extracting(Asked::server).containsExactly(2, 1);
  }
}
