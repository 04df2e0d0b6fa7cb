package io.leasefs.master.log.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.MastersApi.BackupStatus;
import io.leasefs.common.api.MastersApi.MasterState;
import io.leasefs.common.api.MastersApi.MasterStatus;
import io.leasefs.common.api.MastersApi.Vitals;
import io.leasefs.common.model.Release;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class StuckFollowersTest {
  private final StuckFollowers stuck = new StuckFollowers(2);
  private long receivedBytes;

  @Test
  void followerIsNotStuckWhileACheckpointArrives() {
    for (receivedBytes = 1; receivedBytes < 5; receivedBytes++) {
      assertThat(sample(MasterState.LEADER, 5)).containsExactly(false);
    }
    assertThat(sample(MasterState.LEADER, 5, 5)).containsExactly(false, true);
  }

  @Test
  void followerIsStuckUntilItAppliesAnEntry() {
    assertThat(sample(MasterState.LEADER, 5, 5, 5, 6)).containsExactly(false, true, true, false);
  }

  @Test
  void slowOrIdleFollowerIsNotStuck() {
    assertThat(sample(MasterState.LEADER, 6, 7, 8, 9, 9, 9)).containsOnly(false);
  }

  @Test
  void nobodyIsStuckWithoutALeader() {
    assertThat(sample(MasterState.UNREACHABLE, 5, 5, 5)).containsOnly(false);
  }

  private List<Boolean> sample(MasterState other, long... applied) {
    List<Boolean> results = new ArrayList<>();
    for (long index : applied) {
      stuck.sample(
          List.of(master("a", other, 9), master("b", MasterState.FOLLOWER, index)),
          _ -> receivedBytes);
      results.add(stuck.contains(new ServerId("b")));
    }
    return results;
  }

  private static MasterStatus master(String name, MasterState state, long applied) {
    return new MasterStatus(
        new ServerId(name),
        state,
        Optional.empty(),
        Optional.empty(),
        new ServerAddress(name, 1),
        1,
        applied,
        0,
        0,
        Release.UNKNOWN,
        /* stuck= */ false,
        BackupStatus.NONE,
        Vitals.UNKNOWN);
  }
}
