package io.leasefs.s3.protocol;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PercentEncodingTest {
  @Test
  void onlyUnreservedCharactersStay() {
    assertThat(PercentEncoding.encode("aZ0-._~/ +*%\r😀"))
        .isEqualTo("aZ0-._~%2F%20%2B%2A%25%0D%F0%9F%98%80");
    assertThat(PercentEncoding.encodePath("a/b c")).isEqualTo("a/b%20c");
  }

  @Test
  void plusSignsAndUnescapedLettersSurviveDecoding() {
    assertThat(PercentEncoding.decode("a+%2b%20é%c3%A9%EF%BF%BD%252B"))
        .isEqualTo("a++ éé\uFFFD%2B");
  }

  @ParameterizedTest
  @ValueSource(strings = {"%", "a%4", "%zz", "%-0", "%+1", "%FF", "%C3", "%ED%A0%80", "\uFFFD"})
  void invalidTextIsRefused(String text) {
    assertThatThrownBy(() -> PercentEncoding.decode(text)).isInstanceOf(S3Exception.class);
  }

  @Test
  void textForAMessageMayBeCutWithinASurrogatePair() {
    assertThat(PercentEncoding.printable("50% é\n")).isEqualTo("50% %C3%A9%0A");
    assertThat(PercentEncoding.printable("😀".repeat(200))).endsWith("%80?...");
  }
}
