package io.leasefs.simulator.workload;

import io.leasefs.client.edge.Futures;
import io.leasefs.common.api.Caching;
import io.leasefs.common.api.Delegating;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.model.SessionId;
import io.leasefs.simulator.runtime.SimulatedProcess;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** Checks that one holder renews each session for as long as it sends changes in it. */
final class FlushRenewalRules implements FaultyNetwork.Observer {
  /** Twice this exceeds any pause between renewals. Two timers, unlike one, outlast a freeze. */
  private static final long HALF_PAUSE_NANOS = 600_000_000L;

  private final SimulatedProcess process;
  private final Map<SessionId, Integer> renewals = new HashMap<>();
  private final Set<SessionId> overdue = new HashSet<>();

  FlushRenewalRules(SimulatedProcess process) {
    this.process = process;
  }

  @Override
  public void called(String method, Object[] arguments, Object result) {
    if (method.equals("renewCacheSession")) {
      renewing(((Caching.Session) arguments[0]).id(), (CompletableFuture<?>) result);
    } else if (method.equals("writeFiles")) {
      for (SmallFiles.Change change : ((SmallFiles.Batch) arguments[1]).changes()) {
        if (change instanceof Delegating.Changes batch && overdue.contains(batch.session())) {
          process
              .host()
              .loop()
              .violated(
                  DelegationRules.NAME,
                  process.host()
                      + " has not renewed session "
                      + batch.session()
                      + " during its flush");
        }
      }
    }
  }

  private void renewing(SessionId session, CompletableFuture<?> reply) {
    int number = renewals.merge(session, 1, Integer::sum);
    overdue.remove(session);
    Runnable expectNext =
        () -> {
          if (renewals.getOrDefault(session, 0) == number) {
            overdue.add(session);
          }
        };
    Futures.onDone(reply, _ -> afterHalfPause(() -> afterHalfPause(expectNext)), _ -> {});
  }

  private void afterHalfPause(Runnable task) {
    var _ = process.after(HALF_PAUSE_NANOS, task);
  }
}
