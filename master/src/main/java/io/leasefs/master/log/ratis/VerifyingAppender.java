package io.leasefs.master.log.ratis;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Iterator;
import java.util.concurrent.ExecutionException;
import java.util.zip.CRC32C;
import org.apache.ratis.grpc.server.GrpcServicesImpl;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.FileChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.raftlog.RaftLogIOException;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends the leader's log and checkpoint to one follower. If either is corrupt on disk, it has a new
 * checkpoint written from memory, which Ratis sends in its next attempt.
 */
final class VerifyingAppender extends PacedAppender {
  private static final Logger logger = LoggerFactory.getLogger(VerifyingAppender.class);
  private static final Duration PAUSE_AFTER_REPAIR = Duration.ofSeconds(1);

  private final GrpcServicesImpl transport;
  private final ClusterStamp stamp;

  VerifyingAppender(
      RaftServer.Division server,
      LeaderState leader,
      FollowerInfo follower,
      GrpcServicesImpl transport,
      ClusterStamp stamp) {
    this.transport = transport; // Ratis' constructor asks for it.
    this.stamp = stamp;
    super(server, leader, follower);
  }

  /** Ratis would cast the server's transport, which {@link ClusterStamp} has wrapped. */
  @Override
  public GrpcServicesImpl getServerRpc() {
    return transport;
  }

  @Override
  public @Nullable AppendEntriesRequestProto newAppendEntriesRequest(long callId, boolean heartbeat)
      throws RaftLogIOException {
    AppendEntriesRequestProto request = super.newAppendEntriesRequest(callId, heartbeat);
    return request == null ? null : stamp.addTo(request);
  }

  /** After a failure, Ratis starts a new appender, which begins with the latest checkpoint. */
  @Override
  public void run() throws IOException {
    try {
      super.run();
    } catch (RaftLogIOException e) {
      // An entry is also unreadable if it has just been purged.
      if (getFollower().getNextIndex() >= getRaftLog().getStartIndex()) {
        repair("log segment", e);
      }
      throw e;
    }
  }

  @Override
  public Iterable<InstallSnapshotRequestProto> newInstallSnapshotRequests(
      String requestId, SnapshotInfo snapshot) {
    Iterable<InstallSnapshotRequestProto> pieces =
        super.newInstallSnapshotRequests(requestId, snapshot);
    return () -> new VerifiedPieces((CheckpointFile) snapshot, pieces.iterator());
  }

  /** Blocks this follower's thread, which has nothing else to send. */
  private void repair(String what, Exception fault) {
    if (!isRunning()) {
      return; // Stopping an appender interrupts its reads.
    }
    logger.error(
        "cannot send a {}; writing a new checkpoint; check this master's disk follower={} reason=\"{}\"",
        what,
        getFollowerId(),
        fault.getMessage());
    try {
      try {
        // Ratis sends a checkpoint only in place of entries that have been purged.
        var _ = getRaftLog().purge(machine().requestCheckpoint().get().getIndex());
      } catch (ExecutionException e) {
        logger.debug("the next attempt repeats the repair", e);
      }
      Thread.sleep(PAUSE_AFTER_REPAIR);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private LogStateMachine machine() {
    return (LogStateMachine) getServer().getStateMachine();
  }

  /** Fails before the last piece of a corrupt checkpoint, so no follower installs it. */
  private final class VerifiedPieces implements Iterator<InstallSnapshotRequestProto> {
    private final CheckpointFile checkpoint;
    private final Iterator<InstallSnapshotRequestProto> pieces;
    private final CRC32C crc = new CRC32C();

    /** Without it, the follower would end the transfer before the fault is noticed here. */
    private final CheckpointVerifier blocks = new CheckpointVerifier();

    VerifiedPieces(CheckpointFile checkpoint, Iterator<InstallSnapshotRequestProto> pieces) {
      this.checkpoint = checkpoint;
      this.pieces = pieces;
    }

    @Override
    public boolean hasNext() {
      return pieces.hasNext();
    }

    @Override
    public InstallSnapshotRequestProto next() {
      try {
        InstallSnapshotRequestProto request = read();
        for (FileChunkProto piece : request.getSnapshotChunk().getFileChunksList()) {
          blocks.update(piece.getData().asReadOnlyByteBuffer());
          crc.update(piece.getData().asReadOnlyByteBuffer());
        }
        if (request.getSnapshotChunk().getDone()) {
          checkpoint.verify(crc);
        }
        return stamp.addTo(request);
      } catch (IOException e) {
        if (checkpoint.equals(machine().getStateMachineStorage().getLatestSnapshot())) {
          repair("checkpoint", e);
        }
        throw new UncheckedIOException(e);
      }
    }

    private InstallSnapshotRequestProto read() throws IOException {
      try {
        return pieces.next();
      } catch (IllegalStateException e) {
        throw new IOException("cannot read " + checkpoint.path() + ": " + e.getCause(), e);
      }
    }
  }
}
