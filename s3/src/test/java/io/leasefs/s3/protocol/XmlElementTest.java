package io.leasefs.s3.protocol;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class XmlElementTest {
  @Test
  void aByteOrderMarkIsSkipped() {
    assertThat(XmlElement.parse("\uFEFF<?xml version='1.0'?><a>b</a>".getBytes(UTF_8), "a").text())
        .isEqualTo("b");
  }

  @Test
  void prefixesAreIgnored() {
    byte[] document = "<s3:a xmlns:s3='u'><s3:b>c</s3:b></s3:a>".getBytes(UTF_8);
    assertThat(XmlElement.parse(document, "a").require("b")).isEqualTo("c");
  }

  @Test
  void namespaceDeclarationsCountTowardsTheLimitOnAttributes() {
    StringBuilder document = new StringBuilder("<a");
    for (int i = 0; i <= 10_000; i++) {
      document.append(" xmlns:n").append(i).append("='u'");
    }
    assertThatThrownBy(() -> XmlElement.parse((document + "/>").getBytes(UTF_8), "a"))
        .isInstanceOf(S3Exception.class);
  }

  @ParameterizedTest
  @CsvSource({"<a>|<b></c></a>, 2, 6", "<a>||bü</a>, 3, 2", "<a>, 1, 4", "'', 1, 1"})
  void aSyntaxErrorHasItsPosition(String lines, int line, int column) {
    assertThatThrownBy(() -> XmlElement.parse(lines.replace('|', '\n').getBytes(ISO_8859_1), "a"))
        .hasMessageContaining("(line %d, column %d)", line, column);
  }
}
