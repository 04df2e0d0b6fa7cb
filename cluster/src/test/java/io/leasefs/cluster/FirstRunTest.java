package io.leasefs.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The launcher in a source tree that has not been built, with a script in place of Maven. */
class FirstRunTest {
  @TempDir Path tree;

  private String launch(String javaHome, int expectedExit) throws Exception {
    Path bin = Files.createDirectory(tree.resolve("bin"));
    Files.copy(ReadmePage.MODULE.resolve("../bin/leasefs"), bin.resolve("leasefs"));
    Files.createFile(tree.resolve("pom.xml"));
    Files.createFile(tree.resolve("docker-compose.yml"));
    Path maven =
        Files.writeString(
            bin.resolve("mvn"),
            """
            #!/bin/sh
            echo '[INFO] Building leasefs-proto 0.6.0       [2/13]'
            echo '[INFO] Building jar: proto.jar'
            echo '[ERROR] No space left on device'
            exit 1
            """);
    assertThat(maven.toFile().setExecutable(true)).isTrue();
    ProcessBuilder builder = new ProcessBuilder("bash", bin + "/leasefs", "version");
    builder.environment().remove("LEASEFS_NO_BUILD");
    builder.environment().put("LEASEFS_JAVA_HOME", javaHome);
    builder.environment().put("PATH", bin + ":" + System.getenv("PATH"));
    Process process = builder.start();
    String errors = new String(process.getErrorStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as(errors).isEqualTo(expectedExit);
    return errors;
  }

  @Test
  void buildShowsEachModuleAndWhyItFailed() throws Exception {
    assertThat(launch(System.getProperty("java.home"), 1))
        .contains("[2/13] leasefs-proto", "No space left on device", "target/build.log")
        .doesNotContain("proto.jar");
    assertThat(tree.resolve("target/build.log")).content().contains("proto.jar");
  }

  @Test
  void missingJdkGetsAnInstallCommandAndTheDockerAlternative() throws Exception {
    assertThat(launch(tree.toString(), 2)).contains("| tar -xz -C ~/.jdks", "docker compose up -d");
  }
}
