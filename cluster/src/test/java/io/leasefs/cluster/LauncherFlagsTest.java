package io.leasefs.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The launcher in a distribution whose runtime is a script that prints its arguments. */
class LauncherFlagsTest {
  private static final String LINUX_ONLY = "-XX:+UseTransparentHugePages";

  @TempDir Path home;

  @BeforeEach
  void createDistribution() throws IOException {
    Files.copy(
        ReadmePage.MODULE.resolve("../bin/leasefs"),
        Files.createDirectory(home.resolve("bin")).resolve("leasefs"));
    Files.createFile(Files.createDirectory(home.resolve("lib")).resolve("leasefs.jar"));
    createRuntime("runtime");
  }

  @ParameterizedTest
  @ValueSource(strings = {"ls", "put", "master", "simulate"})
  void passesHugePagesOnlyOnLinux(String command) throws Exception {
    assertThat(launch(Map.of("OSTYPE", "linux-gnu"), command)).contains(LINUX_ONLY);
    assertThat(launch(Map.of("OSTYPE", "darwin24"), command))
        .endsWith(command)
        .doesNotContain(LINUX_ONLY);
  }

  @ParameterizedTest
  @ValueSource(strings = {"ls", "put", "master", "mini"})
  void keepsNettyFromLookingForAHardwareAddress(String command) throws Exception {
    assertThat(launch(Map.of(), command))
        .anyMatch(flag -> flag.startsWith("-Dio.netty.machineId="));
  }

  @Test
  void prefersItsOwnRuntimeUnlessToldOtherwise() throws Exception {
    String other = createRuntime("other").toString();
    assertThat(launch(Map.of("JAVA_HOME", other), "ls")).startsWith("runtime");
    assertThat(launch(Map.of("LEASEFS_JAVA_HOME", other), "ls")).startsWith("other");
  }

  private Path createRuntime(String name) throws IOException {
    Path runtime = home.resolve(name);
    Path java = Files.createDirectories(runtime.resolve("bin")).resolve("java");
    Files.writeString(java, "#!/bin/sh\nprintf '%s\\n' " + name + " \"$@\"\n");
    assertThat(java.toFile().setExecutable(true)).isTrue();
    Files.writeString(runtime.resolve("release"), "JAVA_VERSION=\"25.0.1\"\n");
    return runtime;
  }

  private List<String> launch(Map<String, String> environment, String command) throws Exception {
    ProcessBuilder builder = new ProcessBuilder("bash", home + "/bin/leasefs", command);
    builder.environment().remove("LEASEFS_JAVA_HOME");
    builder.environment().put("LEASEFS_NO_AOT", "1");
    builder.environment().putAll(environment);
    Process process = builder.start();
    List<String> lines = process.inputReader(UTF_8).lines().toList();
    assertThat(process.waitFor()).isZero();
    return lines;
  }
}
