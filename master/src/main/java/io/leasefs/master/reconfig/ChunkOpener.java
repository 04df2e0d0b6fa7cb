package io.leasefs.master.reconfig;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.master.log.Operation.ChangeReason;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.chunk.MoveCount;
import io.leasefs.master.term.LeaderContext;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/** Prepares the last chunk of a file that was opened for writing. */
public final class ChunkOpener {
  private static final long REOPEN_NANOS = 3_000_000_000L;
  private static final long FENCE_NANOS = 3_000_000_000L;

  private final LeaderContext context;
  private final Reconfigurator changes;

  public ChunkOpener(LeaderContext context, Reconfigurator changes) {
    this.context = context;
    this.changes = changes;
  }

  /**
   * Makes the chunk writable if possible and fences smaller tokens. Calls back with false if
   * fencing did not finish in time.
   */
  public void prepareLast(
      Optional<ChunkHandle> last, boolean created, long token, Consumer<Boolean> then) {
    ChunkEntry entry = last.isEmpty() || created ? null : context.chunk(last.get());
    if (entry == null) {
      then.accept(true);
      return;
    }
    if (entry.seal().isEmpty()) {
      changes.requests().needPrimary(entry.handle());
      fence(entry.handle(), token, context.clock.nanos() + FENCE_NANOS, then);
      return;
    }
    boolean reopen =
        mayReopen(entry)
            // A backup may still list a moved chunk under its former file.
            && !MoveCount.isJustMoved(entry)
            && context.read(view -> view.quotaErrorOnReopen(entry)).isEmpty()
            && entry.seal().get().lengthBytes() < entry.spec().capacityBytes() / 2
            && (entry.pending().isPresent() || changes.driver().canBeReopened(entry));
    if (!reopen) {
      then.accept(true);
      return;
    }
    changes.requests().want(entry.handle(), ChangeReason.REOPEN, false, false, Set.of());
    // Together, both waits must stay below the client's RPC timeout.
    long until = context.clock.nanos() + REOPEN_NANOS + FENCE_NANOS / 3;
    changes
        .waiters()
        .await(
            entry.handle(),
            now -> now.seal().isEmpty() || !mayReopen(now),
            context.clock.nanos() + REOPEN_NANOS,
            // Another client's reopening may have begun before this token was logged.
            usable -> fence(entry.handle(), token, until, then));
  }

  /** Another writer may add a chunk while an open waits, or before it is retried. */
  private boolean mayReopen(ChunkEntry entry) {
    return !context.isImmutable(entry)
        && !context.writePauses.delays(entry.spec().file())
        && context.read(
            view ->
                view.file(entry.spec().file())
                    .filter(file -> file.chunks().getLast().equals(entry.handle()))
                    .isPresent());
  }

  private void fence(ChunkHandle chunk, long token, long until, Consumer<Boolean> then) {
    if (token == 0 || context.chunk(chunk) == null) {
      then.accept(true);
      return;
    }
    changes.requests().fence(chunk, token);
    changes
        .waiters()
        .await(
            chunk,
            now -> changes.fences().isFenced(now, token),
            until,
            done -> then.accept(done || context.chunk(chunk) == null));
  }
}
