package io.leasefs.simulator.workload;

import static io.leasefs.simulator.runtime.SplitMixRandom.randomBytes;

import io.leasefs.client.disk.CachedChunks;
import io.leasefs.client.disk.DiskCache;
import io.leasefs.client.edge.Futures;
import io.leasefs.client.read.ChunkReads;
import io.leasefs.client.read.ReadCancellation;
import io.leasefs.common.api.ChunkApi.ReadMode;
import io.leasefs.common.checksum.Crc32c;
import io.leasefs.common.edge.Scheduler;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.FilePath;
import io.leasefs.simulator.disk.SimulatedDisk;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * A mount that reads through a disk cache, while it overwrites its files so that their chunks get
 * new seals. The cache's disk is slow, fills up, flips bits and loses power, and the mount
 * restarts. Every hit must equal the sealed bytes (I38).
 */
public final class DiskCacheWorkload extends SteppedWorkload {
  private static final String NAME = "I38";
  private static final int STEPS = 24;
  private static final int MAX_FILE_BYTES = 40_000;
  private static final int READS = 6;
  private static final long HEAP_BYTES = 64 << 20;
  private static final FilePath ROOT = new FilePath("/disk-cache");

  private final List<FilePath> files = List.of(ROOT.child(newName()), ROOT.child(newName()));
  private final SimulatedDisk disk = new SimulatedDisk(random.nextLong(), Long.MAX_VALUE);
  private final ChunkReads reads;
  private int mounts;
  private DiskCache cache;
  private CachedChunks chunks;

  public DiskCacheWorkload(ClientStack client, Random random) {
    // A put may have failed, and faults may damage every replica of a block.
    super(NAME, client, random, STEPS, Set.of(ErrorCode.NOT_FOUND, ErrorCode.CORRUPT));
    this.reads = new ChunkReads(client.edges, client.router);
    mount();
  }

  /** The tasks of the previous mount never run. */
  private void mount() {
    int number = ++mounts;
    Scheduler timer =
        (nanos, task) -> client.process.after(nanos, () -> runIfMounted(number, task));
    cache =
        new DiskCache(
            CompletableFuture.completedFuture(disk),
            random.nextInt(MAX_FILE_BYTES, 8 * MAX_FILE_BYTES),
            HEAP_BYTES,
            task -> timer.after(diskNanos(), task),
            new HostClock(client.process),
            timer);
    chunks = new CachedChunks(cache, "simulated", 0, "");
    reads.cacheIn(chunks);
  }

  private void runIfMounted(int number, Runnable task) {
    if (number == mounts) {
      task.run();
    }
  }

  private long diskNanos() {
    return random.nextLong(random.nextInt(30) == 0 ? 2 * DiskCache.LATE_NANOS : 200_000);
  }

  @Override
  protected CompletableFuture<?> prepare() {
    return client.mkdirs(ROOT).thenCompose(_ -> Futures.forAll(files, this::put));
  }

  @Override
  protected CompletableFuture<?> step() {
    FilePath file = pick(files);
    breakDisk();
    return switch (random.nextInt(8)) {
      case 0 -> put(file);
      case 1, 2, 3 -> client.edit(file, editor -> editor.write(0, randomBytes(random, 100)));
      default -> check(file);
    };
  }

  private void breakDisk() {
    List<String> names = disk.names().stream().filter(name -> disk.length(name) > 0).toList();
    switch (names.isEmpty() ? -1 : random.nextInt(16)) {
      case 0, 1 -> {
        disk.cutPower();
        mount();
      }
      case 2 -> {
        disk.killProcess();
        mount();
      }
      case 3, 4 -> {
        String name = pick(names);
        disk.flipBit(name, random.nextLong(disk.length(name)), random.nextInt(8));
      }
      case 5 -> disk.setTotalBytes(random.nextInt(8 * MAX_FILE_BYTES));
      default -> {}
    }
  }

  private CompletableFuture<?> put(FilePath file) {
    ByteBuffer content = randomBytes(random, random.nextInt(100, MAX_FILE_BYTES));
    return smallFiles.put(client.smallFile(file), content, true, Optional.empty());
  }

  private CompletableFuture<?> check(FilePath file) {
    return client
        .router
        .ask("layout", master -> master.layout(file, 0, 1))
        .thenCompose(layout ->
            Futures.forAll(
                layout.chunks().stream().filter(CachedChunks::accepts).toList(), this::check));
  }

  /** Takes the sealed bytes from the replicas, and compares several reads with them. */
  private CompletableFuture<?> check(ChunkLayout chunk) {
    ByteBuffer sealed = ByteBuffer.allocate((int) chunk.seal().orElseThrow().lengthBytes());
    return client
        .source
        .reads()
        .read(chunk, 0, sealed, ReadMode.DEFAULT, new ReadCancellation())
        .thenCompose(_ -> {
          if (Crc32c.of(sealed.flip()) != chunk.seal().orElseThrow().checksum()) {
            client.violated(NAME, "the replicas of " + chunk.handle() + " differ from its seal");
          }
          return BulkClient.repeat(READS, 1, _ -> compare(chunk, sealed));
        });
  }

  private CompletableFuture<?> compare(ChunkLayout chunk, ByteBuffer sealed) {
    int from = random.nextBoolean() ? 0 : random.nextInt(sealed.limit());
    ByteBuffer found = ByteBuffer.allocate(1 + random.nextInt(MAX_FILE_BYTES));
    return reads
        .read(chunk, from, found, ReadMode.DEFAULT, new ReadCancellation())
        .thenCompose(_ -> {
          boolean hit = loop.evaluates(NAME, chunks.takeReport().getNewHitBytes() > 0);
          int bytes = Math.min(found.capacity(), sealed.limit() - from);
          if (!found.flip().equals(sealed.slice(from, bytes))) {
            client.violated(
                NAME, (hit ? "a hit" : "a miss") + " has wrong bytes of " + chunk.handle());
          }
          return random.nextBoolean() ? cache.flush() : Futures.done();
        });
  }
}
