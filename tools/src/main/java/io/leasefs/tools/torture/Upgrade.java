package io.leasefs.tools.torture;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FeatureLevel;
import java.time.Duration;

/** Finalizes the upgrade for whichever step first needs the newest feature level. Thread-safe. */
final class Upgrade {
  private static final Duration LIMIT = Duration.ofSeconds(20);

  private final LeaseFs admin;
  private volatile FeatureLevel finalized = FeatureLevel.OLDEST;

  Upgrade(Clients clients) {
    this.admin = clients.admin();
  }

  /** The first success raises the level, which must then outlast every fault. */
  void finish() throws InterruptedException {
    Waiting.require(LIMIT, this::tryToFinalize, "the upgrade waits for a server");
  }

  boolean isFinished() {
    return !finalized.isBelow(FeatureLevel.NEWEST);
  }

  private boolean tryToFinalize() {
    FeatureLevel least = finalized;
    FeatureLevel level = LeaseFs.join(admin.admin().status()).featureLevel().orElseThrow();
    Violation.unless(!level.isBelow(least), "the feature level fell to " + level);
    try {
      finalized = LeaseFs.join(admin.admin().finalizeUpgrade());
      return true;
    } catch (LeaseFsException e) {
      if (e.code() == ErrorCode.INVALID_ARGUMENT && level.isBelow(FeatureLevel.NEWEST)) {
        return false;
      }
      throw e;
    }
  }
}
