package io.leasefs.tools.torture;

import io.leasefs.common.model.Xattrs;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Optional;
import java.util.random.RandomGenerator;

/** The bytes and extended attributes of a file, or a symbolic link. Immutable. */
final class Content {
  static final Content EMPTY = new Content(new byte[0]);

  private final byte[] bytes;
  private final Xattrs xattrs;
  private final Optional<String> linkTarget;

  /** Takes ownership of the array. */
  Content(byte[] bytes) {
    this(bytes, Xattrs.NONE, Optional.empty());
  }

  private Content(byte[] bytes, Xattrs xattrs, Optional<String> linkTarget) {
    this.bytes = bytes;
    this.xattrs = xattrs;
    this.linkTarget = linkTarget;
  }

  static Content link(String target) {
    return new Content(new byte[0], Xattrs.NONE, Optional.of(target));
  }

  static Content random(RandomGenerator random, int length) {
    byte[] bytes = new byte[length];
    random.nextBytes(bytes);
    return new Content(bytes);
  }

  int length() {
    return bytes.length;
  }

  Xattrs xattrs() {
    return xattrs;
  }

  Content withXattrs(Xattrs all) {
    return new Content(bytes, all, linkTarget);
  }

  byte[] bytes() {
    return bytes.clone();
  }

  ByteBuffer buffer() {
    return ByteBuffer.wrap(bytes).asReadOnlyBuffer();
  }

  /** Overwrites or extends this content; the offset is at most its length. */
  Content write(int offset, Content data) {
    byte[] result = Arrays.copyOf(bytes, Math.max(length(), offset + data.length()));
    System.arraycopy(data.bytes, 0, result, offset, data.length());
    return new Content(result, xattrs, linkTarget);
  }

  Content truncate(int length) {
    return new Content(Arrays.copyOf(bytes, length), xattrs, linkTarget);
  }

  /** The length of the longest prefix of {@code data} that this content has at the offset. */
  int matchingPrefix(int offset, Content data) {
    if (offset >= length()) {
      return 0;
    }
    int mismatch = Arrays.mismatch(bytes, offset, length(), data.bytes, 0, data.length());
    return mismatch < 0 ? data.length() : mismatch;
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof Content content
        && Arrays.equals(bytes, content.bytes)
        && xattrs.equals(content.xattrs)
        && linkTarget.equals(content.linkTarget);
  }

  /** Only the length, because hashing megabytes for every candidate state would be slow. */
  @Override
  public int hashCode() {
    return bytes.length;
  }

  @Override
  public String toString() {
    return linkTarget.map(target -> "a link to " + target).orElse(bytes.length + " bytes")
        + (xattrs.isEmpty() ? "" : " with " + xattrs);
  }
}
