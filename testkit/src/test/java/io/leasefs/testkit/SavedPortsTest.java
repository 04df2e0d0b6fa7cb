package io.leasefs.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.model.ServerAddress;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SavedPortsTest {
  @TempDir Path directory;

  @Test
  void savedPortIsChosenWhileItIsFree() throws IOException {
    SavedPorts ports = new SavedPorts(directory);
    ServerAddress first = ports.choose("master");
    ports.save("master", first);

    try (var _ = new ServerSocket(first.port(), 1, InetAddress.getLoopbackAddress())) {
      assertThat(ports.choose("master")).isNotEqualTo(first);
    }
    assertThat(new SavedPorts(directory).choose("master")).isEqualTo(first);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "x", "0", "70000"})
  void damagedFileGivesANewPort(String content) throws IOException {
    Files.writeString(Files.createDirectory(directory.resolve("ports")).resolve("s3"), content);
    assertThat(new SavedPorts(directory).choose("s3").port()).isBetween(20_000, 32_000);
  }
}
