package io.leasefs.s3.store;

import io.leasefs.client.CreateOptions;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.model.Acl;
import io.leasefs.common.model.AclEntry;
import io.leasefs.common.model.FileMode;
import io.leasefs.common.model.FileStatus;
import java.util.List;
import java.util.Optional;

/**
 * The modes of new directories and objects: 0755 and 0644, and writable by whoever may write to
 * their directory. They never have fewer bits, so that one chmod above them opens or closes all. If
 * the directory has a default ACL, that decides instead.
 */
final class InheritedModes {
  static final int DEFAULT_DIRECTORY = FileMode.withUmask(0777, FileMode.DEFAULT_UMASK);
  static final int PRIVATE_DIRECTORY = 0700;
  private static final int PRIVATE_FILE = 0600;
  private static final int SHARED_WRITE = 0022;

  private InheritedModes() {}

  static int directoryIn(FileStatus parent) {
    return FileMode.withUmask(0777 | (parent.mode() & FileMode.STICKY), umaskIn(parent));
  }

  /** In a sticky directory only its owner may replace an object, so nobody else may write it. */
  static CreateOptions fileIn(FileStatus parent) {
    boolean sticky = (parent.mode() & FileMode.STICKY) != 0;
    CreateOptions options =
        CreateOptions.DEFAULT.withMode(sticky ? 0644 : FileMode.withUmask(0666, umaskIn(parent)));
    return Upload.durabilityOfParts(parent)
        .map(options::withDurability)
        .orElse(options)
        .following(parent.fileDefaults());
  }

  /** The options of a new object that gives nobody a permission which the replaced file denies. */
  static CreateOptions fileIn(FileStatus parent, Optional<FileStatus> replaced, ObjectAcl acl) {
    CreateOptions options = fileIn(parent);
    if (acl == ObjectAcl.PRIVATE) {
      return options.withMode(PRIVATE_FILE);
    }
    return replaced
        .filter(old -> !old.isDirectory() && !old.isSymlink())
        .map(old -> {
          int excess = excess(parent, old, FileMode.READ) | excess(parent, old, FileMode.WRITE);
          int mode = FileMode.beforeUmask(options.creationMode()) & ~excess;
          return options.withMode(FileMode.withUmask(mode, options.umasked()));
        })
        .orElse(options);
  }

  /** The bits of one permission that a new object must lack, for its group class and others. */
  private static int excess(FileStatus parent, FileStatus old, int permission) {
    int narrowed = old.acl().narrow(old.mode());
    // With another group, any user may have been in either class.
    List<AclEntry> allowed =
        old.group().equals(parent.group())
            ? old.acl().accessOr(old.mode())
            : Acl.entriesOf((narrowed & (narrowed >> 3) & FileMode.ALL) * 011);
    Acl.Inherited usual = usualIn(parent);
    for (int excess : List.of(0, permission, permission << 3)) {
      int mode = usual.mode() & ~excess;
      if (Acl.grantsNoMore(usual.acl().withMode(mode).accessOr(mode), allowed, permission)) {
        return excess;
      }
    }
    return permission * 011;
  }

  /** The mode and ACL of an object that is not private and replaces nothing. */
  static Acl.Inherited usualIn(FileStatus parent) {
    return parent.acl().inherit(fileIn(parent).creationMode(), /* directory= */ false);
  }

  static int modeOf(CreateOptions file, FileStatus parent) {
    return parent.acl().inherit(file.creationMode(), /* directory= */ false).mode();
  }

  /** Gives a file that was made elsewhere or earlier the permissions of a new object. */
  static void giveTo(LeaseFs fs, FileStatus file, FileStatus parent) {
    Acl.Inherited wanted = usualIn(parent);
    if (!file.acl().equals(wanted.acl())) {
      fs.setAcl(file.path().text(), wanted.acl().withAccess(wanted.acl().accessOr(wanted.mode())));
    }
    if (file.mode() != wanted.mode()) {
      fs.setMode(file.path().text(), wanted.mode());
    }
  }

  /** Whether a directory has the mode and ACL of a new one, and no file defaults of its own. */
  static boolean isAsCreated(FileStatus directory, FileStatus parent) {
    Acl.Inherited created = parent.acl().inherit(directoryIn(parent), /* directory= */ true);
    return (directory.mode() & ~(parent.mode() & FileMode.SETGID)) == created.mode()
        && directory.acl().equals(created.acl())
        && (directory.fileDefaults().isEmpty()
            || directory.fileDefaults().equals(parent.fileDefaults()));
  }

  static boolean isShared(FileStatus directory) {
    return (directory.mode() & SHARED_WRITE) != 0;
  }

  /** With an ACL, the mode's group bits do not tell what the owning group may do. */
  private static int umaskIn(FileStatus parent) {
    return SHARED_WRITE & ~parent.acl().narrow(parent.mode());
  }
}
