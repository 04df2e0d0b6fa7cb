package io.leasefs.client;

import io.leasefs.client.blocking.Waits;
import io.leasefs.client.delegation.DelegationClient;
import io.leasefs.client.delegation.NewEntry;
import io.leasefs.common.api.Delegating;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.lease.LockLimits;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.LockRange;
import io.leasefs.common.model.Xattrs;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.ObjIntConsumer;

/**
 * Works in directories that no other client uses without asking the master, as the mount does. The
 * client obtains a delegation at its second change in a directory, and returns it when another
 * writer comes. Thread-safe.
 *
 * <p>Where a method returns empty, the caller must make the ordinary request. Any ordinary request
 * in a delegated directory is correct, but flushes or recalls the delegation. There are two
 * exceptions: files must be written only through {@link LeaseFs#handles}, and a request that names
 * a new file by its id must follow {@link #settle} or {@link #giveUp}.
 *
 * <p>An inode is named by its id and the path at which it was last seen.
 *
 * @deprecated It exposes the internals of the mount. Use the methods of {@link LeaseFs}.
 */
@Deprecated
public final class Delegations {
  private final DelegationClient client;
  private final FileHandles handles;

  Delegations(DelegationClient client, FileHandles handles) {
    this.client = client;
    this.handles = handles;
  }

  /**
   * Adds a listener for inodes that are no longer delegated. It is called before another client can
   * change them, and must neither block nor throw.
   */
  public void whenDropped(Consumer<List<FileId>> listener) {
    client.whenDropped(listener);
  }

  /** Adds a listener for the cause and the number of lost changes. It must not block. */
  public void whenLost(ObjIntConsumer<LeaseFsException> listener) {
    client.whenLost(listener);
  }

  /** How long a status stays right unless it is dropped or this client changes it; zero if not. */
  public Duration remaining(FileStatus status) {
    return Duration.ofNanos(client.remainingNanos(status));
  }

  /**
   * How long a cache that cannot be invalidated may keep the entry's name; zero if not at all.
   * Other clients' recalls wait for that time.
   *
   * @param current whether the status is known to be current, as under a cache lease
   */
  public Duration lendName(FileStatus entry, boolean current) {
    return Duration.ofNanos(client.lendName(entry, current));
  }

  public Optional<FileStatus> status(FileId id, FilePath lastPath) {
    return Waits.join(client.status(id, lastPath));
  }

  /** Looks up a name in a directory whose status is current. The inner result is the answer. */
  public Optional<Optional<FileStatus>> entry(FileStatus directory, String name) {
    return Waits.join(client.entry(directory, name));
  }

  /** Lists the entries that follow a name. Only their names, ids and types are certain. */
  public Optional<List<FileStatus>> list(FileId id, FilePath lastPath, String after, int limit) {
    return Waits.join(client.list(id, lastPath, after, limit));
  }

  /** Whether the client's identity has these bits of {@code FileMode}. */
  public Optional<Boolean> permits(FileId id, FilePath lastPath, int access) {
    return Waits.join(client.permits(id, lastPath, access));
  }

  /**
   * Creates a file and opens it. While it is small, it is sent with its content when it is closed,
   * or after a second. The owner and group are empty for the administrators.
   */
  public Optional<FileHandle> createFile(
      FileStatus directory, String name, int mode, String owner, String group) {
    return create(directory, name, NewEntry.openFile(mode, Durability.ON_CLOSE), owner, group)
        .map(file -> handles.handle(handles.table().adoptDelegated(file), file));
  }

  /** Creates an empty, closed file. */
  public Optional<FileStatus> createEmptyFile(
      FileStatus directory, String name, int mode, String owner, String group, Xattrs xattrs) {
    return create(directory, name, NewEntry.emptyFile(mode, xattrs), owner, group);
  }

  public Optional<FileStatus> createDirectory(
      FileStatus directory, String name, int mode, String owner, String group) {
    return create(directory, name, NewEntry.of(new PathChange.Mkdir(false, mode)), owner, group);
  }

  public Optional<FileStatus> createSymlink(
      FileStatus directory, String name, String target, String owner, String group) {
    return create(directory, name, NewEntry.of(new PathChange.CreateSymlink(target)), owner, group);
  }

  private Optional<FileStatus> create(
      FileStatus directory, String name, NewEntry entry, String owner, String group) {
    var assignment = new PathChange.SetOwner(Optional.of(owner), Optional.of(group));
    return Waits.change(client.create(directory, name, entry.with(Optional.of(assignment))));
  }

  /** Deletes a file or an empty directory permanently, and returns its last status. */
  public Optional<FileStatus> remove(FileStatus directory, String name) {
    return Waits.change(client.remove(directory, name, /* skipTrash= */ true));
  }

  /** Moves an entry. A file that it replaces goes to the trash as an expendable version. */
  public Optional<FileStatus> rename(
      FileStatus from, String name, FileStatus to, String newName, boolean replace) {
    return Waits.change(client.rename(from, name, to, newName, replace));
  }

  /**
   * Creates a hard link. In the result, the length and times of a file that is being written may be
   * out of date.
   */
  public Optional<FileStatus> link(
      FileId file, FilePath lastPath, FileStatus directory, String name) {
    return Waits.change(client.link(file, lastPath, directory, name));
  }

  /** Like {@link #giveUp}, before an exchange. Fails, once, if a delayed change of it was lost. */
  public void beforePublishing(FileId id) {
    Waits.change(client.beforePublishing(id));
  }

  /**
   * Changes the owner, the mode, the modification time or extended attributes. In the result, the
   * length and times of a file that is being written may be out of date.
   */
  public Optional<FileStatus> change(FileId id, FilePath lastPath, List<PathChange> changes) {
    return Waits.change(client.change(id, lastPath, changes));
  }

  /**
   * Like {@link LeaseFs#hold}, for a removal that follows. Returns false if it is not delegated.
   */
  public boolean hold(FileId id, FilePath lastPath) {
    return Waits.change(client.hold(id, lastPath));
  }

  /** Counts the opening of a file for writing as a change in its directory. */
  public void willWrite(FileStatus file) {
    boolean unused = Waits.join(client.willWrite(file));
  }

  /** Waits until the master has what is known of an inode, and returns whether it is delegated. */
  public boolean settle(FileId id) {
    return Waits.join(client.settle(id));
  }

  /** Returns the delegation that covers an inode, if any, and waits for all delayed changes. */
  public void giveUp(FileId id) {
    Waits.change(client.giveUp(id));
  }

  /** Sends all delayed changes. Fails, once, if one in or below this directory has been lost. */
  public void syncDirectory(FileId id, FilePath lastPath) {
    Waits.change(client.syncDirectory(id, lastPath));
  }

  /**
   * Like {@link RangeLocks#trySet}, with or without a delegation. One call at a time for each file.
   *
   * @param family "flock" or "fcntl"
   */
  public Optional<LockRange> trySetLock(
      RangeLocks locks, FileId file, FilePath lastPath, String family, LockRange range) {
    LockLimits.checkRange(range);
    return Waits.change(
        client.setLock(locks.session(), file, lastPath, Delegating.lockName(family, file), range));
  }

  /** Like {@link RangeLocks#conflict}, but it may return before the wait is over. */
  public Optional<LockRange> lockConflict(
      RangeLocks locks, FileId file, String family, LockRange range, Duration wait) {
    LockLimits.checkRange(range);
    return Waits.join(
        client.lockConflict(
            locks.session(), file, Delegating.lockName(family, file), range, wait.toNanos()));
  }

  /** After this call, {@link RangeLocks#isValid} also speaks for the locks granted here. */
  public void confirmLocks() {
    Waits.join(client.confirmLocks());
  }

  /**
   * Completes when the session's locks, including those granted here, are not in doubt. Unless
   * {@link RangeLocks#isLost}, they are then held. Dependent actions must not block.
   */
  public CompletableFuture<Void> whenLocksAreCertain(RangeLocks locks) {
    return client.whenLocksAreCertain(locks.session());
  }

  /** Sends all delayed changes and stops using delegations. Fails if changes are lost. */
  public void close() {
    Waits.change(client.close());
  }
}
