package io.leasefs.master.log.ratis;

import static java.util.Objects.requireNonNull;

import org.apache.ratis.conf.Parameters;
import org.apache.ratis.grpc.GrpcFactory;
import org.apache.ratis.grpc.server.GrpcServices;
import org.apache.ratis.grpc.server.GrpcServicesImpl;
import org.apache.ratis.rpc.RpcFactory;
import org.apache.ratis.rpc.RpcType;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppender;
import org.jspecify.annotations.Nullable;

/**
 * Ratis' gRPC transport with {@link VerifyingAppender}, {@link FollowerRequests} and {@link
 * ClusterStamp}. Ratis instantiates it by name.
 */
public final class RaftTransport implements RpcType {
  private static final String ELECTION_TIMER = "leasefs.election.timer";
  private static final String CLUSTER_STAMP = "leasefs.cluster.stamp";

  /** Sets the timer that learns of the requests of leaders and candidates, and their stamp. */
  static void configure(Parameters parameters, ElectionTimer timer, ClusterStamp stamp) {
    parameters.put(CLUSTER_STAMP, stamp, ClusterStamp.class);
    parameters.put(ELECTION_TIMER, timer, ElectionTimer.class);
  }

  @Override
  public String name() {
    return RaftTransport.class.getName();
  }

  @Override
  public RpcFactory newFactory(Parameters parameters) {
    ClusterStamp stamp = parameters.getNonNull(CLUSTER_STAMP, ClusterStamp.class);
    return new GrpcFactory(parameters) {
      private volatile @Nullable GrpcServicesImpl transport;

      @Override
      public LogAppender newLogAppender(
          RaftServer.Division server, LeaderState leader, FollowerInfo follower) {
        return new VerifyingAppender(server, leader, follower, requireNonNull(transport), stamp);
      }

      @Override
      public GrpcServices newRaftServerRpc(RaftServer server) {
        ElectionTimer timer = parameters.getNonNull(ELECTION_TIMER, ElectionTimer.class);
        GrpcServices created =
            super.newRaftServerRpc(
                stamp.checkedBy(FormerMasters.refusedBy(FollowerRequests.ordered(server, timer))));
        transport = (GrpcServicesImpl) created;
        return stamp.addedBy(created);
      }
    };
  }
}
