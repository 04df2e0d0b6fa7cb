package io.leasefs.master.state;

import io.leasefs.common.api.PathChange;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileDetails;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.PublishOptions;
import io.leasefs.common.model.SessionId;
import io.leasefs.common.model.Xattrs;
import io.leasefs.master.log.Operation;
import io.leasefs.master.state.namespace.FileReads;
import io.leasefs.master.state.namespace.Inode;
import io.leasefs.master.state.namespace.Namespace;
import io.leasefs.master.state.namespace.Namespace.IfExists;

/** Applies {@link PathChange}s and {@link PublishOptions}. A rejection has changed nothing. */
final class PathChanges {
  private final Namespace namespace;
  private final FileReads reads;

  PathChanges(Namespace namespace, FileReads reads) {
    this.namespace = namespace;
    this.reads = reads;
  }

  /** Returns the inode that was changed. */
  Inode apply(Operation.ChangePath operation, SessionId session, long ordinal) {
    FilePath path = operation.path();
    String user = operation.call().user();
    long now = operation.wallMillis();
    return switch (operation.change()) {
      case PathChange.SetXattr set -> setXattr(path, set, now);
      case PathChange.RemoveXattr remove -> removeXattr(path, remove.name(), now);
      case PathChange.CreateSymlink link ->
          namespace.createSymlink(path, link.target(), user, ordinal, now);
      case PathChange.Hold hold -> hold(path, hold.held(), session);
      case PathChange.Publish to ->
          publish(namespace.requireFile(path), path, to, user, ordinal, now);
    };
  }

  private Inode setXattr(FilePath path, PathChange.SetXattr set, long now) {
    Inode inode = namespace.require(path);
    boolean exists = inode.xattrs().names().contains(set.xattr().names().first());
    if (exists && !set.mayReplace()) {
      throw new LeaseFsException(
          ErrorCode.ALREADY_EXISTS, path + ": the extended attribute exists already");
    }
    if (!exists && !set.mayCreate()) {
      throw noSuchXattr(path);
    }
    return store(inode, inode.xattrs().withAll(set.xattr()), now);
  }

  private Inode removeXattr(FilePath path, String name, long now) {
    Inode inode = namespace.require(path);
    if (!inode.xattrs().names().contains(name)) {
      throw noSuchXattr(path);
    }
    return store(inode, inode.xattrs().without(name), now);
  }

  private Inode store(Inode inode, Xattrs xattrs, long now) {
    namespace.setXattrs(inode, xattrs);
    inode.changedMillis = now;
    return inode;
  }

  private Inode hold(FilePath path, boolean held, SessionId session) {
    Inode.File file = namespace.requireFile(path);
    if (held) {
      namespace.hold(file, session);
    } else if (!namespace.release(file.id, session)) {
      // Also keeps the file's status from a caller who has only guessed its id.
      throw new LeaseFsException(ErrorCode.NOT_FOUND, path + ": is not held by this client");
    }
    return file;
  }

  /** Renames a file, and applies the options in the same step. */
  Inode publish(
      Inode.File file, FilePath from, PathChange.Publish to, String user, long ordinal, long now) {
    IfExists ifExists = check(to.target(), to.replace(), to.options());
    Xattrs xattrs = file.xattrs().withAll(to.options().xattrs());
    var _ = namespace.rename(from, to.target(), ifExists, user, ordinal, now);
    return to.options().xattrs().isEmpty() ? file : store(file, xattrs, now);
  }

  /** Checks the condition on the target, and returns what happens to a file that is there. */
  IfExists check(FilePath target, boolean replace, PublishOptions options) {
    options
        .expected()
        .ifPresent(
            expected -> {
              FileStatus found = reads.status(target, namespace.requireFile(target));
              long version = found.details().contentVersion();
              if (!found.id().equals(expected.file())
                  || version != expected.contentVersion()
                  || version == FileDetails.UNSETTLED) {
                throw new LeaseFsException(
                    ErrorCode.ALREADY_EXISTS,
                    ErrorReason.CONDITION_FAILED,
                    target + ErrorReason.CONDITION_FAILED.text());
              }
            });
    return replace ? IfExists.removal(options.skipTrash(), options.expendable()) : IfExists.FAIL;
  }

  private static LeaseFsException noSuchXattr(FilePath path) {
    return new LeaseFsException(
        ErrorCode.NOT_FOUND, ErrorReason.NO_SUCH_XATTR, path + ErrorReason.NO_SUCH_XATTR.text());
  }
}
