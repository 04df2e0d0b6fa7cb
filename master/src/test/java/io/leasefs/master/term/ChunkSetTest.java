package io.leasefs.master.term;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.model.ChunkHandle;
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
}
