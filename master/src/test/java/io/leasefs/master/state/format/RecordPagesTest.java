package io.leasefs.master.state.format;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

class RecordPagesTest {
  @Test
  void behavesLikeAMapWhenConsecutiveKeysAreClose() {
    Random random = new Random(1);
    RecordPages pages = new RecordPages();
    Map<Long, Long> model = new HashMap<>();
    long key = 0;
    for (long step = 0; step < 50_000; step++) {
      key = Math.floorMod(key + random.nextInt(-3, 5), 2000);
      switch (random.nextInt(4)) {
        case 0 -> {
          StateSink value = new StateSink();
          value.number(step);
          value.bytes(new byte[random.nextInt(60)]);
          pages.put(key, value.drain());
          model.put(key, step);
        }
        case 1 -> {
          pages.remove(key);
          model.remove(key);
        }
        default -> {
          RecordPages.Cursor found = pages.get(key);
          assertThat(found == null ? null : Long.valueOf(found.number())).isEqualTo(model.get(key));
        }
      }
    }
  }
}
