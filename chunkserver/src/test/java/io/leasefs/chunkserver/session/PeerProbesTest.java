package io.leasefs.chunkserver.session;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.Heartbeat.ProbeTarget;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class PeerProbesTest implements Clock {
  private int second;
  private ErrorCode outcome = ErrorCode.UNREACHABLE;
  private boolean hangs;
  private final PeerProbes probes =
      new PeerProbes(
          new ServerId("a"),
          (_, _) -> {
            throw new LeaseFsException(outcome, "refused");
          },
          this,
          task -> {
            if (!hangs) {
              task.run();
            }
          });

  @Test
  void onlyTwentySecondsWithoutAnyAnswerAreReported() {
    assertThat(complaintsUntil(27)).containsExactly(22, 25);
    outcome = ErrorCode.BUSY;
    assertThat(complaintsUntil(30)).isEmpty();
    outcome = ErrorCode.UNREACHABLE;
    assertThat(complaintsUntil(54)).containsExactly(52);
  }

  @Test
  void probesThatNeverEndCountAsFailed() {
    hangs = true;
    assertThat(complaintsUntil(40)).containsExactly(36, 37, 38, 39);
  }

  private List<Integer> complaintsUntil(int end) {
    probes.setTargets(List.of(new ProbeTarget(new ServerId("b"), new ServerAddress("b", 1))));
    List<Integer> seconds = new ArrayList<>();
    for (; second < end; second++) {
      if (!probes.observe().notReached().isEmpty()) {
        seconds.add(second);
      }
    }
    return seconds;
  }

  @Override
  public long nanos() {
    return second * 1_000_000_000L;
  }

  @Override
  public long wallMillis() {
    return second * 1_000L;
  }
}
