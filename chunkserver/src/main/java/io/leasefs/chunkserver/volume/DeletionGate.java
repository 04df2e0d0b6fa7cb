package io.leasefs.chunkserver.volume;

import io.leasefs.common.api.Heartbeat.CopyCommand;
import io.leasefs.common.api.Heartbeat.ReplicaReport;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ReplicaId;
import io.leasefs.server.events.EventSink;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The check that precedes every deletion of a replica on a chunkserver (protocol, "Removing
 * replicas"). A chunkserver knows nothing of other servers, so it needs either the master's word or
 * another local replica. Thread-safe.
 */
public final class DeletionGate {
  /** What makes a replica unnecessary. */
  public sealed interface Proof {}

  /** The master has given up the replica with this id, if it has started no later version. */
  public record Ordered(ReplicaId replica, long highestVersion) implements Proof {}

  /** The master has ordered this copy, which has not begun. */
  public record CopyOrdered(CopyCommand command) implements Proof {}

  /** This copy is verified and durable. */
  public record CopyStored(CopyCommand command) implements Proof {}

  /** The server's other disks have these readable replicas of the chunk. */
  public record OnOtherDisks(List<ReplicaReport> replicas) implements Proof {}

  private final EventSink events;

  public DeletionGate(EventSink events) {
    this.events = events;
  }

  /**
   * Whether the replica may be deleted. A refusal means that the caller has made a mistake.
   *
   * @param replica null if it is unreadable or unfinished, and so of no use to anybody
   */
  public boolean admits(
      DeletionReason reason, ChunkHandle chunk, @Nullable ReplicaReport replica, Proof proof) {
    boolean proven = replica == null || proves(proof, replica);
    if (proven) {
      events.removed(reason.label());
    } else {
      events.refusedRemoval(reason.label(), Optional.empty(), chunk, /* withEvent= */ true);
    }
    return proven;
  }

  private static boolean proves(Proof proof, ReplicaReport replica) {
    return switch (proof) {
      case Ordered(ReplicaId id, long highestVersion) ->
          replica.replica().equals(id) && replica.accepted() <= highestVersion;
      case CopyOrdered(CopyCommand command) ->
          isOlder(replica, command)
              && !hasSeal(replica, command)
              && (replica.accepted() < command.version() || command.rebuild().isPresent());
      case CopyStored(CopyCommand command) ->
          isOlder(replica, command) && hasSeal(replica, command) && !command.partial();
      case OnOtherDisks(List<ReplicaReport> others) ->
          others.stream().anyMatch(other -> hasCommittedRecords(other, replica));
    };
  }

  private static boolean isOlder(ReplicaReport replica, CopyCommand command) {
    return replica.replica().value() < command.learner().replica().value();
  }

  private static boolean hasSeal(ReplicaReport replica, CopyCommand command) {
    return command.seal().isPresent() && replica.seal().equals(command.seal());
  }

  /** A version starts with all that earlier versions have committed. */
  private static boolean hasCommittedRecords(ReplicaReport staying, ReplicaReport leaving) {
    return staying.accepted() > leaving.accepted()
        || staying.lastSerial() >= leaving.committedSerial()
        || (staying.seal().isPresent() && staying.seal().equals(leaving.seal()));
  }
}
