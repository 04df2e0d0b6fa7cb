package io.leasefs.master.leader;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.LockRange;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.heartbeat.HeartbeatService;
import io.leasefs.master.term.StateReads;
import io.leasefs.master.term.TermContext;
import io.leasefs.master.term.TermTasks;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Withholds the answer that a file's lock is free until the file's primaries refuse the writes of
 * mounts that have lost their locks (protocol, section 11). Control loop only.
 */
public final class FileLockGate {
  private static final long STEP_NANOS = 50_000_000;
  private static final int MAX_STEPS = 20;

  private final StateReads metadata;
  private final TermTasks tasks;
  private final HeartbeatService heartbeats;

  FileLockGate(TermContext context, HeartbeatService heartbeats) {
    this.metadata = context.metadata();
    this.tasks = context.tasks();
    this.heartbeats = heartbeats;
  }

  /** Returns the future for the lock manager's answer, which this passes on to the reply. */
  public CompletableFuture<Optional<LockRange>> before(
      FileId file, CompletableFuture<Optional<LockRange>> reply) {
    CompletableFuture<Optional<LockRange>> answer = new CompletableFuture<>();
    var _ =
        answer.whenComplete((conflict, failure) -> {
          if (failure != null) {
            reply.completeExceptionally(failure);
          } else if (conflict.isPresent()) {
            reply.complete(conflict);
          } else {
            awaitPrimaries(file, reply, MAX_STEPS);
          }
        });
    return answer;
  }

  /** A primary that gets its lease later learns of the ended sessions with the grant. */
  private void awaitPrimaries(
      FileId file, CompletableFuture<Optional<LockRange>> reply, int stepsLeft) {
    List<ServerId> primaries =
        metadata.read(
            view -> view.evicted().requiredWatermark() == 0 ? List.of() : view.primariesOf(file));
    if (primaries.stream().allMatch(heartbeats::knowsEvictions)) {
      reply.complete(Optional.empty());
    } else if (stepsLeft == 0) {
      reply.completeExceptionally(
          new LeaseFsException(
              ErrorCode.BUSY,
              "the primary of a chunk of file " + file + " has not fenced the lock's last holder"));
    } else {
      tasks.after(STEP_NANOS, () -> awaitPrimaries(file, reply, stepsLeft - 1));
    }
  }
}
