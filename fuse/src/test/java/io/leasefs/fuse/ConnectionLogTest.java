package io.leasefs.fuse;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ServerAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ConnectionLogTest {
  private static final ServerAddress MASTER = new ServerAddress("m1", 9800);
  private static final long SECOND = 1_000_000_000L;

  private final LeaseFsException refused = new LeaseFsException(ErrorCode.UNREACHABLE, "refused");
  private final List<String> lines = new ArrayList<>();
  private long now;
  private final ConnectionLog log =
      new ConnectionLog(
          Path.of("/mnt"), (_, failure, _, _) -> Optional.of(failure), lines::add, () -> now);

  @Test
  void eachOutageIsLoggedAtItsStartAndEnd() {
    log.answered(MASTER);
    for (int outage = 0; outage < 2; outage++) {
      lines.clear();
      now += 5 * SECOND;
      log.after(MASTER, refused, 4 * SECOND, SECOND);
      log.after(MASTER, refused, 5 * SECOND, SECOND);
      log.answered(MASTER);
      log.answered(MASTER);
      assertThat(lines)
          .containsExactly(
              "waiting for a master mount=/mnt: refused", "reconnected mount=/mnt master=m1:9800");
    }
  }

  @Test
  void onlyAStartingMountGivesUpEarly() {
    assertThat(log.after(MASTER, refused, 0, SECOND)).contains(refused);
    log.answered(MASTER);
    assertThat(log.after(MASTER, refused, 0, SECOND)).isEmpty();
    assertThat(lines).isEmpty();
  }

  @Test
  void slowRequestIsNoOutageWhileOthersAreAnswered() {
    log.answered(MASTER);
    now += SECOND;
    log.after(MASTER, refused, 10 * SECOND, SECOND);
    assertThat(lines).isEmpty();
  }
}
