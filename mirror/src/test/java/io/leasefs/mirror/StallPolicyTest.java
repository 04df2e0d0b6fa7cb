package io.leasefs.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.mirror.tree.TreeTransfer.Totals;
import org.junit.jupiter.api.Test;

class StallPolicyTest {
  private static final long MINUTE = 60_000_000_000L;

  private final LeaseFsException failure = new LeaseFsException(ErrorCode.TIMED_OUT, "slow");
  private final StallPolicy policy = new StallPolicy();

  @Test
  void roundStallsAtItsThirdFailureWithoutProgress() {
    fail("round", 100);
    fail("round", 100);
    assertThat(policy.stall("round")).isEmpty();

    fail("round", 100);
    assertThat(policy.stall("round")).contains(failure);
    assertThat(policy.stall("another")).isEmpty();
  }

  @Test
  void progressAndANewRoundStartTheCountAgain() {
    fail("round", 100);
    fail("round", 100);
    fail("round", 99);
    assertThat(policy.stall("round")).isEmpty();

    fail("round", 99);
    fail("next", 99);
    assertThat(policy.stall("next")).isEmpty();
  }

  @Test
  void roundIsOverdueAfterAnHour() {
    fail("round", 100);

    assertThat(policy.isOverdue(59 * MINUTE)).isFalse();
    assertThat(policy.isOverdue(60 * MINUTE)).isTrue();
  }

  @Test
  void roundThatHasWorkedLongWaitsTwentyTimesAsLong() {
    policy.failed("round", failure, totals(100), 0, 10 * MINUTE);

    assertThat(policy.isOverdue(209 * MINUTE)).isFalse();
    assertThat(policy.isOverdue(210 * MINUTE)).isTrue();
  }

  private void fail(String snapshot, long bytesLeft) {
    policy.failed(snapshot, failure, totals(bytesLeft), 0, 0);
  }

  private static Totals totals(long bytesLeft) {
    return new Totals(bytesLeft, /* bytesSent= */ 1, 0, 0, 0);
  }
}
