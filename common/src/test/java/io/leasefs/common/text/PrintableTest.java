package io.leasefs.common.text;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class PrintableTest {
  @Test
  void whatWouldMoveACursorOrTurnTextRoundIsSpeltOut() {
    assertThat(Printable.of("a\nb\tc\rd")).isEqualTo("a\\nb\\tc\\rd");
    assertThat(Printable.of("\u001b[2J\u0000")).isEqualTo("\\u001b[2J\\u0000");
    assertThat(Printable.of("x\u202egnp.exe")).isEqualTo("x\\u202egnp.exe");
  }

  @Test
  void escapesAreThoseOfJsonAndAreNotEscapedAgain() {
    String shown = Printable.of("\u007f\u0085\u2028\udb40\udc01 \ud800");
    assertThat(shown).isEqualTo("\\u007f\\u0085\\u2028\\udb40\\udc01 \\ud800");
    assertThat(Printable.of(shown)).isSameAs(shown);
  }

  @Test
  void stackTraceKeepsItsOwnLinesOnly() {
    Exception thrown = new Exception("a\nb", new Exception("c\n\tat d"));
    thrown.addSuppressed(new Exception("\u001b"));
    assertThat(Printable.stackTrace(thrown).lines())
        .anyMatch(line -> line.startsWith("\tat "))
        .filteredOn(line -> !line.matches("\t+(at |\\.\\.\\. ).*"))
        .containsExactly(
            "java.lang.Exception: a\\nb",
            "\tSuppressed: java.lang.Exception: \\u001b",
            "Caused by: java.lang.Exception: c\\n\\tat d");
  }

  @Test
  void otherTextStaysAsItIs() {
    String text = "/b\u00fccher/\u6f22\u5b57 a\ud83d\ude00.txt";
    assertThat(Printable.of(text)).isSameAs(text);
  }
}
