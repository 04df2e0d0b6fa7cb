package io.leasefs.fuse;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.fuse.kernel.WaitingCall;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class WaitLogTest {
  private static final ServerAddress MASTER = new ServerAddress("m1", 9800);
  private static final long SECOND = 1_000_000_000L;

  private final LeaseFsException refused = new LeaseFsException(ErrorCode.UNREACHABLE, "refused");
  private final List<String> lines = new ArrayList<>();
  private long now;
  private final WaitLog log =
      new WaitLog(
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
              "waiting for a master mount=/mnt: refused",
              "reconnected mount=/mnt master=m1:9800 waited=4s");
    }
  }

  @Test
  void evictionIsLoggedOnce() {
    log.evicted(new LeaseFsException(ErrorCode.FENCED, "mount again"));
    log.evicted(new LeaseFsException(ErrorCode.FENCED, "mount again"));
    assertThat(lines).singleElement().asString().startsWith("evicted mount=/mnt: mount again.");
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

  @Test
  void waitingCallIsLoggedOnceAMinuteAndAtItsEnd() {
    log.answered(MASTER);
    for (; now < 100 * SECOND; now += SECOND) {
      log.after(MASTER, refused, now, SECOND);
      check(0);
    }
    log.answered(MASTER);
    check(now);
    check(now);
    String waiting = "calls are waiting mount=/mnt oldest=FSYNC path=/ab pid=7 waited=";
    assertThat(lines)
        .containsExactly(
            "waiting for a master mount=/mnt: refused",
            waiting + "10s: no master answers",
            waiting + "70s: no master answers",
            "reconnected mount=/mnt master=m1:9800 waited=100s",
            "calls no longer wait mount=/mnt waited=100s");
  }

  @Test
  void leaderThatWaitsIsNoOutageAndNamesTheCause() {
    log.answered(MASTER);
    now += 10 * SECOND;
    var waits = new LeaseFsException(ErrorCode.TIMED_OUT, ErrorReason.WAITING_FOR_CHUNK, "for cs1");
    log.after(MASTER, waits, now, SECOND);
    check(0);
    now += 60 * SECOND;
    check(0);
    assertThat(lines).hasSize(2);
    assertThat(lines.get(0)).endsWith("waited=10s: for cs1");
    assertThat(lines.get(1)).contains("waited=70s: it needs chunkservers or another client");
  }

  @Test
  void manySlowCallsGiveTwoLinesAMinute() {
    for (; now < 120 * SECOND; now += SECOND) {
      check(now / SECOND % 2 == 0 ? now - 10 * SECOND : now);
    }
    assertThat(lines).hasSize(4);
  }

  private void check(long oldestSinceNanos) {
    log.check(
        Optional.of(new WaitingCall("FSYNC", 2, 7, oldestSinceNanos)),
        _ -> Optional.of(new FilePath("/ab")));
  }
}
