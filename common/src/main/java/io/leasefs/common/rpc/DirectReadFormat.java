package io.leasefs.common.rpc;

import io.leasefs.common.api.DirectReads.ChunkRange;
import io.leasefs.common.api.Frame;
import io.leasefs.common.checksum.Checksums;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSeal;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.security.MessageDigest;

/**
 * The wire format of direct reads, big-endian. Requests may be pipelined.
 *
 * <pre>
 * request: token[16] chunk:8 sealSerial:8 sealLength:8 sealChecksum:4 offset:8 length:4
 * reply:   length:4 checksum:4 x 16 bytes[length]
 * </pre>
 *
 * A reply has the requested length, or 0 for a refusal. Unused checksums are zero.
 */
final class DirectReadFormat {
  static final int TOKEN_BYTES = 16;
  static final int REQUEST_BYTES = TOKEN_BYTES + 40;
  static final int MAX_PIECES = 16;
  static final int MAX_LENGTH = MAX_PIECES * Frame.PIECE;
  static final int HEADER_BYTES = Integer.BYTES * (1 + MAX_PIECES);

  private DirectReadFormat() {}

  static void putRequest(ByteBuffer to, byte[] token, ChunkRange range) {
    ChunkSeal seal = range.seal();
    to.put(token).putLong(range.chunk().value());
    to.putLong(seal.serial()).putLong(seal.lengthBytes()).putInt(seal.checksum());
    to.putLong(range.offset()).putInt((int) (range.end() - range.offset()));
  }

  static ChunkRange getRequest(ByteBuffer from, byte[] token) throws ProtocolException {
    byte[] given = new byte[TOKEN_BYTES];
    from.get(given);
    if (!MessageDigest.isEqual(given, token)) {
      throw new ProtocolException("wrong token");
    }
    long chunk = from.getLong();
    ChunkSeal seal = new ChunkSeal(from.getLong(), from.getLong(), from.getInt());
    long offset = from.getLong();
    int length = from.getInt();
    if (chunk <= 0
        || offset < 0
        || length <= 0
        || length > MAX_LENGTH
        || offset > seal.lengthBytes()
        || length > seal.lengthBytes() - offset) {
      throw new ProtocolException("invalid read of " + length + " bytes at " + offset);
    }
    return new ChunkRange(new ChunkHandle(chunk), seal, offset, offset + length);
  }

  static void putHeader(ByteBuffer to, int length, Checksums checksums) {
    to.putInt(length);
    for (int i = 0; i < MAX_PIECES; i++) {
      to.putInt(i < checksums.size() ? checksums.at(i) : 0);
    }
  }

  /** Fills {@code checksums} and returns the length. */
  static int getHeader(ByteBuffer from, int[] checksums) {
    int length = from.getInt();
    for (int i = 0; i < MAX_PIECES; i++) {
      checksums[i] = from.getInt();
    }
    return length;
  }
}
