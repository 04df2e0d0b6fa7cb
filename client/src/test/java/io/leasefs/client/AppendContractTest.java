package io.leasefs.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.blocking.Callbacks;
import io.leasefs.client.edge.Futures;
import io.leasefs.client.fake.Layouts;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.AppendResult;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class AppendContractTest extends ClientFixture {
  private RecordAppender log;

  /** Appends stay pending until this runs. */
  private Runnable release;

  @BeforeEach
  void openEmptyFile() {
    fs.touch("/log", CreateOptions.DEFAULT, 0);
    log = fs.recordAppender("/log");
    release = hold("addChunk");
  }

  private CompletableFuture<AppendResult> appendByte() {
    return log.appendAsync(ByteBuffer.allocate(1));
  }

  @Test
  void bufferCanBeReusedAtOnceAndCloseCompletesEveryFuture() throws Exception {
    ByteBuffer buffer = ByteBuffer.allocate(1);
    List<CompletableFuture<AppendResult>> results = new ArrayList<>();
    for (byte i = 1; i <= 3; i++) {
      results.add(log.appendAsync(buffer.put(0, i)));
    }
    release.run();
    fs.close();
    assertThat(results).allMatch(CompletableFuture::isDone);
    assertThat(read("/log")).containsExactly(1, 2, 3);
  }

  @Test
  void blockingCallbackDoesNotHoldTheThreadThatDeliversAnswers() throws Exception {
    Runnable answerStat = hold("stat");
    CompletableFuture<Long> length =
        appendByte().thenApply(result -> fs.stat("/log").lengthBytes());
    release.run();
    answerStat.run();
    assertThat(length.get()).isEqualTo(1);
  }

  @Test
  void callbackCanJoinAppendsExceedTheWindowAndClose() throws Exception {
    CompletableFuture<?> done =
        appendByte()
            .thenRun(() -> {
              assertThat(appendByte().join().fileOffset()).isEqualTo(1);
              for (int i = 0; i < 5000; i++) {
                Futures.ignore(appendByte());
              }
              fs.close();
            });
    release.run();
    done.get();
    assertThat(read("/log")).hasSize(5002);
  }

  @Test
  void chunkServerFuturesCompleteOnTheCallbackThread() throws Exception {
    Runnable answer = hold("events");
    CompletableFuture<Boolean> onCallbackThread =
        fs.chunkServer(Layouts.address(1))
            .events(0, 1)
            .handle((events, failure) -> Callbacks.isCurrentThread());
    answer.run();
    assertThat(onCallbackThread.get()).isTrue();
  }

  @Test
  void interruptedAppendSaysWhetherTheRecordMayBeInTheFile() throws Exception {
    release.run();
    assertFails(ErrorCode.TIMED_OUT, interrupted(() -> log.append(new byte[] {1})));
    Thread caller = Thread.currentThread();
    cluster.unanswered =
        frame -> {
          caller.interrupt();
          return true;
        };
    assertFails(ErrorCode.OUTCOME_UNKNOWN, () -> log.append(new byte[] {2}));
    assertFails(ErrorCode.OUTCOME_UNKNOWN, interrupted(log::close));
    assertThat(read("/log")).containsExactly(2);
    assertThat(fs.stat("/log").openWriters()).isZero();
  }

  @Test
  void refusedAppendsDoNotUseUpTheWindow() throws Exception {
    log.close();
    byte[] record = new byte[MIB];
    for (int i = 0; i < 20; i++) {
      assertFails(ErrorCode.INVALID_ARGUMENT, () -> log.append(record));
    }
  }
}
