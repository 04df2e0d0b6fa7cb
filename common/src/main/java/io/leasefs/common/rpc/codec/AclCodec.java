package io.leasefs.common.rpc.codec;

import io.leasefs.common.model.Acl;
import io.leasefs.common.model.AclEntry;
import io.leasefs.common.model.AclEntry.Kind;
import io.leasefs.proto.v1.AclEntriesProto;
import io.leasefs.proto.v1.AclEntriesProto.Entry;
import java.util.List;

/** Converts the lists of an {@link Acl}, for RPCs and for the master's log. */
final class AclCodec {
  /** In the order of their numbers, which begin at 1. */
  private static final List<Kind> KINDS =
      List.of(Kind.OWNER, Kind.USER, Kind.OWNING_GROUP, Kind.GROUP, Kind.MASK, Kind.OTHER);

  private AclCodec() {}

  static AclEntriesProto toProto(List<AclEntry> entries) {
    var to = AclEntriesProto.newBuilder();
    for (AclEntry entry : entries) {
      to.addEntries(
          Entry.newBuilder()
              .setKindValue(KINDS.indexOf(entry.kind()) + 1)
              .setName(entry.name())
              .setPermissions(entry.permissions()));
    }
    return to.build();
  }

  static List<AclEntry> toModel(AclEntriesProto from) {
    return from.getEntriesList().stream().map(AclCodec::toModel).toList();
  }

  private static AclEntry toModel(Entry from) {
    int number = from.getKindValue();
    if (number < 1 || number > KINDS.size()) {
      throw new IllegalArgumentException("unknown kind of ACL entry: " + number);
    }
    return new AclEntry(KINDS.get(number - 1), from.getName(), from.getPermissions());
  }
}
