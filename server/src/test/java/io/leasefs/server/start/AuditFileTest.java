package io.leasefs.server.start;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.server.security.AuditEvent;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AuditFileTest {
  private static AuditEvent event(String path) {
    return new AuditEvent(Optional.empty(), "127.0.0.1", "Mkdir", Map.of("path", path), "OK", "");
  }

  @Test
  void appendsAfterARestartAndReportsDroppedEvents(@TempDir Path folder) throws IOException {
    Path path = folder.resolve("audit.jsonl");
    try (AuditFile file = new AuditFile(path)) {
      file.accept(event("/a\n{}\u009b\u202e"));
    }
    try (AuditFile file = new AuditFile(path)) {
      file.accept(event("x".repeat(5 << 20)));
      file.accept(event("/b"));
    }
    assertThat(Files.readAllLines(path))
        .satisfiesExactly(
            line -> assertThat(line).contains("/a\\n{}\\u009b\\u202e"),
            line -> assertThat(line).contains("/b"),
            line -> assertThat(line).contains("\"dropped\":1"));
  }

  @Test
  void unwritableFileIsRefused(@TempDir Path folder) {
    assertThatThrownBy(() -> new AuditFile(folder)).hasMessageContaining("cannot be opened");
  }
}
