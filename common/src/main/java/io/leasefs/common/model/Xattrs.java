package io.leasefs.common.model;

import static io.leasefs.common.error.LeaseFsException.invalid;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.collect.ImmutableSortedMap;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The extended attributes of a file or directory: names with binary values. Immutable. */
public final class Xattrs {
  public static final Xattrs NONE = new Xattrs(ImmutableSortedMap.of(), 0);

  /** The longest name, in bytes of UTF-8. */
  public static final int MAX_NAME_BYTES = 255;

  /** The limit on {@link #sizeBytes}. A page of 1,000 entries then fits in one message. */
  public static final int MAX_BYTES = 10 << 10;

  /** What each attribute counts besides its name and value. */
  private static final int OVERHEAD_BYTES = 32;

  private final ImmutableSortedMap<String, ByteBuffer> values;
  private final int sizeBytes;

  private Xattrs(ImmutableSortedMap<String, ByteBuffer> values, int sizeBytes) {
    this.values = values;
    this.sizeBytes = sizeBytes;
  }

  /**
   * Returns these attributes, with copies of their values.
   *
   * @throws LeaseFsException INVALID_ARGUMENT if a name is not valid or the result is too large
   */
  public static Xattrs copyOf(Map<String, byte[]> attributes) {
    Map<String, ByteBuffer> copies = new TreeMap<>();
    attributes.forEach(
        (name, value) -> {
          checkName(name);
          copies.put(name, ByteBuffer.wrap(value.clone()));
        });
    return of(copies);
  }

  /** Returns the names in ascending order. */
  public SortedSet<String> names() {
    return values.keySet();
  }

  /** Returns a copy of a value. */
  public Optional<byte[]> get(String name) {
    return Optional.ofNullable(values.get(name)).map(Xattrs::copy);
  }

  private static byte[] copy(ByteBuffer value) {
    byte[] bytes = new byte[value.capacity()];
    value.get(0, bytes);
    return bytes;
  }

  public boolean isEmpty() {
    return values.isEmpty();
  }

  /** Returns the length of all names and values, plus 32 bytes per attribute. */
  public int sizeBytes() {
    return sizeBytes;
  }

  /**
   * Returns a copy with this attribute.
   *
   * @throws LeaseFsException INVALID_ARGUMENT if the name is not valid or the result is too large
   */
  public Xattrs with(String name, byte[] value) {
    checkName(name);
    Map<String, ByteBuffer> more = new TreeMap<>(values);
    more.put(name, ByteBuffer.wrap(value.clone()));
    return of(more);
  }

  /** Returns a copy with the other's attributes, which replace those of the same name. */
  public Xattrs withAll(Xattrs other) {
    Map<String, ByteBuffer> more = new TreeMap<>(values);
    more.putAll(other.values);
    return of(more);
  }

  /** Returns a copy without this attribute. */
  public Xattrs without(String name) {
    Map<String, ByteBuffer> fewer = new TreeMap<>(values);
    fewer.remove(name);
    return of(fewer);
  }

  private static Xattrs of(Map<String, ByteBuffer> values) {
    long size = 0;
    for (Map.Entry<String, ByteBuffer> entry : values.entrySet()) {
      size +=
          (long) OVERHEAD_BYTES
              + entry.getKey().getBytes(UTF_8).length
              + entry.getValue().capacity();
    }
    if (size > MAX_BYTES) {
      throw new LeaseFsException(
          ErrorCode.INVALID_ARGUMENT,
          ErrorReason.XATTRS_TOO_LARGE,
          ErrorReason.XATTRS_TOO_LARGE.text()
              + ": "
              + size
              + " bytes, and the limit is "
              + MAX_BYTES);
    }
    return values.isEmpty() ? NONE : new Xattrs(ImmutableSortedMap.copyOf(values), (int) size);
  }

  /** Throws INVALID_ARGUMENT unless this may be the name of an attribute. */
  public static void checkName(String name) {
    byte[] bytes = name.getBytes(UTF_8);
    if (bytes.length == 0
        || bytes.length > MAX_NAME_BYTES
        || name.indexOf('\0') >= 0
        || !new String(bytes, UTF_8).equals(name)) {
      throw invalid("the name of an extended attribute is 1 to 255 bytes of UTF-8 without NUL");
    }
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof Xattrs xattrs && values.equals(xattrs.values);
  }

  @Override
  public int hashCode() {
    return values.hashCode();
  }

  @Override
  public String toString() {
    return names().toString();
  }
}
