package io.leasefs.client.write.append;

import io.leasefs.common.api.MutationKind;
import io.leasefs.common.checksum.Checksums;
import io.leasefs.common.model.ServerAddress;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** An append or seal that has not completed yet. */
final class PendingWrite<T> {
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

  /** Sent to the current chunk, which has not given a definite answer. */
  boolean outstanding;

  /** Must be sent or resent. */
  boolean toSend = true;

  /** May be in the file. */
  boolean unknown;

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
    return stream != null && !endsChunk;
  }

  /** Records that the current chunk definitely does not hold this write. */
  void displace() {
    outstanding = false;
    unknown = false;
    toSend = true;
  }
}
