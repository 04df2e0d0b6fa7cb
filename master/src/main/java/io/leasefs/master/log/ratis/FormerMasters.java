package io.leasefs.master.log.ratis;

import io.leasefs.common.api.MastersApi.MasterStatus;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ServerId;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.server.RaftServer;

/**
 * Keeps masters whose logs are from before a restore away from the restored group.
 *
 * <p>Both have the same names, addresses and cluster id. Two former masters can elect a leader,
 * which would overwrite the restored log as soon as its term is the higher one. A restore therefore
 * skips more terms than elections ever use. A request from before that gap fails without a Raft
 * reply, because its sender would adopt the term in the reply.
 */
public final class FormerMasters {
  private static final long SKIPPED_TERMS = 1_000_000;
  private static final long TERMS_PER_SECOND = 50_000;
  private static final Instant EPOCH = Instant.parse("2025-01-01T00:00:00Z");

  /** Lasts for 89 years, and leaves half of a term's 48 bits free however wrong the clock is. */
  private static final long MAX_SECONDS = (1L << 47) / TERMS_PER_SECOND;

  private FormerMasters() {}

  /** A backup does not know of earlier restores from it, so the clock puts them in order. */
  static long termAfterRestore(long backupTerm, Instant now) {
    long seconds = Math.clamp(Duration.between(EPOCH, now).toSeconds(), 0, MAX_SECONDS);
    return Math.max(backupTerm + SKIPPED_TERMS, seconds * TERMS_PER_SECOND);
  }

  /** The reason why this master must stop, if another member of its group has been restored. */
  public static Optional<LeaseFsException> refusal(ServerId self, List<MasterStatus> masters) {
    long own =
        masters.stream().filter(one -> one.id().equals(self)).mapToLong(MasterStatus::term).sum();
    // A master with an empty directory is in term 0 until it hears from the leader.
    return masters.stream()
        .filter(peer -> own > 0 && peer.isUp() && isBeforeRestore(own, peer.term()))
        .findFirst()
        .map(peer ->
            new LeaseFsException(
                ErrorCode.LOG_SHORT,
                "this master's log is from before a restore, and "
                    + peer.id()
                    + " has the restored metadata",
                "if that is the latest restore, move this master's directory away, keep it, and add"
                    + " the master with 'leasefs masters add'; otherwise a clock was wrong: stop "
                    + peer.id()
                    + " and start this master again"));
  }

  /** The server as the transport should call it. */
  static RaftServer refusedBy(RaftServer server) {
    return ClusterStamp.intercept(
        RaftServer.class,
        server,
        request -> {
          switch (request) {
            case AppendEntriesRequestProto append -> check(server, append.getLeaderTerm());
            case InstallSnapshotRequestProto install -> check(server, install.getLeaderTerm());
            case RequestVoteRequestProto vote -> check(server, vote.getCandidateTerm());
            default -> {}
          }
          return request;
        });
  }

  private static void check(RaftServer server, long senderTerm) throws IOException {
    long own = server.getDivision(RatisOperationLog.GROUP).getInfo().getCurrentTerm();
    if (isBeforeRestore(senderTerm, own)) {
      throw new IOException(
          "the sender's log is from before a restore; stop it, and keep its directory");
    }
  }

  static boolean isBeforeRestore(long term, long otherTerm) {
    return otherTerm - term > SKIPPED_TERMS / 2;
  }
}
