package io.leasefs.cli.transfer;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Splitter;
import io.leasefs.cli.command.NativeCalls;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.file.FileSystemException;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** The extended attributes of local files on Linux. Java reaches only the "user." names. */
final class LocalXattrs {
  private static final boolean LINUX = System.getProperty("os.name").equals("Linux");
  private static final int MAX_BYTES = 64 << 10;

  private LocalXattrs() {}

  /** Those that the caller may read. */
  static Map<String, byte[]> read(Path path, LinkOption... options) {
    Map<String, byte[]> all = new TreeMap<>();
    if (!LINUX) {
      return all;
    }
    String prefix = options.length == 0 ? "" : "l";
    try (Arena arena = Arena.ofConfined()) {
      long file = arena.allocateFrom(path.toString()).address();
      if (NativeCalls.call(prefix + "listxattr", file, 0, 0) <= 0) {
        return all;
      }
      MemorySegment buffer = arena.allocate(MAX_BYTES);
      long length = NativeCalls.call(prefix + "listxattr", file, buffer.address(), MAX_BYTES);
      String names = new String(first(length, buffer).orElse(new byte[0]), UTF_8);
      for (String name : Splitter.on('\0').omitEmptyStrings().split(names)) {
        long key = arena.allocateFrom(name).address();
        length = NativeCalls.call(prefix + "getxattr", file, key, buffer.address(), MAX_BYTES);
        first(length, buffer).ifPresent(value -> all.put(name, value));
      }
    }
    return all;
  }

  private static Optional<byte[]> first(long length, MemorySegment buffer) {
    return length < 0
        ? Optional.empty()
        : Optional.of(buffer.asSlice(0, length).toArray(JAVA_BYTE));
  }

  static void set(Path path, String name, byte[] value) throws FileSystemException {
    if (!LINUX) {
      throw new FileSystemException(path.toString(), null, "that needs Linux");
    }
    try (Arena arena = Arena.ofConfined()) {
      long bytes = arena.allocateFrom(JAVA_BYTE, value).address();
      NativeCalls.onPath(
          "lsetxattr",
          path,
          arena.allocateFrom(name).address(),
          bytes,
          value.length, /* flags */
          0);
    }
  }

  static void remove(Path path, String name) throws FileSystemException {
    try (Arena arena = Arena.ofConfined()) {
      NativeCalls.onPath("lremovexattr", path, arena.allocateFrom(name).address());
    }
  }
}
