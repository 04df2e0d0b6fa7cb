package io.leasefs.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.error.ErrorCode;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class GapsTest {
  @Test
  void completeStandbyHasNothingToDescribe() {
    var gaps = new Gaps(List.of(), UnreadableFiles.NONE);

    assertThat(gaps.isEmpty()).isTrue();
    assertThat(gaps.describe()).isEmpty();
  }

  @Test
  void eachKindIsCountedAndNamed() {
    var unreadable = new UnreadableFiles(List.of("b", "c"), List.of("d"));
    var gaps = new Gaps(List.of("a"), Map.of(ErrorCode.CORRUPT, "cannot read a"), unreadable);

    assertThat(gaps.describe())
        .isEqualTo(
            "the standby lacks the last version of 1 file (a): cannot read a;"
                + " the standby has lost 2 files (b, c);"
                + " the standby waits for a chunkserver to read 1 file (d)");
  }

  @Test
  void onlyTheFirstFiveFilesAreNamed() {
    var gaps = new Gaps(List.of("a", "b", "c", "d", "e", "f"), UnreadableFiles.NONE);

    assertThat(gaps.describe()).endsWith("6 files (a, b, c, d, e, ...)");
  }
}
