package io.leasefs.cli.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.MastersApi.BackupStatus;
import io.leasefs.common.api.MastersApi.MasterState;
import io.leasefs.common.api.MastersApi.MasterStatus;
import io.leasefs.common.api.MastersApi.Vitals;
import io.leasefs.common.model.Release;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class MemberRulesTest {
  @Test
  void blockedRaftPortIsReportedWithItsDirection() {
    assertThat(
            MemberRules.masters(
                Map.of(
                    "m1",
                    List.of(master("m1", MasterState.LEADER), master("m2", MasterState.FOLLOWER)),
                    "m2",
                    List.of(
                        master("m1", MasterState.UNREACHABLE),
                        master("m2", MasterState.FOLLOWER)))))
        .extracting(Finding::message)
        .containsExactly("Raft port, from m2: cannot reach m1:9803");
  }

  @Test
  void groupNeedsALeader() {
    assertThat(MemberRules.masters(Map.of("m1", List.of(master("m1", MasterState.FOLLOWER)))))
        .allMatch(finding -> finding.hint().contains("restore.master"))
        .extracting(Finding::message)
        .containsExactly("there is no leader");
  }

  private static MasterStatus master(String name, MasterState state) {
    return new MasterStatus(
        new ServerId(name),
        state,
        Optional.empty(),
        Optional.empty(),
        new ServerAddress(name, 9803),
        1,
        1,
        0,
        0,
        Release.UNKNOWN,
        /* stuck= */ false,
        BackupStatus.NONE,
        Vitals.UNKNOWN);
  }
}
