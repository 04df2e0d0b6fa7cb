package io.leasefs.csi.mount;

import io.leasefs.fuse.kernel.Libc;
import io.leasefs.server.linux.NativeFunction;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.file.Path;

/** The system call mount. Unlike the program, it never accesses the mounted file system. */
final class MountCall {
  static final long MS_RDONLY = 1;
  static final long MS_NOSUID = 2;
  static final long MS_NODEV = 4;
  static final long MS_NOEXEC = 8;
  static final long MS_REMOUNT = 32;
  static final long MS_BIND = 4096;

  private static final NativeFunction MOUNT = NativeFunction.libc("mount", 5);

  private MountCall() {}

  static void mount(Path source, Path target, long flags) throws IOException {
    mount(source.toString(), target, "none", flags, "");
  }

  /** Mounts a FUSE session and ends it at once, so that every access fails with ENOTCONN. */
  static void mountDead(String name, Path target) throws IOException {
    int session = Libc.open(Path.of("/dev/fuse"));
    try {
      String options = "fd=" + session + ",rootmode=40000,user_id=0,group_id=0,allow_other";
      mount(name, target, "fuse.leasefs", MS_NOSUID | MS_NODEV, options);
    } finally {
      Libc.close(session);
    }
  }

  private static void mount(String source, Path target, String type, long flags, String options)
      throws IOException {
    try (Arena arena = Arena.ofConfined()) {
      NativeFunction.Result result =
          MOUNT.callWithErrno(
              arena.allocateFrom(source).address(),
              arena.allocateFrom(target.toString()).address(),
              arena.allocateFrom(type).address(),
              flags,
              arena.allocateFrom(options).address());
      if (result.intValue() != 0) {
        throw new IOException(target + ": mount failed with errno " + result.errno());
      }
    }
  }
}
