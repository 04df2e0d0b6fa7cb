package io.leasefs.client.write;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.edge.ClientEdges;
import io.leasefs.client.edge.Futures;
import io.leasefs.client.fake.FakeChunkServer;
import io.leasefs.client.fake.FakeMaster;
import io.leasefs.client.fake.FakeNetwork;
import io.leasefs.client.fake.Layouts;
import io.leasefs.client.fake.VirtualTime;
import io.leasefs.client.meta.ClientSession;
import io.leasefs.client.meta.MasterRouter;
import io.leasefs.client.retry.RetryPolicy;
import io.leasefs.client.write.append.AsyncAppender;
import io.leasefs.client.write.append.OpenFiles;
import io.leasefs.client.write.frame.SendRate;
import io.leasefs.client.write.frame.WriteLimits;
import io.leasefs.client.write.small.SmallFileClient;
import io.leasefs.common.api.ActivityReport;
import io.leasefs.common.api.ChunkApi.FrameStream;
import io.leasefs.common.api.ChunkApi.NamedAnswer;
import io.leasefs.common.api.ClientDescription;
import io.leasefs.common.api.Frame;
import io.leasefs.common.api.FrameAnswer;
import io.leasefs.common.api.MasterApi.OpenFile;
import io.leasefs.common.api.SmallFiles.Batch;
import io.leasefs.common.api.SmallFiles.BatchResult;
import io.leasefs.common.api.SmallFiles.Chunk;
import io.leasefs.common.api.SmallFiles.Create;
import io.leasefs.common.api.SmallFiles.Reservation;
import io.leasefs.common.api.SmallFiles.Succeeded;
import io.leasefs.common.api.SmallFiles.Target;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.Locality;
import io.leasefs.common.model.RequestId;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A write that needs the master waits behind the other changes of its client. */
class QueuedWritesTest {
  private static final long MILLI = 1_000_000;
  private static final long SECOND = 1_000 * MILLI;
  private static final long TIMEOUT = WriteLimits.DEFAULT.timeoutNanos();
  private static final SessionId SESSION = new SessionId(1);
  private static final FileStatus STATUS = Layouts.status(0, 1, 0);
  private static final ChunkLayout CHUNK =
      Layouts.chunk(0, 0, 1 << 20, 1, 1, List.of(1), Optional.empty());

  /** The client sends 64 at a time, and each takes a second, so they outlast the timeout. */
  private static final int MANY = 3_000;

  private final VirtualTime time = new VirtualTime();
  private final FakeNetwork network = new FakeNetwork();
  private final ClientEdges edges = new ClientEdges(time, time, () -> 0, network);
  private final MasterRouter router =
      new MasterRouter(
          List.of(ServerAddress.parse("master:1")),
          new ClientId(1, 1),
          edges,
          RetryPolicy.DEFAULT,
          TIMEOUT);
  private final ClientSession session = new ClientSession(edges, router);
  private final OpenFiles files =
      new OpenFiles(edges, router, session, WriteLimits.DEFAULT, new SendRate());

  private Supplier<CompletableFuture<FileStatus>> mkdir = () -> after(SECOND, STATUS);
  private boolean sessionEnded;
  private boolean withoutServers;
  private int failingStores;
  private long addsChunksFrom;
  private boolean primarySilent;
  private long reportNanos = MILLI;
  private int reports;
  private AsyncAppender appender;

  @BeforeEach
  void open() {
    network.masters.put("master:1", new Master());
    network.chunkServers.put(Layouts.address(1).toString(), new ChunkServer());
    appender = files.opened(opening(SESSION), 0, false).join();
  }

  @Test
  void theRequestForAChunkOutlastsTheTimeoutInAQueueThatMoves() {
    queue(MANY);
    assertSucceedsAfterTheTimeout(append());
  }

  @Test
  void refusalsMoveTheQueueToo() {
    mkdir = () -> after(SECOND, STATUS).thenCompose(done -> refusal(ErrorCode.ALREADY_EXISTS));
    queue(MANY);
    assertSucceedsAfterTheTimeout(append());
  }

  @Test
  void aChangeForWhichTheMasterReportsProgressMayHoldUpTheQueue() {
    long end = time.nanos() + 2 * TIMEOUT;
    LeaseFsException waiting =
        new LeaseFsException(ErrorCode.BUSY, ErrorReason.WAITING_FOR_COPY, "copying", null, null);
    mkdir =
        () -> time.nanos() < end ? CompletableFuture.failedFuture(waiting) : after(MILLI, STATUS);
    queue(100);
    assertSucceedsAfterTheTimeout(append());
  }

  @Test
  void theRequestForANewSessionOutlastsTheTimeoutInAQueueThatMoves() {
    sessionEnded = true;
    time.pass(10 * SECOND);
    queue(MANY);
    assertSucceedsAfterTheTimeout(append());
    assertThat(sessionEnded).isFalse();
  }

  @Test
  void aSmallFileKeepsItsRetries() {
    failingStores = 2;
    SmallFileClient small = new SmallFileClient(edges, router, session, files, WriteLimits.DEFAULT);
    queue(MANY);
    assertSucceedsAfterTheTimeout(
        small.put(
            new Create(Layouts.PATH, false, 1, 1 << 20, Durability.REPLICATED, 0644),
            ByteBuffer.allocate(10),
            true,
            Optional.empty()));
  }

  @Test
  void theTimeoutRunsFromTheLastAnswerOfAMasterThatFallsSilent() {
    queue(MANY);
    var write = append();
    time.pass(10 * SECOND - MILLI);
    mkdir = CompletableFuture::new;

    time.pass(TIMEOUT);
    assertThat(write).isNotDone();
    time.pass(SECOND);
    assertThat(failureOf(write)).isEqualTo(ErrorCode.TIMED_OUT);
  }

  @Test
  void otherChangesThatSucceedDoNotProlongAWriteThatIsRefused() {
    withoutServers = true;
    var write = append();
    for (long waited = 0; waited <= TIMEOUT; waited += SECOND) {
      queue(1);
      time.pass(SECOND);
    }
    assertThat(failureOf(write)).isEqualTo(ErrorCode.TOO_FEW_SERVERS);
  }

  @Test
  void theRequestForAChunkOutlastsTheTimeoutAmongManyAtAMasterThatAnswersOthers() {
    addsChunksFrom = time.nanos() + 3 * TIMEOUT / 2;
    keepRequestsUnderWay(100);
    assertSucceedsAfterTheTimeout(append());
  }

  @Test
  void manyRequestsDoNotProlongAWriteThatIsRefused() {
    withoutServers = true;
    keepRequestsUnderWay(100);
    var write = append();
    time.pass(TIMEOUT + SECOND);
    assertThat(failureOf(write)).isEqualTo(ErrorCode.TOO_FEW_SERVERS);
  }

  @Test
  void aSilentPrimaryIsReportedEverySecond() {
    primarySilent = true;
    Futures.ignore(append());
    time.pass(20 * SECOND + SECOND / 2);
    assertThat(reports).isEqualTo(20);
  }

  @Test
  void aSlowMasterGetsTheNextReportOnlyAfterItHasAnsweredTheLast() {
    primarySilent = true;
    reportNanos = 3 * SECOND + SECOND / 2;
    Futures.ignore(append());
    time.pass(20 * SECOND + SECOND / 2);
    assertThat(reports).isEqualTo(5);
  }

  private void keepRequestsUnderWay(int count) {
    for (int i = 0; i < count; i++) {
      Futures.onDone(
          router.ask("slow", master -> after(SECOND, STATUS)),
          status -> keepRequestsUnderWay(1),
          failure -> {});
    }
  }

  private void queue(int changes) {
    for (int i = 0; i < changes; i++) {
      Futures.ignore(
          router.change("mkdir", (master, id) -> master.mkdir(id, Layouts.PATH, false, 0755)));
    }
  }

  private CompletableFuture<?> append() {
    return appender.append(ByteBuffer.allocate(10));
  }

  private void assertSucceedsAfterTheTimeout(CompletableFuture<?> write) {
    time.pass(TIMEOUT + SECOND);
    assertThat(write).isNotDone();
    time.pass(2 * TIMEOUT);
    assertThat(write).isCompleted();
  }

  private static ErrorCode failureOf(CompletableFuture<?> write) {
    assertThat(write).isCompletedExceptionally();
    return write.handle((done, failure) -> Futures.failureOf(failure).code()).join();
  }

  private static <T> CompletableFuture<T> refusal(ErrorCode code) {
    return CompletableFuture.failedFuture(new LeaseFsException(code, "refused"));
  }

  private static OpenFile opening(SessionId in) {
    return new OpenFile(STATUS, in, in.value(), Optional.empty(), Optional.empty());
  }

  private <T> CompletableFuture<T> after(long nanos, T value) {
    CompletableFuture<T> answer = new CompletableFuture<>();
    time.after(nanos, () -> answer.complete(value));
    return answer;
  }

  private final class Master extends FakeMaster {
    @Override
    public CompletableFuture<Greeting> greet(
        ClientId id, Locality locality, ClientDescription description) {
      return CompletableFuture.completedFuture(greeting(0, 1 << 20, 1));
    }

    @Override
    public CompletableFuture<Long> renew(
        ClientId client, SessionId renewed, Optional<ActivityReport> activity) {
      return sessionEnded ? refusal(ErrorCode.UNKNOWN_SESSION) : after(MILLI, 60 * SECOND);
    }

    @Override
    public CompletableFuture<FileStatus> stat(FilePath path) {
      return after(MILLI, STATUS);
    }

    @Override
    public CompletableFuture<FileStatus> mkdir(
        RequestId id, FilePath path, boolean parents, int mode) {
      return mkdir.get();
    }

    @Override
    public CompletableFuture<OpenFile> openForWrite(RequestId id, FilePath path, long token) {
      sessionEnded = false;
      return after(MILLI, opening(new SessionId(2)));
    }

    @Override
    public CompletableFuture<AddedChunk> addChunk(
        RequestId id,
        FileId file,
        int afterIndex,
        Optional<ChunkSeal> seal,
        int neededBytes,
        Locality writer) {
      if (time.nanos() < addsChunksFrom) {
        return new CompletableFuture<>();
      }
      return withoutServers
          ? refusal(ErrorCode.TOO_FEW_SERVERS)
          : after(MILLI, new AddedChunk(CHUNK, Optional.empty()));
    }

    @Override
    public CompletableFuture<ChunkLayout> chunkLayout(
        ChunkHandle chunk, long knownVersion, long waitNanos) {
      return after(waitNanos, CHUNK);
    }

    @Override
    public CompletableFuture<Void> reportSilent(
        ChunkHandle chunk, long version, boolean connectionReset) {
      reports++;
      return after(reportNanos, null);
    }

    @Override
    public CompletableFuture<Reservation> reserveChunks(
        RequestId id, int count, int replication, List<ServerId> avoid, Locality writer) {
      long first = 10_000 * id.sequence();
      var targets = List.of(new Target(Layouts.server(1), new DiskId("d"), Layouts.address(1)));
      return after(
          MILLI,
          new Reservation(SESSION, new ChunkHandle(first), new FileId(first), count, targets));
    }

    @Override
    public CompletableFuture<BatchResult> writeFiles(RequestId id, Batch batch) {
      return after(
          MILLI,
          new BatchResult(
              SESSION,
              id.sequence(),
              List.copyOf(batch.changes().stream().map(change -> new Succeeded(STATUS)).toList())));
    }
  }

  private final class ChunkServer extends FakeChunkServer {
    @Override
    public CompletableFuture<Void> storeChunks(
        DiskId disk, List<Chunk> chunks, List<ServerId> chain) {
      return failingStores-- > 0 ? refusal(ErrorCode.BUSY) : after(MILLI, null);
    }

    @Override
    public FrameStream mutate(Consumer<NamedAnswer> answers, Consumer<String> broken) {
      return new ApplyingStream(answers);
    }
  }

  private final class ApplyingStream implements FrameStream {
    private final Consumer<NamedAnswer> answers;

    ApplyingStream(Consumer<NamedAnswer> answers) {
      this.answers = answers;
    }

    @Override
    public void send(Frame frame) {
      if (primarySilent) {
        return;
      }
      var applied = new FrameAnswer.Applied(0, frame.version(), 1, Optional.empty());
      var answer =
          new NamedAnswer(frame.chunk(), frame.session().value(), frame.sequence(), applied);
      time.after(MILLI, () -> answers.accept(answer));
    }

    @Override
    public boolean isReady() {
      return true;
    }

    @Override
    public void onReady(Runnable task) {}

    @Override
    public void close() {}
  }
}
