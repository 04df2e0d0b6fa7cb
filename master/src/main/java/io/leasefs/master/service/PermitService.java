package io.leasefs.master.service;

import io.leasefs.common.api.Acknowledgement;
import io.leasefs.master.leader.ControlLoop;
import java.util.concurrent.CompletableFuture;

/** Tells chunkservers which writes the site leases let them acknowledge. */
public final class PermitService {
  private PermitService() {}

  /** Waits for a barrier, because a newer leader may have started or shortened a lease. */
  public static CompletableFuture<Long> permit(ControlLoop loop, Acknowledgement acknowledgement) {
    return loop.later((leader, reply) ->
        leader.leaderCheck.answer(
            reply, () -> reply.complete(leader.sites.permitNanos(acknowledgement))));
  }
}
