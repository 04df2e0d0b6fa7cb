package io.leasefs.tools.torture;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.common.model.Quota;
import io.leasefs.tools.torture.Observation.Totals;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ObservationTest {
  private static final Map<String, Content> FILES =
      Map.of("a", new Content(new byte[4]), "sub/b", new Content(new byte[2]));
  private static final Map<String, Long> LENGTHS = Map.of("a", 4L, "sub/b", 2L);

  @Test
  void statAndListingMustAgreeWithReads() {
    observation(LENGTHS, LENGTHS).checkLengths();
    for (Map<String, Long> wrong : List.of(Map.of("a", 0L, "sub/b", 2L), Map.of("a", 4L))) {
      assertThatThrownBy(observation(wrong, LENGTHS)::checkLengths).isInstanceOf(Violation.class);
      assertThatThrownBy(observation(LENGTHS, wrong)::checkLengths).isInstanceOf(Violation.class);
    }
  }

  @Test
  void duMustBeTheSumOfTheFilesBelowItsDirectory() {
    check(new Totals("", 6, 2, 6, 2, 0));
    check(new Totals("sub/", 2, 1, 2, 1, 0));
    fails(new Totals("", 2, 2, 6, 2, 100), "du is wrong");
    fails(new Totals("sub/", 2, 2, 2, 1, 0), "du is wrong");
  }

  @Test
  void quotaMayExceedTheSumOnlyByOpenChunks() {
    check(new Totals("", 6, 2, 106, 2, 100));
    fails(new Totals("", 6, 2, 7, 2, 0), "quota totals");
    fails(new Totals("", 6, 2, 5, 2, 100), "quota totals");
    fails(new Totals("", 6, 2, 6, 3, 0), "quota totals");
  }

  private static void check(Totals totals) {
    observation(LENGTHS, LENGTHS, totals).checkTotals();
  }

  private static void fails(Totals totals, String message) {
    assertThatThrownBy(() -> check(totals))
        .isInstanceOf(Violation.class)
        .hasMessageContaining(message);
  }

  private static Observation observation(
      Map<String, Long> stat, Map<String, Long> listed, Totals... totals) {
    return new Observation(FILES, stat, listed, Map.of(), Quota.NONE, List.of(totals), Map.of());
  }
}
