package io.leasefs.common.model;

import static io.leasefs.common.error.LeaseFsException.invalid;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.collect.ImmutableSortedMap;
import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The extended attributes of a file or directory: names with binary values. Immutable.
 *
 * <p>Names that begin with {@code security.} or {@code trusted.} are <em>privileged</em>. From
 * feature level 4, only a superuser may change them. Before that any user could, so a kernel must
 * see only those that are {@linkplain #isApproved approved}.
 */
public final class Xattrs {
  public static final Xattrs NONE = new Xattrs(ImmutableSortedMap.of(), Set.of(), 0);

  /** The attribute that gives a program privileges on Linux. */
  public static final String CAPABILITY = "security.capability";

  /** The longest name, in bytes of UTF-8. */
  public static final int MAX_NAME_BYTES = 255;

  /** The limit on {@link #sizeBytes}. A page of 1,000 entries then fits in one message. */
  public static final int MAX_BYTES = 10 << 10;

  /** What each attribute counts besides its name and value. */
  private static final int OVERHEAD_BYTES = 32;

  private final ImmutableSortedMap<String, ByteBuffer> values;
  private final Set<String> approved;
  private final int sizeBytes;

  private Xattrs(
      ImmutableSortedMap<String, ByteBuffer> values, Set<String> approved, int sizeBytes) {
    this.approved = approved;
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
    attributes.forEach((name, value) -> {
      checkName(name);
      copies.put(name, ByteBuffer.wrap(value.clone()));
    });
    return of(copies, Set.of());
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
    return of(more, Sets.difference(approved, Set.of(name)));
  }

  /** Like {@link #with}, and approves the attribute if its name is privileged. */
  public Xattrs withApproved(String name, byte[] value) {
    return with(name, value).approving(name::equals);
  }

  /** Returns a copy in which the privileged attributes whose names pass a test are approved too. */
  public Xattrs approving(Predicate<String> names) {
    Set<String> more =
        Sets.filter(names(), name -> isApproved(name) || (isPrivileged(name) && names.test(name)));
    return more.size() == approved.size() ? this : of(values, more);
  }

  /**
   * Whether a superuser has set this privileged attribute through {@link #withApproved}, at feature
   * level 4 or later. {@link #withAll} and {@link #filter} keep the approval.
   */
  public boolean isApproved(String name) {
    return approved.contains(name);
  }

  public Xattrs withoutApprovals() {
    return approved.isEmpty() ? this : of(values, Set.of());
  }

  /** Whether only a superuser may set or remove an attribute of this name. */
  public static boolean isPrivileged(String name) {
    return name.startsWith("security.") || isSecret(name);
  }

  /** Whether only a superuser may read an attribute of this name. */
  public static boolean isSecret(String name) {
    return name.startsWith("trusted.");
  }

  /** Returns the attributes whose names pass a test. */
  public Xattrs filter(Predicate<String> kept) {
    Map<String, ByteBuffer> fewer = Maps.filterKeys(values, kept::test);
    return fewer.size() == values.size() ? this : of(fewer, Sets.filter(approved, kept::test));
  }

  /** Returns a copy with the other's attributes, which replace those of the same name. */
  public Xattrs withAll(Xattrs other) {
    Map<String, ByteBuffer> more = new TreeMap<>(values);
    more.putAll(other.values);
    return of(more, Sets.union(Sets.difference(approved, other.names()), other.approved));
  }

  /** Returns a copy without this attribute. */
  public Xattrs without(String name) {
    return filter(other -> !other.equals(name));
  }

  private static Xattrs of(Map<String, ByteBuffer> values, Set<String> approved) {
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
    return values.isEmpty()
        ? NONE
        : new Xattrs(
            ImmutableSortedMap.copyOf(values),
            approved.isEmpty() ? Set.of() : Set.copyOf(approved),
            (int) size);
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
    return other instanceof Xattrs xattrs
        && values.equals(xattrs.values)
        && approved.equals(xattrs.approved);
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
