package io.leasefs.common.rpc.data;

import io.leasefs.common.api.DirectReads.ChunkRange;
import io.leasefs.common.api.Frame;
import io.leasefs.common.checksum.Checksums;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSeal;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;

/**
 * The wire format of direct reads, big-endian. Requests may be pipelined.
 *
 * <pre>
 * request: token[16] chunk:8 sealSerial:8 sealLength:8 sealChecksum:4 offset:8 length:4
 * reply:   length:4 checksum:4 x 16 bytes[length]
 * </pre>
 *
 * A reply has the requested length, or 0 for a refusal. Unused checksums are zero.
 *
 * <p>Over TLS, the server first sends the byte 1 to a caller that it admits. Each request is
 * followed by {@code accessTokenLength:1 accessToken[255]}, in ASCII and padded with zeros.
 */
public final class DirectReadFormat {
  /** The time that either end allows for the handshake of a new connection. */
  public static final long HANDSHAKE_NANOS = TimeUnit.SECONDS.toNanos(5);

  public static final int TOKEN_BYTES = 16;
  public static final int REQUEST_BYTES = TOKEN_BYTES + 40;
  public static final int MAX_ACCESS_TOKEN_BYTES = 255;
  public static final int SECURE_REQUEST_BYTES = REQUEST_BYTES + 1 + MAX_ACCESS_TOKEN_BYTES;
  public static final int MAX_PIECES = 16;
  public static final int MAX_LENGTH = MAX_PIECES * Frame.PIECE;
  public static final int HEADER_BYTES = Integer.BYTES * (1 + MAX_PIECES);

  private DirectReadFormat() {}

  public static void putRequest(ByteBuffer to, byte[] token, ChunkRange range) {
    ChunkSeal seal = range.seal();
    to.put(token).putLong(range.chunk().value());
    to.putLong(seal.serial()).putLong(seal.lengthBytes()).putInt(seal.checksum());
    to.putLong(range.offset()).putInt((int) (range.end() - range.offset()));
  }

  public static ChunkRange getRequest(ByteBuffer from, byte[] token) throws ProtocolException {
    FramedSocket.checkToken(from, token);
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

  public static void putAccessToken(ByteBuffer to, String accessToken) throws ProtocolException {
    byte[] text = accessToken.getBytes(StandardCharsets.US_ASCII);
    if (text.length > MAX_ACCESS_TOKEN_BYTES) {
      throw new ProtocolException("an access token of " + text.length + " bytes is too long");
    }
    to.put((byte) text.length).put(Arrays.copyOf(text, MAX_ACCESS_TOKEN_BYTES));
  }

  public static String getAccessToken(ByteBuffer from) {
    int length = Byte.toUnsignedInt(from.get());
    byte[] padded = new byte[MAX_ACCESS_TOKEN_BYTES];
    from.get(padded);
    return new String(padded, 0, length, StandardCharsets.US_ASCII);
  }

  public static void putHeader(ByteBuffer to, int length, Checksums checksums) {
    to.putInt(length);
    for (int i = 0; i < MAX_PIECES; i++) {
      to.putInt(i < checksums.size() ? checksums.at(i) : 0);
    }
  }

  /** Fills {@code checksums} and returns the length. */
  public static int getHeader(ByteBuffer from, int[] checksums) {
    int length = from.getInt();
    for (int i = 0; i < MAX_PIECES; i++) {
      checksums[i] = from.getInt();
    }
    return length;
  }
}
