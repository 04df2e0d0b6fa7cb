package io.leasefs.master.service;

import io.leasefs.common.model.RequestId;
import io.leasefs.common.security.Identity;
import io.leasefs.master.leader.ControlLoop;
import io.leasefs.master.leader.LeaderState;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.trash.Trash;
import io.leasefs.master.term.LongRequests;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Serves one request to empty the trash. The oldest entries of a large trash go first, a step at a
 * time. The request itself is logged last, and deletes the rest.
 */
final class TrashEmptying {
  private record Emptying(RequestId id, Optional<Identity> caller)
      implements LongRequests.Key<Integer> {
    @Override
    public String what() {
      return "emptying the trash";
    }
  }

  private final ControlLoop loop;
  private final RequestId id;
  private final Optional<Identity> caller;
  private final long beforeMillis;

  /** Control loop only. */
  private long deleted;

  TrashEmptying(ControlLoop loop, RequestId id, Optional<Identity> caller, long beforeMillis) {
    this.loop = loop;
    this.id = id;
    this.caller = caller;
    this.beforeMillis = beforeMillis;
  }

  /** Completes with the number of entries that were deleted. */
  CompletableFuture<Integer> start() {
    return loop.later((leader, reply) -> {
      Emptying key = new Emptying(id, caller);
      if (leader.longRequests.has(key)
          || leader.metadata.read(this::nextEntries).size() >= Trash.STEP) {
        leader.longRequests.serve(key, reply, result -> step(leader, result));
      } else {
        finish(reply);
      }
    });
  }

  private void step(LeaderState leader, CompletableFuture<Integer> reply) {
    List<Long> entries = leader.metadata.read(this::nextEntries);
    if (entries.size() < Trash.STEP) {
      finish(reply);
      return;
    }
    leader.log.proposeFor(
        reply,
        new Operation.EvictVersions(entries, /* anyKind= */ true),
        value -> {
          deleted += ((OperationResult.Counted) value).count();
          leader.tasks.background(reply, () -> step(leader, reply));
        });
  }

  private void finish(CompletableFuture<Integer> reply) {
    Requests.forward(
        loop.mutate(
            id,
            caller,
            (_, call) -> new Operation.EmptyTrash(Optional.of(call), beforeMillis),
            (_, value) -> (int) (deleted + ((OperationResult.Counted) value).count())),
        reply);
  }

  /** A repeated request must not delete what has entered the trash since it was applied. */
  private List<Long> nextEntries(StateView view) {
    if (view.result(id).isPresent() || mayBeForgotten(view)) {
      return List.of();
    }
    return view.oldestTrash(beforeMillis, caller, Trash.STEP).stream()
        .map(Trash.Entry::ordinal)
        .toList();
  }

  private boolean mayBeForgotten(StateView view) {
    return view.client(id.client()).isEmpty() && id.newestForgetting() < view.newestForgetting();
  }
}
