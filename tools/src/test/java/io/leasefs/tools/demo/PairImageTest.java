package io.leasefs.tools.demo;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.tools.evidence.Checks;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The snapshot demo accepts one instant between its call and its return, and nothing else. */
class PairImageTest {
  private static List<String> failures(long first, long second) {
    Checks checks = new Checks();
    new PairImage(first, second, 5, 7).check("s", checks);
    return checks.failures().safety();
  }

  @Test
  void everyInstantDuringTheCallPasses() {
    assertThat(List.of(failures(5, 5), failures(6, 5), failures(7, 6), failures(7, 7)))
        .allMatch(List::isEmpty);
  }

  @Test
  void filesFromDifferentInstantsFail() {
    assertThat(failures(5, 6)).singleElement().asString().contains("not one instant");
    assertThat(failures(7, 5)).singleElement().asString().contains("not one instant");
  }

  @Test
  void earlierAndLaterInstantsFail() {
    assertThat(failures(5, 4)).singleElement().asString().contains("acknowledged earlier");
    assertThat(failures(8, 7)).singleElement().asString().contains("written afterwards");
  }

  @Test
  void appendedFileMustHoldEachNumberOnce() {
    assertThat(lastAppended("000000000\n000000001\n")).isEqualTo(1);
    assertThat(lastAppended("000000000\n000000002\n")).isNegative();
    assertThat(lastAppended("000000000\n000000000\n")).isNegative();
    assertThat(lastAppended("000000000\n0000")).isNegative();
    assertThat(failures(lastAppended(""), 5)).singleElement().asString().contains("corrupt");
  }

  private static long lastAppended(String content) {
    return PairWriter.lastNumber(PairWriter.Mode.APPEND, US_ASCII.encode(content));
  }
}
