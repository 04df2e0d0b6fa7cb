package io.leasefs.s3.checksum;

import io.leasefs.s3.protocol.S3Error;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;

/** The algorithms of the x-amz-checksum- headers. */
public enum ChecksumAlgorithm {
  CRC32,
  CRC32C,
  CRC64NVME,
  SHA1,
  SHA256;

  public static final String HEADER_PREFIX = "x-amz-checksum-";

  /** Ignores case. Fails with NotImplemented for any other name. */
  public static ChecksumAlgorithm parse(String name) {
    for (ChecksumAlgorithm algorithm : values()) {
      if (algorithm.name().equalsIgnoreCase(name)) {
        return algorithm;
      }
    }
    throw S3Error.NOT_IMPLEMENTED.exception(
        "The checksum algorithm '" + name + "' is not one of " + Arrays.toString(values()) + ".");
  }

  public String header() {
    return HEADER_PREFIX + name().toLowerCase(Locale.ROOT);
  }

  public String xmlName() {
    return "Checksum" + name();
  }

  public MessageDigest newDigest() {
    return switch (this) {
      case CRC32 -> new CrcDigest(new java.util.zip.CRC32(), 4);
      case CRC32C -> new CrcDigest(new java.util.zip.CRC32C(), 4);
      case CRC64NVME -> new CrcDigest(new Crc64Nvme(), 8);
      case SHA1 -> Digests.named("SHA-1");
      case SHA256 -> Digests.sha256();
    };
  }

  /** Whether the checksum of a whole object follows from those of its parts. */
  public boolean isCombinable() {
    return polynomial().isPresent();
  }

  Optional<CrcPolynomial> polynomial() {
    return switch (this) {
      case CRC32 -> Optional.of(CrcPolynomial.CRC32);
      case CRC32C -> Optional.of(CrcPolynomial.CRC32C);
      case CRC64NVME -> Optional.of(CrcPolynomial.CRC64NVME);
      case SHA1, SHA256 -> Optional.empty();
    };
  }
}
