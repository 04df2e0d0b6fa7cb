package io.leasefs.master.log.ratis;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.common.api.MastersApi.MasterState;
import io.leasefs.common.api.MastersApi.MasterStatus;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.Endpoints;
import io.leasefs.common.model.Release;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.rpc.StrictHosts;
import io.leasefs.master.log.Voters;
import java.io.IOException;
import java.util.Comparator;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.SetConfigurationRequest;
import org.apache.ratis.protocol.TransferLeadershipRequest;
import org.apache.ratis.protocol.exceptions.NotLeaderException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The leader's changes to the group: adding and removing masters, and moving the leadership. The
 * methods block.
 */
final class Membership {
  private static final Logger logger = LoggerFactory.getLogger(Membership.class);
  private static final long TRANSFER_MILLIS = 3_000;

  private final LocalMember self;
  private final PeerMonitor peers;
  private final ClientId client = ClientId.randomId();
  private final AtomicLong calls = new AtomicLong();

  Membership(LocalMember self, PeerMonitor peers) {
    this.self = self;
    this.peers = peers;
  }

  void add(ServerId id, ServerAddress address) {
    StrictHosts.require("the Raft address of " + id, address);
    Set<ServerId> members = members();
    if (peers.address(self.id).port() == 0) {
      throw invalid(
          self.id + " has no Raft address",
          "restart it with --peers listing all masters, old and new");
    }
    ServerAddress known = peers.addresses().getOrDefault(id, address);
    if (!known.equals(address)) {
      throw invalid(
          id + " is known at " + known + ", not at " + address,
          "use that address, or give the new master an unused --id");
    }
    if (members.add(id)) {
      checkWaiting(id, address);
      peers.addresses().put(id, address);
      configure(members);
    }
  }

  private void checkWaiting(ServerId id, ServerAddress address) {
    String hint =
        "start " + id + " with an empty data directory and --peers, and wait until it is ready";
    PeerStatus status;
    try (PeerLink link = new PeerLink(id, address, self.tls)) {
      status =
          link.ask(/* withAddresses= */ false)
              .orTimeout(PeerLink.TIMEOUT_NANOS, TimeUnit.NANOSECONDS)
              .join();
    } catch (CompletionException e) {
      throw invalid(
          e.getCause() instanceof IOException cause
              ? String.valueOf(cause.getMessage())
              : id + " does not answer at " + address,
          hint);
    }
    if (self.isOtherCluster(status) || status.phase() == PeerStatus.Phase.VOTING) {
      throw invalid(id + " already belongs to a group of masters", hint);
    }
    if (!status.release().supports(self.featureLevel())) {
      throw Release.tooOld(id, self.featureLevel());
    }
  }

  void remove(ServerId id) {
    Set<ServerId> members = members();
    if (!members.remove(id)) {
      return;
    }
    if (members.isEmpty()) {
      throw invalid(id + " is the only master", "add another one first");
    }
    if (!new Voters(members, self.voters().current()).isQuorum(peers.up())) {
      throw invalid(
          "removing " + id + " would leave no quorum",
          "start or remove the unreachable masters first; see 'leasefs masters ls'");
    }
    if (id.equals(self.id)) {
      resign();
      throw MasterGroup.notLeader(); // the client repeats the request at the new leader
    }
    configure(members);
  }

  void transfer(ServerId id) {
    if (!members().contains(id)) {
      throw new LeaseFsException(
          ErrorCode.NOT_FOUND, id + ": no such master", "see 'leasefs masters ls'");
    }
    if (!peers.up().contains(id)) {
      throw invalid(id + " is not up", "choose a follower from 'leasefs masters ls'");
    }
    handOver(RaftPeerId.valueOf(id.name()));
  }

  /** Without a successor, the leader becomes a follower and the others hold an election. */
  private void handOver(@Nullable RaftPeerId successor) {
    call(() ->
        self.division
            .getRaftServer()
            .transferLeadership(
                new TransferLeadershipRequest(
                    client,
                    self.division.getId(),
                    RatisOperationLog.GROUP,
                    calls.incrementAndGet(),
                    successor,
                    TRANSFER_MILLIS)));
  }

  /** Gives up the leadership, by a transfer if possible. Writes nothing to disk first. */
  void stepDown() {
    try {
      resign();
    } catch (LeaseFsException e) {
      logger.debug("leadership not transferred", e);
    }
    becomeFollower();
  }

  /** Gives up the leadership without naming a successor. */
  void becomeFollower() {
    if (self.division.getInfo().isLeader()) {
      handOver(null);
    }
  }

  /** Transfers the leadership to the most advanced follower, if there is one. */
  void resign() {
    peers.list(Endpoints::internal).stream()
        .filter(master -> master.state() == MasterState.FOLLOWER && !master.stuck())
        .min(Comparator.comparingLong(MasterStatus::lagEntries))
        .ifPresent(follower -> transfer(follower.id()));
  }

  private Set<ServerId> members() {
    Set<ServerId> members = self.status(/* withAddresses= */ true).addresses().members().keySet();
    if (members.isEmpty()) {
      throw self.leads() ? inProgress() : MasterGroup.notLeader();
    }
    return new TreeSet<>(members);
  }

  private void configure(Set<ServerId> members) {
    Map<ServerId, ServerAddress> next = new TreeMap<>(peers.addresses());
    next.keySet().retainAll(members);
    call(() ->
        self.division
            .getRaftServer()
            .setConfiguration(
                new SetConfigurationRequest(
                    client,
                    self.division.getId(),
                    RatisOperationLog.GROUP,
                    calls.incrementAndGet(),
                    LocalMember.raftPeers(next))));
    logger.info("masters changed members={}", next);
  }

  private interface RatisCall {
    RaftClientReply run() throws IOException;
  }

  private static void call(RatisCall call) {
    try {
      RaftClientReply reply = call.run();
      if (!reply.isSuccess()) {
        throw reply.getException();
      }
    } catch (NotLeaderException e) {
      throw MasterGroup.notLeader();
    } catch (IOException e) {
      throw new LeaseFsException(
          ErrorCode.OUTCOME_UNKNOWN,
          "the change of masters did not finish: " + e.getMessage(),
          "see 'leasefs masters ls'",
          e);
    }
  }

  static LeaseFsException inProgress() {
    return new LeaseFsException(
        ErrorCode.STARTING, "another change of masters is in progress", "try again");
  }
}
