package io.leasefs.fuse.fs;

import io.leasefs.common.model.Acl;
import io.leasefs.common.model.AclEntry;
import io.leasefs.common.model.AclEntry.Kind;
import io.leasefs.common.model.FileMode;
import io.leasefs.fuse.kernel.Errno;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Translates between ACL entries, which have names, and the kernel's form, which has ids. */
final class AclFormat {
  private static final int VERSION = 2;
  private static final int HEADER_BYTES = 4;
  private static final int ENTRY_BYTES = 8;
  private static final int NO_ID = -1;

  /** In the kernel's order. Each kind's tag is 2 to the power of its index. */
  private static final List<Kind> KINDS =
      List.of(Kind.OWNER, Kind.USER, Kind.OWNING_GROUP, Kind.GROUP, Kind.MASK, Kind.OTHER);

  private record Key(int tag, int id) {}

  private static final Comparator<Key> ORDER =
      Comparator.comparingInt(Key::tag).thenComparing(Key::id, Integer::compareUnsigned);

  private final AccountMap users;
  private final AccountMap groups;

  AclFormat(AccountMap users, AccountMap groups) {
    this.users = users;
    this.groups = groups;
  }

  /** Names with the same id become one entry, which grants what all of them do. */
  byte[] encode(List<AclEntry> entries) {
    Map<Key, Integer> local = new TreeMap<>(ORDER);
    entries.forEach(entry -> local.merge(keyOf(entry), entry.permissions(), (a, b) -> a & b));
    ByteBuffer value = ByteBuffer.allocate(HEADER_BYTES + ENTRY_BYTES * local.size());
    value.order(ByteOrder.LITTLE_ENDIAN).putInt(VERSION);
    local.forEach(
        (key, bits) -> value.putShort((short) key.tag).putShort(bits.shortValue()).putInt(key.id));
    return value.array();
  }

  /**
   * Returns access entries that are safe to enforce here. A process may belong to a user or group
   * whose name this machine does not know. It would miss that entry, so the entries that it could
   * match instead must not grant more.
   */
  List<AclEntry> narrowed(List<AclEntry> access) {
    int forGroups = FileMode.ALL;
    int forOthers = FileMode.ALL;
    for (AclEntry entry : access) {
      if (entry.kind().isNamed() && !accountsOf(entry.kind()).knows(entry.name())) {
        forGroups &= entry.kind() == Kind.USER ? entry.permissions() : FileMode.ALL;
        forOthers &= entry.permissions() & Acl.maskOf(access);
      }
    }
    List<AclEntry> result = new ArrayList<>();
    for (AclEntry entry : access) {
      int limit =
          switch (entry.kind()) {
            case OWNING_GROUP, GROUP -> forGroups;
            case OTHER -> forOthers;
            case OWNER, USER, MASK -> FileMode.ALL;
          };
      result.add(entry.withPermissions(entry.permissions() & limit));
    }
    return result;
  }

  /**
   * Fails with EINVAL for a malformed value.
   *
   * @param old the entries that are being replaced, whose ids keep their names
   */
  List<AclEntry> decode(byte[] bytes, List<AclEntry> old) {
    ByteBuffer value = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
    if (bytes.length > 0
        && (bytes.length % ENTRY_BYTES != HEADER_BYTES || value.getInt() != VERSION)) {
      throw Errno.EINVAL.exception();
    }
    List<AclEntry> entries = new ArrayList<>();
    while (value.hasRemaining()) {
      int tag = value.getShort();
      int bits = value.getShort();
      int id = value.getInt();
      Kind kind = kindOf(tag);
      for (String name : kind.isNamed() ? namesOf(kind, id, old) : List.of("")) {
        entries.add(new AclEntry(kind, name, bits));
      }
    }
    if (entries.size() > Acl.MAX_ENTRIES) {
      throw Errno.E2BIG.exception();
    }
    return entries;
  }

  private List<String> namesOf(Kind kind, int id, List<AclEntry> old) {
    Key key = new Key(tagOf(kind), id);
    List<String> kept =
        old.stream().filter(entry -> keyOf(entry).equals(key)).map(AclEntry::name).toList();
    return kept.isEmpty()
        ? List.of(accountsOf(kind).nameInAcl(id).orElseThrow(Errno.EINVAL::exception))
        : kept;
  }

  private Key keyOf(AclEntry entry) {
    Kind kind = entry.kind();
    return new Key(tagOf(kind), kind.isNamed() ? accountsOf(kind).idInAcl(entry.name()) : NO_ID);
  }

  private AccountMap accountsOf(Kind kind) {
    return kind == Kind.USER ? users : groups;
  }

  private static int tagOf(Kind kind) {
    return 1 << KINDS.indexOf(kind);
  }

  private static Kind kindOf(int tag) {
    return KINDS.stream()
        .filter(kind -> tagOf(kind) == tag)
        .findFirst()
        .orElseThrow(Errno.EINVAL::exception);
  }
}
