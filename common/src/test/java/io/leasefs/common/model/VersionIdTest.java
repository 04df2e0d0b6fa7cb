package io.leasefs.common.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class VersionIdTest {
  @Test
  void namesItsFile() {
    assertThat(VersionId.parse("null").file()).isEmpty();
    assertThat(VersionId.parse("7fffffffffffffff").file()).contains(new FileId(Long.MAX_VALUE));
    assertThat(VersionId.parse("m000000000000001a").file()).contains(new FileId(26));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "m",
        "mnull",
        "1a",
        "000000000000001A",
        "8000000000000000",
        "-00000000000001a",
        "0000000000000001a",
        "mm000000000000001"
      })
  void refusesOtherText(String text) {
    assertThatThrownBy(() -> VersionId.parse(text)).hasMessage("not a version id");
  }
}
