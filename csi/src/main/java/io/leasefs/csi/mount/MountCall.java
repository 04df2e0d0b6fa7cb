package io.leasefs.csi.mount;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import io.leasefs.fuse.kernel.Libc;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.nio.file.Path;

/** The system call mount. Unlike the program, it never accesses the mounted file system. */
@SuppressWarnings("restricted")
final class MountCall {
  static final long MS_RDONLY = 1;
  static final long MS_NOSUID = 2;
  static final long MS_NODEV = 4;
  static final long MS_NOEXEC = 8;
  static final long MS_REMOUNT = 32;
  static final long MS_BIND = 4096;

  private static final Linker LINKER = Linker.nativeLinker();
  private static final MemoryLayout STATE = Linker.Option.captureStateLayout();
  private static final long ERRNO =
      STATE.byteOffset(MemoryLayout.PathElement.groupElement("errno"));
  private static final MethodHandle MOUNT =
      LINKER.downcallHandle(
          LINKER.defaultLookup().findOrThrow("mount"),
          FunctionDescriptor.of(JAVA_INT, ADDRESS, ADDRESS, ADDRESS, JAVA_LONG, ADDRESS),
          Linker.Option.captureCallState("errno"));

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
    int errno;
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment state = arena.allocate(STATE);
      MemorySegment from = arena.allocateFrom(source);
      MemorySegment to = arena.allocateFrom(target.toString());
      int result =
          (int)
              MOUNT.invokeExact(
                  state, from, to, arena.allocateFrom(type), flags, arena.allocateFrom(options));
      errno = result == 0 ? 0 : state.get(JAVA_INT, ERRNO);
    } catch (Throwable failure) {
      throw new IllegalStateException("native call failed", failure);
    }
    if (errno != 0) {
      throw new IOException(target + ": mount failed with errno " + errno);
    }
  }
}
