package io.leasefs.chunkserver.pack;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.ReplicaId;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class SealedIndexTest {
  private final Random random = new Random(1);

  private long number() {
    return random.nextLong() >>> random.nextInt(1, 64);
  }

  private PackEntry entry(long handle) {
    return entry(handle, number(), random.nextInt(), random.nextInt());
  }

  private PackEntry entry(long handle, long lengthBytes, int offset, int stateBytes) {
    ChunkSpec spec =
        new ChunkSpec(
            new ChunkHandle(handle),
            new FileId(number()),
            1 << 20,
            random.nextBoolean() ? Durability.SYNCED : Durability.REPLICATED);
    SealedSummary summary =
        new SealedSummary(
            spec,
            new ReplicaId(number()),
            number(),
            number(),
            number(),
            new ChunkSeal(number(), lengthBytes, random.nextInt()),
            random.nextBoolean(),
            /* packed= */ random.nextBoolean() && lengthBytes <= ChunkSpec.MAX_CAPACITY);
    return new PackEntry(summary, random.nextInt(), random.nextInt(), offset, stateBytes);
  }

  @Test
  void behavesLikeASortedMapWhileItGrowsAndShrinks() {
    SealedIndex index = new SealedIndex();
    TreeMap<Long, PackEntry> model = new TreeMap<>();
    for (int step = 0; step < 20_000; step++) {
      long handle = 1L + random.nextInt(1_000);
      if (random.nextInt(20) < (step / 4_000 % 2 == 0 ? 18 : 1)) {
        PackEntry entry = entry(handle);
        assertThat(index.put(entry)).isEqualTo(model.put(handle, entry));
      } else {
        assertThat(index.remove(new ChunkHandle(handle))).isEqualTo(model.remove(handle));
      }
      if (step % 50 == 0) {
        assertThat(index.size()).isEqualTo(model.size());
        assertThat(index.after(handle, 100))
            .isEqualTo(model.tailMap(handle, false).values().stream().limit(100).toList());
      }
    }
  }

  @Test
  void entriesWithImpossibleSizesAreRejectedDespiteTheirChecksum() {
    for (PackEntry entry :
        List.of(
            entry(7, ChunkSpec.MAX_CAPACITY + 1, 0, 8),
            entry(7, 1, -1, 8),
            entry(7, 1, 0, 3),
            entry(7, 1, 0, Integer.MAX_VALUE))) {
      ByteBuffer bytes = PackCodec.encode(new PackCodec.Slot(entry, false));
      assertThat(PackCodec.decode(bytes, entry.pack(), entry.slot())).isNull();
    }
  }

  @Test
  void entriesOnDiskKeepEveryFieldAndDetectEveryChangedByte() {
    PackEntry entry = entry(7, 987_654, 0x12345678, 0x1020304);
    PackCodec.Slot slot = new PackCodec.Slot(entry, true);
    assertThat(PackCodec.decode(PackCodec.encode(slot), entry.pack(), entry.slot()))
        .isEqualTo(slot);
    assertThat(PackCodec.decode(PackCodec.encode(slot), entry.pack(), entry.slot() + 1)).isNull();
    for (int at = 0; at < PackCodec.ENTRY_BYTES; at++) {
      ByteBuffer bytes = PackCodec.encode(slot);
      bytes.put(at, (byte) (bytes.get(at) ^ 4));
      assertThat(PackCodec.decode(bytes, entry.pack(), entry.slot())).isNull();
    }
  }
}
