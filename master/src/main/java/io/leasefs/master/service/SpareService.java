package io.leasefs.master.service;

import io.leasefs.common.api.MasterApi.AddedChunk;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.Locality;
import io.leasefs.common.model.RequestId;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.security.Caller;
import io.leasefs.common.security.Identity;
import io.leasefs.master.heartbeat.HeartbeatService;
import io.leasefs.master.leader.ControlLoop;
import io.leasefs.master.leader.LeaderState;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.Operation.Placement;
import io.leasefs.master.log.OperationResult.Added;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.chunk.ChunkReference;
import io.leasefs.master.state.inode.FileEntry;
import io.leasefs.master.term.ServerView;
import io.leasefs.master.term.StateReads;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Serves the requests for spare chunks (protocol, section 5). Thread-safe and non-blocking.
 *
 * <p>A spare is refused for good if the file's last chunk or fencing token has changed, the
 * writer's opening has ended, a member is unavailable, or a quota has no room. It is also refused
 * if a member is draining or slow and a new chunk could avoid such servers. This class checks the
 * members, and SpareApplier checks the rest.
 */
record SpareService(ControlLoop loop, Layouts layouts) {
  CompletableFuture<AddedChunk> allocate(
      RequestId id, FileId file, ChunkHandle predecessor, Locality writer) {
    Optional<Identity> caller = Caller.current();
    return loop.mutate(
        id,
        (leader, call) -> {
          if (!leader.metadata.read(view -> view.access(caller).maySeeChecksums(file))) {
            // Attaching it takes the predecessor's checksum. The writer goes on without a spare.
            throw LeaseFsException.invalid(
                "file " + file + ": a spare needs read permission",
                "add each chunk when it is needed");
          }
          FileEntry entry =
              leader.metadata.read(view -> view.file(file)).orElseThrow(() -> Requests.gone(file));
          return new Operation.AllocateSpare(
              call,
              file,
              predecessor,
              leader.placer.places(entry.replication(), entry.chunkBytes(), Set.of(), writer));
        },
        (leader, value) ->
            leader.metadata.read(
                view -> allocated(leader.metadata, leader.servers, view, (Added) value)));
  }

  private AddedChunk allocated(
      StateReads metadata, ServerView servers, StateView view, Added added) {
    ChunkEntry chunk =
        view.spare(added.chunk())
            .orElseThrow(() ->
                new LeaseFsException(
                    ErrorCode.STALE_VERSION, "chunk " + added.chunk() + ": is no longer a spare"))
            .chunk();
    return new AddedChunk(
        layouts.chunk(view, chunk, 0),
        Optional.of(HeartbeatService.grant(metadata, servers, chunk)));
  }

  CompletableFuture<Optional<ChunkLayout>> attach(
      RequestId id, FileId file, ChunkHandle spare, ChunkSeal reported) {
    Optional<Identity> caller = Caller.current();
    return loop.mutate(
        id,
        (leader, call) -> {
          ChunkSeal predecessorSeal =
              leader.metadata.read(view -> trusted(view, caller, id, file, reported));
          boolean usable = !leader.edits.isTruncating(file) && hasHealthyMembers(leader, spare);
          return new Operation.AttachSpare(
              call, file, spare, predecessorSeal, usable, leader.clock.wallMillis());
        },
        (leader, value) ->
            value instanceof Added added
                ? Optional.of(leader.metadata.read(view -> attached(view, file, added)))
                : Optional.empty());
  }

  /** A writer that has lost its read permission since it got the spare may lack the checksum. */
  private static ChunkSeal trusted(
      StateView view, Optional<Identity> caller, RequestId id, FileId file, ChunkSeal reported) {
    // The log answers a retry, and a caller without an opening, before it looks at the seal.
    if (!new ChecksumFilter(view, view.access(caller)).distrusts(file, reported)
        || !view.access(caller).mayWrite(file)
        || view.result(id).isPresent()) {
      return reported;
    }
    return view.chunkAt(file, Long.MAX_VALUE)
        .flatMap(ChunkEntry::seal)
        .filter(reported.withoutChecksum()::names)
        .orElseThrow(() ->
            new LeaseFsException(
                ErrorCode.TIMED_OUT,
                ErrorReason.WAITING_FOR_CHUNK,
                "file "
                    + file
                    + ": the replicas have not reported the seal of its last chunk yet"));
  }

  /** A member in maintenance is accepted: it has the data, and the next chunk may need it too. */
  private static boolean hasHealthyMembers(LeaderState leader, ChunkHandle handle) {
    var spare = leader.metadata.read(view -> view.spare(handle)).orElse(null);
    if (spare == null) {
      return true;
    }
    List<ServerId> members = spare.placements().stream().map(Placement::server).toList();
    long capacityBytes = spare.chunk().spec().capacityBytes();
    return members.stream()
            .allMatch(server ->
                leader.servers.status(server).mayTakeReplica()
                    || leader.placer.standsIn(server, members.size(), capacityBytes))
        && !canAvoidSlowMember(leader, members, capacityBytes);
  }

  /**
   * Leaving a slow member costs the spare's data again, and helps only if the next chunk has none.
   */
  private static boolean canAvoidSlowMember(
      LeaderState leader, List<ServerId> members, long capacityBytes) {
    return members.stream().anyMatch(server -> leader.servers.status(server).isSlow())
        && leader.placer.avoidsSlowServers(members.size(), capacityBytes);
  }

  private ChunkLayout attached(StateView view, FileId file, Added added) {
    ChunkEntry chunk =
        view.chunk(added.chunk())
            .orElseThrow(() ->
                new LeaseFsException(
                    ErrorCode.NOT_FOUND,
                    "file " + file + ": was truncated or deleted during the write"));
    return layouts.at(view, chunk, new ChunkReference(file, added.index()));
  }
}
