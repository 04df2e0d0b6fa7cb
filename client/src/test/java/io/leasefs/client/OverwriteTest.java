package io.leasefs.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.ChunkApi.NamedAnswer;
import io.leasefs.common.api.Frame;
import io.leasefs.common.api.FrameAnswer;
import io.leasefs.common.api.MutationKind;
import io.leasefs.common.error.ErrorCode;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Overwrites a file of three sealed chunks through a handle. */
@SuppressWarnings("FutureReturnValueIgnored") // Interceptors return futures as Object.
class OverwriteTest extends ClientFixture {
  private final byte[] expected = new byte[3 * MIB];
  private final Random random = new Random(1);
  private final BlockingQueue<Frame> frames = new LinkedBlockingQueue<>();
  private volatile boolean holdsAnswers;
  private volatile Consumer<NamedAnswer> answers;
  private FileHandle handle;

  @BeforeEach
  @SuppressWarnings("unchecked")
  void createFile() throws IOException {
    write("/f", expected);
    handle = fs.handles().open(fs.stat("/f"));
    cluster.unanswered = frame -> frames.add(frame) && holdsAnswers;
    interceptors.put(
        "mutate",
        (arguments, proceed) -> {
          answers = (Consumer<NamedAnswer>) arguments[0];
          return proceed.get();
        });
  }

  @Test
  void overlappingAndAdjacentWritesBecomeOneFrame() throws IOException {
    overwrite(300, 100);
    overwrite(5000, 10);
    overwrite(100, 100);
    overwrite(150, 200);
    overwrite(400, 50);
    overwrite(5000, 10);
    handle.close();

    assertThat(frames.stream().map(frame -> frame.offset() + "+" + frame.payload().remaining()))
        .containsExactlyInAnyOrder("100+350", "5000+10");
    assertThat(read("/f")).isEqualTo(expected);
  }

  @Test
  void randomWritesOfAllSizesLeaveWhatALocalFileWould() throws IOException {
    for (int i = 0; i < 3000; i++) {
      int bytes = 1 + random.nextInt(i % 100 == 0 ? MIB : i % 10 == 0 ? 100_000 : 5000);
      overwrite(random.nextInt((i % 1000 < 500 ? 3 * MIB : MIB) - bytes + 1), bytes);
    }
    handle.close();
    assertThat(read("/f")).isEqualTo(expected);
  }

  @Test
  void framesStayWithinTheWindowOfTheOldestUnansweredOne() throws Exception {
    holdsAnswers = true;
    for (int i = 0; i <= Frame.WINDOW; i++) {
      overwrite(i * 100, 10);
    }
    CompletableFuture<Void> flushed = CompletableFuture.runAsync(handle::flush);
    List<Frame> sent = take(Frame.WINDOW);
    assertThat(sent).allMatch(frame -> frame.floor() == 1);

    sent.subList(1, sent.size()).forEach(this::acknowledge);
    assertThat(frames).noneMatch(frame -> frame.kind() == MutationKind.WRITE);
    holdsAnswers = false;
    acknowledge(sent.get(0));
    flushed.get();
    assertThat(read("/f")).isEqualTo(expected);
  }

  @Test
  void abortKeepsTheResultOfAnOlderUnansweredWrite() throws Exception {
    holdsAnswers = true;
    overwrite(0, 10);
    overwrite(100, 10);
    CompletableFuture<Void> flushed = CompletableFuture.runAsync(handle::flush);
    List<Frame> sent = take(2);

    answer(sent.get(1), new FrameAnswer.Refused(ErrorCode.BUSY, "busy"));
    Frame abort = frames.take();
    assertThat(abort.kind()).isEqualTo(MutationKind.ABORT);
    assertThat(abort.floor()).isEqualTo(sent.get(0).sequence());
    sent.forEach(this::acknowledge);
    flushed.get();
  }

  @Test
  void chunksAreLookedUpInParallelAndOnceEach() throws Exception {
    CompletableFuture<Boolean> allAsked = new CompletableFuture<>();
    AtomicInteger lookups = new AtomicInteger();
    interceptors.put(
        "locateWrite",
        (arguments, proceed) -> {
          if (lookups.incrementAndGet() == 3) {
            allAsked.complete(true);
          }
          return allAsked.thenCompose(all -> (CompletableFuture<?>) proceed.get());
        });
    for (int i = 0; i < 30; i++) {
      overwrite(i * 100_000, 10);
    }
    handle.close();
    assertThat(lookups).hasValue(3);
    assertThat(read("/f")).isEqualTo(expected);
  }

  @Test
  void lossOfAMergedExtentIsReportedToEachOfItsWriters() {
    FileHandle other = fs.handles().open(handle.status());
    refuse("locateWrite", ErrorCode.QUOTA_EXCEEDED);
    other.write(10, ByteBuffer.allocate(10));
    overwrite(0, 10);
    overwrite(MIB, 10);

    assertFails(ErrorCode.QUOTA_EXCEEDED, handle::sync);
    assertFails(ErrorCode.QUOTA_EXCEEDED, handle::close);
    assertFails(ErrorCode.QUOTA_EXCEEDED, other::close);
  }

  private void overwrite(int offset, int length) {
    byte[] bytes = new byte[length];
    random.nextBytes(bytes);
    System.arraycopy(bytes, 0, expected, offset, length);
    handle.write(offset, ByteBuffer.wrap(bytes));
  }

  private List<Frame> take(int count) throws InterruptedException {
    List<Frame> taken = new ArrayList<>();
    while (taken.size() < count) {
      taken.add(frames.take());
    }
    return taken;
  }

  private void acknowledge(Frame frame) {
    answer(frame, new FrameAnswer.Applied(frame.offset(), 1, frame.sequence(), Optional.empty()));
  }

  private void answer(Frame frame, FrameAnswer answer) {
    answers.accept(
        new NamedAnswer(frame.chunk(), frame.session().value(), frame.sequence(), answer));
  }
}
