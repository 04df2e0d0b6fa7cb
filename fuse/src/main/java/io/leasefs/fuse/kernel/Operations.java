package io.leasefs.fuse.kernel;

import io.leasefs.common.model.ExactTimes;
import io.leasefs.common.model.LockRange;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/**
 * The requests of the kernel, as Java calls. They arrive on many threads at once and may block. A
 * buffer is valid only during its call. Any exception fails the request with {@link #errnoOf}.
 *
 * <p>The most frequent changes return futures, so that the thread which gets the cluster's answer
 * can reply without waking another. Their dependent actions must not block.
 *
 * <p>The mode of a new entry is a result of {@link io.leasefs.common.model.FileMode#withUmask}.
 */
public interface Operations {
  /** The inode number of the mount's root. */
  long ROOT = 1;

  /** The user and group of the process that makes a call. */
  record Caller(int uid, int gid) {}

  /**
   * The attributes to set. {@code touch} sets the modification time to the present. {@code times}
   * has the access time, and the modification time with its nanoseconds.
   */
  record Changes(
      OptionalInt mode,
      OptionalInt uid,
      OptionalInt gid,
      OptionalLong lengthBytes,
      boolean touch,
      ExactTimes times) {
    public boolean isEmpty() {
      return !setsOthers() && !touch && times.isEmpty();
    }

    public boolean setsOnlyTimes() {
      return !setsOthers() && !isEmpty();
    }

    private boolean setsOthers() {
      return mode.isPresent() || uid.isPresent() || gid.isPresent() || lengthBytes.isPresent();
    }

    public Changes withMode(int newMode) {
      return new Changes(OptionalInt.of(newMode), uid, gid, lengthBytes, touch, times);
    }
  }

  /** The flags with which a file is opened. */
  record OpenFlags(
      boolean read, boolean write, boolean append, boolean exclusive, boolean truncate) {
    public static final OpenFlags NO_ACCESS =
        new OpenFlags(
            /* read= */ false,
            /* write= */ false,
            /* append= */ false,
            /* exclusive= */ false,
            /* truncate= */ false);
    public static final OpenFlags READ_ONLY = Structs.toFlags(Structs.O_RDONLY);
    public static final OpenFlags WRITE_NEW_FILE =
        Structs.toFlags(Structs.O_WRONLY | Structs.O_EXCL);
  }

  /**
   * The system call of which a write is the whole or a part.
   *
   * @param append whether it writes at the end of the file, whatever the offset
   * @param sync whether O_SYNC or O_DSYNC applies
   * @param unprivileged whether the file must lose its setuid and setgid bits
   * @param mapped whether there is no such call, because the kernel writes back a mapping's pages
   */
  record WriteCall(
      boolean append,
      boolean sync,
      Route route,
      boolean unprivileged,
      boolean mapped,
      int thread) {}

  /**
   * Which caches a read or write uses.
   *
   * @param paged whether the kernel copies the bytes into or out of its cached pages
   * @param direct whether the descriptor has O_DIRECT. Its mappings are paged nevertheless.
   */
  record Route(boolean paged, boolean direct) {}

  /** The process that waits for a request. */
  interface Waiter {
    /** Whether it has received a signal. */
    boolean isInterrupted();

    /** Whether it was killed, and the request has been answered with an error. */
    boolean isGone();
  }

  /**
   * An open file.
   *
   * @param keepPages whether the pages that the kernel has cached are still current
   * @param direct whether reads and writes bypass the kernel's page cache
   */
  record Opened(long handle, boolean keepPages, boolean direct) {}

  /** A new file, which is open. */
  record Created(Stat stat, Opened opened) {}

  /** The size of the file system. */
  record Space(long totalBytes, long freeBytes, long totalFiles, long freeFiles) {}

  /** Whether an extended attribute must be new, must exist, or may be either. */
  enum XattrMode {
    ANY,
    CREATE,
    REPLACE,
    /** Like ANY, for an ACL whose setter may not keep the setgid bit. */
    CLEARING_SETGID
  }

  /** Receives directory entries. */
  interface Entries {
    /** Returns false, and adds nothing, if the reply is full. */
    boolean add(String name, long inode, int type, long nextOffset);
  }

  /** Returns the error with which a failure is reported. */
  Errno errnoOf(Throwable failure);

  /** Fails with EBADF unless the handle is open. */
  FileOperations file(long handle);

  /** Like the waits of {@link FileOperations}. Precedes a reply that has these attributes. */
  CompletableFuture<Void> beforeShowing(Stat stat);

  /**
   * Likewise precedes a reply after which the process must not see the pages that were invalidated
   * for it: that of a lock, of a write that bypasses the pages, or one that reports lost bytes.
   */
  CompletableFuture<Void> invalidations(long inode);

  /**
   * Like every call that returns a new name's attributes, adds one reference to the inode. To
   * decode a file handle, the kernel asks for "." or ".." of any inode, even one that it does not
   * know.
   */
  Stat lookUp(long parent, String name);

  /**
   * Like {@link #lookUp}, for a name in a listing. Empty unless the kernel may cache the result.
   */
  Optional<Stat> lookUpListed(long parent, String name);

  /** Drops references to an inode. */
  void forget(long inode, long references);

  Stat getAttributes(long inode);

  /** The thread is the one that makes the call, or 0 if that is unknown. */
  Stat setAttributes(long inode, Changes changes, int thread);

  /**
   * Adds the removal of the file's setuid and setgid bits to a change that the kernel has marked
   * for it, or that is empty.
   */
  Changes withoutPrivileges(long inode, Changes changes, Caller caller, int thread);

  /** Fails unless the access, a sum of 4, 2 and 1, is allowed. */
  void checkAccess(long inode, int access);

  String readLink(long inode);

  Stat makeNode(Caller caller, long parent, String name, int mode, long device);

  Stat makeDirectory(Caller caller, long parent, String name, int mode);

  Stat makeSymlink(Caller caller, long parent, String name, String target);

  /** Removes a file or an empty directory; the kernel has checked which it is. */
  CompletableFuture<?> remove(long parent, String name, int thread);

  void rename(long parent, String name, long newParent, String newName, boolean replace);

  /** Like {@link #rename}, and leaves the character device 0:0 at the old name. */
  void renameWithWhiteout(
      Caller caller, long parent, String name, long newParent, String newName, boolean replace);

  void exchange(long parent, String name, long otherParent, String otherName);

  Stat link(long inode, long parent, String name);

  /** Creates a file without a name, for O_TMPFILE. */
  Created createUnnamed(Caller caller, long parent, int mode, OpenFlags flags);

  Created create(Caller caller, long parent, String name, int mode, OpenFlags flags, int thread);

  Opened open(long inode, OpenFlags flags);

  void write(long handle, long offset, ByteBuffer source, WriteCall call);

  /** Called for each {@code close} of a descriptor, whose result it decides. */
  CompletableFuture<?> flush(long handle, long lockOwner);

  /** Called some time after the last descriptor and mapping of an open file are gone. */
  void release(long handle);

  /** Returns the number of bytes copied. After EOPNOTSUPP the kernel copies them itself. */
  long copyRange(long source, long sourceOffset, long target, long targetOffset, long bytes);

  /** Precedes {@link #openDirectory}. Fails for a program that must not use this mount. */
  void admitToDirectory(Caller caller, int thread);

  long openDirectory(long inode);

  /** Adds entries, from an offset that is 0 or that an earlier entry gave. */
  void readDirectory(long handle, long offset, Entries entries);

  void syncDirectory(long inode);

  void releaseDirectory(long handle);

  Space space();

  byte[] getXattr(long inode, String name);

  List<String> listXattrs(long inode, Caller caller);

  void setXattr(long inode, String name, byte[] value, XattrMode mode);

  void removeXattr(long inode, String name);

  /** Returns a lock of another owner that conflicts with this one. */
  Optional<LockRange> testLock(long handle, FileLock lock);

  /** Sets or removes a lock, or fails with EAGAIN. */
  void setLock(long handle, FileLock lock, Waiter waiter);

  /** Waits for a lock, or fails with EINTR once the caller has been interrupted. */
  void awaitLock(long handle, FileLock lock, Waiter waiter);

  /** Counts a request on a file or in a directory. Must not block or fail. */
  void answered(long inode, long readBytes, long writtenBytes, long nanos);
}
