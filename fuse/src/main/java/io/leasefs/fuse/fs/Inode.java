package io.leasefs.fuse.fs;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.fuse.kernel.Errno;
import io.leasefs.fuse.kernel.Operations;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/** A file or directory that the kernel knows by number. */
final class Inode {
  final long number;

  /** See {@link InodeTable#shownNumberOf}. */
  final long shownNumber;

  final FileId id;
  final boolean isDirectory;
  final KernelAcl acl;

  /** The kernel's references. Guarded by {@link InodeTable}. */
  long references;

  /** Where it was last seen. Another client may have moved it since. */
  volatile FilePath path;

  /** The number of the directory in which it was last seen. */
  volatile long parentNumber = Operations.ROOT;

  /** Whether the kernel has asked for it by number, and so can be told to invalidate it. */
  volatile boolean confirmed;

  /** Its last status, if this mount has removed its last name; otherwise null. */
  volatile @Nullable FileStatus removedAs;

  /** When it was first found to have lost its last name to another client. */
  volatile OptionalLong namelessSinceNanos = OptionalLong.empty();

  /** Whether this mount is removing its last name, so that its path may name another inode. */
  volatile boolean beingRemoved;

  /** Whether this mount has created it with O_TMPFILE. */
  volatile boolean createdUnnamed;

  /** Null unless this mount has created the file. */
  volatile RemovingProcesses.@Nullable Creation creation;

  /** For a directory, when it was last listed. */
  volatile long listedNanos;

  /** Null until the file is first opened. */
  volatile @Nullable PageCache pages;

  /** The length that the kernel was last told, or has learned from its own writes. */
  volatile long shownLength;

  /** The mode that the kernel was last told. */
  volatile int shownMode;

  /** Whether this mount has seen or set file capabilities, and has not removed them since. */
  volatile boolean mayHaveCapabilities;

  /** Whether the last write had O_DIRECT, would have made the file longer, and has failed. */
  volatile boolean failedToGrowDirectly;

  /** For a sparse file, the last estimate of its space. */
  volatile SparseSizes.@Nullable Measured measured;

  Inode(long number, long shownNumber, FileStatus status) {
    this.number = number;
    this.shownNumber = shownNumber;
    this.id = status.id();
    this.isDirectory = status.isDirectory();
    this.acl = new KernelAcl(status.acl());
    this.path = status.path();
  }

  /** Returns a path that names this inode wherever it is. */
  String address() {
    return FilePath.ofId(id).text();
  }

  /** Returns a path that names an entry of this directory wherever the directory is. */
  String addressOf(String name) {
    return FilePath.ofId(id).child(checked(name)).text();
  }

  /** Records where a lookup or a change has found this inode. */
  void seenIn(Inode directory, FileStatus status) {
    path = status.path();
    parentNumber = directory.number;
    removedAs = null;
  }

  /** Records a successful change that has made the file at least this long. */
  void grownTo(long length) {
    failedToGrowDirectly = false;
    shownAtLeast(length);
    PageCache cache = pages;
    if (cache != null) {
      cache.grownTo(length);
    }
  }

  void shownAtLeast(long length) {
    if (length > shownLength) {
      shownLength = length;
    }
  }

  boolean isUnlinked() {
    return removedAs != null;
  }

  /** Returns the name if the cluster can store it. */
  private static String checked(String name) {
    if (name.getBytes(UTF_8).length > FilePath.MAX_NAME_BYTES) {
      throw Errno.ENAMETOOLONG.exception();
    }
    if (name.startsWith(FilePath.HIDDEN_PREFIX)) {
      throw Errno.EINVAL.exception();
    }
    return name;
  }
}
