package io.leasefs.master.gc;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.gc.EvictionPlanner.Candidate;
import io.leasefs.master.gc.Shortage.Gap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class EvictionPlannerTest {
  private static final DiskId DISK = new DiskId("d1");
  private static final DiskId OTHER_DISK = new DiskId("d2");

  @Test
  void takesTheFirstEntriesOnTheLackingDiskUntilItHasEnough() {
    var planner = new EvictionPlanner(new Shortage(1, List.of(gap("a", 15)), 0), _ -> 0, 0);
    planner.offer(entry(1, "b", DISK));
    planner.offer(entry(2, "a", OTHER_DISK));
    planner.offer(entry(3, "a", DISK));
    assertThat(planner.canEndWith(4)).isFalse();
    planner.offer(entry(4, "a", DISK));
    assertThat(planner.hasEnough()).isTrue();
    planner.offer(entry(5, "a", DISK));
    assertThat(planner.plan()).containsExactly(3L, 4L);
  }

  @Test
  void servesOnlyAsManyServersAsTheRequestNeeds() {
    var shortage = new Shortage(2, List.of(gap("a", 100), gap("b", 10), gap("c", 10)), 0);
    var planner = new EvictionPlanner(shortage, gap -> gap.equals(gap("c", 10)) ? 10 : 0, 0);
    planner.offer(entry(1, "a", DISK));
    planner.offer(entry(2, "c", DISK));
    planner.offer(entry(3, "b", DISK));
    assertThat(planner.plan()).containsExactly(3L);
  }

  @Test
  void extraBytesAreTakenButNotRequired() {
    var planner = new EvictionPlanner(new Shortage(1, List.of(gap("a", 5)), 100), _ -> 0, 0);
    planner.offer(entry(1, "a", DISK));
    planner.offer(entry(2, "a", DISK));
    assertThat(planner.hasEnough()).isFalse();
    assertThat(planner.canEndWith(0)).isTrue();
    assertThat(planner.plan()).containsExactly(1L, 2L);
  }

  private static Gap gap(String server, long bytes) {
    return new Gap(new ServerId(server), Set.of(DISK), bytes);
  }

  /** An entry that frees 10 bytes. */
  private static Candidate entry(long ordinal, String server, DiskId disk) {
    return new Candidate(Set.of(ordinal), Map.of(new ServerDisk(new ServerId(server), disk), 10L));
  }
}
