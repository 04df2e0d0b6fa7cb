package io.leasefs.cluster;

import io.leasefs.client.CacheOptions;
import io.leasefs.client.FileHandle;
import io.leasefs.client.FileReader;
import io.leasefs.client.FileWriter;
import io.leasefs.client.InternalAccess;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsConfig;
import io.leasefs.fuse.MountRehearsal;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;

/**
 * Repeats the most common requests until the JVM has profiled their code. Servers that start from
 * the resulting cache compile that code before their first requests have made it hot.
 */
final class RehearsalLoad {
  private static final int ROUNDS = 40;
  private static final int FILES_PER_ROUND = 10;
  private static final int UNPACKED_PER_ROUND = 40;
  private static final int WRITES_PER_ROUND = 50;
  private static final int PAGE = 4 << 10;

  /** On a slow machine or disk, fewer rounds are run. */
  private static final Duration LIMIT = Duration.ofSeconds(12);

  /** Unpacking is often the first use of a mount, so it gets further rounds of its own. */
  private static final Duration UNPACKING_LIMIT = Duration.ofSeconds(6);

  /**
   * The JVM starts to profile a method after about 200 calls. Fewer rounds than this would leave
   * the code that runs once for each file untrained, so a busy machine gets more time for them.
   */
  private static final int NEEDED_UNPACKING_ROUNDS = 12;

  private static final Duration NEEDED_UNPACKING_LIMIT = Duration.ofSeconds(20);

  private final LeaseFs files;
  private final LeaseFs mount;
  private final byte[] page = "data".repeat(PAGE / 4).getBytes(StandardCharsets.UTF_8);

  private RehearsalLoad(LeaseFs files, LeaseFs mount) {
    this.files = files;
    this.mount = mount;
    InternalAccess.delegate(mount, "rehearsal", false);
  }

  /** Returns how many files were unpacked within the time limit. */
  static int run(String master) {
    LeaseFsConfig config = LeaseFsConfig.of(master);
    try (LeaseFs files = LeaseFs.connect(config);
        LeaseFs mount = LeaseFs.connect(config.withCache(new CacheOptions("rehearsal", 1_000)));
        MountRehearsal programs = new MountRehearsal(config, "/mounted")) {
      RehearsalLoad load = new RehearsalLoad(files, mount);
      long end = System.nanoTime() + LIMIT.toNanos();
      for (int round = 0; round < ROUNDS && System.nanoTime() - end < 0; round++) {
        String directory = "/load/" + round;
        load.changeMetadata(directory);
        load.append(directory + "/log");
        load.overwrite(directory + "/log");
        programs.run(FILES_PER_ROUND);
      }
      int unpacked = unpack(programs);
      files.delete("/load", true, true);
      return unpacked;
    }
  }

  private static int unpack(MountRehearsal programs) {
    long begun = System.nanoTime();
    int round = 0;
    for (; round < ROUNDS && System.nanoTime() - begun < limitOf(round).toNanos(); round++) {
      programs.run(UNPACKED_PER_ROUND);
    }
    return round * UNPACKED_PER_ROUND;
  }

  private static Duration limitOf(int round) {
    return round < NEEDED_UNPACKING_ROUNDS ? NEEDED_UNPACKING_LIMIT : UNPACKING_LIMIT;
  }

  private void changeMetadata(String directory) {
    for (int i = 0; i < FILES_PER_ROUND; i++) {
      String path = directory + "/" + i;
      files.mkdirs(path);
      try (FileWriter writer = files.create(path + "/new")) {
        writer.write(page);
      }
      files.rename(path + "/new", path + "/file", false);
      files.stat(path + "/file");
      files.list(directory, "", FILES_PER_ROUND);
      try (FileReader reader = files.open(path + "/file")) {
        reader.readFully(0, ByteBuffer.allocate(PAGE));
      }
      files.delete(path + "/file", false, i % 2 == 0);
    }
  }

  private void append(String path) {
    try (FileWriter writer = files.create(path)) {
      for (int i = 0; i < WRITES_PER_ROUND; i++) {
        writer.write(page);
        if (i % 10 == 0) {
          writer.sync();
        } else {
          writer.flush();
        }
      }
    }
  }

  private void overwrite(String path) {
    try (FileHandle handle = mount.handles().open(mount.stat(path))) {
      for (long i = 0; i < WRITES_PER_ROUND; i += 2) {
        handle.write(i * PAGE, ByteBuffer.wrap(page));
        if (i % 10 == 0) {
          handle.sync();
        }
      }
    }
  }
}
