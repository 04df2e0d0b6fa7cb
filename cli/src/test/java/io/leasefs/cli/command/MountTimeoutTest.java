package io.leasefs.cli.command;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MountTimeoutTest {
  @Test
  void mountWaitsFiveMinutesUnlessAnySourceSetsATimeout(@TempDir Path home) throws IOException {
    Path file = Files.writeString(home.resolve("config.yaml"), "output: json\n");
    GlobalOptions flags = new GlobalOptions();
    Map<String, String> variables =
        new HashMap<>(Map.of("LEASEFS_CONFIG", file.toString(), "LEASEFS_MASTER", "m1:9800"));
    Settings unset = new Settings("mount", flags, variables, home, _ -> {});
    assertThat(unset.mountConfig().timeout()).isEqualTo(Duration.ofMinutes(5));
    assertThat(unset.commandConfig().timeout()).isEqualTo(Duration.ofSeconds(30));

    Files.writeString(file, "timeout: 30s\n");
    Settings set = new Settings("mount", flags, variables, home, _ -> {});
    assertThat(set.mountConfig().timeout()).isEqualTo(Duration.ofSeconds(30));
    variables.put("LEASEFS_TIMEOUT", "8s");
    assertThat(set.mountConfig().timeout()).isEqualTo(Duration.ofSeconds(8));
    flags.timeout = "0";
    assertThat(set.mountConfig().timeout()).isEqualTo(Duration.ofDays(365));
  }
}
