package io.leasefs.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ServerChildTest {
  @Test
  void lastWordsOnStandardOutputReachTheLog(@TempDir Path directory) {
    String words = "Terminating due to java.lang.OutOfMemoryError";
    ServerChild child = new ServerChild("master", List.of("echo", words), directory.resolve("log"));
    child.start(List.of());
    assertThatThrownBy(() -> child.awaitReady(30_000_000_000L)).hasMessageContaining(words);
    assertThat(child.log()).content().contains(words);
  }
}
