package io.leasefs.chunkserver.store.journal;

import io.leasefs.common.api.Mutation;
import io.leasefs.common.api.MutationKind;

/**
 * A journaled mutation that is not committed yet.
 *
 * @param offset the byte offset in the chunk
 * @param length the payload length in bytes
 * @param chunkLength the chunk's length after the mutation
 * @param fragments see {@link Fragments}
 * @param payloadAt the payload's position in the journal, or -1 if it is in the data file
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
public record Pending(
    long serial,
    MutationKind kind,
    long offset,
    int length,
    long chunkLength,
    int[] fragments,
    long payloadAt) {
  public static final long IN_PLACE = -1;

  public static Pending of(Mutation mutation, int[] fragments, long payloadAt) {
    return new Pending(
        mutation.serial(),
        mutation.kind(),
        mutation.offset(),
        mutation.payloadBytes(),
        mutation.chunkLength(),
        fragments,
        payloadAt);
  }

  /** Whether the mutation's payload was written directly to the data file. */
  public boolean isInPlace() {
    return writes() && payloadAt == IN_PLACE;
  }

  /** Whether the mutation writes bytes to the chunk. */
  boolean writes() {
    return length > 0 && (kind == MutationKind.WRITE || kind == MutationKind.APPEND);
  }

  /** Whether the data file must be changed when the mutation commits. */
  public boolean changesFile() {
    return kind == MutationKind.TRUNCATE || (writes() && payloadAt != IN_PLACE);
  }
}
