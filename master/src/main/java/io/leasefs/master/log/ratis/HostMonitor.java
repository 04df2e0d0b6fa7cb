package io.leasefs.master.log.ratis;

import io.leasefs.common.api.MastersApi.Vitals;
import java.io.File;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/** Samples a master's {@link Vitals}, on a thread of its own because the disk may hang. */
final class HostMonitor implements AutoCloseable {
  private static final long SAMPLE_MILLIS = 500;

  private final ScheduledExecutorService timer =
      Executors.newSingleThreadScheduledExecutor(
          Thread.ofPlatform().name("vitals").daemon().factory());

  HostMonitor(LocalMember self) {
    File log = self.division.getRaftStorage().getStorageDir().getRoot();
    ElectionHistory elections = new ElectionHistory();
    Runnable sample =
        () ->
            self.reportVitals(
                new Vitals(
                    log.getUsableSpace(),
                    log.getTotalSpace(),
                    elections.sample(self.term(), System.nanoTime()),
                    self.eventsFail().getAsBoolean()));
    var _ = timer.scheduleWithFixedDelay(sample, 0, SAMPLE_MILLIS, TimeUnit.MILLISECONDS);
  }

  @Override
  public void close() {
    timer.shutdown();
  }
}
