package io.leasefs.common.api;

import static io.leasefs.common.api.MastersApi.MasterState.FOLLOWER;
import static io.leasefs.common.api.MastersApi.MasterState.JOINING;
import static io.leasefs.common.api.MastersApi.MasterState.LEADER;
import static io.leasefs.common.api.MastersApi.MasterState.UNREACHABLE;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.MastersApi.BackupStatus;
import io.leasefs.common.api.MastersApi.MasterState;
import io.leasefs.common.api.MastersApi.MasterStatus;
import io.leasefs.common.api.MastersApi.Vitals;
import io.leasefs.common.model.Release;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class MasterToleranceTest {
  @Test
  void mastersBeyondAMajorityOfTheVotersCanBeLost() {
    assertThat(of(LEADER, FOLLOWER)).isZero();
    assertThat(of(LEADER, FOLLOWER, UNREACHABLE)).isZero();
    assertThat(of(LEADER, FOLLOWER, FOLLOWER, JOINING)).isEqualTo(1);
    assertThat(of(LEADER, FOLLOWER, FOLLOWER, FOLLOWER, UNREACHABLE)).isEqualTo(1);
  }

  private static int of(MasterState... states) {
    ServerId id = new ServerId("master");
    ServerAddress raft = new ServerAddress("localhost", 1);
    return Tolerance.ofMasters(
        Stream.of(states)
            .map(state ->
                new MasterStatus(
                    id,
                    state,
                    Optional.empty(),
                    Optional.empty(),
                    raft,
                    1,
                    0,
                    0,
                    0,
                    Release.UNKNOWN,
                    /* stuck= */ false,
                    BackupStatus.NONE,
                    Vitals.UNKNOWN))
            .toList());
  }
}
