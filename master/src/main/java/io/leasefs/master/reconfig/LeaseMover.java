package io.leasefs.master.reconfig;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.term.ServerView;
import io.leasefs.master.term.StateReads;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Validates an operator's request to move a lease, and starts the hand-over.
 *
 * <p>The successor that the operator names is not logged, so a new leader chooses freely.
 */
public final class LeaseMover {
  private LeaseMover() {}

  /** Does nothing if the lease of this version has ended or is already revoked. */
  public static void move(
      StateReads metadata,
      ServerView servers,
      ReconfigurationRequests requests,
      ChunkHandle chunk,
      long version,
      Optional<ServerId> to) {
    ChunkEntry entry = metadata.chunk(chunk);
    if (entry == null) {
      throw new LeaseFsException(
          ErrorCode.NOT_FOUND, chunk + ": no such chunk", "see 'leasefs lease ls'");
    }
    ChunkEntry.Lease lease = entry.lease().orElse(null);
    if (lease == null
        || lease.version() != version
        || lease.revoked()
        || to.equals(Optional.of(lease.server()))) {
      return;
    }
    Set<ServerId> successors = new TreeSet<>();
    for (Member member : entry.active().members()) {
      ServerId server = member.server();
      if (!server.equals(lease.server()) && servers.status(server).mayHoldLease()) {
        successors.add(server);
      }
    }
    if (to.isPresent() && !successors.contains(to.get())) {
      throw unsuitable(servers, entry, to.get(), successors);
    }
    if (!requests.handOver(entry, to.map(Set::of).orElse(successors))) {
      throw new LeaseFsException(
          ErrorCode.BUSY,
          "chunk " + chunk + " is being reconfigured",
          "see 'leasefs why " + chunk + "', then try again");
    }
  }

  private static LeaseFsException unsuitable(
      ServerView servers, ChunkEntry entry, ServerId server, Set<ServerId> successors) {
    String hint =
        successors.isEmpty()
            ? "no other replica is available"
            : "choose "
                + successors.stream().map(ServerId::name).collect(Collectors.joining(" or "));
    if (servers.find(server) == null) {
      return new LeaseFsException(ErrorCode.NOT_FOUND, server + ": no such chunkserver", hint);
    }
    String problem =
        entry.active().memberAt(server).isEmpty()
            ? "has no replica of chunk " + entry.handle()
            : servers.status(server).whyNoLease();
    return invalid(server + " " + problem, hint);
  }
}
