package io.leasefs.client.meta;

import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ServerAddress;
import java.util.Optional;

/**
 * Observes failed attempts to reach a master and may end the retries. Called on network threads;
 * must not block.
 */
@FunctionalInterface
public interface Patience {
  /** Retries until the timeout. */
  Patience UNTIL_THE_LIMIT = (asked, failure, waitedNanos, leftNanos) -> Optional.empty();

  /**
   * Called after a failed attempt that would be retried.
   *
   * @param waitedNanos the time since the request began
   * @param leftNanos the time until the timeout
   * @return the failure to end the request with, or empty to retry
   */
  Optional<LeaseFsException> after(
      ServerAddress asked, LeaseFsException failure, long waitedNanos, long leftNanos);

  /** Called whenever a master refuses a request because it has evicted this client. */
  default void evicted(LeaseFsException refusal) {}

  /** Called after every successful attempt. */
  default void answered(ServerAddress master) {}
}
