package io.leasefs.fuse.fs;

import io.leasefs.client.AtomicPut;
import io.leasefs.client.CreateOptions;
import io.leasefs.client.FileWriter;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.PublishOptions;
import io.leasefs.common.model.RenameMode;
import io.leasefs.common.model.Xattrs;
import io.leasefs.fuse.kernel.Errno;
import io.leasefs.fuse.kernel.Operations;
import io.leasefs.fuse.kernel.Stat;
import java.util.Optional;
import java.util.function.Function;

/** Looks up, creates, moves and removes the entries of directories. */
final class DirectoryEntries {
  private static final int SETGID = 02000;
  private static final PublishOptions EXPENDABLE = PublishOptions.NONE.withExpendable(true);

  private final LeaseFs fs;
  private final InodeTable inodes;
  private final Lookups lookups;
  private final InodeAttributes attributes;
  private final OpenFileTable openFiles;
  private final Owners owners;

  DirectoryEntries(
      LeaseFs fs,
      InodeTable inodes,
      Lookups lookups,
      InodeAttributes attributes,
      OpenFileTable openFiles,
      Owners owners) {
    this.fs = fs;
    this.inodes = inodes;
    this.lookups = lookups;
    this.attributes = attributes;
    this.openFiles = openFiles;
    this.owners = owners;
  }

  Stat lookUp(Inode directory, String name) {
    FileStatus status = find(directory, name).orElseThrow(Errno.ENOENT::exception);
    Inode inode = reference(directory, status);
    try {
      return attributes.found(inode, status);
    } catch (RuntimeException failure) {
      inodes.forget(inode.number, 1);
      throw failure;
    }
  }

  Stat makeDirectory(Operations.Caller caller, Inode directory, String name, int mode) {
    int inherited = lookups.status(directory).mode() & SETGID;
    return add(caller, directory, name, address -> fs.mkdir(address, false, mode | inherited));
  }

  Stat makeSymlink(Operations.Caller caller, Inode directory, String name, String target) {
    Inode.requireUtf8(target);
    return add(caller, directory, name, address -> fs.createSymlink(address, target));
  }

  Stat makeNode(Operations.Caller caller, Inode directory, String name, int mode, long device) {
    CreateOptions options = CreateOptions.DEFAULT.withMode(mode & Stat.PERMISSION_MASK);
    Xattrs type = FileTypes.xattrsFor(mode & Stat.TYPE_MASK, device);
    return add(
        caller,
        directory,
        name,
        address -> {
          try (AtomicPut put = fs.put(address, options, false)) {
            return put.commit(Optional.empty(), PublishOptions.NONE.withXattrs(type));
          }
        },
        type);
  }

  /** A file that another client has just created makes the kernel look up the name again. */
  Operations.Created create(
      Operations.Caller caller, Inode directory, String name, int mode, boolean direct) {
    boolean setgid = isSetgid(directory);
    CreateOptions options = CreateOptions.DEFAULT.withMode(mode);
    FileWriter writer =
        Errors.mapping(
            ErrorCode.ALREADY_EXISTS,
            Errno.ESTALE,
            () -> fs.createExclusive(directory.addressOf(name), options, false));
    FileStatus status;
    try {
      status = owners.assign(writer.status(), caller, setgid);
    } catch (RuntimeException failure) {
      writer.abort();
      throw failure;
    }
    Inode inode = reference(directory, status);
    FileHandle handle = openFiles.open(inode, null);
    handle.file.adopt(writer);
    return new Operations.Created(
        attributes.statOf(inode, status, 0), new Operations.Opened(handle.number, false, direct));
  }

  void remove(Inode directory, String name) {
    FileStatus removed = find(directory, name).orElseThrow(Errno.ENOENT::exception);
    unlink(removed, () -> fs.delete(directory.addressOf(name), false, true));
  }

  /**
   * A replaced file goes to the trash, so that readers in other mounts can finish. It is
   * expendable, because programs save files in this way again and again.
   */
  void rename(Inode from, String name, Inode to, String newName, boolean replace) {
    String source = from.addressOf(name);
    String target = to.addressOf(newName);
    Optional<FileStatus> replaced = replace ? find(to, newName) : Optional.empty();
    if (replaced.isEmpty()) {
      moved(to, fs.rename(source, target, replace));
    } else if (replaced.get().isDirectory()) {
      unlink(replaced.get(), () -> moved(to, fs.rename(source, target, RenameMode.OVERWRITE)));
    } else {
      unlink(replaced.get(), () -> moved(to, fs.rename(source, target, true, EXPENDABLE)));
    }
  }

  private void moved(Inode directory, FileStatus status) {
    inodes.find(status.id()).ifPresent(inode -> inode.seenIn(directory, status));
  }

  private void unlink(FileStatus status, Runnable removal) {
    openFiles.unlink(status.id(), removal);
    inodes.find(status.id()).ifPresent(inode -> inode.removedAs = status);
  }

  private Optional<FileStatus> find(Inode directory, String name) {
    return directory.isUnlinked() ? Optional.empty() : lookups.entry(directory, name);
  }

  private Stat add(
      Operations.Caller caller, Inode directory, String name, Function<String, FileStatus> create) {
    return add(caller, directory, name, create, Xattrs.NONE);
  }

  /** The reply to a change lacks the extended attributes, so the caller passes them. */
  private Stat add(
      Operations.Caller caller,
      Inode directory,
      String name,
      Function<String, FileStatus> create,
      Xattrs xattrs) {
    boolean setgid = isSetgid(directory);
    FileStatus status = owners.assign(create.apply(directory.addressOf(name)), caller, setgid);
    FileStatus complete = status.withDetails(status.details().withXattrs(xattrs));
    return attributes.statOf(reference(directory, complete), complete, 0);
  }

  private boolean isSetgid(Inode directory) {
    return (lookups.status(directory).mode() & SETGID) != 0;
  }

  private Inode reference(Inode directory, FileStatus status) {
    Inode inode = inodes.reference(status);
    inode.seenIn(directory, status);
    return inode;
  }
}
