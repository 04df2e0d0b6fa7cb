package io.leasefs.master.leader;

import static io.leasefs.master.leader.LeaderLease.TTL_NANOS;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.FilePath;
import io.leasefs.master.log.OperationLog.Role;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class LeaderLeaseTest {
  private static final FilePath FILE = FilePath.parse("/f");

  private final World world = World.with("cs1", "cs2", "cs3");

  @BeforeEach
  void requestABarrier() {
    world.create("/f", 3);
    world.log.alone = false;
    assertThat(world.client.stat(FILE)).isNotDone();
  }

  @Test
  void leaseCountsFromTheRequestOfItsBarrier() {
    world.pass(TTL_NANOS - 1);
    world.log.endBarriers();
    assertThat(world.client.stat(FILE)).isCompleted();

    world.pass(1);
    assertThat(world.client.stat(FILE)).isNotDone();
  }

  @Test
  void leaseInUseIsRenewedBeforeItEnds() {
    for (int i = 0; i < 10; i++) {
      world.log.endBarriers();
      world.pass(TTL_NANOS * 2 / 3);
      assertThat(world.client.stat(FILE)).isCompleted();
    }
  }

  @Test
  void leaseEndsWhileTheMachineIsSuspended() {
    LeaderLease lease = new LeaderLease(1, 0, 1000);
    assertThat(lease.isValid(1, 1, 1001)).isTrue();
    assertThat(lease.isValid(1, 1, 2000)).isFalse();
  }

  @Test
  void layoutsAlwaysWaitForABarrier() {
    world.log.endBarriers();
    assertThat(world.client.layout(FILE, 0, 1)).isNotDone();
  }

  @Test
  void successorServesOnlyAfterTheLeaseHasEnded() {
    var askedInTheOldTerm = world.client.stat(FILE);
    world.log.lead();
    world.settle();
    world.pass(2 * TTL_NANOS);
    world.log.endBarriers();
    assertThat(askedInTheOldTerm).isCompletedExceptionally();
    assertThat(world.refusal(world.client.stat(FILE))).isEqualTo(ErrorCode.STARTING);
    assertThat(
            world.refusal(world.client.mkdir(world.request(), FilePath.parse("/d"), false, 0755)))
        .isEqualTo(ErrorCode.STARTING);

    world.pass(TTL_NANOS);
    var status = world.client.stat(FILE);
    world.log.endBarriers();
    assertThat(status).isCompleted();
  }

  @Test
  void leaderDeposedDuringItsWaitNeverServes() {
    world.log.lead();
    world.settle();
    world.log.become(new Role(world.log.role().term() + 1, false, false, Optional.empty()));
    world.pass(10 * TTL_NANOS);
    assertThat(world.refusal(world.client.stat(FILE))).isEqualTo(ErrorCode.NOT_LEADER);
  }
}
