package io.leasefs.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;

class VersionTest {

  @Test
  void chartImageAndManualHaveTheVersionOfTheBuild() {
    String version = VersionCommand.version();

    assertThat(Path.of("../deploy/helm/leasefs/Chart.yaml"))
        .content()
        .contains("\nversion: " + version + "\n", "\nappVersion: " + version + "\n");
    assertThat(Path.of("../Dockerfile")).content().contains("image.version=" + version + " ");
    assertThat(Path.of("../docs/using/client-api.md"))
        .content()
        .contains("<version>" + version + "</version>");
  }
}
