package io.leasefs.master.term;

import java.util.concurrent.CompletableFuture;

/**
 * Delays a reply that does not involve a new log entry until a quorum has confirmed this leader. A
 * deposed leader then fails the request with NOT_LEADER instead of answering from old state.
 * Control loop only.
 */
public final class LeaderCheck {
  private final Term term;
  private final Proposer log;

  public LeaderCheck(Term term, Proposer log) {
    this.term = term;
    this.log = log;
  }

  /** Runs {@code answer} after a barrier, or at once on a single master. */
  public void answer(CompletableFuture<?> reply, Runnable answer) {
    if (log.alone()) {
      run(reply, answer);
      return;
    }
    log.afterBarrier((leading, failure) -> {
      if (leading) {
        run(reply, answer);
      } else {
        reply.completeExceptionally(failure != null ? failure : term.notServing());
      }
    });
  }

  /** Fails a request for a reason that was read from this master's state. */
  public void refuse(CompletableFuture<?> reply, Throwable reason) {
    answer(reply, () -> reply.completeExceptionally(reason));
  }

  private static void run(CompletableFuture<?> reply, Runnable answer) {
    try {
      answer.run();
    } catch (RuntimeException e) {
      reply.completeExceptionally(e);
    }
  }
}
