package io.leasefs.master.cache;

import io.leasefs.master.cache.lease.CacheHolder;
import io.leasefs.master.log.Operation;
import io.leasefs.master.term.Proposer;
import io.leasefs.master.term.TermTasks;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.function.Consumer;

/**
 * Logs the ends of cache sessions, in a bounded number of bounded entries, because all sessions end
 * together after a change of leader. Control loop only.
 */
final class SessionEnds {
  /** Each session may have a hundred delegations and allowances to remove. */
  private static final int MAX_PER_ENTRY = 64;

  private static final int MAX_ENTRIES_IN_FLIGHT = 32;
  private static final long RETRY_NANOS = 3_000_000_000L;

  private final Proposer log;
  private final TermTasks tasks;
  private final Consumer<List<CacheHolder>> onLogged;

  /** The expired sessions of delegations, whose clients' openings expire with them. */
  private final Queue<CacheHolder> withOpenings = new ArrayDeque<>();

  private final Queue<CacheHolder> others = new ArrayDeque<>();
  private int inFlight;

  SessionEnds(Proposer log, TermTasks tasks, Consumer<List<CacheHolder>> onLogged) {
    this.log = log;
    this.tasks = tasks;
    this.onLogged = onLogged;
  }

  /** Queues a session for {@link #propose}. */
  void add(CacheHolder holder, boolean expired) {
    (expired && holder.session().delegates() ? withOpenings : others).add(holder);
  }

  void propose() {
    proposeFrom(withOpenings, /* expiresOpenings= */ true);
    proposeFrom(others, /* expiresOpenings= */ false);
  }

  private void proposeFrom(Queue<CacheHolder> queue, boolean expiresOpenings) {
    while (!queue.isEmpty() && inFlight < MAX_ENTRIES_IN_FLIGHT) {
      List<CacheHolder> holders = new ArrayList<>();
      while (!queue.isEmpty() && holders.size() < MAX_PER_ENTRY) {
        holders.add(queue.remove());
      }
      inFlight++;
      proposeEntry(holders, expiresOpenings);
    }
  }

  private void proposeEntry(List<CacheHolder> holders, boolean expiresOpenings) {
    log.propose(
        new Operation.EndCacheSessions(
            holders.stream().map(holder -> holder.session().session()).toList(), expiresOpenings),
        (committed, _) -> {
          if (committed == null) {
            tasks.after(RETRY_NANOS, () -> proposeEntry(holders, expiresOpenings));
            return;
          }
          inFlight--;
          propose();
          onLogged.accept(holders);
        });
  }
}
