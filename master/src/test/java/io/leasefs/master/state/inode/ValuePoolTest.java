package io.leasefs.master.state.inode;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.hash.Hashing;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ValuePoolTest {
  private static final int VALUES = 50_000;

  private int visits;

  private final ValuePool<int[]> pool =
      new ValuePool<>(
          value -> {
            visits++;
            return Hashing.murmur3_128().hashInt(value[0]).asLong();
          },
          (a, b) -> {
            visits++;
            return Arrays.equals(a, b);
          });

  @Test
  void sharesEqualValuesAndRarelyVisitsOthers() {
    List<int[]> first =
        IntStream.range(0, VALUES).mapToObj(i -> pool.share(new int[] {i})).toList();

    assertThat(visits).isBetween(VALUES, VALUES + VALUES / 100);
    first.forEach(value -> assertThat(pool.share(value.clone())).isSameAs(value));
  }

  @Test
  void keepsValuesWithTheSameHashApart() {
    List<int[]> first =
        IntStream.range(0, 100).mapToObj(i -> pool.share(new int[] {0, i})).toList();

    first.forEach(value -> assertThat(pool.share(value.clone())).isSameAs(value));
    assertThat(first.getLast()).containsExactly(0, 99);
  }
}
