package io.leasefs.cli.transfer;

import io.leasefs.cli.command.NativeCalls;
import io.leasefs.server.linux.NativeFunction;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.file.Files;
import java.nio.file.Path;

/** Finds the holes of a local file with Linux's {@code lseek}. Elsewhere it finds none. */
record LocalHoles(Path path) implements SparseInput.HoleMap {
  private static final int O_NONBLOCK_CLOEXEC = 0x80800;
  private static final int SEEK_DATA = 3;
  private static final int SEEK_HOLE = 4;
  private static final int ENXIO = 6;

  @Override
  public boolean hasHoles() throws IOException {
    long hole = seek(0, SEEK_HOLE);
    return hole >= 0 && hole < Files.size(path);
  }

  @Override
  public long holeEnd(long offset) throws IOException {
    long data = seek(offset, SEEK_DATA);
    return Math.max(offset, data == -ENXIO ? Files.size(path) : data);
  }

  /** Returns the offset, or a negative error number. */
  private long seek(long offset, int whence) {
    if (!System.getProperty("os.name").equals("Linux")) {
      return -1;
    }
    try (Arena arena = Arena.ofConfined()) {
      long name = arena.allocateFrom(path.toString()).address();
      int descriptor = (int) NativeCalls.call("open", name, O_NONBLOCK_CLOEXEC);
      if (descriptor < 0) {
        return -1;
      }
      NativeFunction.Result found =
          NativeFunction.libc("lseek", 3).callWithErrno(descriptor, offset, whence);
      long _ = NativeCalls.call("close", descriptor);
      return found.value() < 0 ? -found.errno() : found.value();
    }
  }
}
