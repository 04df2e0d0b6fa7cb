package io.leasefs.client.write.overwrite;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.edge.ClientEdges;
import io.leasefs.client.fake.FakeChunkServer;
import io.leasefs.client.fake.FakeMaster;
import io.leasefs.client.fake.FakeNetwork;
import io.leasefs.client.fake.Layouts;
import io.leasefs.client.fake.VirtualTime;
import io.leasefs.client.meta.MasterRouter;
import io.leasefs.client.retry.ProgressDeadline;
import io.leasefs.client.retry.RetryPolicy;
import io.leasefs.common.api.ChunkApi.NamedAnswer;
import io.leasefs.common.api.Frame;
import io.leasefs.common.api.FrameAnswer;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.SessionId;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** Every frame waits at a working primary for longer than the timeout. */
class WriteAttemptTest {
  private static final long TIMEOUT = 30_000_000_000L;
  private static final ServerAddress MASTER = new ServerAddress("m1", 9000);
  private static final ServerAddress PRIMARY = Layouts.address(1);

  private final VirtualTime time = new VirtualTime();
  private final Frame frame;
  private final WriteAttempt attempt;
  private final CompletableFuture<WriteAttempt.Outcome> outcome;
  private long version = 1;

  WriteAttemptTest() {
    FakeNetwork network = new FakeNetwork();
    network.masters.put(MASTER.toString(), new Master());
    network.chunkServers.put(PRIMARY.toString(), new BusyServer());
    ClientEdges edges = new ClientEdges(time, time, () -> 0, network);
    MasterRouter router =
        new MasterRouter(List.of(MASTER), new ClientId(1, 1), edges, RetryPolicy.DEFAULT, TIMEOUT);
    AttemptWindow window = new AttemptWindow(edges);
    AttemptWindow.Slot slot = window.reserve(currentLayout().handle()).join();
    frame = WriteAttempt.abortFrame(Layouts.FILE, currentLayout(), 0, new SessionId(1), slot);
    ProgressDeadline deadline = new ProgressDeadline(TIMEOUT, time.nanos());
    attempt = new WriteAttempt(edges, router, window, frame, deadline, () -> {}, () -> {});
    outcome = attempt.start(PRIMARY);
  }

  @Test
  void outlastsNewVersionsThatTheMasterReports() {
    interruptTwice(() -> version++);
    assertThat(outcome).isCompletedWithValueMatching(WriteAttempt.Outcome::isNotApplied);
  }

  @Test
  void outlastsNewVersionsThatThePrimaryReports() {
    interruptTwice(() -> {
      version++;
      answer(new FrameAnswer.Refused(ErrorCode.STALE_VERSION, "the primary is moving"));
    });
    assertThat(outcome).isCompletedWithValueMatching(WriteAttempt.Outcome::isNotApplied);
  }

  @Test
  void timesOutIfItsStreamsBreak() {
    interruptTwice(() -> attempt.broken(PRIMARY, false));
    assertThat(outcome).isCompletedExceptionally();
  }

  private void interruptTwice(Runnable interruption) {
    for (int i = 0; i < 2; i++) {
      assertThat(time.runUntil(outcome::isDone, 2 * TIMEOUT)).isFalse();
      interruption.run();
    }
    time.runUntil(outcome::isDone, TIMEOUT);
    answer(new FrameAnswer.NotApplied());
  }

  private void answer(FrameAnswer answer) {
    attempt.answered(
        new NamedAnswer(frame.chunk(), frame.session().value(), frame.sequence(), answer));
  }

  private ChunkLayout currentLayout() {
    return Layouts.chunk(0, 0, 1 << 20, version, 1, List.of(1, 2), Optional.empty());
  }

  private final class Master extends FakeMaster {
    @Override
    public CompletableFuture<ChunkLayout> chunkLayout(
        ChunkHandle chunk, long knownVersion, long waitNanos) {
      return CompletableFuture.completedFuture(currentLayout());
    }
  }

  private static final class BusyServer extends FakeChunkServer {
    @Override
    public FrameStream mutate(Consumer<NamedAnswer> answers, Consumer<String> broken) {
      return new FrameStream() {
        @Override
        public void send(Frame frame) {}

        @Override
        public boolean isReady() {
          return true;
        }

        @Override
        public void onReady(Runnable ready) {}

        @Override
        public void close() {}
      };
    }
  }
}
