package io.leasefs.master.log.ratis;

import org.apache.ratis.grpc.server.GrpcLogAppender;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.raftlog.RaftLogIOException;
import org.apache.ratis.util.AwaitForSignal;
import org.jspecify.annotations.Nullable;

/** Wakes the thread that sends to one follower only when a heartbeat or entries are due. */
class PacedAppender extends GrpcLogAppender {
  /** Ratis would use half of the election timeout, but followers notice a dead leader sooner. */
  private static final long MAX_HEARTBEAT_MILLIS = 200;

  private final FollowerPace pace = new FollowerPace(System.nanoTime());
  private final AwaitForSignal signal = new RememberedSignal(getFollowerId());

  /** Whether the thread will wake by itself when the next batch is due. Only it writes this. */
  private volatile boolean awaitsBatch;

  PacedAppender(RaftServer.Division server, LeaderState leader, FollowerInfo follower) {
    super(server, leader, follower);
  }

  @Override
  public AwaitForSignal getEventAwaitForSignal() {
    return signal;
  }

  /** Ratis calls this for each new entry, each reply and each change of any commit index. */
  @Override
  public void notifyLogAppender() {
    if (isRunning()) {
      long commitIndex = getRaftLog().getLastCommittedIndex();
      pace.observe(commitIndex, getFollower().getMatchIndex());
      if (!shouldSendAppendEntries() || (awaitsBatch && delayMillis() > 0)) {
        return;
      }
    }
    signal.signal();
  }

  @Override
  public long getWaitTimeMs() {
    long delay = delayMillis();
    awaitsBatch = delay > 0;
    return delay > 0 ? delay : super.getWaitTimeMs();
  }

  @Override
  public @Nullable AppendEntriesRequestProto newAppendEntriesRequest(long callId, boolean heartbeat)
      throws RaftLogIOException {
    if (!heartbeat && delayMillis() > 0) {
      return null;
    }
    AppendEntriesRequestProto request = super.newAppendEntriesRequest(callId, heartbeat);
    if (request != null && request.getEntriesCount() > 0) {
      pace.entriesSent(System.nanoTime());
    }
    return request;
  }

  /** How long nothing is sent, whatever is appended. Heartbeats are never delayed. */
  private long delayMillis() {
    long delay = Math.ceilDiv(pace.delayNanos(System.nanoTime()), 1_000_000);
    return delay == 0 ? 0 : Math.min(delay, getHeartbeatWaitTimeMs());
  }

  @Override
  public long getHeartbeatWaitTimeMs() {
    // As in Ratis, an unanswered heartbeat is repeated after half of the interval.
    long wait =
        Math.max(
            MAX_HEARTBEAT_MILLIS - getFollower().getLastRpcResponseTime().elapsedTimeMs(),
            MAX_HEARTBEAT_MILLIS / 2 - getFollower().getLastHeartbeatSendTime().elapsedTimeMs());
    return Math.min(wait, super.getHeartbeatWaitTimeMs());
  }
}
