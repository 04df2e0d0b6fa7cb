package io.leasefs.common.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.api.Test;

class FilePathTest {
  @Test
  void acceptsValidPaths() {
    for (String path : List.of("/", "/a.b/c", "/.a", "/a/...", "/" + "€".repeat(85))) {
      assertThat(new FilePath(path).text()).isEqualTo(path);
    }
  }

  @Test
  void rejectsInvalidPaths() {
    for (String path :
        List.of("a", "//", "/a/", "/a//b", "/.", "/a/../b", "/a\0", "/" + "€".repeat(86))) {
      assertThatThrownBy(() -> new FilePath(path)).hasMessageContaining("not a valid path");
    }
  }
}
