package io.leasefs.master.reconfig;

import io.leasefs.common.edge.Clock;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.master.log.Operation.ReconfigurationReason;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.term.StateReads;
import io.leasefs.master.term.Term;
import io.leasefs.master.term.TermContext;
import io.leasefs.master.term.WritePauses;
import java.util.Optional;
import java.util.function.Consumer;

/** Prepares the last chunk of a file that was opened for writing. */
public final class ChunkOpener {
  // All limits count from the start of the request, and stay below the client's RPC timeout.
  private static final long SEAL_NANOS = 1_000_000_000L;
  private static final long REOPEN_NANOS = 3_000_000_000L;
  private static final long FENCE_NANOS = 3_000_000_000L;
  private static final long REOPEN_AND_FENCE_NANOS = 4_000_000_000L;

  private final Clock clock;
  private final Term term;
  private final StateReads metadata;
  private final WritePauses writePauses;
  private final ChunkCloser closer;
  private final ReconfigurationDriver driver;
  private final ReconfigurationRequests requests;
  private final ChunkWaiters waiters;
  private final FenceTable fences;

  public ChunkOpener(
      TermContext context,
      WritePauses writePauses,
      ChunkCloser closer,
      ReconfigurationDriver driver,
      ReconfigurationRequests requests,
      ChunkWaiters waiters,
      FenceTable fences) {
    this.fences = fences;
    this.waiters = waiters;
    this.requests = requests;
    this.driver = driver;
    this.clock = context.clock();
    this.term = context.term();
    this.metadata = context.metadata();
    this.writePauses = writePauses;
    this.closer = closer;
  }

  /**
   * Makes the chunk writable if possible and fences smaller tokens. Calls back with false if
   * fencing did not finish in time.
   */
  public void prepareLast(
      Optional<ChunkHandle> last, boolean created, long token, Consumer<Boolean> then) {
    ChunkEntry entry = last.isEmpty() || created ? null : metadata.chunk(last.get());
    if (entry == null) {
      then.accept(true);
      return;
    }
    // The primary may already have sealed the chunk after a close. The writer would then add a new
    // chunk, however small this one is.
    long start = clock.nanos();
    waiters.await(
        entry.handle(),
        now -> !closer.isSealing(now),
        start + SEAL_NANOS,
        _ -> prepare(entry.handle(), token, start, then));
  }

  private void prepare(ChunkHandle chunk, long token, long start, Consumer<Boolean> then) {
    ChunkEntry entry = metadata.chunk(chunk);
    if (entry == null || !term.serving()) {
      then.accept(entry == null);
      return;
    }
    if (entry.seal().isEmpty()) {
      requests.needPrimary(chunk);
      fence(chunk, token, start + FENCE_NANOS, then);
      return;
    }
    boolean reopen =
        mayReopen(entry)
            // A backup may still list a moved chunk under its former file.
            && !entry.isJustMoved()
            && metadata.read(view -> view.quotaErrorOnReopen(entry)).isEmpty()
            && entry.seal().get().lengthBytes() < entry.spec().capacityBytes() / 2
            && (entry.pending().isPresent() || driver.canBeReopened(entry));
    if (!reopen) {
      then.accept(true);
      return;
    }
    requests.want(chunk, ReconfigurationReason.REOPEN, ReconfigurationKind.KEEP_OPEN);
    waiters.await(
        chunk,
        now -> now.seal().isEmpty() || !mayReopen(now),
        start + REOPEN_NANOS,
        // Another client's reopening may have begun before this token was logged.
        _ -> fence(chunk, token, start + REOPEN_AND_FENCE_NANOS, then));
  }

  /** Another writer may add a chunk while an open waits, or before it is retried. */
  private boolean mayReopen(ChunkEntry entry) {
    return !metadata.isImmutable(entry)
        && !writePauses.delays(entry.spec().file())
        && metadata.read(view ->
            view.file(entry.spec().file())
                .filter(file -> file.chunks().getLast().equals(entry.handle()))
                .isPresent());
  }

  private void fence(ChunkHandle chunk, long token, long until, Consumer<Boolean> then) {
    if (token == 0 || metadata.chunk(chunk) == null) {
      then.accept(true);
      return;
    }
    requests.fence(chunk, token);
    waiters.await(
        chunk,
        now -> fences.isFenced(now, token),
        until,
        done -> then.accept(done || metadata.chunk(chunk) == null));
  }
}
