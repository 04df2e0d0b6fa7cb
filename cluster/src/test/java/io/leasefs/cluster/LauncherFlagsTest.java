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
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The launcher in a distribution whose runtime is a script that prints its arguments. */
class LauncherFlagsTest {
  private static final String CONCURRENT_GC = "-XX:+AlwaysActAsServerClassMachine";
  private static final String LINUX_ONLY = "-XX:+UseTransparentHugePages";

  @TempDir Path home;

  @BeforeEach
  void createDistribution() throws IOException {
    Files.writeString(
        Files.createDirectory(home.resolve("bin")).resolve("leasefs"),
        Files.readString(ReadmePage.MODULE.resolve("../bin/leasefs"))
            .replace("/proc/self/cgroup", "\"$root/membership\"")
            .replace("/sys/fs/cgroup", "\"$root/groups\""));
    Files.createFile(Files.createDirectory(home.resolve("lib")).resolve("leasefs.jar"));
    createRuntime("runtime");
  }

  @ParameterizedTest
  @ValueSource(strings = {"ls", "put", "s3", "simulate"})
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

  @ParameterizedTest
  @ValueSource(strings = {"restore", "history", "trash"})
  void commandsThatReadChangeRecordsHaveALargerHeap(String command) throws Exception {
    assertThat(launch(Map.of("LEASEFS_OPTS", "-Xmx9g"), command))
        .filteredOn(flag -> flag.startsWith("-Xmx"))
        .containsExactly("-Xmx4g", "-Xmx9g");
  }

  @Test
  void prefersItsOwnRuntimeUnlessToldOtherwise() throws Exception {
    String other = createRuntime("other").toString();
    assertThat(launch(Map.of("JAVA_HOME", other), "ls")).startsWith("runtime");
    assertThat(launch(Map.of("LEASEFS_JAVA_HOME", other), "ls")).startsWith("other");
  }

  @ParameterizedTest
  @ValueSource(strings = {"demo", "mini", "master", "chunkserver", "mount"})
  void refusesServersOnMacOsBeforeLookingForJava(String command) throws Exception {
    assertThat(launch(Map.of("OSTYPE", "darwin24", "LEASEFS_JAVA_HOME", "none"), command, 2))
        .startsWith("leasefs: '" + command + "' runs only on Linux");
  }

  @Test
  void refusesTwoVersionsOfALibrary() throws Exception {
    Files.createFile(home.resolve("lib/netty-epoll-4.2.1.Final.jar"));
    Files.createFile(home.resolve("lib/netty-epoll-4.2.1.Final-linux-x86_64.jar"));
    assertThat(launch(Map.of(), "ls")).endsWith("ls");

    Files.createFile(home.resolve("lib/netty-epoll-4.1.9.Final.jar"));
    assertThat(launch(Map.of(), "ls", 2).getFirst())
        .contains("netty-epoll 4.1.9.Final and 4.2.1.Final");
  }

  @ParameterizedTest
  @ValueSource(strings = {"master", "chunkserver", "s3", "mount", "csi", "mirror"})
  void heapOfAServiceIsAShareOfTheMemory(String command) throws Exception {
    assertThat(launch(Map.of(), command))
        .contains("-XX:MinHeapSize=32m", "-XX:MaxRAMPercentage=25")
        .noneMatch(flag -> flag.startsWith("-Xmx"));
    assertThat(launch(Map.of("JAVA_TOOL_OPTIONS", "-XX:MaxRAMPercentage=60"), command))
        .noneMatch(flag -> flag.contains("MaxRAMPercentage"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"master", "chunkserver", "s3", "mount", "csi", "mirror"})
  void serviceReturnsFreedNativeMemoryWhateverItsHeap(String command) throws Exception {
    assertThat(launch(Map.of("JAVA_TOOL_OPTIONS", "-XX:MaxRAMPercentage=60"), command))
        .contains("-XX:TrimNativeHeapInterval=30000");
  }

  @ParameterizedTest
  @CsvSource({
    "0::/pod/own, ., memory.max, max",
    "4:memory:/pod/own, memory, memory.limit_in_bytes, 9223372036854771712"
  })
  void masterFollowsTheLowestLimitOfItsCgroups(
      String membership, String top, String file, String unlimited) throws Exception {
    Files.writeString(home.resolve("membership"), "1:cpu:/\n" + membership + "\n");
    Path groups = home.resolve("groups").resolve(top).normalize();
    Path own = Files.createDirectories(groups.resolve("pod/own")).resolve(file);
    Files.writeString(own, unlimited + "\n");
    assertThat(launch(Map.of(), "master")).contains("-XX:MaxRAMPercentage=25");

    Files.writeString(groups.resolve(file), (4L << 30) + "\n");
    assertThat(launch(Map.of(), "master")).contains("-XX:MaxRAMPercentage=65", CONCURRENT_GC);

    Files.writeString(own, (512 << 20) + "\n");
    assertThat(launch(Map.of(), "master"))
        .contains("-XX:MaxRAMPercentage=35", "-XX:MarkSweepDeadRatio=0")
        .doesNotContain(CONCURRENT_GC)
        .doesNotContain(LINUX_ONLY);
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
    return launch(environment, command, 0);
  }

  private List<String> launch(Map<String, String> environment, String command, int exitCode)
      throws Exception {
    ProcessBuilder builder = new ProcessBuilder("bash", home + "/bin/leasefs", command);
    builder.environment().remove("LEASEFS_JAVA_HOME");
    builder.environment().remove("LEASEFS_OPTS");
    builder.environment().put("LEASEFS_NO_AOT", "1");
    builder.environment().putAll(environment);
    Process process = builder.redirectErrorStream(true).start();
    List<String> lines = process.inputReader(UTF_8).lines().toList();
    assertThat(process.waitFor()).isEqualTo(exitCode);
    return lines;
  }
}
