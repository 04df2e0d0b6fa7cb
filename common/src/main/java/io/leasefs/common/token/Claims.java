package io.leasefs.common.token;

import io.leasefs.common.api.ChunkTokens.Range;
import io.leasefs.common.api.ChunkTokens.Request;
import io.leasefs.common.model.ChunkHandle;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.InvalidKeyException;
import java.security.NoSuchAlgorithmException;
import java.util.Base64;
import java.util.Optional;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/**
 * What a token states. Its text is the Base64 of these fields and of an HMAC-SHA256 over them and
 * the holder's name. The name is not in the text: the verifier takes it from the connection.
 *
 * @param marginNanos how long before its key the token expires; no wall clocks are compared
 */
public record Claims(long keyId, long marginNanos, byte access, Range chunks, long session) {
  private static final String ALGORITHM = "HmacSHA256";

  /** A flag in {@code access}: the holder may write the chunk, but must not see its checksum. */
  private static final int NO_CHECKSUMS = 0x40;

  private static final int FIELD_BYTES = 4 * Long.BYTES + 1 + Integer.BYTES;
  private static final int BYTES = FIELD_BYTES + 32;
  private static final int CHARS = BYTES / 3 * 4;

  /** Every write checks a token, and finding the algorithm costs far more than running it. */
  private static final ThreadLocal<Mac> MACS = ThreadLocal.withInitial(Claims::newMac);

  /** Reads a token without verifying it; empty if it is malformed. */
  public static Optional<Claims> parse(String text) {
    if (text.length() != CHARS) {
      return Optional.empty();
    }
    try {
      ByteBuffer in = ByteBuffer.wrap(Base64.getDecoder().decode(text));
      return Optional.of(
          new Claims(
              in.getLong(),
              in.getLong(),
              in.get(),
              new Range(new ChunkHandle(in.getLong()), in.getInt()),
              in.getLong()));
    } catch (IllegalArgumentException malformed) {
      return Optional.empty();
    }
  }

  @SuppressWarnings("EnumOrdinal") // Access documents that its order is fixed
  public static byte accessOf(Request request) {
    return (byte) request.access().ordinal();
  }

  public Claims withoutChecksums() {
    return new Claims(keyId, marginNanos, (byte) (access | NO_CHECKSUMS), chunks, session);
  }

  public boolean withholdsChecksums() {
    return (access & NO_CHECKSUMS) != 0;
  }

  public boolean allow(Request request) {
    return (access & ~NO_CHECKSUMS) == accessOf(request)
        && chunks.contains(request.chunk())
        && session == request.session();
  }

  /** Returns the token's text. */
  public String sign(String secret, String holder) {
    ByteBuffer out =
        ByteBuffer.allocate(BYTES)
            .putLong(keyId)
            .putLong(marginNanos)
            .put(access)
            .putLong(chunks.first().value())
            .putInt(chunks.count())
            .putLong(session);
    try {
      Mac mac = MACS.get();
      mac.init(new SecretKeySpec(Base64.getDecoder().decode(secret), ALGORITHM));
      mac.update(out.array(), 0, FIELD_BYTES);
      out.put(mac.doFinal(holder.getBytes(StandardCharsets.UTF_8)));
    } catch (InvalidKeyException e) {
      throw new IllegalStateException(ALGORITHM + " accepts every key", e);
    }
    return Base64.getEncoder().encodeToString(out.array());
  }

  private static Mac newMac() {
    try {
      return Mac.getInstance(ALGORITHM);
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JDK provides " + ALGORITHM, e);
    }
  }
}
