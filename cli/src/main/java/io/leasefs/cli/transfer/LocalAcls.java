package io.leasefs.cli.transfer;

import io.leasefs.common.model.Acl;
import io.leasefs.common.model.AclEntry;
import io.leasefs.common.model.AclEntry.Kind;
import io.leasefs.common.model.FileMode;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;

/** The ACLs of local files, which Linux keeps in two extended attributes. */
final class LocalAcls {
  private static final String ACCESS = "system.posix_acl_access";
  private static final String DEFAULT = "system.posix_acl_default";
  private static final int VERSION = 2;
  private static final int HEADER_BYTES = 4;
  private static final int ENTRY_BYTES = 8;
  private static final int NO_ID = -1;

  /** The tag of an entry has one bit, whose position is an index of this list. */
  private static final List<Kind> KINDS =
      List.of(Kind.OWNER, Kind.USER, Kind.OWNING_GROUP, Kind.GROUP, Kind.MASK, Kind.OTHER);

  private LocalAcls() {}

  /** Fails with INVALID_ARGUMENT if it is longer than the cluster allows. */
  static Acl of(Map<String, byte[]> xattrs) {
    return of(xattrs, UnaryOperator.identity());
  }

  /** An ACL that means the same to {@link Acl#narrow}, and names one user and one group at most. */
  static Acl summaryOf(Map<String, byte[]> xattrs) {
    return of(xattrs, LocalAcls::merged);
  }

  private static Acl of(Map<String, byte[]> xattrs, UnaryOperator<List<AclEntry>> shorten) {
    return new Acl(shorten.apply(parse(xattrs, ACCESS)), shorten.apply(parse(xattrs, DEFAULT)));
  }

  private static List<AclEntry> parse(Map<String, byte[]> xattrs, String attribute) {
    ByteBuffer value =
        ByteBuffer.wrap(xattrs.getOrDefault(attribute, new byte[0])).order(ByteOrder.LITTLE_ENDIAN);
    List<AclEntry> entries = new ArrayList<>();
    for (int at = HEADER_BYTES; at + ENTRY_BYTES <= value.limit(); at += ENTRY_BYTES) {
      Kind kind = KINDS.get(Integer.numberOfTrailingZeros(value.getShort(at)));
      int id = value.getInt(at + 2 * Short.BYTES);
      String name = kind.isNamed() ? AccountTable.of(kind).nameOf(id) : "";
      entries.add(new AclEntry(kind, name, value.getShort(at + Short.BYTES) & FileMode.ALL));
    }
    return entries;
  }

  /** The name is that of no account, so the result cannot be given to a file. */
  private static List<AclEntry> merged(List<AclEntry> entries) {
    Map<Kind, Integer> granted = new EnumMap<>(Kind.class);
    entries.forEach(entry -> granted.merge(entry.kind(), entry.permissions(), (a, b) -> a & b));
    String several = Integer.toUnsignedString(NO_ID);
    return granted.entrySet().stream()
        .map(it -> new AclEntry(it.getKey(), it.getKey().isNamed() ? several : "", it.getValue()))
        .toList();
  }

  /** Replaces the lists that differ. */
  static void change(Path path, Acl present, Acl wanted) throws FileSystemException {
    change(path, ACCESS, present.access(), wanted.access());
    change(path, DEFAULT, present.defaults(), wanted.defaults());
  }

  private static void change(
      Path path, String attribute, List<AclEntry> present, List<AclEntry> wanted)
      throws FileSystemException {
    if (wanted.equals(present)) {
      return;
    }
    if (wanted.isEmpty()) {
      LocalXattrs.remove(path, attribute);
      return;
    }
    ByteBuffer value =
        ByteBuffer.allocate(HEADER_BYTES + wanted.size() * ENTRY_BYTES)
            .order(ByteOrder.LITTLE_ENDIAN)
            .putInt(VERSION);
    wanted.stream()
        .sorted(
            Comparator.comparing(AclEntry::kind)
                .thenComparing(LocalAcls::idOf, Integer::compareUnsigned))
        .forEach(entry ->
            value
                .putShort((short) (1 << KINDS.indexOf(entry.kind())))
                .putShort((short) entry.permissions())
                .putInt(idOf(entry)));
    LocalXattrs.set(path, attribute, value.array());
  }

  /** Linux refuses a named entry without an id. */
  private static int idOf(AclEntry entry) {
    return entry.kind().isNamed()
        ? AccountTable.of(entry.kind()).idOf(entry.name()).orElse(NO_ID)
        : NO_ID;
  }
}
