package io.leasefs.common.model;

/**
 * Uniquely identifies a client's request, so that a retry gets the original result and is not
 * executed again.
 *
 * @param client the sender
 * @param sequence counts from 1 for each client
 * @param floor the lowest sequence whose reply the client still awaits; results below it may be
 *     discarded
 * @param newestForgetting the value from the master's greeting, fixed before the first attempt. The
 *     master rejects the request if it may have discarded this client's results since then, so that
 *     a delayed request is not mistaken for a new one
 */
public record RequestId(ClientId client, long sequence, long floor, long newestForgetting) {
  public RequestId {
    if (sequence < 1 || floor < 1 || floor > sequence) {
      throw new IllegalArgumentException("1 <= floor <= sequence: " + floor + ", " + sequence);
    }
  }

  @Override
  public String toString() {
    return client + "-" + sequence;
  }
}
