package io.leasefs.fuse.kernel;

/** Fails a request of the kernel. It is an expected outcome, so it has no stack trace. */
public final class ErrnoException extends RuntimeException {
  private final Errno errno;

  ErrnoException(Errno errno) {
    super(errno.name(), null, false, false);
    this.errno = errno;
  }

  public Errno errno() {
    return errno;
  }
}
