package io.leasefs.cli.transfer;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import io.leasefs.common.model.Acl;
import io.leasefs.common.model.AclEntry;
import io.leasefs.common.model.AclEntry.Kind;
import io.leasefs.common.model.FileMode;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/**
 * Reads the ACLs of local files on Linux. Elsewhere it finds none.
 *
 * <p>Local accounts mean nothing to the cluster, so all named users become one entry with the
 * permissions that each of them has, and so do the named groups.
 */
final class LocalAcls {
  private static final int MAX_ATTRIBUTE_BYTES = 64 << 10;
  private static final int HEADER_BYTES = 4;
  private static final int ENTRY_BYTES = 8;

  /** The tag of an entry has one bit, whose position is an index of this list. */
  private static final List<Kind> KINDS =
      List.of(Kind.OWNER, Kind.USER, Kind.OWNING_GROUP, Kind.GROUP, Kind.MASK, Kind.OTHER);

  private LocalAcls() {}

  static Acl of(Path path, boolean directory) {
    if (!System.getProperty("os.name").equals("Linux")) {
      return Acl.NONE;
    }
    return new Acl(
        read(path, "system.posix_acl_access"),
        directory ? read(path, "system.posix_acl_default") : List.of());
  }

  private static List<AclEntry> read(Path path, String attribute) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment file = arena.allocateFrom(path.toString());
      MemorySegment name = arena.allocateFrom(attribute);
      if (getxattr(file, name, MemorySegment.NULL) <= 0) {
        return List.of();
      }
      MemorySegment value = arena.allocate(MAX_ATTRIBUTE_BYTES);
      long length = Math.max(0, getxattr(file, name, value));
      return parse(value.asSlice(0, length).asByteBuffer().order(ByteOrder.LITTLE_ENDIAN));
    }
  }

  private static List<AclEntry> parse(ByteBuffer value) {
    Map<Kind, Integer> granted = new EnumMap<>(Kind.class);
    for (int at = HEADER_BYTES; at + ENTRY_BYTES <= value.limit(); at += ENTRY_BYTES) {
      Kind kind = KINDS.get(Integer.numberOfTrailingZeros(value.getShort(at)));
      granted.merge(kind, value.getShort(at + Short.BYTES) & FileMode.ALL, (a, b) -> a & b);
    }
    return granted.entrySet().stream()
        .map(it -> new AclEntry(it.getKey(), it.getKey().isNamed() ? "local" : "", it.getValue()))
        .toList();
  }

  private static long getxattr(MemorySegment path, MemorySegment name, MemorySegment value) {
    try {
      return (long) Libc.GETXATTR.invokeExact(path, name, value, value.byteSize());
    } catch (Throwable e) {
      throw new IllegalStateException("getxattr cannot be called", e);
    }
  }

  private static final class Libc {
    @SuppressWarnings("restricted") // the JVM is started with enable-native-access
    static final MethodHandle GETXATTR =
        Linker.nativeLinker()
            .downcallHandle(
                Linker.nativeLinker().defaultLookup().findOrThrow("getxattr"),
                FunctionDescriptor.of(JAVA_LONG, ADDRESS, ADDRESS, ADDRESS, JAVA_LONG));
  }
}
