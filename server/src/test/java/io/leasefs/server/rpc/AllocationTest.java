package io.leasefs.server.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.leasefs.common.api.ChunkApi;
import io.leasefs.common.api.Frame;
import io.leasefs.common.api.FrameAnswer;
import io.leasefs.common.checksum.Checksums;
import io.leasefs.common.rpc.RemoteChunkServer;
import io.leasefs.common.rpc.data.PayloadPool;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The data protocol allocates at most 0.1 byte of heap per byte of payload, at either end. */
class AllocationTest {
  private static final int MIB = 1 << 20;
  private static final int WARM_UP = 40;
  private static final int MESSAGES = 200;
  private static final double LIMIT = 0.1;

  private final ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
  private final ChunkFixture fixture = new ChunkFixture("alloc", true, null, null);

  @AfterEach
  void stop() {
    fixture.close();
  }

  private RemoteChunkServer remote(ChunkApi chunks) {
    return fixture.remote(fixture.start(chunks));
  }

  /** Returns the bytes allocated by this end's threads and the calling thread. */
  private long allocated(String end) {
    long sum = 0;
    for (Thread thread : Thread.getAllStackTraces().keySet()) {
      if (thread.getName().startsWith(end) || thread == Thread.currentThread()) {
        sum += threads.getThreadAllocatedBytes(thread.threadId());
      }
    }
    return sum;
  }

  private static void assertFewBytes(String end, long before, long after) {
    double each = (after - before) / ((double) MESSAGES * MIB);
    System.out.printf("%s: %.4f bytes of heap per byte of payload%n", end, each);
    assertThat(each).as(end).isLessThanOrEqualTo(LIMIT);
  }

  /** Releases each payload and answers at once. */
  private static final class Writes extends FakeChunks {
    @Override
    public FrameStream mutate(Consumer<NamedAnswer> answers, Consumer<String> broken) {
      return new FrameStream() {
        @Override
        public void send(Frame frame) {
          PayloadPool.release(frame.payload());
          answers.accept(answer(frame, new FrameAnswer.NotApplied()));
        }

        @Override
        public boolean isReady() {
          return true;
        }

        @Override
        public void onReady(Runnable task) {}

        @Override
        public void close() {}
      };
    }
  }

  @Test
  void frames() {
    AtomicInteger answers = new AtomicInteger();
    ChunkApi.FrameStream stream =
        remote(new Writes()).mutate(answer -> answers.incrementAndGet(), why -> {});
    ByteBuffer payload = ByteBuffer.allocateDirect(MIB);
    for (int i = 1; i <= WARM_UP; i++) {
      sendAndAwait(stream, i, payload, answers);
    }
    long server = allocated("alloc-server");
    long client = allocated("alloc-client");
    for (int i = WARM_UP + 1; i <= WARM_UP + MESSAGES; i++) {
      sendAndAwait(stream, i, payload, answers);
    }
    assertFewBytes("alloc-server", server, allocated("alloc-server"));
    assertFewBytes("alloc-client", client, allocated("alloc-client"));
    assertThat(PayloadPool.SHARED.idleBytes()).isPositive();
  }

  private static void sendAndAwait(
      ChunkApi.FrameStream stream, int number, ByteBuffer payload, AtomicInteger answers) {
    stream.send(ChunkFixture.frame(number, payload));
    Await.until("answer " + number, () -> answers.get() == number);
  }

  /** Serves one direct buffer again and again. */
  private static final class Copies extends FakeChunks {
    volatile long length;
    private final ByteBuffer payload = ByteBuffer.allocateDirect(MIB);
    private final Checksums checksums = Checksums.of(payload, Frame.PIECE);

    @Override
    public CompletableFuture<CopyEnd> copy(CopyRequest request, Sink<CopyPart> parts) {
      CompletableFuture<CopyEnd> end = new CompletableFuture<>();
      long[] done = {0};
      Runnable step =
          () -> {
            while (done[0] < length && parts.isReady()) {
              parts.accept(new CopyPart(false, done[0], checksums, payload));
              done[0] += MIB;
            }
            if (done[0] >= length) {
              end.complete(new CopyEnd(1, 1, Optional.empty()));
            }
          };
      parts.onReady(step);
      step.run();
      return end;
    }
  }

  @Test
  void copyParts() throws Exception {
    Copies source = new Copies();
    RemoteChunkServer remote = remote(source);
    copy(source, remote, WARM_UP);
    long server = allocated("alloc-server");
    long client = allocated("alloc-client");
    copy(source, remote, MESSAGES);
    assertFewBytes("alloc-server", server, allocated("alloc-server"));
    assertFewBytes("alloc-client", client, allocated("alloc-client"));
  }

  private static void copy(Copies source, RemoteChunkServer remote, int parts) throws Exception {
    AtomicInteger seen = new AtomicInteger();
    source.length = (long) parts * MIB;
    remote
        .copy(
            ChunkFixture.COPY,
            part -> {
              assertThat(part.payload().isDirect()).isTrue();
              seen.incrementAndGet();
            })
        .get(30, TimeUnit.SECONDS);
    assertThat(seen).hasValue(parts);
  }
}
