package io.leasefs.master.log.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.common.model.ServerId;
import io.leasefs.master.replicated.ReplicatedState;
import java.lang.reflect.Field;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.MetadataProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.ClientCall;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.apache.ratis.util.ProtoUtils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The test acts as the leader of a real log, and sends each request on a new stream. */
@Timeout(60)
class FollowerRequestsTest {
  /** Ratis runs this hook when it has queued an append's entries. */
  private static final String QUEUED = "RaftServerImpl.appendEntries.logComplete";

  private static final long TERM = 100;
  private static final RaftRpcRequestProto HEADER =
      RaftRpcRequestProto.newBuilder()
          .setRequestorId(ByteString.copyFromUtf8("leader"))
          .setReplyId(ByteString.copyFromUtf8("follower"))
          .setRaftGroupId(ProtoUtils.toRaftGroupIdProtoBuilder(RatisOperationLog.GROUP))
          .build();

  private final List<String> fatal = new CopyOnWriteArrayList<>();
  private final Semaphore queued = new Semaphore(0);
  private volatile CompletableFuture<Boolean> resume = CompletableFuture.completedFuture(true);
  private RatisOperationLog follower;
  private RaftLog log;
  private TermIndex previous;
  private ManagedChannel channel;

  @BeforeEach
  void open(@TempDir Path directory) throws InterruptedException {
    follower =
        RatisOperationLog.open(
            RatisSettings.alone(new ServerId("follower"), directory)
                .withElectionTimeout(Duration.ofMinutes(1)),
            new ReplicatedState(),
            (line, _) -> fatal.add(line));
    while (!follower.role().ready()) {
      Thread.sleep(10);
    }
    log = follower.division().getRaftLog();
    previous = log.getLastEntryTermIndex();
    int port = follower.division().getRaftServer().getServerRpc().getInetSocketAddress().getPort();
    channel = NettyChannelBuilder.forAddress("127.0.0.1", port).usePlaintext().build();
    CodeInjectionForTesting.put(
        QUEUED,
        (_, _, _) -> {
          queued.release();
          return resume.join();
        });
  }

  @AfterEach
  void close() {
    resume.complete(true);
    CodeInjectionForTesting.remove(QUEUED);
    channel.shutdownNow();
    follower.close();
    assertThat(fatal).isEmpty();
  }

  @Test
  void longerRetryOfABatchIsStored() throws Exception {
    Future<AppendEntriesReplyProto> retry;
    synchronized (writerMonitor()) {
      var _ = append(1);
      retry = append(6);
    }

    assertThat(retry.get().getMatchIndex()).isEqualTo(previous.getIndex() + 6);
    assertThat(log.getFlushIndex()).isEqualTo(previous.getIndex() + 6);
  }

  @Test
  void repeatedEntriesAreNotAcknowledgedBeforeTheOriginalsAreSynced() throws Exception {
    Future<AppendEntriesReplyProto> retry;
    synchronized (writerMonitor()) {
      var _ = append(6);
      retry = append(6);
      assertWaits(retry);
    }

    assertThat(retry.get().getMatchIndex()).isEqualTo(previous.getIndex() + 6);
    assertThat(log.getFlushIndex()).isEqualTo(previous.getIndex() + 6);
  }

  @Test
  void voteWaitsUntilAnAcceptedAppendIsInTheLog() throws Exception {
    resume = new CompletableFuture<>();
    var _ = append(1);
    Future<RequestVoteReplyProto> vote =
        RaftServerProtocolServiceGrpc.newFutureStub(channel)
            .requestVote(
                RequestVoteRequestProto.newBuilder()
                    .setServerRequest(HEADER)
                    .setCandidateTerm(TERM + 1)
                    .setCandidateLastEntry(previous.toProto())
                    .build());
    assertWaits(vote);
    resume.complete(true);

    assertThat(vote.get().getLastEntry().getIndex()).isEqualTo(previous.getIndex() + 1);
  }

  @Test
  void voteIsSyncedBeforeItIsGranted() throws Exception {
    TermIndex last = TermIndex.valueOf(TERM, append(1).get().getMatchIndex());
    DirectorySync directory = ((LogStateMachine) follower.division().getStateMachine()).directory();
    long before = directory.count();
    // Only a member gets a vote.
    RequestVoteReplyProto vote =
        RaftServerProtocolServiceGrpc.newBlockingStub(channel)
            .requestVote(
                RequestVoteRequestProto.newBuilder()
                    .setServerRequest(HEADER.toBuilder().setRequestorId(HEADER.getReplyId()))
                    .setCandidateTerm(TERM + 1)
                    .setCandidateLastEntry(last.toProto())
                    .build());
    assertThat(vote.getServerReply().getSuccess()).isTrue();
    assertThat(directory.count()).isEqualTo(before + 1);
  }

  /** Sends this many entries after the log's initial end, and waits until they are queued. */
  private Future<AppendEntriesReplyProto> append(int count) throws InterruptedException {
    AppendEntriesRequestProto.Builder request =
        AppendEntriesRequestProto.newBuilder()
            .setServerRequest(HEADER)
            .setLeaderTerm(TERM)
            .setPreviousLog(previous.toProto());
    for (int i = 1; i <= count; i++) {
      request.addEntries(
          LogEntryProto.newBuilder()
              .setTerm(TERM)
              .setIndex(previous.getIndex() + i)
              .setMetadataEntry(MetadataProto.getDefaultInstance()));
    }
    CompletableFuture<AppendEntriesReplyProto> reply = new CompletableFuture<>();
    var call =
        channel.newCall(
            RaftServerProtocolServiceGrpc.getAppendEntriesMethod(), CallOptions.DEFAULT);
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onMessage(AppendEntriesReplyProto message) {
            reply.complete(message);
          }
        },
        new Metadata());
    call.request(1);
    call.sendMessage(request.build());
    queued.acquire();
    return reply;
  }

  private static void assertWaits(Future<?> reply) {
    assertThatThrownBy(() -> reply.get(300, TimeUnit.MILLISECONDS))
        .isInstanceOf(TimeoutException.class);
  }

  /** Ratis' writer needs this monitor to complete a write. */
  private Object writerMonitor() throws ReflectiveOperationException {
    Object owner = log;
    for (String name : List.of("fileLogWorker", "writeTasks")) {
      Field field = owner.getClass().getDeclaredField(name);
      field.setAccessible(true);
      owner = field.get(owner);
    }
    return owner;
  }
}
