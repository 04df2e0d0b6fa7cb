package io.leasefs.fuse.fs;

import io.leasefs.client.FileHandle;
import io.leasefs.client.InternalAccess;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.blocking.Waits;
import io.leasefs.client.change.NamespaceClient;
import io.leasefs.client.delegation.DelegationClient;
import io.leasefs.client.delegation.NewEntry;
import io.leasefs.client.edge.Futures;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileMode;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.Xattrs;
import io.leasefs.fuse.kernel.CallingThread;
import io.leasefs.fuse.kernel.Errno;
import io.leasefs.fuse.kernel.ErrnoException;
import io.leasefs.fuse.kernel.Operations;
import io.leasefs.fuse.kernel.Stat;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;

/** Looks up, creates, moves and removes the entries of directories. */
final class DirectoryEntries {
  private static final int MAX_ATTEMPTS = 100;

  private final LeaseFs fs;
  private final NamespaceClient namespace;
  private final DelegationClient delegations;
  private final InodeTable inodes;
  private final Lookups lookups;
  private final InodeAttributes attributes;
  private final OpenFileTable openFiles;
  private final Owners owners;
  private final RemovingProcesses processes = new RemovingProcesses(CallingThread::process);

  DirectoryEntries(
      LeaseFs fs,
      DelegationClient delegations,
      InodeTable inodes,
      Lookups lookups,
      InodeAttributes attributes,
      OpenFileTable openFiles,
      Owners owners) {
    this.fs = fs;
    this.namespace = InternalAccess.namespace(fs);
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
      FileStatus status =
          find(directory, name).orElseThrow(() -> attributes.missingIn(directory, name));
      Inode inode = reference(directory, status);
      try {
        return attributes.foundIn(directory, inode, status);
      } catch (RuntimeException failure) {
        inodes.forget(inode.number, 1);
        if (attempt == MAX_ATTEMPTS || !isStale(failure)) {
          throw failure;
        }
      }
    }
  }

  /** The page of a listing may be old, so the entry is looked up again. */
  Optional<Stat> lookUpListed(Inode directory, String name) {
    Optional<FileStatus> known =
        delegations.knownEntry(directory.id, name).filter(attributes::suitsListing);
    if (known.isEmpty()) {
      return Optional.empty();
    }
    Inode inode = reference(directory, known.get());
    try {
      return Optional.of(attributes.found(inode, known.get()));
    } catch (LeaseFsException | ErrnoException leftToLookup) {
      inodes.forget(inode.number, 1);
      return Optional.empty();
    }
  }

  List<DirectoryHandle.Entry> list(Inode directory, String after, int limit) {
    directory.listedNanos = System.nanoTime();
    return orNoEntry(() -> lookups.names(directory, after, limit)).stream()
        .map(file ->
            new DirectoryHandle.Entry(
                file.path().name(), inodes.shownNumberOf(file), FileTypes.of(file)))
        .toList();
  }

  Stat makeDirectory(Operations.Caller caller, Inode directory, String name, int mode) {
    int inherited = lookups.status(directory).mode() & Owners.SETGID;
    return add(
        caller,
        directory,
        name,
        NewEntry.of(new PathChange.Mkdir(/* parents= */ false, mode | inherited)));
  }

  Stat makeSymlink(Operations.Caller caller, Inode directory, String name, String target) {
    return add(caller, directory, name, NewEntry.of(new PathChange.CreateSymlink(target)));
  }

  Stat makeNode(Operations.Caller caller, Inode directory, String name, int mode, long device) {
    Xattrs type = FileTypes.xattrsFor(mode & Stat.TYPE_MASK, device);
    return add(caller, directory, name, NewEntry.emptyFile(mode & ~Stat.TYPE_MASK, type));
  }

  Stat link(Inode file, Inode directory, String name) {
    FileStatus parent = parentOf(directory, name);
    FileStatus before = lookups.exactStatus(file);
    FilePath lastPath = file.isUnlinked() ? directory.path.child(name) : before.path();
    FileStatus linked = Waits.change(namespace.link(file.id, lastPath, parent, name));
    // The reply to a change lacks the extended attributes, which hold the type of a special file.
    FileStatus complete =
        linked.withDetails(linked.details().withXattrs(before.details().xattrs()));
    return attributes.afterChange(reference(directory, complete), complete);
  }

  /** The file begins as an unfinished put, which no listing shows and no crash leaves behind. */
  Operations.Created createUnnamed(
      Operations.Caller caller, Inode directory, int mode, Operations.OpenFlags flags) {
    FileStatus parent = lookups.status(directory);
    FileHandle data = InternalAccess.createHidden(fs, parent, newFile(caller, parent, mode));
    String address = FilePath.ofId(data.status().id()).text();
    Operations.Created created = opened(caller, directory, data, parent, flags);
    try {
      unlink(
          data.status(), () -> fs.delete(address, /* recursive= */ false, /* skipTrash= */ true));
    } catch (RuntimeException failure) {
      openFiles.release(openFiles.get(created.opened().handle()));
      inodes.forget(created.stat().inode(), 1);
      throw failure;
    }
    inodes.get(created.stat().inode()).createdUnnamed = true;
    return created;
  }

  /** The kernel has found no such name, but other clients may create and remove it meanwhile. */
  Operations.Created create(
      Operations.Caller caller,
      Inode directory,
      String name,
      int mode,
      Operations.OpenFlags flags,
      int thread) {
    for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      try {
        var creation = new RemovingProcesses.Creation(thread, directory);
        Operations.Created created = createNew(caller, directory, name, mode, flags);
        inodes.get(created.stat().inode()).creation = creation;
        return created;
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
    FileStatus parent = parentOf(directory, name);
    FileHandle data = InternalAccess.createFile(fs, parent, name, newFile(caller, parent, mode));
    return opened(caller, directory, data, parent, flags);
  }

  private NewEntry newFile(Operations.Caller caller, FileStatus parent, int mode) {
    return owners.owned(NewEntry.openFile(mode, Durability.ON_CLOSE), parent, caller);
  }

  private Operations.Created opened(
      Operations.Caller caller,
      Inode directory,
      FileHandle data,
      FileStatus parent,
      Operations.OpenFlags flags) {
    FileStatus status;
    try {
      status = owners.correct(data.status(), caller, parent);
    } catch (RuntimeException failure) {
      data.close();
      throw failure;
    }
    Inode inode = reference(directory, status);
    try {
      return new Operations.Created(
          attributes.created(inode, status), openFiles.open(inode, data, flags));
    } catch (RuntimeException failure) {
      inodes.forget(inode.number, 1);
      throw failure;
    }
  }

  /**
   * The kernel checks no permissions for a file that it believes to be new. The caller's other
   * groups are not known here, so the answer must hold whether or not it is in the file's group.
   */
  private boolean mayOpen(Operations.Caller caller, FileStatus file, Operations.OpenFlags flags) {
    int mode = file.acl().narrow(file.mode());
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
    try (FileHandle untilOpened = fs.handles().open(file)) {
      lookups.checkAccess(inode, accessOf(flags));
      if (flags.truncate()) {
        untilOpened.willWrite();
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

  CompletableFuture<?> remove(Inode directory, String name, int thread) {
    FileStatus removed = find(directory, name).orElseThrow(Errno.ENOENT::exception);
    long process = processes.of(thread, directory, inodes.find(removed.id()).orElse(null));
    CompletableFuture<?> removal =
        orNoEntry(() ->
            startUnlink(removed, () -> namespace.remove(lookups.status(directory), name, process)));
    return removal.exceptionally(thrown -> {
      LeaseFsException failure = Futures.failureOf(thrown);
      throw failure.code() == ErrorCode.NOT_FOUND ? Errno.ENOENT.exception() : failure;
    });
  }

  void rename(Inode from, String name, Inode to, String newName, boolean replace) {
    FileStatus source = parentOf(from, name);
    FileStatus target = parentOf(to, newName);
    moveOnto(
        () -> find(from, name),
        to,
        newName,
        replace,
        replaced -> namespace.rename(source, name, target, newName, replace, replaced));
  }

  void renameWithWhiteout(
      Operations.Caller caller,
      Inode from,
      String name,
      Inode to,
      String newName,
      boolean replace) {
    FileStatus moved = find(from, name).orElseThrow(Errno.ENOENT::exception);
    FilePath source = FilePath.parse(from.addressOf(name));
    FileStatus target = parentOf(to, newName);
    var owner = owners.assignment(lookups.status(from), caller);
    moveOnto(
        () -> find(from, name),
        to,
        newName,
        replace,
        replaced ->
            namespace.renameWithWhiteout(
                moved.id(), source, target, newName, replace, replaced, owner));
  }

  /** The rename is given the entry that it replaces. */
  private void moveOnto(
      Supplier<Optional<FileStatus>> source,
      Inode to,
      String newName,
      boolean replace,
      Function<Optional<FileStatus>, CompletableFuture<FileStatus>> rename) {
    Optional<FileStatus> replaced = replace ? find(to, newName) : Optional.empty();
    if (replaced.isPresent() && openFiles.hasWriters()) {
      source.get().ifPresent(this::syncBeforeReplacing);
    }
    Runnable move = () -> move(to, () -> Waits.change(rename.apply(replaced)));
    replaced.ifPresentOrElse(old -> unlink(old, move), move);
  }

  void exchange(Inode directory, String name, Inode otherDirectory, String otherName) {
    FileStatus one = find(directory, name).orElseThrow(Errno.ENOENT::exception);
    FileStatus other = find(otherDirectory, otherName).orElseThrow(Errno.ENOENT::exception);
    FilePath path = FilePath.parse(directory.addressOf(name));
    FilePath otherPath = FilePath.parse(otherDirectory.addressOf(otherName));
    syncBeforeReplacing(one);
    syncBeforeReplacing(other);
    move(directory, () -> Waits.change(namespace.exchange(one.id(), path, other.id(), otherPath)));
    move(otherDirectory, () -> one.withPath(other.path()));
  }

  /** As on ext4, a file that is still open takes another's name only once its data is on disk. */
  private void syncBeforeReplacing(FileStatus file) {
    if (openFiles.mayBeWritten(file.id())) {
      InternalAccess.syncAsAtClose(fs, file);
    }
  }

  private void move(Inode directory, Supplier<FileStatus> rename) {
    FileStatus status = orNoEntry(rename);
    inodes.find(status.id()).ifPresent(inode -> inode.seenIn(directory, status));
  }

  private void unlink(FileStatus status, Runnable removal) {
    Waits.change(
        startUnlink(
            status,
            () -> {
              removal.run();
              return PageInvalidator.DONE;
            }));
  }

  private CompletableFuture<?> startUnlink(
      FileStatus status, Supplier<CompletableFuture<?>> removal) {
    if (status.hasOtherNames()) {
      return removal.get();
    }
    Optional<Inode> known = inodes.find(status.id());
    known.ifPresent(inode -> inode.beingRemoved = true);
    Runnable ended = () -> known.ifPresent(inode -> inode.beingRemoved = false);
    try {
      return openFiles
          .unlink(status.id(), removal)
          .thenRun(() -> inodes.find(status.id()).ifPresent(inode -> inode.removedAs = status))
          .whenComplete((_, _) -> ended.run());
    } catch (RuntimeException failure) {
      ended.run();
      throw failure;
    }
  }

  private Optional<FileStatus> find(Inode directory, String name) {
    return directory.isUnlinked() ? Optional.empty() : lookups.entry(directory, name);
  }

  private Stat add(Operations.Caller caller, Inode directory, String name, NewEntry entry) {
    FileStatus parent = parentOf(directory, name);
    var created = namespace.create(parent, name, owners.owned(entry, parent, caller));
    FileStatus status = owners.correct(Waits.change(created), caller, parent);
    // The reply to a change lacks the extended attributes.
    FileStatus complete = status.withDetails(status.details().withXattrs(entry.xattrs()));
    return attributes.created(reference(directory, complete), complete);
  }

  private FileStatus parentOf(Inode directory, String name) {
    var _ = directory.addressOf(name); // Checks the name.
    return lookups.status(directory);
  }

  private Inode reference(Inode directory, FileStatus status) {
    Inode inode = inodes.reference(status);
    inode.seenIn(directory, status);
    return inode;
  }
}
