package io.leasefs.simulator;

import static io.leasefs.simulator.runtime.SplitMixRandom.randomBytes;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.reflect.Reflection;
import io.leasefs.client.disk.CachedChunks;
import io.leasefs.client.disk.DiskCache;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.edge.Disk;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.Configuration;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileId;
import io.leasefs.simulator.disk.SimulatedDisk;
import io.leasefs.simulator.runtime.SplitMixRandom;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A mount's disk cache on a simulated disk, whose tasks and timers run when the test says so. */
@NullMarked
class DiskCacheTest implements Clock {
  private static final int MIB = 1 << 20;

  private final Random random = new SplitMixRandom(1);
  private final Queue<Runnable> tasks = new ArrayDeque<>();
  private final List<Runnable> timers = new ArrayList<>();
  private final SimulatedDisk disk = new SimulatedDisk(1, Long.MAX_VALUE);
  private Disk mounted = disk;
  private long wallMillis = 1_700_000_000_000L;
  private long heapBytes = 256 * MIB;
  private DiskCache cache;
  private CachedChunks chunks;

  DiskCacheTest() {
    mount(4 * MIB);
  }

  @Test
  void rangesSurviveARemountAndHitOnlyIfNoByteIsMissing() {
    ChunkLayout chunk = chunk(1, 3 * MIB / 2);
    ByteBuffer content = content(chunk);
    boolean[] stored = new boolean[content.limit()];
    for (int round = 0; round < 200; round++) {
      int from = random.nextInt(content.limit());
      int end = Math.min(content.limit(), from + 1 + random.nextInt(50_000));
      boolean whole = IntStream.range(from, end).allMatch(at -> stored[at]);

      assertThat(read(chunk, from, end - from))
          .isEqualTo(content.slice(from, whole ? end - from : 0));

      chunks.store(chunk, from, content.slice(from, end - from));
      IntStream.range(from, end).forEach(at -> stored[at] = true);
      settle();
      if (round % 20 == 0) {
        mount(16 * MIB);
      }
    }
    chunks.store(chunk, 0, content);
    settle();
    assertThat(read(chunk, 0, 2 * MIB)).isEqualTo(content);
  }

  @Test
  void hitNeedsTheSameSealClusterGenerationAndIdentity() {
    ChunkLayout chunk = chunk(1, 100);
    assertThat(pass(List.of(chunk, chunk))).isEqualTo(1);

    assertThat(chunks.holds(chunk(1, new ChunkSeal(3, 100, 1)))).isFalse();
    assertThat(chunks.holds(chunk(1, new ChunkSeal(2, 99, 1)))).isFalse();
    assertThat(chunks.holds(chunk(1, new ChunkSeal(2, 100, 2)))).isFalse();
    assertThat(new CachedChunks(cache, "other", 0, "ann").holds(chunk)).isFalse();
    assertThat(new CachedChunks(cache, "cluster", 1, "ann").holds(chunk)).isFalse();
    assertThat(new CachedChunks(cache, "cluster", 0, "bob").holds(chunk)).isFalse();
    assertThat(new CachedChunks(cache, "cluster", 0, "ann").holds(chunk)).isTrue();
    assertThat(CachedChunks.accepts(chunk(1, ChunkSeal.placeholder(100)))).isFalse();
    assertThat(CachedChunks.accepts(chunk(1, new ChunkSeal(2, 100, 1).withoutChecksum())))
        .isFalse();
  }

  @ParameterizedTest
  @CsvSource({"3000, 1500", "100, 80000"})
  void cacheOfHalfTheDataHitsAlmostHalfInShuffledPasses(int count, int bytes) {
    List<ChunkLayout> files = files(0, count, bytes);
    mount(count * bytes / 2);
    assertThat(pass(files)).isZero();
    for (int epoch = 0; epoch < 6; epoch++) {
      if (epoch == 3) {
        mount(count * bytes / 2);
      }
      wallMillis += TimeUnit.HOURS.toMillis(5);
      Collections.shuffle(files, random);
      assertThat(pass(files)).isGreaterThanOrEqualTo(count * 45 / 100);
      assertThat(diskBytes()).isLessThanOrEqualTo(count * bytes / 2);
    }
  }

  @Test
  void fullCacheTurnsToNewFilesOnceTheOldOnesAreIdle() {
    pass(files(0, 100, 50_000));
    List<ChunkLayout> second = files(100, 60, 50_000);
    IntStream.range(0, 7).forEach(_ -> pass(second));
    assertThat(pass(second)).isEqualTo(60);

    wallMillis += TimeUnit.HOURS.toMillis(25);
    List<ChunkLayout> third = files(200, 60, 50_000);
    assertThat(pass(third)).isZero();
    assertThat(pass(third)).isEqualTo(60);
  }

  @Test
  void smallerSizeOrHeapBoundsTheCacheAfterARemount() {
    List<ChunkLayout> files = files(0, 2_000, 1_500);
    pass(files);
    mount(MIB);
    assertThat(diskBytes()).isBetween(MIB / 2L, (long) MIB);

    heapBytes = 300 << 10;
    mount(4 * MIB);
    pass(files);
    assertThat(files.stream().filter(chunks::holds)).hasSize(300);
  }

  @Test
  void powerFailureNeverCausesAWrongHit() {
    int hits = 0;
    for (int round = 0; round < 10; round++) {
      List<ChunkLayout> files = files(20 * round, 20, 5_000);
      pass(files);
      disk.cutPower(0.9);
      mount(4 * MIB);
      hits += pass(files);
      assertThat(pass(files)).isEqualTo(20);
    }
    assertThat(hits).isBetween(1, 199);
  }

  @Test
  void diskThatIsFullOrEmptiedCostsOnlyHits() throws IOException {
    List<ChunkLayout> files = files(0, 20, 5_000);
    disk.setTotalBytes(52_000);
    pass(files);
    assertThat(pass(files)).isBetween(5, 10);
    assertThat(disk.names()).hasSizeLessThanOrEqualTo(4);

    disk.setTotalBytes(Long.MAX_VALUE);
    for (String name : disk.names()) {
      disk.delete(name);
    }
    assertThat(pass(files)).isZero();
    pass(files);
    assertThat(pass(files)).isEqualTo(20);
  }

  @Test
  void filesThatCannotBeDeletedKeepCountingAgainstTheSize() {
    mounted =
        Reflection.newProxy(
            Disk.class,
            (_, method, arguments) -> {
              if (method.getName().equals("delete")) {
                throw new IOException("Input/output error");
              }
              return method.invoke(disk, arguments);
            });
    mount(MIB);
    for (int day = 0; day < 3; day++) {
      pass(files(20 * day, 20, 50_000));
      wallMillis += TimeUnit.HOURS.toMillis(25);
    }
    assertThat(diskBytes()).isBetween(MIB / 2L, (long) MIB);
  }

  @Test
  void diskThatHangsDelaysOneReadAndQueuesLittle() {
    ChunkLayout chunk = chunk(1, 100);
    pass(List.of(chunk));
    var late = chunks.read(chunk, 0, 100);
    assertThat(late).isNotDone();
    List.copyOf(timers).forEach(Runnable::run);

    assertThat(late).isCompletedWithValue(List.of());
    assertThat(chunks.read(chunk, 0, 100)).isCompletedWithValue(List.of());

    settle();
    assertThat(pass(List.of(chunk))).isEqualTo(1);

    mount(100 * MIB);
    files(2, 40, MIB / 2).forEach(file -> chunks.store(file, 0, ByteBuffer.allocate(MIB / 2)));
    settle();
    assertThat(diskBytes()).isBetween(heapBytes / 64, heapBytes / 32);
  }

  /** Reads each chunk, stores those that miss, and returns the number of hits. */
  private int pass(List<ChunkLayout> files) {
    int hits = 0;
    for (ChunkLayout file : files) {
      ByteBuffer content = content(file);
      ByteBuffer found = read(file, 0, content.limit());
      if (found.hasRemaining()) {
        assertThat(found.mismatch(content)).as("the first wrong byte").isEqualTo(-1);
        hits++;
      } else {
        chunks.store(file, 0, content);
        settle();
      }
    }
    return hits;
  }

  private ByteBuffer read(ChunkLayout chunk, int offset, int bytes) {
    var parts = chunks.read(chunk, offset, bytes);
    runTasks();
    ByteBuffer found = ByteBuffer.allocate(bytes);
    parts.resultNow().forEach(found::put);
    return found.flip();
  }

  private void mount(long capacityBytes) {
    disk.killProcess();
    cache =
        new DiskCache(
            CompletableFuture.completedFuture(mounted),
            capacityBytes,
            heapBytes,
            tasks::add,
            this,
            (_, task) -> {
              timers.add(task);
              return () -> timers.remove(task);
            });
    chunks = new CachedChunks(cache, "cluster", 0, "ann");
    settle();
  }

  private void settle() {
    var flushed = cache.flush();
    runTasks();
    timers.clear();
    assertThat(flushed).isCompleted();
  }

  private void runTasks() {
    while (!tasks.isEmpty()) {
      tasks.remove().run();
    }
  }

  private long diskBytes() {
    return disk.names().stream().mapToLong(disk::length).sum();
  }

  private static List<ChunkLayout> files(int first, int count, int bytes) {
    return new ArrayList<>(
        IntStream.range(first, first + count).mapToObj(handle -> chunk(handle, bytes)).toList());
  }

  private static ChunkLayout chunk(int handle, int bytes) {
    return chunk(handle, new ChunkSeal(2, bytes, 1));
  }

  private static ChunkLayout chunk(int handle, ChunkSeal seal) {
    var spec =
        new ChunkSpec(new ChunkHandle(handle), new FileId(9), 2 * MIB, Durability.REPLICATED);
    var configuration = new Configuration(1, Optional.empty(), List.of(), 0);
    return new ChunkLayout(
        spec, 0, 0, configuration, List.of(), Optional.of(seal), 0, false, List.of());
  }

  private static ByteBuffer content(ChunkLayout chunk) {
    return randomBytes(
        new SplitMixRandom(chunk.handle().value() << 32),
        (int) chunk.seal().orElseThrow().lengthBytes());
  }

  @Override
  public long nanos() {
    return 0;
  }

  @Override
  public long wallMillis() {
    return wallMillis;
  }
}
