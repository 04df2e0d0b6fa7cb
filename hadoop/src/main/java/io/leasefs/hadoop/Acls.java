package io.leasefs.hadoop;

import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.Acl;
import io.leasefs.common.model.AclEntry.Kind;
import io.leasefs.common.model.AclSpec;
import io.leasefs.common.model.FileMode;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.permission.AclEntry;
import org.apache.hadoop.fs.permission.AclEntryScope;
import org.apache.hadoop.fs.permission.AclEntryType;
import org.apache.hadoop.fs.permission.AclStatus;
import org.apache.hadoop.fs.permission.FsAction;

/** Converts access control lists from and to Hadoop's types. */
final class Acls {
  private Acls() {}

  /** As in HDFS, the status leaves out the three access entries that its permission repeats. */
  static AclStatus status(FileStatus file, Acl acl) {
    AclStatus.Builder status =
        new AclStatus.Builder()
            .owner(file.getOwner())
            .group(file.getGroup())
            .stickyBit(file.getPermission().getStickyBit())
            .setPermission(file.getPermission());
    acl.access().stream()
        .filter(entry -> entry.kind().isMasked())
        .forEach(entry -> status.addEntry(toHadoop(AclEntryScope.ACCESS, entry)));
    acl.defaults().forEach(entry -> status.addEntry(toHadoop(AclEntryScope.DEFAULT, entry)));
    return status.build();
  }

  /** Converts entries that are to be added. */
  static AclSpec withPermissions(List<AclEntry> entries) {
    for (AclEntry entry : entries) {
      if (entry.getPermission() == null) {
        throw LeaseFsException.invalid("the ACL entry " + entry + " has no permissions");
      }
    }
    return spec(entries);
  }

  /** Converts entries, which may lack permissions if they are to be removed. */
  static AclSpec spec(List<AclEntry> entries) {
    List<io.leasefs.common.model.AclEntry> access = new ArrayList<>();
    List<io.leasefs.common.model.AclEntry> defaults = new ArrayList<>();
    for (AclEntry entry : entries) {
      (entry.getScope() == AclEntryScope.DEFAULT ? defaults : access).add(fromHadoop(entry));
    }
    return new AclSpec(access, defaults);
  }

  private static io.leasefs.common.model.AclEntry fromHadoop(AclEntry entry) {
    String name = Objects.requireNonNullElse(entry.getName(), "");
    Kind kind =
        switch (entry.getType()) {
          case USER -> name.isEmpty() ? Kind.OWNER : Kind.USER;
          case GROUP -> name.isEmpty() ? Kind.OWNING_GROUP : Kind.GROUP;
          case MASK -> Kind.MASK;
          case OTHER -> Kind.OTHER;
        };
    FsAction action = Objects.requireNonNullElse(entry.getPermission(), FsAction.NONE);
    return new io.leasefs.common.model.AclEntry(kind, name, Conversions.bits(action));
  }

  private static AclEntry toHadoop(AclEntryScope scope, io.leasefs.common.model.AclEntry entry) {
    AclEntryType type =
        switch (entry.kind()) {
          case OWNER, USER -> AclEntryType.USER;
          case OWNING_GROUP, GROUP -> AclEntryType.GROUP;
          case MASK -> AclEntryType.MASK;
          case OTHER -> AclEntryType.OTHER;
        };
    return new AclEntry.Builder()
        .setScope(scope)
        .setType(type)
        .setName(entry.name())
        .setPermission(FsAction.getFsAction(FileMode.letters(entry.permissions())))
        .build();
  }
}
