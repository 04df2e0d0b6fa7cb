package io.leasefs.master.state.inode;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.model.ChunkHandle;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class ChunkListTest {
  @Test
  void changesMatchAPlainListAndLeaveTheOriginalAlone() {
    Random random = new Random(1);
    int[] sizes = {0, 1, 2, 100, 511, 512, 513, 1024};
    ChunkList list = ChunkList.empty();
    List<ChunkHandle> expected = new ArrayList<>();
    for (int round = 0; round < 1_000; round++) {
      ChunkList original = list;
      List<ChunkHandle> before = List.copyOf(expected);
      int at = Math.min(list.size(), sizes[random.nextInt(sizes.length)]);
      long[] values = random.longs(sizes[random.nextInt(sizes.length)], 0, 1 << 30).toArray();
      if (random.nextInt(3) == 0) {
        list = list.first(at);
        expected.subList(at, expected.size()).clear();
      } else {
        list = list.with(at, values);
        expected.subList(at, Math.min(expected.size(), at + values.length)).clear();
        expected.addAll(at, Arrays.stream(values).mapToObj(ChunkHandle::new).toList());
      }
      assertThat(list).isEqualTo(expected);
      assertThat(original).isEqualTo(before);
    }
  }
}
