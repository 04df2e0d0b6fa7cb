package io.leasefs.s3.checksum;

import java.math.BigInteger;
import java.security.MessageDigest;
import java.util.Base64;
import java.util.List;

/**
 * The checksum of an object or part.
 *
 * @param value Base64, followed by a hyphen and the number of parts if it is composite
 */
public record Checksum(ChecksumAlgorithm algorithm, String value) {
  public static final String COMPOSITE = "COMPOSITE";
  public static final String FULL_OBJECT = "FULL_OBJECT";

  public static Checksum of(ChecksumAlgorithm algorithm, byte[] digest) {
    return new Checksum(algorithm, Base64.getEncoder().encodeToString(digest));
  }

  /** Returns the checksum of the parts' checksums. */
  public static Checksum composite(List<Checksum> parts) {
    ChecksumAlgorithm algorithm = parts.getFirst().algorithm;
    MessageDigest digest = algorithm.newDigest();
    parts.forEach(part -> digest.update(part.bytes()));
    return new Checksum(algorithm, of(algorithm, digest.digest()).value + "-" + parts.size());
  }

  /** Returns the CRC of this content followed by the next. */
  public Checksum append(Checksum next, long nextBytes) {
    CrcPolynomial polynomial = algorithm.polynomial().orElseThrow();
    return of(
        algorithm,
        CrcDigest.toBytes(
            polynomial.combine(asLong(), next.asLong(), nextBytes), polynomial.width() / 8));
  }

  /** The value of x-amz-checksum-type. */
  public String type() {
    return value.contains("-") ? COMPOSITE : FULL_OBJECT;
  }

  /** Whether a client's value is this one. It may leave out the number of parts. */
  public boolean matches(String other) {
    return value.equals(other) || value.startsWith(other + "-");
  }

  private byte[] bytes() {
    return Base64.getDecoder().decode(value);
  }

  private long asLong() {
    return new BigInteger(1, bytes()).longValue();
  }
}
