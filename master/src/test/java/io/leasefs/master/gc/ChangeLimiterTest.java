package io.leasefs.master.gc;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.master.state.changes.ChangeLog;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ChangeLimiterTest {
  /** All sizes are in MiB. */
  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "a limit that is far from reached stays, 16, 2, 1024, false, 16",
    "it rises before it is reached, 16, 5, 1024, false, 64",
    "it never exceeds its share, 64, 64, 1024, false, 64",
    "a smaller heap lowers it in steps, 64, 64, 256, false, 48",
    "a crowded heap halves the records, 64, 10, 1024, true, 5",
    "a crowded heap keeps the last ones, 1, 1, 1024, true, 1",
    "it rises again after a shortage, 1, 1, 1024, false, 64"
  })
  void limitFollowsTheHeap(
      String rule, long limit, long needed, long heap, boolean crowded, long expected) {
    var size = new ChangeLog.Size(limit << 20, needed << 20);
    assertThat(ChangeLimiter.nextLimit(size, heap << 20, crowded))
        .as(rule)
        .isEqualTo(expected << 20);
  }
}
