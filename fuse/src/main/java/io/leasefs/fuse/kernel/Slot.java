package io.leasefs.fuse.kernel;

/** The members of {@code struct fuse_lowlevel_ops}: their positions and numbers of arguments. */
enum Slot {
  LOOKUP(2, 3),
  FORGET(3, 3),
  GETATTR(4, 3),
  SETATTR(5, 5),
  READLINK(6, 2),
  MKNOD(7, 5),
  MKDIR(8, 4),
  UNLINK(9, 3),
  RMDIR(10, 3),
  SYMLINK(11, 4),
  RENAME(12, 6),
  LINK(13, 4),
  OPEN(14, 3),
  READ(15, 5),
  WRITE(16, 6),
  FLUSH(17, 3),
  RELEASE(18, 3),
  FSYNC(19, 4),
  OPENDIR(20, 3),
  READDIR(21, 5),
  RELEASEDIR(22, 3),
  FSYNCDIR(23, 4),
  STATFS(24, 2),
  SETXATTR(25, 6),
  GETXATTR(26, 4),
  LISTXATTR(27, 3),
  REMOVEXATTR(28, 3),
  ACCESS(29, 3),
  CREATE(30, 5),
  GETLK(31, 4),
  SETLK(32, 5),
  FLOCK(39, 4),
  FALLOCATE(40, 6),
  READDIRPLUS(41, 5),
  COPY_FILE_RANGE(42, 9),
  LSEEK(43, 5);

  final int index;
  final int arity;

  Slot(int index, int arity) {
    this.index = index;
    this.arity = arity;
  }
}
