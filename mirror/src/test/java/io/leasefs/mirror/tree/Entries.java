package io.leasefs.mirror.tree;

import io.leasefs.common.model.Acl;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileDetails;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;

/** Makes the statuses of empty files for tests. */
final class Entries {
  private Entries() {}

  static FileStatus named(String name) {
    return file(name, 3, 0644, "", "");
  }

  static FileStatus withReplication(int replication) {
    return file("f", replication, 0644, "", "");
  }

  /** The ownership has the form {@code OWNER:GROUP}. */
  static FileStatus owned(String ownership, int mode) {
    String[] names = ownership.split(":", -1);
    return file("f", 3, mode, names[0], names[1]);
  }

  /** The mode follows from the ACL. */
  static FileStatus owned(String ownership, String aclText) {
    Acl acl = Acl.parse(aclText);
    FileStatus file = owned(ownership, acl.applyTo(0));
    return file.withDetails(file.details().withAcl(acl.stored()));
  }

  private static FileStatus file(
      String name, int replication, int mode, String owner, String group) {
    return new FileStatus(
        FilePath.ROOT.child(name),
        new FileId(7),
        /* folder= */ false,
        0,
        replication,
        1 << 20,
        Durability.REPLICATED,
        mode,
        0,
        0,
        0,
        0,
        owner,
        group,
        /* lengthIncomplete= */ false,
        FileDetails.UNKNOWN);
  }
}
