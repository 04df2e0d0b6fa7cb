package io.leasefs.fuse.kernel;

/** The error numbers of Linux that a mount reports. They are the same on x86-64 and AArch64. */
public enum Errno {
  EPERM(1),
  ENOENT(2),
  EINTR(4),
  EIO(5),
  ENXIO(6),
  E2BIG(7),
  EBADF(9),
  EAGAIN(11),
  EACCES(13),
  EBUSY(16),
  EEXIST(17),
  EXDEV(18),
  ENOTDIR(20),
  EISDIR(21),
  EINVAL(22),
  EFBIG(27),
  ENOSPC(28),
  EROFS(30),
  EMLINK(31),
  ERANGE(34),
  ENAMETOOLONG(36),
  ENOLCK(37),
  ENOTEMPTY(39),
  ENODATA(61),
  EILSEQ(84),
  EOPNOTSUPP(95),
  ECONNABORTED(103),
  ENOTCONN(107),
  ESTALE(116),
  EDQUOT(122);

  final int number;

  Errno(int number) {
    this.number = number;
  }

  /** Returns an exception that fails the current request with this error. */
  public ErrnoException exception() {
    return new ErrnoException(this);
  }
}
