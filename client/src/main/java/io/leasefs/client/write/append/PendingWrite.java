package io.leasefs.client.write.append;

import static com.google.common.base.Preconditions.checkState;

import io.leasefs.common.api.MutationKind;
import io.leasefs.common.checksum.Checksums;
import io.leasefs.common.model.ServerAddress;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** An append or seal that has not completed yet. */
final class PendingWrite<T> {
  /** Where a write stands with the current chunk. */
  private enum State {
    /** Not sent, or known not to be in the file. */
    UNSENT,
    /** Sent only to a spare chunk, which the master may have added to the file. */
    IN_SPARE,
    /** Sent, and waiting for the answer. */
    SENT,
    /** Sent without a definite answer. Sending it again will show the outcome. */
    TO_RESEND,
    /** Not in the file, but it has its place in the chunk's order and must be sent there. */
    TO_SEND_IN_PLACE
  }

  final T tag;
  final MutationKind kind;
  final ByteBuffer payload;
  final Checksums checksums;
  final boolean endsChunk;
  final @Nullable WriteStream stream;
  final long submittedAt;
  long sequence;
  long cumulative;
  boolean sealsHere;

  /** Whether this empty append exists only to have the current chunk fsynced. */
  boolean onlySyncs;

  private State state = State.UNSENT;

  /** The server that was sent the latest frame. */
  @Nullable ServerAddress sentTo;

  int sendings;
  int corrupt;

  PendingWrite(
      T tag,
      MutationKind kind,
      ByteBuffer payload,
      Checksums checksums,
      boolean endsChunk,
      @Nullable WriteStream stream,
      long submittedAt) {
    this.tag = tag;
    this.kind = kind;
    this.payload = payload;
    this.checksums = checksums;
    this.endsChunk = endsChunk;
    this.stream = stream;
    this.submittedAt = submittedAt;
  }

  int length() {
    return payload.remaining();
  }

  /** Whether this is a part of a stream that does not ask for a seal. */
  boolean isWithinStream() {
    return stream != null && !endsChunk && !onlySyncs;
  }

  /** Whether a seal does this write's job, so that it does not move to the next chunk. */
  boolean endsWithSeal() {
    return kind == MutationKind.SEAL || onlySyncs;
  }

  /** Whether the current chunk still owes a definite answer. */
  boolean isOutstanding() {
    return state != State.UNSENT && state != State.IN_SPARE;
  }

  boolean needsSending() {
    return state != State.SENT;
  }

  boolean mayBeInFile() {
    return state != State.UNSENT && state != State.TO_SEND_IN_PLACE;
  }

  void sent(ServerAddress to) {
    state = State.SENT;
    sentTo = to;
  }

  /** Has no effect on a write that is not waiting for an answer. */
  void resend() {
    if (state == State.SENT) {
      state = State.TO_RESEND;
    }
  }

  /** Records that the only frame of this write reached no replica. */
  void missedReplica() {
    checkState(isOutstanding(), "write %s was answered in state %s", sequence, state);
    state = State.TO_SEND_IN_PLACE;
  }

  /** Makes the write outstanding because a later one is, which must not overtake it. */
  void keepPlace() {
    if (!isOutstanding()) {
      state = mayBeInFile() ? State.TO_RESEND : State.TO_SEND_IN_PLACE;
    }
  }

  void sentToSpare(boolean claimed) {
    checkState(!isOutstanding(), "write %s went to a spare in state %s", sequence, state);
    state = claimed ? State.IN_SPARE : State.UNSENT;
  }

  /** Records that the master is being asked to add the spare that has this write to the file. */
  void spareClaimed() {
    if (!mayBeInFile()) {
      state = isOutstanding() ? State.TO_RESEND : State.IN_SPARE;
    }
  }

  /** Records that the current chunk definitely does not hold this write. */
  void displace() {
    state = State.UNSENT;
  }
}
