package io.leasefs.server.disk;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import io.leasefs.proto.v1.DiskExtentProto;
import io.leasefs.server.disk.SystemCalls.Descriptor;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Lets files share blocks, on the file systems of Linux that can, such as XFS and Btrfs. */
final class Reflinks {
  private static final long FICLONE = 0x40049409L;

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
    try (Descriptor descriptor = SystemCalls.openForReading(file);
        Arena arena = Arena.ofConfined()) {
      int bytes = HEADER_BYTES + EXTENTS_PER_CALL * EXTENT_BYTES;
      return sharedExtents(descriptor, arena.allocate(bytes, Long.BYTES), limit);
    } catch (IOException unsupported) {
      return List.of();
    }
  }

  private static List<DiskExtentProto> sharedExtents(
      Descriptor descriptor, MemorySegment map, int limit) throws IOException {
    List<DiskExtentProto> shared = new ArrayList<>();
    long next = 0;
    for (int count = EXTENTS_PER_CALL; count == EXTENTS_PER_CALL && shared.size() < limit; ) {
      map.set(JAVA_LONG, MAP_START, next);
      map.set(JAVA_LONG, MAP_LENGTH, Long.MAX_VALUE - next);
      map.set(JAVA_INT, MAP_EXTENT_COUNT, EXTENTS_PER_CALL);
      descriptor.ioctl(FS_IOC_FIEMAP, map.address());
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
    try (Descriptor source = SystemCalls.openForReading(from);
        Descriptor target = SystemCalls.openForWriting(to)) {
      target.ioctl(FICLONE, source.number());
      return true;
    } catch (IOException unsupported) {
      return false;
    }
  }
}
