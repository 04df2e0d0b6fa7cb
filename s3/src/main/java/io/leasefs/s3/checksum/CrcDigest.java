package io.leasefs.s3.checksum;

import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.Arrays;

/** Presents a CRC as a digest of big-endian bytes. */
final class CrcDigest extends MessageDigest {
  private final java.util.zip.Checksum crc;
  private final int bytes;

  CrcDigest(java.util.zip.Checksum crc, int bytes) {
    super("CRC");
    this.crc = crc;
    this.bytes = bytes;
  }

  static byte[] toBytes(long value, int bytes) {
    return Arrays.copyOfRange(ByteBuffer.allocate(8).putLong(value).array(), 8 - bytes, 8);
  }

  @Override
  protected void engineUpdate(byte input) {
    crc.update(input);
  }

  @Override
  protected void engineUpdate(byte[] input, int offset, int length) {
    crc.update(input, offset, length);
  }

  @Override
  protected byte[] engineDigest() {
    byte[] digest = toBytes(crc.getValue(), bytes);
    crc.reset();
    return digest;
  }

  @Override
  protected void engineReset() {
    crc.reset();
  }
}
