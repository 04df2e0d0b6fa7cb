package io.leasefs.server.disk;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Reads Linux's statistics of the device under a file system. They are in memory, so this never
 * blocks.
 */
final class BlockDevice {
  /**
   * The columns of completed reads, writes, discards and flushes. Older kernels lack the last two.
   */
  private static final int[] COMPLETED = {0, 4, 11, 15};

  private final @Nullable Path statistics;

  private BlockDevice(@Nullable Path statistics) {
    this.statistics = statistics;
  }

  /**
   * Finds the device. For a partition that is the whole disk, whose queue it shares.
   *
   * @param number the file system's {@code st_dev}
   * @param source what is mounted, which identifies the device if the number is anonymous, as on
   *     Btrfs
   */
  static BlockDevice find(Path sysfs, long number, String source) {
    long major = (number >>> 8) & 0xfff;
    long minor = (number & 0xff) | ((number >>> 12) & 0xfff00);
    try {
      Path device = sysfs.resolve("dev/block/" + major + ":" + minor);
      if (!Files.exists(device) && source.startsWith("/")) {
        device = sysfs.resolve("class/block/" + Path.of(source).toRealPath().getFileName());
      }
      String name = Files.exists(device.resolve("partition")) ? "../stat" : "stat";
      return new BlockDevice(device.resolve(name).toRealPath());
    } catch (IOException noDevice) {
      return new BlockDevice(null);
    }
  }

  /** Returns 0 if there are no statistics. */
  long completedRequests() {
    if (statistics == null) {
      return 0;
    }
    try {
      String[] columns = Files.readString(statistics).strip().split(" +", -1);
      long sum = 0;
      for (int column : COMPLETED) {
        sum += column < columns.length ? Long.parseLong(columns[column]) : 0;
      }
      return sum;
    } catch (IOException | NumberFormatException unreadable) {
      return 0;
    }
  }
}
