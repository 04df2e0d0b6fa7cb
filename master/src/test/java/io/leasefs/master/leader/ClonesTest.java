package io.leasefs.master.leader;

import static io.leasefs.master.leader.World.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.Registration;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.master.leader.World.FakeServer;
import org.junit.jupiter.api.Test;

/** A second process starts on a copy of the folder of cs1, and so as its next incarnation. */
class ClonesTest {
  private final World world = World.with("cs1");
  private final FakeServer original = world.server("cs1");
  private final Registration.Request clone = later(1);

  @Test
  void cloneDoesNotDisplaceALiveServerAndIsRefusedAfterALeasePeriod() {
    assertThat(world.refusal(world.loop.register(clone))).isEqualTo(ErrorCode.BUSY);
    world.pass(5 * SECOND);
    assertThat(world.refusal(world.loop.register(clone))).isEqualTo(ErrorCode.BUSY);
    assertThat(world.refusal(world.loop.register(later(2)))).isEqualTo(ErrorCode.BUSY); // a third
    world.pass(7 * SECOND);
    assertThat(world.refusal(world.loop.register(clone))).isEqualTo(ErrorCode.NAME_IN_USE);
    assertThat(world.state.server(original.id).orElseThrow().session()).isEqualTo(original.session);
  }

  /** As after a power cut, which resets no connection. */
  @Test
  void nextIncarnationOfASilentServerWaitsForEvidenceAndNotForTheLease() {
    original.freeze();
    assertThat(world.refusal(world.loop.register(clone))).isEqualTo(ErrorCode.BUSY);
    world.pass(2 * SECOND);
    assertThat(world.get(world.loop.register(clone)).session())
        .isNotEqualTo(original.session.orElseThrow());
  }

  private Registration.Request later(int by) {
    original.incarnation += by;
    Registration.Request next = original.registration();
    original.incarnation -= by;
    return next;
  }
}
