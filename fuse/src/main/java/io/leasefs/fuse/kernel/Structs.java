package io.leasefs.fuse.kernel;

import static io.leasefs.fuse.kernel.NativeMemory.getInt;
import static io.leasefs.fuse.kernel.NativeMemory.getLong;
import static io.leasefs.fuse.kernel.NativeMemory.putInt;
import static io.leasefs.fuse.kernel.NativeMemory.putLong;

import io.leasefs.common.model.ExactTimes;
import io.leasefs.common.model.LockRange;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;

/**
 * The layouts of C structures on 64-bit Linux. Only {@code struct stat} differs between x86-64 and
 * AArch64. The methods that write expect {@link #MAX_BYTES} of zeroed memory.
 */
final class Structs {
  static final int MAX_BYTES = 256;

  private static final boolean X86 = System.getProperty("os.arch").equals("amd64");
  private static final int STAT_BYTES = X86 ? 144 : 128;
  private static final int STAT_INODE = 8;
  private static final int STAT_LINKS = X86 ? 16 : 20;
  private static final int STAT_MODE = X86 ? 24 : 16;
  private static final int STAT_UID = X86 ? 28 : 24;
  private static final int STAT_GID = X86 ? 32 : 28;
  private static final int STAT_DEVICE = X86 ? 40 : 32;
  private static final int STAT_SIZE = 48;
  private static final int STAT_BLOCK_SIZE = 56;
  private static final int STAT_BLOCKS = 64;
  private static final int STAT_ATIME = 72;
  private static final int STAT_MTIME = 88;
  private static final int STAT_CTIME = 104;

  private static final int ENTRY_STAT = 16;

  private static final int FILE_BITS = 4;
  private static final int FILE_HANDLE = 16;
  private static final int FILE_LOCK_OWNER = 24;
  private static final int DIRECT_IO = 1 << 1;
  private static final int KEEP_CACHE = 1 << 2;

  private static final int SET_MODE = 1;
  private static final int SET_UID = 1 << 1;
  private static final int SET_GID = 1 << 2;
  private static final int SET_SIZE = 1 << 3;
  private static final int SET_ATIME = 1 << 4;
  private static final int SET_MTIME = 1 << 5;
  private static final int SET_ATIME_NOW = 1 << 7;
  private static final int SET_MTIME_NOW = 1 << 8;

  private static final int O_ACCMODE = 3;
  static final int O_RDONLY = 0;
  static final int O_WRONLY = 1;
  static final int O_EXCL = 0200;
  private static final int O_TRUNC = 01000;
  private static final int O_APPEND = 02000;

  private static final int O_DIRECT = X86 ? 040000 : 0200000;

  /** O_SYNC includes this bit. */
  private static final int O_DSYNC = 010000;

  /** The bytes of a write follow its {@code struct fuse_write_in}, which has its flags here. */
  private static final int WRITE_FLAGS_BEFORE_BYTES = 20;

  private static final int WRITE_CACHE = 1;
  private static final int WRITE_KILL_SUIDGID = 1 << 2;

  private static final int LOCK_START = 8;
  private static final int LOCK_LENGTH = 16;
  private static final int LOCK_PID = 24;

  /** Indexed by F_RDLCK, F_WRLCK and F_UNLCK. */
  private static final List<LockRange.Mode> LOCK_TYPES =
      List.of(LockRange.Mode.SHARED, LockRange.Mode.EXCLUSIVE, LockRange.Mode.UNLOCKED);

  /** Programs size their buffers by this. */
  private static final int PREFERRED_IO_BYTES = 128 << 10;

  private static final int BLOCK_BYTES = 4096;
  private static final int MAX_NAME_BYTES = 255;

  private Structs() {}

  /** Writes a {@code struct stat}. */
  static void putStat(long at, Stat stat) {
    putType(at, stat.shownInode(), stat.mode());
    putInt(at + STAT_LINKS, stat.links());
    putInt(at + STAT_UID, stat.uid());
    putInt(at + STAT_GID, stat.gid());
    putLong(at + STAT_DEVICE, stat.device());
    putLong(at + STAT_SIZE, stat.lengthBytes());
    putInt(at + STAT_BLOCK_SIZE, PREFERRED_IO_BYTES);
    putLong(at + STAT_BLOCKS, Math.ceilDiv(stat.dataBytes(), 512));
    putTime(at + STAT_ATIME, stat.accessed());
    putTime(at + STAT_MTIME, stat.modified());
    putTime(at + STAT_CTIME, Instant.ofEpochMilli(stat.changedMillis()));
  }

  /** Writes the part of a {@code struct stat} that a directory entry needs. */
  static void putType(long at, long inode, int mode) {
    putLong(at + STAT_INODE, inode);
    putInt(at + STAT_MODE, mode);
  }

  private static void putTime(long at, Instant time) {
    putLong(at, time.getEpochSecond());
    putLong(at + 8, time.getNano());
  }

  /** Times beyond the range of milliseconds are clamped. */
  private static Optional<Instant> timeIf(int bit, long at) {
    return bit == 0
        ? Optional.empty()
        : Optional.of(ExactTimes.clamped(getLong(at), getLong(at + 8)));
  }

  /** Writes a {@code struct fuse_entry_param}. */
  static void putEntry(long at, Stat stat) {
    putLong(at, stat.inode());
    putStat(at + ENTRY_STAT, stat);
    putLong(at + ENTRY_STAT + STAT_BYTES, Double.doubleToRawLongBits(validSeconds(stat)));
    putNameValid(at, stat.nameValid());
  }

  /**
   * Writes a {@code struct fuse_entry_param} from which a listing takes only the number and type.
   */
  static void putBareEntry(long at, long inode, int type) {
    putType(at + ENTRY_STAT, inode, type);
  }

  /** Writes the timeout of the name in a {@code struct fuse_entry_param}. */
  static void putNameValid(long at, Duration valid) {
    double nameSeconds = valid.toNanos() / 1e9;
    putLong(at + ENTRY_STAT + STAT_BYTES + Double.BYTES, Double.doubleToRawLongBits(nameSeconds));
  }

  static double validSeconds(Stat stat) {
    return stat.valid().toNanos() / 1e9;
  }

  /** Reads the fields of a {@code struct stat} that the FUSE_SET_ATTR bits select. */
  static Operations.Changes getChanges(long at, int bits) {
    boolean touch = (bits & SET_MTIME_NOW) != 0;
    Optional<Instant> modified = timeIf(touch ? 0 : bits & SET_MTIME, at + STAT_MTIME);
    Optional<Instant> accessed =
        (bits & SET_ATIME_NOW) != 0
            ? Optional.of(Instant.ofEpochMilli(System.currentTimeMillis()))
            : timeIf(bits & SET_ATIME, at + STAT_ATIME);
    return new Operations.Changes(
        intIf(bits & SET_MODE, getInt(at + STAT_MODE) & Stat.PERMISSION_MASK),
        intIf(bits & SET_UID, getInt(at + STAT_UID)),
        intIf(bits & SET_GID, getInt(at + STAT_GID)),
        longIf(bits & SET_SIZE, getLong(at + STAT_SIZE)),
        touch,
        new ExactTimes(accessed, modified));
  }

  private static OptionalInt intIf(int bit, int value) {
    return bit == 0 ? OptionalInt.empty() : OptionalInt.of(value);
  }

  private static OptionalLong longIf(int bit, long value) {
    return bit == 0 ? OptionalLong.empty() : OptionalLong.of(value);
  }

  /** Reads the flags of a {@code struct fuse_file_info}. */
  static Operations.OpenFlags getFlags(long file) {
    return toFlags(getInt(file));
  }

  static Operations.OpenFlags toFlags(int flags) {
    int access = flags & O_ACCMODE;
    return new Operations.OpenFlags(
        access != O_WRONLY,
        access != O_RDONLY,
        (flags & O_APPEND) != 0,
        (flags & O_EXCL) != 0,
        (flags & O_TRUNC) != 0);
  }

  /**
   * The pages of a mapping arrive without flags, so they are never appended. libfuse does not pass
   * on the flags of the request itself, so they are read from its buffer.
   */
  static Operations.WriteCall getWriteCall(long file, long bytes, int thread) {
    int flags = getInt(file);
    int writeFlags = getInt(bytes - WRITE_FLAGS_BEFORE_BYTES);
    return new Operations.WriteCall(
        (flags & O_APPEND) != 0,
        (flags & O_DSYNC) != 0,
        getRoute(file),
        (writeFlags & WRITE_KILL_SUIDGID) != 0,
        (writeFlags & WRITE_CACHE) != 0,
        thread);
  }

  /** The kernel names the owner of locks only in a read or write that bypasses its pages. */
  static Operations.Route getRoute(long file) {
    return new Operations.Route(getLockOwner(file) == 0, (getInt(file) & O_DIRECT) != 0);
  }

  static long getHandle(long file) {
    return getLong(file + FILE_HANDLE);
  }

  static long getLockOwner(long file) {
    return getLong(file + FILE_LOCK_OWNER);
  }

  /** Updates a {@code struct fuse_file_info}. */
  static void putOpened(long file, Operations.Opened opened) {
    putLong(file + FILE_HANDLE, opened.handle());
    int bits = (opened.direct() ? DIRECT_IO : 0) | (opened.keepPages() ? KEEP_CACHE : 0);
    putInt(file + FILE_BITS, getInt(file + FILE_BITS) | bits);
  }

  /** Reads a {@code struct fuse_ctx}. */
  static Operations.Caller getCaller(long at) {
    return new Operations.Caller(getInt(at), getInt(at + 4));
  }

  /** Reads the thread id in a {@code struct fuse_ctx}. */
  static int getThread(long at) {
    return getInt(at + 8);
  }

  /** Reads the umask in a {@code struct fuse_ctx}. */
  static int getUmask(long at) {
    return getInt(at + 12);
  }

  /** Reads a {@code struct flock}, whose range libfuse has made absolute. */
  static FileLock getLock(long at, long owner) {
    long first = getLong(at + LOCK_START);
    long length = getLong(at + LOCK_LENGTH);
    long last = length == 0 ? Long.MAX_VALUE : first + length - 1;
    LockRange.Mode mode = LOCK_TYPES.get(NativeMemory.getShort(at));
    return new FileLock(
        FileLock.Family.FCNTL, new LockRange(owner, getInt(at + LOCK_PID), mode, first, last));
  }

  /** Writes the {@code struct flock} that answers F_GETLK. */
  static void putConflict(long at, Optional<LockRange> conflict) {
    putInt(at, LOCK_TYPES.indexOf(conflict.map(LockRange::mode).orElse(LockRange.Mode.UNLOCKED)));
    conflict.ifPresent(lock -> {
      putLong(at + LOCK_START, lock.first());
      putLong(at + LOCK_LENGTH, lock.last() == Long.MAX_VALUE ? 0 : lock.last() - lock.first() + 1);
      putInt(at + LOCK_PID, lock.process());
    });
  }

  /** Writes a {@code struct statvfs}. */
  static void putSpace(long at, Operations.Space space) {
    long blocks = space.totalBytes() / BLOCK_BYTES;
    long free = space.freeBytes() / BLOCK_BYTES;
    long[] fields = {
      BLOCK_BYTES, // f_bsize
      BLOCK_BYTES, // f_frsize
      blocks, // f_blocks
      free, // f_bfree
      free, // f_bavail
      space.totalFiles(), // f_files
      space.freeFiles(), // f_ffree
      space.freeFiles(), // f_favail
      0, // f_fsid
      0, // f_flag
      MAX_NAME_BYTES // f_namemax
    };
    for (int i = 0; i < fields.length; i++) {
      putLong(at + 8L * i, fields[i]);
    }
  }
}
