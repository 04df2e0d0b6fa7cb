package io.leasefs.chunkserver.copy;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;

/** Notices whether clients use this server, so that copies can give way to them. Thread-safe. */
public final class ClientActivity {
  /** Bridges the time that a slow link needs for data that is already buffered. */
  private static final int QUIET_SECONDS = 5;

  private final AtomicInteger secondsLeft = new AtomicInteger();
  private final AtomicInteger calls = new AtomicInteger();

  public void record() {
    if (secondsLeft.get() != QUIET_SECONDS) {
      secondsLeft.set(QUIET_SECONDS);
    }
  }

  /** Records activity until the call ends, and returns the call. */
  public <T> CompletableFuture<T> during(CompletableFuture<T> call) {
    calls.incrementAndGet();
    var _ =
        call.whenComplete((_, _) -> {
          record();
          calls.decrementAndGet();
        });
    return call;
  }

  /** To be called every second. */
  public void tick() {
    secondsLeft.updateAndGet(left -> Math.max(0, left - 1));
  }

  public boolean isRecent() {
    return calls.get() > 0 || secondsLeft.get() > 0;
  }
}
