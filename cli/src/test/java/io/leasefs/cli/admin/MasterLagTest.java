package io.leasefs.cli.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.MastersApi.BackupStatus;
import io.leasefs.common.api.MastersApi.MasterState;
import io.leasefs.common.api.MastersApi.MasterStatus;
import io.leasefs.common.api.MastersApi.Vitals;
import io.leasefs.common.model.Release;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class MasterLagTest {
  @Test
  void anUnreachableMasterIsNotShownAsUpToDate() {
    assertThat(MastersCommand.lag(master(MasterState.FOLLOWER))).contains(0L);
    assertThat(MastersCommand.lag(master(MasterState.UNREACHABLE))).isEmpty();
  }

  private static MasterStatus master(MasterState state) {
    ServerAddress raft = new ServerAddress("m1", 9803);
    return new MasterStatus(
        new ServerId("m1"),
        state,
        Optional.empty(),
        Optional.empty(),
        raft,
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
