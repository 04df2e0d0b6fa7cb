package io.leasefs.client.write.small;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.edge.ClientEdges;
import io.leasefs.client.edge.Futures;
import io.leasefs.client.edge.MonitoredNetwork;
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
import io.leasefs.common.api.ClientDescription;
import io.leasefs.common.api.Delegating;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.api.SmallFiles.Batch;
import io.leasefs.common.api.SmallFiles.BatchResult;
import io.leasefs.common.api.SmallFiles.Chunk;
import io.leasefs.common.api.SmallFiles.Content;
import io.leasefs.common.api.SmallFiles.Create;
import io.leasefs.common.api.SmallFiles.Failed;
import io.leasefs.common.api.SmallFiles.Outcome;
import io.leasefs.common.api.SmallFiles.Reservation;
import io.leasefs.common.api.SmallFiles.Succeeded;
import io.leasefs.common.api.SmallFiles.Target;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.Locality;
import io.leasefs.common.model.ObjectLock;
import io.leasefs.common.model.PublishOptions;
import io.leasefs.common.model.RequestId;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SmallFileClientTest {
  private static final long MILLI = 1_000_000;
  private static final long SECOND = 1_000 * MILLI;
  private static final SessionId SESSION = new SessionId(1);
  private static final Create FILE =
      new Create(Layouts.PATH, false, 3, 1 << 20, Durability.REPLICATED, 0644);

  private final VirtualTime time = new VirtualTime();
  private final List<Batch> batches = new ArrayList<>();
  private final List<Reservation> reservations = new ArrayList<>();
  private final Set<Integer> silentServers = new HashSet<>();
  private boolean masterSilent;
  private int staleBatches;
  private int storeCalls;

  private int syncedStores;
  private boolean peersCut;
  private long sentBytes;
  private long storeNanos = MILLI;
  private SmallFileClient client;

  @BeforeEach
  void connect() {
    FakeNetwork network = new FakeNetwork();
    network.masters.put("master:1", new Master());
    for (int server = 1; server <= 4; server++) {
      network.chunkServers.put(Layouts.address(server).toString(), chunkServer(server));
    }
    ClientEdges edges =
        new ClientEdges(time, time, new Random(1)::nextLong, new MonitoredNetwork(network, time));
    MasterRouter router =
        new MasterRouter(
            List.of(ServerAddress.parse("master:1")),
            new ClientId(1, 1),
            edges,
            RetryPolicy.DEFAULT,
            30 * SECOND);
    ClientSession session = new ClientSession(edges, router);
    client =
        new SmallFileClient(
            edges,
            router,
            session,
            new OpenFiles(edges, router, session, WriteLimits.DEFAULT, new SendRate()),
            WriteLimits.DEFAULT);
  }

  @Test
  void filesShareRequestsAndEveryReservationIsReleased() {
    var puts = put(2_000, 4096);
    time.pass(10 * SECOND);
    assertThat(puts).allSatisfy(put -> assertThat(put).isCompleted());
    assertThat(committed()).hasSize(2_000).doesNotHaveDuplicates();
    assertThat(batches.size() + reservations.size() + storeCalls).isLessThan(50);
    assertThat(batches.stream().flatMap(batch -> batch.released().stream()))
        .containsExactlyElementsOf(reservations.stream().map(Reservation::firstChunk).toList());
  }

  @Test
  void fewLargeChunksShareTheirServers() {
    var puts = put(12, SmallFiles.MAX_FILE_BYTES + 1);
    time.pass(10 * SECOND);
    assertThat(puts).allSatisfy(put -> assertThat(put).isCompleted());
    assertThat(reservations).hasSize(3);
  }

  @Test
  void aRefusedLockFailsNoOtherFileOfItsBatch() {
    var held = PublishOptions.NONE.withLock(new ObjectLock(Optional.empty(), true));
    var before = put(2, 0);
    var locked = client.put(FILE, ByteBuffer.allocate(0), true, Optional.empty(), held);
    var after = put(2, 0);
    time.pass(SECOND);
    assertThat(locked).isCompletedExceptionally();
    assertThat(before).allSatisfy(put -> assertThat(put).isCompleted());
    assertThat(after).allSatisfy(put -> assertThat(put).isCompleted());
  }

  @Test
  void longPathsAreSplitIntoValidBatches() {
    FilePath path = new FilePath(("/" + "x".repeat(199)).repeat(20));
    List<CompletableFuture<FileStatus>> puts = new ArrayList<>();
    for (int i = 0; i < 100; i++) {
      puts.add(
          client.put(
              new Create(path, true, 3, 1 << 20, Durability.SYNCED, 0),
              ByteBuffer.allocate(0),
              true,
              Optional.empty()));
    }
    time.pass(SECOND);
    assertThat(puts).allSatisfy(put -> assertThat(put).isCompleted());
    assertThat(reservations).isEmpty();
  }

  @Test
  void silentServerIsReplacedUnderAFreshHandle() {
    silentServers.add(2);
    var puts = put(1, 10);
    time.pass(3 * SECOND);
    assertThat(puts.get(0)).isCompleted();
    assertThat(reservations.get(1).targets())
        .extracting(Target::server)
        .doesNotContain(Layouts.server(2));
    assertThat(committed()).containsExactly(reservations.get(1).firstChunk());
  }

  @Test
  void slowWriterSendsEachFileOnceAndSeveralAtATime() {

    storeNanos = 100 * MILLI;
    var puts = put(60, 100_000);
    time.pass(50 * MILLI);
    assertThat(storeCalls).isEqualTo(ChainPolicy.WINDOW);
    time.pass(2 * SECOND);
    assertThat(puts).allSatisfy(put -> assertThat(put).isCompleted());
    assertThat(sentBytes).isEqualTo(60 * 100_000);
  }

  @Test
  void fastWriterSendsToEachServerOnceItKnowsItsRate() {

    for (int i = 0; i < 2; i++) {
      put(1, 100_000);
      time.pass(SECOND);
    }
    assertThat(storeCalls).isEqualTo(1 + 3);
  }

  @Test
  void storeSyncsInTheSameRequest() {
    FileStatus file = Layouts.status(0, 0, 0);
    Draft draft =
        new Draft(
            file,
            ByteBuffer.allocate(10),
            true,
            stored ->
                new Delegating.Step(
                    new Delegating.Rewrite(file.id(), stored, 0, false), 0, Optional.empty()));
    var committed = client.commitInOrder(SESSION, List.of(draft));
    time.pass(SECOND);

    assertThat(committed).isCompleted();

    assertThat(syncedStores).isEqualTo(3);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3})
  void onlyTheFailedMemberOfAChainIsReplaced(int failed) {

    silentServers.add(failed);
    put(20, 100_000);
    time.pass(10 * SECOND);
    assertThat(committed()).hasSize(20).doesNotHaveDuplicates();
    assertThat(reservations.get(reservations.size() - 1).targets())
        .extracting(Target::server)
        .hasSize(3)
        .doesNotContain(Layouts.server(failed));
    assertThat(batches.stream().flatMap(batch -> batch.released().stream()))
        .hasSameSizeAs(reservations);
  }

  @Test
  void serversThatCannotReachEachOtherAreAllKept() {

    peersCut = true;
    put(20, 100_000);
    time.pass(SECOND);
    assertThat(committed()).hasSize(20);
    assertThat(reservations)
        .extracting(Reservation::targets)
        .containsOnly(reservations.get(0).targets());
  }

  @Test
  void staleReservationStoresTheContentAgain() {
    staleBatches = 1;
    var puts = put(1, 10);
    time.pass(SECOND);
    assertThat(puts.get(0)).isCompleted();
    assertThat(committed())
        .containsExactly(reservations.get(0).firstChunk(), reservations.get(1).firstChunk());
  }

  @Test
  void everyQueuedFileFailsWithinOneTimeout() {
    silentServers.addAll(List.of(1, 2, 3, 4));
    var withContent = put(2_000, 10);
    time.pass(32 * SECOND);
    assertThat(withContent).allMatch(CompletableFuture::isCompletedExceptionally);
    assertThat(committed()).isEmpty();

    masterSilent = true;
    var empty = put(2_000, 0);
    time.pass(32 * SECOND);
    assertThat(empty).allMatch(CompletableFuture::isCompletedExceptionally);
  }

  @Test
  void closeOfAnEmptyFileTravelsWithTheNextCreateOrAloneSoonAfter() {
    var first = client.create(FILE);
    time.pass(SECOND);
    var closed = client.closeLater(first.join());
    var second = client.create(FILE);
    time.pass(SECOND);
    assertThat(closed).isCompleted();
    assertThat(batches).extracting(batch -> batch.changes().size()).containsExactly(1, 2);

    var alone = client.closeLater(second.join());
    time.pass(3 * MILLI);
    assertThat(alone).isCompleted();
  }

  @Test
  void writersThatStartApartEndUpSharingEveryRequest() {
    for (int writer = 0; writer < 8; writer++) {
      writeInTurn(100, 10_000L * (writer + 1));
      time.pass(700_000);
    }
    time.pass(SECOND);
    assertThat(committed()).hasSize(800);
    assertThat(batches.size()).isLessThan(2 * 110);
    assertThat(storeCalls).isLessThan(3 * 110);
  }

  @Test
  void loneWriterWaitsOnlyForItsRoundTrips() {
    writeInTurn(10, 0);
    time.pass((2 + 3 * 10) * MILLI);
    assertThat(committed()).hasSize(10);
  }

  private void writeInTurn(int files, long thinkNanos) {
    if (files > 0) {
      Futures.ignore(
          client
              .create(FILE)
              .thenAccept(appender ->
                  time.after(thinkNanos, () -> closeInTurn(appender, files, thinkNanos))));
    }
  }

  private void closeInTurn(AsyncAppender appender, int files, long thinkNanos) {
    Futures.ignore(
        client
            .close(appender, ByteBuffer.allocate(10), Optional.empty(), false, () -> {})
            .thenRun(() -> time.after(thinkNanos, () -> writeInTurn(files - 1, thinkNanos))));
  }

  private List<CompletableFuture<FileStatus>> put(int files, int bytes) {
    List<CompletableFuture<FileStatus>> puts = new ArrayList<>();
    for (int i = 0; i < files; i++) {
      puts.add(client.put(FILE, ByteBuffer.allocate(bytes), true, Optional.empty()));
    }
    return puts;
  }

  private List<ChunkHandle> committed() {
    return batches.stream()
        .flatMap(batch -> batch.changes().stream())
        .flatMap(change -> change.content().stream())
        .map(Content::chunk)
        .toList();
  }

  private <T> CompletableFuture<T> later(T value) {
    CompletableFuture<T> answer = new CompletableFuture<>();
    time.after(MILLI, () -> answer.complete(value));
    return answer;
  }

  private FakeChunkServer chunkServer(int number) {
    return new FakeChunkServer() {

      @Override
      public CompletableFuture<Void> storeChunks(
          DiskId disk, List<Chunk> chunks, List<ServerId> chain) {
        SmallFiles.verify(chunks);
        storeCalls++;
        syncedStores += chunks.get(0).sync() ? 1 : 0;
        sentBytes += chunks.stream().mapToInt(chunk -> chunk.content().remaining()).sum();
        CompletableFuture<Void> answer = new CompletableFuture<>();
        if ((peersCut && !chain.isEmpty())
            || silentServers.stream().map(Layouts::server).anyMatch(chain::contains)) {
          time.after(
              storeNanos,
              () ->
                  answer.completeExceptionally(
                      new LeaseFsException(ErrorCode.BUSY, "cannot forward")));
        } else if (!silentServers.contains(number)) {
          time.after(storeNanos, () -> answer.complete(null));
        }
        return answer;
      }
    };
  }

  private final class Master extends FakeMaster {
    @Override
    public CompletableFuture<Greeting> greet(
        ClientId id, Locality locality, ClientDescription description) {
      return later(greeting(0, 1 << 20, 3));
    }

    @Override
    public CompletableFuture<Reservation> reserveChunks(
        RequestId id, int count, int replication, List<ServerId> avoid, Locality writer) {
      List<Target> targets = new ArrayList<>();
      for (int server = 1; server <= 4 && targets.size() < replication; server++) {
        if (avoid.size() > 2 || !avoid.contains(Layouts.server(server))) {
          targets.add(new Target(Layouts.server(server), new DiskId("d"), Layouts.address(server)));
        }
      }
      long first = 10_000L * (reservations.size() + 1);
      Reservation reservation =
          new Reservation(SESSION, new ChunkHandle(first), new FileId(first), count, targets);
      reservations.add(reservation);
      return later(reservation);
    }

    @Override
    public CompletableFuture<BatchResult> writeFiles(RequestId id, Batch batch) {
      SmallFiles.verify(batch);
      if (batch.changes().stream()
          .anyMatch(one -> one instanceof SmallFiles.Put put && !put.options().lock().isNone())) {
        return CompletableFuture.failedFuture(
            new LeaseFsException(ErrorCode.PERMISSION, ErrorReason.LOCK_NOT_ALLOWED, "no locks"));
      }
      batches.add(batch);
      Outcome outcome =
          staleBatches-- > 0
              ? new Failed(ErrorCode.STALE_VERSION, "ended")
              : new Succeeded(Layouts.status(0, 0, 0));
      return masterSilent
          ? new CompletableFuture<>()
          : later(
              new BatchResult(
                  SESSION,
                  id.sequence(),
                  batch.changes().stream().map(change -> outcome).toList()));
    }
  }
}
