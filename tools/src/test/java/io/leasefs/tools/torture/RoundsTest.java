package io.leasefs.tools.torture;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;

class RoundsTest {
  private static final List<String> ITEMS = List.of("a", "b", "c", "d");

  private final Rounds<String> rounds = new Rounds<>(ITEMS, new Random(1));

  @Test
  void everyRoundHasEachItemOnceInVaryingOrder() {
    Set<List<String>> orders = new HashSet<>();
    for (int i = 0; i < 10; i++) {
      List<String> order = new ArrayList<>();
      do {
        order.add(rounds.remaining().getFirst());
      } while (!rounds.done(order.getLast()));
      assertThat(order).containsExactlyInAnyOrderElementsOf(ITEMS);
      orders.add(order);
    }
    assertThat(orders).hasSizeGreaterThan(1);
  }

  @Test
  void postponedItemKeepsTheRoundOpen() {
    String postponed = rounds.remaining().getFirst();
    rounds.postpone(postponed);
    for (int i = 1; i < ITEMS.size(); i++) {
      assertThat(rounds.done(rounds.remaining().getFirst())).isFalse();
    }
    assertThat(rounds.remaining()).containsExactly(postponed);
    assertThat(rounds.hasEveryItemRun()).isFalse();
    assertThat(rounds.done(postponed)).isTrue();
    assertThat(rounds.hasEveryItemRun()).isTrue();
  }
}
