package io.leasefs.simulator.rules;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.meta.LocationCache;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileDetails;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FileLayout;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.Host;
import io.leasefs.simulator.runtime.PausePoint;
import io.leasefs.simulator.runtime.PauseTarget;
import io.leasefs.simulator.runtime.SimulatedProcess;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class LayoutRulesTest {
  private static final long SECOND = 1_000_000_000;
  private static final FileId FILE = new FileId(4);
  private final EventLoop loop = new EventLoop(1, null);
  private final Host host = new Host("c1", Host.Role.CLIENT, loop, 0, 0);
  private final LayoutRules rules = new LayoutRules(loop);

  @AfterEach
  void close() {
    loop.close();
  }

  @Test
  void pausedRequestDoesNotHideALaterOne() {
    SimulatedProcess process = host.begin();
    host.setAim(new PauseTarget(PausePoint.CLOCK_READ, SimulatedProcess.TIMER, 0, 2 * SECOND));
    var _ = process.after(0, () -> rules.asks(host));
    long[] later = new long[1];
    loop.post(
        SECOND,
        "request",
        () -> {
          later[0] = host.nanos();
          rules.asks(host);
        });
    long end = loop.now() + 3 * SECOND;
    while (loop.step(end)) {
      // Runs both requests.
    }
    assertThat(loop.stops()).containsOnlyKeys(PausePoint.CLOCK_READ);

    readWithLayoutDated(later[0]);
    assertThat(loop.isOver()).isFalse();
    readWithLayoutDated(later[0] + 1);
    assertThat(loop.isOver()).isTrue();
  }

  private void readWithLayoutDated(long askedAt) {
    FileStatus status =
        new FileStatus(
            new FilePath("/f"),
            FILE,
            false,
            0,
            3,
            1 << 20,
            Durability.REPLICATED,
            0644,
            0,
            0,
            0,
            0,
            "",
            "",
            /* lengthIncomplete= */ false,
            FileDetails.UNKNOWN);
    LocationCache cache = new LocationCache(1);
    cache.put(new FileLayout(FILE, status, List.of(), true), 0, askedAt);
    rules.hasRead(host, FILE, cache);
  }
}
