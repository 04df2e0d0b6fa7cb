package io.leasefs.cli.clients;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ScreenTest {
  @Test
  void aFrameNeitherScrollsNorWrapsAndRestoresWrapping() {
    assertThat(Screen.showing("busiest\n\nidle\n"))
        .doesNotContain("\n")
        .containsSubsequence(
            "\033[H", "\033[?7l", "busiest>\033[D \r\033[B", "\033[B", "\033[2Kidle")
        .endsWith("\033[?7h");
  }
}
