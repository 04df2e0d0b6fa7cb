package io.leasefs.fuse.fs;

import io.leasefs.common.model.Acl;
import io.leasefs.common.model.AclEntry;
import io.leasefs.common.model.AclEntry.Kind;
import io.leasefs.common.model.FileMode;
import io.leasefs.fuse.kernel.Errno;
import io.leasefs.server.linux.AclAttribute;
import java.util.ArrayList;
import java.util.List;

/** Translates between ACL entries, which have names, and the kernel's form, which has ids. */
final class AclFormat {
  private final AccountMap users;
  private final AccountMap groups;

  AclFormat(AccountMap users, AccountMap groups) {
    this.users = users;
    this.groups = groups;
  }

  /** Names with the same id become one entry, which grants what all of them do. */
  byte[] encode(List<AclEntry> entries) {
    return AclAttribute.encode(
        entries.stream()
            .map(it -> new AclAttribute.Entry(it.kind(), idOf(it), it.permissions()))
            .toList());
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
    List<AclEntry> entries = new ArrayList<>();
    for (AclAttribute.Entry entry :
        AclAttribute.decode(bytes).orElseThrow(Errno.EINVAL::exception)) {
      Kind kind = entry.kind();
      for (String name : kind.isNamed() ? namesOf(kind, entry.id(), old) : List.of("")) {
        entries.add(new AclEntry(kind, name, entry.permissions()));
      }
    }
    if (entries.size() > Acl.MAX_ENTRIES) {
      throw Errno.E2BIG.exception();
    }
    return entries;
  }

  private List<String> namesOf(Kind kind, int id, List<AclEntry> old) {
    List<String> kept =
        old.stream()
            .filter(entry -> entry.kind() == kind && idOf(entry) == id)
            .map(AclEntry::name)
            .toList();
    return kept.isEmpty()
        ? List.of(accountsOf(kind).nameInAcl(id).orElseThrow(Errno.EINVAL::exception))
        : kept;
  }

  private int idOf(AclEntry entry) {
    Kind kind = entry.kind();
    return kind.isNamed() ? accountsOf(kind).idInAcl(entry.name()) : AclAttribute.NO_ID;
  }

  private AccountMap accountsOf(Kind kind) {
    return kind == Kind.USER ? users : groups;
  }
}
