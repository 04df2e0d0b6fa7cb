package io.leasefs.s3.protocol;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class XmlWriterTest {
  @Test
  void markupAndControlCharactersAreEscaped() {
    assertThat(XmlWriter.withoutNamespace("a").add("Key", "<&>\"\r\n\t\1é😀").finish())
        .asString(UTF_8)
        .endsWith("<a><Key>&lt;&amp;&gt;\"&#13;&#10;&#9;&#1;é😀</Key></a>");
  }
}
