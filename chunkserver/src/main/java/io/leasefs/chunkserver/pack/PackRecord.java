package io.leasefs.chunkserver.pack;

import io.leasefs.common.checksum.Crc32c;
import java.nio.ByteBuffer;

/** A sealed replica, encoded for writing to a pack. */
public final class PackRecord {
  final SealedSummary summary;

  /** The replica's encoded state, followed by its checksum. */
  final ByteBuffer state;

  final ByteBuffer content;

  private PackRecord(SealedSummary summary, ByteBuffer state, ByteBuffer content) {
    if (content.remaining() != summary.packedBytes()) {
      throw new IllegalArgumentException(content.remaining() + " bytes of content for " + summary);
    }
    this.summary = summary;
    this.state = state;
    this.content = content;
  }

  /**
   * Creates a record. The content is not copied.
   *
   * @param state opaque bytes that {@link PackStore#readState} returns
   * @param content empty unless the summary says that it is packed
   */
  public static PackRecord of(SealedSummary summary, ByteBuffer state, ByteBuffer content) {
    ByteBuffer checked = ByteBuffer.allocate(state.remaining() + Integer.BYTES);
    checked.put(state.duplicate()).putInt(Crc32c.of(state)).flip();
    return new PackRecord(summary, checked, content);
  }

  /** Wraps stored bytes with their old checksums, so that moving them cannot hide corruption. */
  static PackRecord stored(PackEntry entry, ByteBuffer body) {
    return new PackRecord(
        entry.summary(),
        body.slice(0, entry.stateBytes()),
        body.slice(entry.stateBytes(), entry.summary().packedBytes()));
  }

  boolean isIntact() {
    return PackCodec.endsWithChecksum(state)
        && (!summary.packed() || Crc32c.of(content) == summary.seal().checksum());
  }

  int bytes() {
    return PackCodec.ENTRY_BYTES
        + state.remaining()
        + content.remaining()
        + PackCodec.trailerBytes(summary);
  }
}
