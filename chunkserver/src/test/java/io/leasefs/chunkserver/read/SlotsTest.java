package io.leasefs.chunkserver.read;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class SlotsTest {
  @Test
  void waitersRunInOrderAndAreBounded() {
    Slots slots = new Slots(1, 2);
    List<Integer> started = new ArrayList<>();
    for (int task : List.of(1, 2, 3, 4)) {
      assertThat(slots.acquire(() -> started.add(task))).isEqualTo(task < 4);
    }
    assertThat(started).containsExactly(1);

    for (int i = 0; i < 3; i++) {
      slots.release();
    }
    assertThat(slots.acquire(() -> started.add(5))).isTrue();
    assertThat(started).containsExactly(1, 2, 3, 5);
  }
}
