package io.leasefs.server.rpc.direct;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.ChunkTokens.Request;
import io.leasefs.common.api.DirectReads;
import io.leasefs.common.edge.DiskFile;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSeal;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class RequestQueueTest {
  private static final long MIB = 1 << 20;
  private final ArrayDeque<DirectReadTransport.Request> arrived = new ArrayDeque<>();
  private final RequestQueue queue =
      new RequestQueue(
          new DirectReadTransport() {
            @Override
            public Request next() {
              return arrived.remove();
            }

            @Override
            public boolean hasNext() {
              return !arrived.isEmpty();
            }

            @Override
            public void open(byte first) {}

            @Override
            public void send(ByteBuffer header, ByteBuffer bytes) {}

            @Override
            public void send(ByteBuffer header, DiskFile file, long offset, int length) {}

            @Override
            public void close() {}
          });

  @Test
  void adjacentRequestsAreLoadedTogetherAndNothingElseIs() throws IOException {
    List<Integer> parts = List.of(0, 1, 2, 3, 4, 5, 6, 20, 21, 22);
    for (int part : parts) {
      var range =
          new DirectReads.ChunkRange(
              new ChunkHandle(1), new ChunkSeal(2, 64 * MIB, 0), part * MIB, (part + 1) * MIB);
      arrived.add(new DirectReadTransport.Request(range, part != 22));
    }
    List<String> loads = new ArrayList<>();
    for (int part : parts) {
      assertThat(queue.next().range().offset()).isEqualTo(part * MIB);
      queue
          .upcoming()
          .ifPresent(run -> loads.add(part + ": " + run.start() / MIB + "-" + run.end() / MIB));
    }
    assertThat(loads).containsExactly("0: 0-5", "4: 5-7", "6: 20-22");
  }
}
