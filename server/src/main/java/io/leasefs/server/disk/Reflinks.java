package io.leasefs.server.disk;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import io.leasefs.proto.v1.DiskExtentProto;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Lets files share blocks, on the file systems of Linux that can, such as XFS and Btrfs. */
final class Reflinks {
  private static final int O_RDONLY = 0;
  private static final int O_WRONLY = 1;
  private static final long FICLONE = 0x40049409L;
  private static final boolean LINUX = System.getProperty("os.name").equals("Linux");

  // struct fiemap and struct fiemap_extent, which are the same on every architecture.
  private static final long FS_IOC_FIEMAP = 0xC020660BL;
  private static final int HEADER_BYTES = 32;
  private static final int MAP_START = 0;
  private static final int MAP_LENGTH = 8;
  private static final int MAP_MAPPED_EXTENTS = 20;
  private static final int MAP_EXTENT_COUNT = 24;
  private static final int EXTENT_BYTES = 56;
  private static final int EXTENT_LOGICAL = 0;
  private static final int EXTENT_PHYSICAL = 8;
  private static final int EXTENT_LENGTH = 16;
  private static final int EXTENT_FLAGS = 40;
  private static final int FLAG_SHARED = 0x2000;

  /** The extent has no address yet, is compressed, or lies in the file's metadata. */
  private static final int FLAGS_INEXACT = 0x2 | 0x8 | 0x100;

  private static final int EXTENTS_PER_CALL = 128;

  private Reflinks() {}

  /** Up to {@code limit} ranges that other files have too; none if the file system cannot tell. */
  static List<DiskExtentProto> sharedExtents(Path file, int limit) {
    if (!LINUX) {
      return List.of();
    }
    try {
      int descriptor = SystemCalls.open(file, O_RDONLY);
      try (Arena arena = Arena.ofConfined()) {
        int bytes = HEADER_BYTES + EXTENTS_PER_CALL * EXTENT_BYTES;
        return sharedExtents(descriptor, arena.allocate(bytes, Long.BYTES), limit);
      } finally {
        SystemCalls.close(descriptor);
      }
    } catch (IOException unsupported) {
      return List.of();
    }
  }

  private static List<DiskExtentProto> sharedExtents(int descriptor, MemorySegment map, int limit)
      throws IOException {
    List<DiskExtentProto> shared = new ArrayList<>();
    long next = 0;
    for (int count = EXTENTS_PER_CALL; count == EXTENTS_PER_CALL && shared.size() < limit; ) {
      map.set(JAVA_LONG, MAP_START, next);
      map.set(JAVA_LONG, MAP_LENGTH, Long.MAX_VALUE - next);
      map.set(JAVA_INT, MAP_EXTENT_COUNT, EXTENTS_PER_CALL);
      SystemCalls.ioctl(descriptor, FS_IOC_FIEMAP, map.address());
      count = map.get(JAVA_INT, MAP_MAPPED_EXTENTS);
      for (long i = 0; i < count && shared.size() < limit; i++) {
        MemorySegment extent = map.asSlice(HEADER_BYTES + i * EXTENT_BYTES);
        long length = extent.get(JAVA_LONG, EXTENT_LENGTH);
        int flags = extent.get(JAVA_INT, EXTENT_FLAGS);
        if ((flags & FLAG_SHARED) != 0) {
          boolean exact = (flags & FLAGS_INEXACT) == 0;
          shared.add(
              DiskExtentProto.newBuilder()
                  .setStart(extent.get(JAVA_LONG, EXTENT_PHYSICAL))
                  .setLengthBytes(exact ? length : 0)
                  .build());
        }
        next = extent.get(JAVA_LONG, EXTENT_LOGICAL) + length;
      }
    }
    return shared;
  }

  /**
   * Returns false if that has failed. The caller then writes the bytes, which shows a real fault.
   */
  static boolean tryClone(Path from, Path to) {
    if (!LINUX) {
      return false;
    }
    try {
      int source = SystemCalls.open(from, O_RDONLY);
      try {
        cloneInto(source, to);
        return true;
      } finally {
        SystemCalls.close(source);
      }
    } catch (IOException unsupported) {
      return false;
    }
  }

  private static void cloneInto(int source, Path to) throws IOException {
    int target = SystemCalls.open(to, O_WRONLY);
    try {
      SystemCalls.ioctl(target, FICLONE, source);
    } finally {
      SystemCalls.close(target);
    }
  }
}
