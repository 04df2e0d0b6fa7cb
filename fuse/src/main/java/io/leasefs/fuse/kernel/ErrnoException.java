package io.leasefs.fuse.kernel;

import java.time.Duration;

/** Fails a request of the kernel. It is an expected outcome, so it has no stack trace. */
public final class ErrnoException extends RuntimeException {
  private final Errno errno;

  /** How long the kernel may remember that the name of a lookup does not exist. */
  final Duration missingFor;

  ErrnoException(Errno errno) {
    this(errno, Duration.ZERO);
  }

  private ErrnoException(Errno errno, Duration missingFor) {
    super(errno.name(), null, /* enableSuppression= */ false, /* writableStackTrace= */ false);
    this.errno = errno;
    this.missingFor = missingFor;
  }

  /** Returns the ENOENT of a lookup, which the kernel may remember for this long. */
  public static ErrnoException missingFor(Duration valid) {
    return new ErrnoException(Errno.ENOENT, valid);
  }

  public Errno errno() {
    return errno;
  }
}
