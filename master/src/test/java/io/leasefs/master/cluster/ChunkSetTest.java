package io.leasefs.master.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.model.ChunkHandle;
import java.util.List;
import java.util.Random;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class ChunkSetTest {
  @Test
  void behavesLikeATreeSet() {
    Random random = new Random(1);
    ChunkSet set = new ChunkSet();
    TreeSet<ChunkHandle> expected = new TreeSet<>();
    for (int i = 0; i < 3_000; i++) {
      ChunkHandle chunk = new ChunkHandle(1 + random.nextInt(300));
      if (random.nextInt(8) == 0) {
        ChunkSet added = new ChunkSet();
        added.add(chunk);
        set.addAll(added);
        expected.add(chunk);
      } else {
        assertThat(set.remove(chunk)).isEqualTo(expected.remove(chunk));
      }
      assertThat(set.higher(chunk)).isEqualTo(expected.higher(chunk));
      assertThat(set.size()).isEqualTo(expected.size());
    }
    expected.forEach(chunk -> assertThat(set.removeFirst()).isEqualTo(chunk));
    assertThat(set.isEmpty()).isTrue();
  }

  @Test
  void scatteredHandlesSurviveTheSplitAndRemovalOfBlocks() {
    Random random = new Random(1);
    ChunkSet set = new ChunkSet();
    TreeSet<ChunkHandle> expected = new TreeSet<>();
    for (int round = 0; round < 30; round++) {
      for (int i = 0; i < 500; i++) {
        ChunkHandle chunk = new ChunkHandle(1 + random.nextInt(300_000));
        assertThat(set.contains(chunk)).isEqualTo(!expected.add(chunk));
        set.add(chunk);
      }
      ChunkHandle from = new ChunkHandle(round % 3 == 0 ? 0 : random.nextInt(300_000));
      ChunkSet original = set;
      set = original.copy();
      long size = set.size();
      for (ChunkHandle chunk : expected.tailSet(from).stream().limit(400).toList()) {
        assertThat(set.remove(chunk)).isEqualTo(expected.remove(chunk));
      }
      assertThat(original.after(new ChunkHandle(0), Integer.MAX_VALUE)).hasSize((int) size);
      assertThat(set.first()).isEqualTo(expected.first());
      assertThat(set.higher(from)).isEqualTo(expected.higher(from));
      assertThat(set.after(new ChunkHandle(0), Integer.MAX_VALUE)).isEqualTo(List.copyOf(expected));
    }
  }
}
