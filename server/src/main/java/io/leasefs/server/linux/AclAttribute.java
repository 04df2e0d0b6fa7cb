package io.leasefs.server.linux;

import io.leasefs.common.model.AclEntry.Kind;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The format of the two extended attributes in which Linux keeps a file's ACL.
 *
 * <pre>
 * value = version:u32 *entry             ; little-endian
 * entry = tag:u16 permissions:u16 id:u32 ; sorted by tag, then by id
 * </pre>
 */
public final class AclAttribute {
  public static final String ACCESS = "system.posix_acl_access";
  public static final String DEFAULT = "system.posix_acl_default";

  /** The id of an entry that names no user or group. */
  public static final int NO_ID = -1;

  private static final int VERSION = 2;
  private static final int HEADER_BYTES = 4;
  private static final int ENTRY_BYTES = 8;

  /** In the kernel's order. Each kind's tag is 2 to the power of its index. */
  private static final List<Kind> KINDS =
      List.of(Kind.OWNER, Kind.USER, Kind.OWNING_GROUP, Kind.GROUP, Kind.MASK, Kind.OTHER);

  private static final Comparator<Entry> ORDER =
      Comparator.comparingInt((Entry entry) -> tagOf(entry.kind()))
          .thenComparing(Entry::id, Integer::compareUnsigned);

  /** An entry that names its user or group by a local id. */
  public record Entry(Kind kind, int id, int permissions) {}

  private AclAttribute() {}

  /** Entries of the same kind and id become one, which grants what all of them do. */
  public static byte[] encode(List<Entry> entries) {
    Map<Entry, Integer> granted = new TreeMap<>(ORDER);
    entries.forEach(entry -> granted.merge(entry, entry.permissions(), (a, b) -> a & b));
    ByteBuffer value = ByteBuffer.allocate(HEADER_BYTES + ENTRY_BYTES * granted.size());
    value.order(ByteOrder.LITTLE_ENDIAN).putInt(VERSION);
    granted.forEach((entry, bits) ->
        value.putShort((short) tagOf(entry.kind())).putShort(bits.shortValue()).putInt(entry.id()));
    return value.array();
  }

  /** Returns empty if the value is malformed. A value without bytes has no entries. */
  public static Optional<List<Entry>> decode(byte[] bytes) {
    ByteBuffer value = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
    if (bytes.length > 0
        && (bytes.length % ENTRY_BYTES != HEADER_BYTES || value.getInt() != VERSION)) {
      return Optional.empty();
    }
    List<Entry> entries = new ArrayList<>();
    while (value.hasRemaining()) {
      int tag = value.getShort();
      int permissions = value.getShort();
      int id = value.getInt();
      Optional<Kind> kind = KINDS.stream().filter(it -> tagOf(it) == tag).findFirst();
      if (kind.isEmpty()) {
        return Optional.empty();
      }
      entries.add(new Entry(kind.get(), id, permissions));
    }
    return Optional.of(entries);
  }

  private static int tagOf(Kind kind) {
    return 1 << KINDS.indexOf(kind);
  }
}
