package io.leasefs.master.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Random;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class PackedLongMapTest {
  @Test
  void behavesLikeATreeMapWhenConsecutiveKeysAreClose() {
    Random random = new Random(1);
    PackedLongMap map = new PackedLongMap(24);
    TreeMap<Long, byte[]> model = new TreeMap<>();
    long key = 0;
    for (int step = 0; step < 60_000; step++) {
      key = Math.floorMod(key + random.nextInt(-3, 5), 4000);
      switch (random.nextInt(4)) {
        case 0 -> {
          byte[] value = new byte[random.nextInt(8)];
          random.nextBytes(value);
          map.put(key, value);
          model.put(key, value);
        }
        case 1 -> assertThat(map.remove(key)).isEqualTo(model.remove(key) != null);
        default -> assertThat(map.get(key)).isEqualTo(model.get(key));
      }
    }
  }

  @Test
  void behavesLikeATreeMapWhileGrowingAndShrinking() {
    Random random = new Random(1);
    PackedLongMap map = new PackedLongMap(48);
    TreeMap<Long, byte[]> model = new TreeMap<>();
    for (int step = 0; step < 60_000; step++) {
      long key =
          random.nextBoolean()
              ? random.nextInt(3000)
              : Long.MAX_VALUE - 999L * random.nextInt(3000);
      if (random.nextInt(100) < (step / 20_000 == 1 ? 1 : 80)) {
        byte[] value = new byte[random.nextInt(step % 100 == 0 ? 300 : 12)];
        random.nextBytes(value);
        map.put(key, value);
        model.put(key, value);
      } else {
        assertThat(map.get(key)).isEqualTo(model.get(key));
        assertThat(map.remove(key)).isEqualTo(model.remove(key) != null);
      }
      if (step % 500 == 0) {
        assertThat(map.size()).isEqualTo(model.size());
        assertThat(map.keysAfter(key, 900))
            .isEqualTo(
                model.tailMap(key, false).keySet().stream().limit(900).mapToLong(k -> k).toArray());
      }
    }
    model.keySet().forEach(map::remove);
    assertThat(map.heapBytes()).isEqualTo(new PackedLongMap(48).heapBytes());
  }

  @Test
  void updatesRunsOfKeysAcrossLeavesAndNodes() {
    Random random = new Random(1);
    PackedLongMap map = new PackedLongMap(32);
    TreeMap<Long, byte[]> model = new TreeMap<>();
    for (int step = 0; step < 900; step++) {
      long[] keys =
          LongStream.iterate(random.nextInt(9000), key -> Math.abs(key + random.nextInt(-1, 9)))
              .limit(random.nextInt(300))
              .toArray();
      int keptPercent = step / 300 == 1 ? 0 : 90;
      map.update(
          keys,
          (index, old) -> {
            assertThat(old).isEqualTo(model.get(keys[index]));
            byte[] value = new byte[random.nextInt(8)];
            random.nextBytes(value);
            return model.compute(
                keys[index], (_, _) -> random.nextInt(100) < keptPercent ? value : null);
          });
      assertThat(map.size()).isEqualTo(model.size());
    }
    assertThat(map.keysAfter(-1, Integer.MAX_VALUE))
        .isEqualTo(model.keySet().stream().mapToLong(key -> key).toArray());
    model.forEach((key, value) -> assertThat(map.get(key)).isEqualTo(value));
  }
}
