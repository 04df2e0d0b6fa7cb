package io.leasefs.fuse;

import io.leasefs.fuse.fs.LocalOwner;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;

/**
 * What to mount and how, as the flags of {@code leasefs mount} describe it.
 *
 * @param root the directory of the cluster
 */
public record MountOptions(
    String root,
    boolean readOnly,
    boolean noExec,
    boolean allowOther,
    boolean writeBack,
    boolean skipTrash,
    LocalOwner owner) {
  public static MountOptions of(String root) {
    return new MountOptions(
        root,
        /* readOnly= */ false,
        /* noExec= */ false,
        /* allowOther= */ false,
        /* writeBack= */ false,
        /* skipTrash= */ false,
        LocalOwner.DEFAULT);
  }

  public MountOptions withReadOnly(boolean value) {
    return new MountOptions(root, value, noExec, allowOther, writeBack, skipTrash, owner);
  }

  public MountOptions withNoExec(boolean value) {
    return new MountOptions(root, readOnly, value, allowOther, writeBack, skipTrash, owner);
  }

  public MountOptions withAllowOther(boolean value) {
    return new MountOptions(root, readOnly, noExec, value, writeBack, skipTrash, owner);
  }

  public MountOptions withWriteBack(boolean value) {
    return new MountOptions(root, readOnly, noExec, allowOther, value, skipTrash, owner);
  }

  public MountOptions withSkipTrash(boolean value) {
    return new MountOptions(root, readOnly, noExec, allowOther, writeBack, value, owner);
  }

  public MountOptions withUid(int uid) {
    return new MountOptions(
        root,
        readOnly,
        noExec,
        allowOther,
        writeBack,
        skipTrash,
        new LocalOwner(OptionalInt.of(uid), owner.gid(), owner.seesAcls()));
  }

  public MountOptions withGid(int gid) {
    return new MountOptions(
        root,
        readOnly,
        noExec,
        allowOther,
        writeBack,
        skipTrash,
        new LocalOwner(owner.uid(), OptionalInt.of(gid), owner.seesAcls()));
  }

  public MountOptions withAcls(boolean value) {
    LocalOwner local = new LocalOwner(owner.uid(), owner.gid(), value);
    return new MountOptions(root, readOnly, noExec, allowOther, writeBack, skipTrash, local);
  }

  /** In secure mode the master checks access. The kernel must too if users share the identity. */
  List<String> forKernel(boolean secure) {
    List<String> options = new ArrayList<>(List.of("fsname=leasefs", "subtype=leasefs"));
    if (readOnly) {
      options.add("ro");
    }
    if (noExec) {
      options.add("noexec");
    }
    if (allowOther) {
      options.add("allow_other");
    }
    if (allowOther || !secure) {
      options.add("default_permissions");
    }
    return options;
  }
}
