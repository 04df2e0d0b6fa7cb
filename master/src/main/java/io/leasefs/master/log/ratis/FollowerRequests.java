package io.leasefs.master.log.ratis;

import com.google.common.reflect.AbstractInvocationHandler;
import com.google.common.reflect.Reflection;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.jspecify.annotations.Nullable;

/**
 * Orders a follower's appends and votes across connections, so that it acknowledges only synced
 * entries, and none that a vote has overlooked. Heartbeats and pre-votes do not wait. It also keeps
 * the {@link ElectionTimer} informed.
 *
 * <p>This replaces the append queue of Ratis 3.3, which must be disabled. That queue acknowledges a
 * batch without storing it if a batch with the same first index is still being written, even a
 * shorter one. A leader sends such batches after a timeout.
 */
final class FollowerRequests extends AbstractInvocationHandler {
  /** An older pre-vote has probably been refused, and only waits for a master that is silent. */
  private static final long SAME_MOMENT_MILLIS = 500;

  private final RaftServer server;
  private final ElectionTimer timer;

  /** Completes when the last request that changed the log, and so each earlier one, is synced. */
  private CompletableFuture<?> synced = CompletableFuture.completedFuture(null);

  private FollowerRequests(RaftServer server, ElectionTimer timer) {
    this.timer = timer;
    this.server = server;
  }

  /** The server as the transport should call it. */
  static RaftServer ordered(RaftServer server, ElectionTimer timer) {
    return Reflection.newProxy(RaftServer.class, new FollowerRequests(server, timer));
  }

  @Override
  protected @Nullable Object handleInvocation(
      Object proxy, Method method, @Nullable Object[] arguments) throws Throwable {
    if (method.getName().equals("appendEntriesAsync")
        && arguments[0] instanceof AppendEntriesRequestProto request) {
      heardFromLeader(request.getLeaderTerm());
      return request.getEntriesCount() > 0 ? append(request) : server.appendEntriesAsync(request);
    }
    if (method.getName().equals("installSnapshot")
        && arguments[0] instanceof InstallSnapshotRequestProto request) {
      heardFromLeader(request.getLeaderTerm());
    }
    if (method.getName().equals("requestVote")
        && arguments[0] instanceof RequestVoteRequestProto request) {
      return request.getPreVote() ? preVote(request) : vote(request);
    }
    try {
      return method.invoke(server, arguments);
    } catch (InvocationTargetException e) {
      throw e.getTargetException();
    }
  }

  private void heardFromLeader(long term) throws IOException {
    if (term >= server.getDivision(RatisOperationLog.GROUP).getInfo().getCurrentTerm()) {
      timer.restart();
    }
  }

  private RequestVoteReplyProto preVote(RequestVoteRequestProto request) throws IOException {
    RequestVoteReplyProto reply = server.requestVote(request);
    if (!reply.getServerReply().getSuccess()) {
      return reply;
    }
    if (winsTie(request)) {
      return reply.toBuilder()
          .setServerReply(reply.getServerReply().toBuilder().setSuccess(false))
          .build();
    }
    timer.yieldToOthers();
    return reply;
  }

  /**
   * Two followers with equal logs that stand at the same moment would pass each other's pre-vote,
   * and then split the vote. Only the one with the lower name goes on.
   */
  private boolean winsTie(RequestVoteRequestProto request) throws IOException {
    RaftServer.Division self = server.getDivision(RatisOperationLog.GROUP);
    String other = request.getServerRequest().getRequestorId().toStringUtf8();
    return self.getInfo().isCandidate()
        && self.getInfo().getRoleInfoProto().getRoleElapsedTimeMs() < SAME_MOMENT_MILLIS
        && TermIndex.valueOf(request.getCandidateLastEntry())
            .equals(self.getRaftLog().getLastEntryTermIndex())
        && self.getId().toString().compareTo(other) < 0;
  }

  private synchronized CompletableFuture<AppendEntriesReplyProto> append(
      AppendEntriesRequestProto request) throws IOException {
    RaftLog log = server.getDivision(RatisOperationLog.GROUP).getRaftLog();
    TermIndex before = log.getLastEntryTermIndex();
    CompletableFuture<AppendEntriesReplyProto> reply = server.appendEntriesAsync(request);
    if (!Objects.equals(before, log.getLastEntryTermIndex())) {
      synced = reply;
      return reply;
    }
    // Ratis acknowledges repeated entries at once, although they may be only in memory.
    CompletableFuture<?> original = synced;
    return reply.thenCompose(result ->
        result.getResult() == AppendResult.SUCCESS ? original.thenApply(_ -> result) : reply);
  }

  /** Ratis releases its own lock between checking an append's term and adding its entries. */
  private synchronized RequestVoteReplyProto vote(RequestVoteRequestProto request)
      throws IOException {
    timer.yieldToOthers(); // storing the vote may take long
    RequestVoteReplyProto reply = server.requestVote(request);
    if (reply.getServerReply().getSuccess()) {
      ((LogStateMachine) server.getDivision(RatisOperationLog.GROUP).getStateMachine()).syncVote();
      timer.yieldToOthers();
    } else {
      timer.restart();
    }
    return reply;
  }
}
