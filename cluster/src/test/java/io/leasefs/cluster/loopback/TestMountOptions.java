package io.leasefs.cluster.loopback;

import io.leasefs.fuse.MountOptions;
import io.leasefs.fuse.fs.LocalOwner;

/** The options of a mount that its own user may change. */
final class TestMountOptions {
  private TestMountOptions() {}

  static MountOptions of(String root) {
    return of(root, /* writeBack= */ false, /* skipTrash= */ false);
  }

  static MountOptions of(String root, boolean writeBack, boolean skipTrash) {
    return new MountOptions(
        root,
        /* readOnly= */ false,
        /* noExec= */ false,
        /* allowOther= */ false,
        writeBack,
        skipTrash,
        LocalOwner.DEFAULT);
  }

  static MountOptions withWriteBack(String root) {
    return of(root, /* writeBack= */ true, /* skipTrash= */ false);
  }
}
