package io.leasefs.common.api;

import java.util.Optional;

/**
 * How far the eviction of a client has come.
 *
 * @param stage what it waits for
 * @param remainingNanos the time until the awaited leases expire; 0 if it waits for no lease
 * @param subject one of the awaited chunkservers or chunks; otherwise empty
 */
@Internal
public record Eviction(Stage stage, long remainingNanos, String subject) {
  /** The steps of an eviction, in order. A new leader may return to an earlier one. */
  public enum Stage {
    /** The client's delegations are still valid, so it may still send its changes. */
    DELEGATIONS,
    /** The sessions of its writers have not ended. Those with an exclusive opening must expire. */
    WRITERS,
    /** Some chunkservers do not know yet that those sessions have ended. */
    CHUNKSERVERS,
    /** Some chunks may still have writes of those sessions in flight. */
    CHUNKS,
    /** Its cache leases or locks are still valid. */
    LEASES,
    DONE
  }

  /**
   * Begins an eviction, or asks about one that has begun.
   *
   * @param known the reply waits for another stage than this one
   * @param waitNanos the longest such wait
   */
  public record Request(ClientKey client, Optional<Stage> known, long waitNanos) {}
}
