package io.leasefs.cluster.loopback;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.LeaseFs;
import io.leasefs.testkit.LeaseFsExtension;
import io.leasefs.testkit.MiniCluster;
import io.leasefs.testkit.ServerChild;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Applies the same random operations to a cluster file and a local one; {@code -Dwrites.seed}
 * varies them.
 */
@Tag("slow")
class RandomWritesTest {
  private static final int MIB = 1 << 20;
  private static final int STEPS_PER_FAULT = 30;

  @RegisterExtension
  static final LeaseFsExtension CLUSTER =
      new LeaseFsExtension(3, "--chunk-size", "1MiB", "--lease-ttl", "2s");

  private final long seed = Long.getLong("writes.seed", 1);
  private final Random random = new Random(seed);

  @Test
  void matchesALocalFileThroughFailovers(LeaseFs fs, MiniCluster cluster, @TempDir Path directory)
      throws Exception {
    byte[] packed = bytes(10_000);
    Path copy = Files.write(directory.resolve("f"), packed);
    try (var out = fs.newOutputStream("/f")) {
      out.write(packed);
    }
    for (int round = 0; round < Integer.getInteger("writes.rounds", 3); round++) {
      try (SeekableByteChannel remote = fs.newByteChannel("/f");
          SeekableByteChannel local =
              Files.newByteChannel(copy, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
        write(remote, local, local.size(), 3 * MIB);
        write(remote, local, 1, 100);
        boolean killsMaster = round % 3 == 1;
        String primary =
            fs.layout("/f")
                .chunks()
                .getFirst()
                .configuration()
                .members()
                .getFirst()
                .server()
                .name();
        ServerChild victim =
            killsMaster ? cluster.master() : cluster.chunkServer(primary).orElseThrow();
        CompletableFuture<Void> fault =
            CompletableFuture.runAsync(
                () -> {
                  victim.kill();
                  if (killsMaster) {
                    cluster.startMaster();
                  }
                },
                CompletableFuture.delayedExecutor(random.nextInt(20), TimeUnit.MILLISECONDS));
        try {
          write(remote, local, 2, MIB);
          for (int step = 0; step < STEPS_PER_FAULT; step++) {
            step(remote, local, "seed " + seed + ", round " + round + ", step " + step);
          }
        } finally {
          fault.join();
        }
        if (!killsMaster) {
          cluster.restart(victim);
        }
      }
      assertThat(fs.stat("/f").lengthBytes()).isEqualTo(Files.size(copy));
      try (InputStream in = fs.newInputStream("/f")) {
        assertThat(Arrays.mismatch(in.readAllBytes(), Files.readAllBytes(copy)))
            .as("seed %d, round %d", seed, round)
            .isEqualTo(-1);
      }
    }
  }

  private void step(SeekableByteChannel remote, SeekableByteChannel local, String where)
      throws IOException {
    long size = local.size();
    long offset =
        switch (random.nextInt(4)) {
          case 0 -> size;
          case 1 ->
              Math.clamp(random.nextLong(size / MIB + 1) * MIB + random.nextInt(3) - 1, 0, size);
          default -> random.nextLong(size + 1);
        };
    int length = 1 + random.nextInt(random.nextInt(3) == 0 ? 2 * MIB : 5_000);
    switch (random.nextInt(7)) {
      case 0 -> {
        remote.truncate(offset);
        local.truncate(offset);
      }
      case 1, 2 -> {
        ByteBuffer found = ByteBuffer.allocate(length);
        ByteBuffer expected = ByteBuffer.allocate(length);
        assertThat(remote.position(offset).read(found))
            .as(where)
            .isEqualTo(local.position(offset).read(expected));
        assertThat(found.flip().mismatch(expected.flip())).as(where).isEqualTo(-1);
      }
      default -> write(remote, local, offset, length);
    }
    assertThat(remote.size()).as(where).isEqualTo(local.size());
    assertThat(remote.position()).as(where).isEqualTo(local.position());
  }

  private void write(SeekableByteChannel remote, SeekableByteChannel local, long offset, int length)
      throws IOException {
    byte[] data = bytes(length);
    assertThat(remote.position(offset).write(ByteBuffer.wrap(data)))
        .isEqualTo(local.position(offset).write(ByteBuffer.wrap(data)));
  }

  private byte[] bytes(int length) {
    byte[] data = new byte[length];
    random.nextBytes(data);
    return data;
  }
}
