package io.leasefs.fuse.fs;

import io.leasefs.client.BulkWriter;
import io.leasefs.client.CreateOptions;
import io.leasefs.client.Delegations;
import io.leasefs.client.FileHandle;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileMode;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.PublishOptions;
import io.leasefs.common.model.RenameMode;
import io.leasefs.common.model.Xattrs;
import io.leasefs.fuse.kernel.Errno;
import io.leasefs.fuse.kernel.ErrnoException;
import io.leasefs.fuse.kernel.Operations;
import io.leasefs.fuse.kernel.Stat;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;

/** Looks up, creates, moves and removes the entries of directories. */
final class DirectoryEntries {
  private static final int SETGID = 02000;
  private static final int MAX_ATTEMPTS = 100;
  private static final PublishOptions EXPENDABLE = PublishOptions.NONE.withExpendable(true);

  private final LeaseFs fs;
  private final Delegations delegations;
  private final InodeTable inodes;
  private final Lookups lookups;
  private final InodeAttributes attributes;
  private final OpenFileTable openFiles;
  private final Owners owners;

  DirectoryEntries(
      LeaseFs fs,
      Delegations delegations,
      InodeTable inodes,
      Lookups lookups,
      InodeAttributes attributes,
      OpenFileTable openFiles,
      Owners owners) {
    this.fs = fs;
    this.delegations = delegations;
    this.inodes = inodes;
    this.lookups = lookups;
    this.attributes = attributes;
    this.openFiles = openFiles;
    this.owners = owners;
  }

  /** Starts again if another client removes the file while its attributes are fetched. */
  Stat lookUp(Inode directory, String name) {
    for (int attempt = 1; ; attempt++) {
      FileStatus status = find(directory, name).orElseThrow(Errno.ENOENT::exception);
      Inode inode = reference(directory, status);
      try {
        return attributes.found(inode, status);
      } catch (RuntimeException failure) {
        inodes.forget(inode.number, 1);
        if (attempt == MAX_ATTEMPTS || !isStale(failure)) {
          throw failure;
        }
      }
    }
  }

  List<DirectoryHandle.Entry> list(Inode directory, String after, int limit) {
    return delegations
        .list(directory.id, directory.path, after, limit)
        .orElseGet(() -> orNoEntry(() -> lookups.names(directory, after, limit)))
        .stream()
        .map(
            file ->
                new DirectoryHandle.Entry(
                    file.path().name(), inodes.numberOf(file.id()), FileTypes.of(file)))
        .toList();
  }

  Stat makeDirectory(Operations.Caller caller, Inode directory, String name, int mode) {
    int inherited = lookups.status(directory).mode() & SETGID;
    return add(
        caller,
        directory,
        name,
        new PathChange.Mkdir(false, mode | inherited),
        (parent, as) ->
            delegations.createDirectory(parent, name, mode | inherited, as.owner(), as.group()),
        address -> fs.mkdir(address, false, mode | inherited));
  }

  Stat makeSymlink(Operations.Caller caller, Inode directory, String name, String target) {
    return add(
        caller,
        directory,
        name,
        new PathChange.CreateSymlink(target),
        (parent, as) -> delegations.createSymlink(parent, name, target, as.owner(), as.group()),
        address -> fs.createSymlink(address, target));
  }

  Stat makeNode(Operations.Caller caller, Inode directory, String name, int mode, long device) {
    CreateOptions options = CreateOptions.DEFAULT.withMode(mode & Stat.PERMISSION_MASK);
    Xattrs type = FileTypes.xattrsFor(mode & Stat.TYPE_MASK, device);
    Optional<FileStatus> delegated =
        tryDelegated(
            caller,
            directory,
            name,
            (parent, as) ->
                delegations.createEmptyFile(
                    parent, name, options.mode(), as.owner(), as.group(), type));
    if (delegated.isPresent()) {
      return attributes.created(reference(directory, delegated.get()), delegated.get());
    }
    boolean setgid = isSetgid(directory);
    FileStatus created;
    // Unlike an atomic put, this needs no temporary name, for which the path may have no room.
    try (BulkWriter writer = fs.bulkWriter()) {
      created =
          LeaseFs.join(
              writer.put(
                  directory.addressOf(name),
                  ByteBuffer.allocate(0),
                  options,
                  false,
                  Optional.empty(),
                  PublishOptions.NONE.withXattrs(type)));
    }
    FileStatus status = owners.assign(created, caller, setgid);
    // The reply to a change lacks the extended attributes.
    FileStatus complete = status.withDetails(status.details().withXattrs(type));
    return attributes.created(reference(directory, complete), complete);
  }

  /** Programs take EPERM to mean that there are no hard links, which is so with older masters. */
  Stat link(Inode file, Inode directory, String name) {
    String address = directory.addressOf(name);
    FileStatus before = lookups.exactStatus(file);
    FilePath lastPath = file.isUnlinked() ? directory.path.child(name) : before.path();
    FileStatus linked =
        delegations
            .link(file.id, lastPath, lookups.status(directory), name)
            .orElseGet(
                () ->
                    Errors.mapping(
                        ErrorCode.INVALID_ARGUMENT,
                        Errno.EPERM,
                        () -> fs.createLink(address, file.address())));
    // The reply to a change lacks the extended attributes, which hold the type of a special file.
    FileStatus complete =
        linked.withDetails(linked.details().withXattrs(before.details().xattrs()));
    return attributes.afterChange(reference(directory, complete), complete);
  }

  /** The file begins as an unfinished put, which no listing shows and no crash leaves behind. */
  Operations.Created createUnnamed(
      Operations.Caller caller, Inode directory, int mode, Operations.OpenFlags flags) {
    boolean setgid = isSetgid(directory);
    delegations.giveUp(directory.id);
    FileHandle data =
        fs.handles().createHidden(directory.address(), CreateOptions.DEFAULT.withMode(mode));
    String address = FilePath.ofId(data.status().id()).text();
    Operations.Created created = opened(caller, directory, data, setgid, flags);
    try {
      unlink(data.status(), () -> fs.delete(address, false, true));
    } catch (RuntimeException failure) {
      openFiles.release(openFiles.get(created.opened().handle()));
      inodes.forget(created.stat().inode(), 1);
      throw failure;
    }
    return created;
  }

  /** The kernel has found no such name, but other clients may create and remove it meanwhile. */
  Operations.Created create(
      Operations.Caller caller,
      Inode directory,
      String name,
      int mode,
      Operations.OpenFlags flags) {
    for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      try {
        return createNew(caller, directory, name, mode, flags);
      } catch (LeaseFsException failure) {
        if (failure.code() != ErrorCode.ALREADY_EXISTS || flags.exclusive()) {
          throw failure;
        }
      }
      Optional<FileStatus> existing = find(directory, name);
      try {
        if (existing.isPresent()) {
          if (!mayOpen(caller, existing.get(), flags)) {
            break;
          }
          return openExisting(directory, existing.get(), flags);
        }
      } catch (RuntimeException failure) {
        if (!isStale(failure)) {
          throw failure;
        }
      }
    }
    throw Errno.ESTALE.exception(); // The kernel looks up the name again, and decides itself.
  }

  private Operations.Created createNew(
      Operations.Caller caller,
      Inode directory,
      String name,
      int mode,
      Operations.OpenFlags flags) {
    boolean setgid = isSetgid(directory);
    FileHandle data =
        tryDelegated(
                caller,
                directory,
                name,
                (parent, as) -> delegations.createFile(parent, name, mode, as.owner(), as.group()))
            .orElseGet(
                () ->
                    fs.handles()
                        .create(directory.addressOf(name), CreateOptions.DEFAULT.withMode(mode)));
    return opened(caller, directory, data, setgid, flags);
  }

  private Operations.Created opened(
      Operations.Caller caller,
      Inode directory,
      FileHandle data,
      boolean setgid,
      Operations.OpenFlags flags) {
    FileStatus status;
    try {
      status = owners.assign(data.status(), caller, setgid);
    } catch (RuntimeException failure) {
      data.close();
      throw failure;
    }
    Inode inode = reference(directory, status);
    return new Operations.Created(
        attributes.created(inode, status), openFiles.open(inode, data, flags));
  }

  /**
   * The kernel checks no permissions for a file that it believes to be new. The caller's other
   * groups are not known here, so the answer must hold whether or not it is in the file's group.
   */
  private boolean mayOpen(Operations.Caller caller, FileStatus file, Operations.OpenFlags flags) {
    int mode = file.mode();
    int allowed =
        caller.uid() == owners.users.idOf(file.owner())
            ? mode >> 6
            : caller.gid() == owners.groups.idOf(file.group()) ? mode >> 3 : mode >> 3 & mode;
    return FileTypes.of(file) == Stat.REGULAR
        && (caller.uid() == 0 || (accessOf(flags) & ~allowed) == 0);
  }

  private Operations.Created openExisting(
      Inode directory, FileStatus file, Operations.OpenFlags flags) {
    Inode inode = reference(directory, file);
    try {
      lookups.checkAccess(inode, accessOf(flags));
      if (flags.truncate()) {
        openFiles.withHandle(inode, file, handle -> handle.data.truncate(0));
      }
      Stat stat = attributes.found(inode, lookups.status(inode));
      return new Operations.Created(stat, openFiles.open(inode, fs.handles().open(file), flags));
    } catch (RuntimeException failure) {
      inodes.forget(inode.number, 1);
      throw failure;
    }
  }

  static int accessOf(Operations.OpenFlags flags) {
    return (flags.read() ? FileMode.READ : 0)
        | (flags.write() || flags.truncate() ? FileMode.WRITE : 0);
  }

  private static boolean isStale(RuntimeException failure) {
    return failure instanceof ErrnoException known
        ? known.errno() == Errno.ESTALE
        : failure instanceof LeaseFsException refused && refused.code() == ErrorCode.NOT_FOUND;
  }

  /** A call that names its entry has nothing to look up again if the entry is gone. */
  private static <T> T orNoEntry(Supplier<T> call) {
    return Errors.mapping(ErrorCode.NOT_FOUND, Errno.ENOENT, call);
  }

  void remove(Inode directory, String name) {
    FileStatus removed = find(directory, name).orElseThrow(Errno.ENOENT::exception);
    unlink(
        removed,
        () ->
            orNoEntry(
                () -> {
                  if (delegations.remove(lookups.status(directory), name).isEmpty()) {
                    fs.delete(directory.addressOf(name), false, true);
                  }
                  return removed;
                }));
  }

  /**
   * A replaced file goes to the trash, so that readers in other mounts can finish. It is
   * expendable, because programs save files in this way again and again.
   */
  void rename(Inode from, String name, Inode to, String newName, boolean replace) {
    String source = from.addressOf(name);
    String target = to.addressOf(newName);
    Optional<FileStatus> replaced = replace ? find(to, newName) : Optional.empty();
    Supplier<FileStatus> atMaster =
        () ->
            replaced.isEmpty()
                ? fs.rename(source, target, replace)
                : replaced.get().isDirectory()
                    ? fs.rename(source, target, RenameMode.OVERWRITE)
                    : fs.rename(source, target, true, EXPENDABLE);
    Supplier<FileStatus> rename =
        () ->
            delegations
                .rename(lookups.status(from), name, lookups.status(to), newName, replace)
                .orElseGet(atMaster);
    if (replaced.isEmpty()) {
      move(to, rename);
    } else {
      unlink(replaced.get(), () -> move(to, rename));
    }
  }

  void exchange(Inode directory, String name, Inode otherDirectory, String otherName) {
    FileStatus one = find(directory, name).orElseThrow(Errno.ENOENT::exception);
    FileStatus other = find(otherDirectory, otherName).orElseThrow(Errno.ENOENT::exception);
    delegations.beforePublishing(one.id());
    delegations.beforePublishing(other.id());
    move(
        directory,
        () -> fs.exchange(directory.addressOf(name), otherDirectory.addressOf(otherName)));
    move(otherDirectory, () -> one.withPath(other.path()));
  }

  private void move(Inode directory, Supplier<FileStatus> rename) {
    FileStatus status = orNoEntry(rename);
    inodes.find(status.id()).ifPresent(inode -> inode.seenIn(directory, status));
  }

  private void unlink(FileStatus status, Runnable removal) {
    if (status.hasOtherNames()) {
      removal.run();
      return;
    }
    openFiles.unlink(status.id(), removal);
    inodes.find(status.id()).ifPresent(inode -> inode.removedAs = status);
  }

  private Optional<FileStatus> find(Inode directory, String name) {
    return directory.isUnlinked() ? Optional.empty() : lookups.entry(directory, name);
  }

  /** {@code create} has the effect of {@code creation}, and is used if no atomic group is. */
  private Stat add(
      Operations.Caller caller,
      Inode directory,
      String name,
      PathChange creation,
      BiFunction<FileStatus, Owners.Names, Optional<FileStatus>> createDelegated,
      Function<String, FileStatus> create) {
    FileStatus parent = lookups.status(directory);
    boolean setgid = (parent.mode() & SETGID) != 0;
    String address = directory.addressOf(name);
    FileStatus created =
        tryDelegated(caller, directory, name, createDelegated)
            .or(
                () ->
                    owners.tryCreateOwned(
                        creation.at(FilePath.parse(address)), parent, caller, setgid))
            .orElseGet(() -> create.apply(address));
    FileStatus status = owners.assign(created, caller, setgid);
    return attributes.created(reference(directory, status), status);
  }

  private <T> Optional<T> tryDelegated(
      Operations.Caller caller,
      Inode directory,
      String name,
      BiFunction<FileStatus, Owners.Names, Optional<T>> create) {
    var _ = directory.addressOf(name); // Checks the name.
    FileStatus parent = lookups.status(directory);
    return create.apply(parent, owners.ofNewEntry(parent, caller, (parent.mode() & SETGID) != 0));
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
