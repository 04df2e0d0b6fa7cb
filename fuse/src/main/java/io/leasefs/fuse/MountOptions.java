package io.leasefs.fuse;

import io.leasefs.fuse.fs.LocalOwner;
import java.util.ArrayList;
import java.util.List;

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
