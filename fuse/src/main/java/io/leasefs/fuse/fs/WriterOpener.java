package io.leasefs.fuse.fs;

import com.google.common.util.concurrent.Uninterruptibles;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import java.io.IOException;
import java.time.Duration;
import java.util.function.Consumer;

/** Opens the client's writers on behalf of a descriptor that the kernel has opened earlier. */
final class WriterOpener {
  /** Outlasts the session of an exclusive writer that has died. */
  private static final Duration MAX_WAIT = Duration.ofSeconds(70);

  private static final Duration PAUSE = Duration.ofMillis(20);
  private static final int OWNER_WRITE = 0200;

  /** A call that opens the file at an address. */
  interface Opening<T> {
    T open(String address) throws IOException;
  }

  private final LeaseFs fs;
  private final Inode inode;

  WriterOpener(LeaseFs fs, Inode inode) {
    this.fs = fs;
    this.inode = inode;
  }

  /** Like {@link #open}, for a call that closes the file again. */
  void run(Consumer<String> change) throws IOException {
    open(
        address -> {
          change.accept(address);
          return address;
        });
  }

  /** Waits while another client is the file's exclusive writer. */
  <T> T open(Opening<T> opening) throws IOException {
    long start = System.nanoTime();
    while (true) {
      try {
        return openAsOwner(opening);
      } catch (IOException | LeaseFsException failure) {
        if (!Errors.has(failure, ErrorCode.FILE_IN_USE)
            || System.nanoTime() - start > MAX_WAIT.toNanos()) {
          throw failure;
        }
      }
      Uninterruptibles.sleepUninterruptibly(PAUSE);
    }
  }

  /**
   * A descriptor stays writable whatever the file's mode, which programs use to create read-only
   * files. In secure mode the owner therefore needs write permission for a moment.
   */
  private <T> T openAsOwner(Opening<T> opening) throws IOException {
    try {
      return opening.open(inode.address());
    } catch (IOException | LeaseFsException failure) {
      if (!Errors.has(failure, ErrorCode.PERMISSION)) {
        throw failure;
      }
      int mode = fs.stat(inode.address()).mode();
      if ((mode & OWNER_WRITE) != 0) {
        throw failure;
      }
      fs.setMode(inode.address(), mode | OWNER_WRITE);
      try {
        return opening.open(inode.address());
      } finally {
        fs.setMode(inode.address(), mode);
      }
    }
  }
}
