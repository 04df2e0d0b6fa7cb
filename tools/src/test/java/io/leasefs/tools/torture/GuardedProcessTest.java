package io.leasefs.tools.torture;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class GuardedProcessTest {
  @TempDir Path directory;

  @Test
  void errorsAreDefiniteOnlyUntilTheProcessIsKilled() throws Exception {
    GuardedProcess process = start("echo ready; exec cat");
    try {
      assertThat(Waiting.until(Duration.ofMinutes(1), process::isReady)).isTrue();
      assertThat(errorOfMissingFile(process)).isEqualTo(ErrorCode.NOT_FOUND);
      process.freeze();
    } finally {
      process.kill();
    }
    assertThat(process.isReady()).isFalse();
    assertThat(errorOfMissingFile(process)).isEqualTo(ErrorCode.OUTCOME_UNKNOWN);
  }

  @Test
  void processThatEndsByItselfIsAViolation() throws IOException {
    GuardedProcess process = start("echo 'out of memory' >&2; exit 3");
    assertThatThrownBy(() ->
            Waiting.until(
                Duration.ofMinutes(1),
                () -> {
                  process.checkAlive();
                  return false;
                }))
        .isInstanceOf(Violation.class)
        .hasMessage("child exited with 3: out of memory");
  }

  @Test
  void startThatTimesOutIsRepeated() throws IOException {
    Iterator<String> scripts = List.of("exit 6", "echo ready; exec cat").iterator();
    Frontend frontend = new Frontend("child", () -> start(scripts.next()));
    try {
      assertThat(frontend.awaitProcess().isReady()).isTrue();
    } finally {
      frontend.kill();
    }
  }

  private GuardedProcess start(String script) throws IOException {
    return new GuardedProcess(
        "child",
        new ProcessBuilder("sh", "-c", script),
        "",
        Optional.empty(),
        directory.resolve("log"));
  }

  private static ErrorCode errorOfMissingFile(GuardedProcess process) {
    return assertThrows(
            LeaseFsException.class,
            () ->
                process.serve(() -> {
                  throw new LeaseFsException(ErrorCode.NOT_FOUND, "/a");
                }))
        .code();
  }
}
