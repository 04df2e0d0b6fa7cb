package io.leasefs.simulator.log;

import io.leasefs.master.log.OperationCodec;
import io.leasefs.master.log.OperationLog.Committed;
import io.leasefs.master.replicated.ReplicatedState;
import org.jspecify.annotations.Nullable;

/**
 * A committed entry.
 *
 * @param bytes the encoded operation, or null for the no-op that starts a term
 */
@SuppressWarnings("ArrayRecordComponent") // Never compared or changed.
record LogEntry(long term, byte @Nullable [] bytes) {
  /** Returns null for a no-op. */
  @Nullable Committed applyTo(ReplicatedState state, long index) {
    if (bytes == null) {
      state.skip(index);
      return null;
    }
    return state.apply(index, term, OperationCodec.decode(bytes));
  }
}
