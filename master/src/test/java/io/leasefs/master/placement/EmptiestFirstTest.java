package io.leasefs.master.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.model.ServerId;
import io.leasefs.master.placement.EmptiestFirst.Entry;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;

class EmptiestFirstTest {
  @Test
  void agreesWithAScanWhileServersComeAndGo() {
    Random random = new Random(1);
    EmptiestFirst index = new EmptiestFirst();
    List<Entry> all = new ArrayList<>();
    for (int step = 0; step < 2000; step++) {
      all.add(new Entry(new ServerId("s" + step), "r" + random.nextInt(8), random.nextInt(10)));
      index.add(all.getLast());
      if (all.size() > 20) {
        assertThat(index.remove(all.remove(random.nextInt(all.size())))).isTrue();
      }
      Predicate<String> racks = Predicate.not(("r" + random.nextInt(8))::equals);
      Predicate<ServerId> accepts = server -> server.hashCode() % 3 == 0;
      int maxLoad = random.nextInt(10);
      assertThat(index.first(racks, maxLoad, accepts))
          .isEqualTo(
              all.stream()
                  .filter(one -> racks.test(one.rack()) && accepts.test(one.server()))
                  .filter(one -> one.load() <= maxLoad)
                  .min(Comparator.comparingDouble(Entry::load).thenComparing(Entry::server)));
    }
  }
}
