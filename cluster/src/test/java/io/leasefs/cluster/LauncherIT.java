package io.leasefs.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the script of the unpacked distribution, copied to a folder of its own. */
class LauncherIT {
  private static final Path DIST = Path.of("target", "dist").toAbsolutePath();

  @TempDir Path temporary;
  private Path script = Path.of("unset");

  private record Outcome(int exitCode, String out, String err) {}

  @BeforeEach
  void unpack() throws IOException {
    Path home = temporary.resolve("lease fs");
    try (Stream<Path> files = Files.walk(DIST)) {
      for (Path from : files.filter(file -> !file.toString().contains("/lib/aot/")).toList()) {
        Path to = home.resolve(DIST.relativize(from).toString());
        if (Files.isDirectory(from)) {
          Files.createDirectories(to);
        } else if (!from.getFileName().toString().startsWith(".")) {
          Files.copy(from, to, StandardCopyOption.COPY_ATTRIBUTES);
        }
      }
    }
    script = home.resolve("bin/leasefs");
  }

  @Test
  void runsFromAFolderWithABlankAndThroughALink() throws Exception {
    Path link = Files.createSymbolicLink(temporary.resolve("link"), script);
    Outcome outcome = run(Map.of("LEASEFS_NO_AOT", "1"), link.toString(), "version");
    assertThat(outcome.err()).isEmpty();
    assertThat(outcome.out()).startsWith("leasefs ").contains("(Java 25");
    assertThat(outcome.exitCode()).isZero();
  }

  @Test
  void runsThroughALinkedFolderAndByAPathWithDots() throws Exception {
    Path folder = Files.createSymbolicLink(temporary.resolve("linked"), script.getParent());
    for (String path :
        List.of(
            folder + "/leasefs", folder + "/./leasefs", script.getParent() + "/../bin/leasefs")) {
      Outcome outcome = run(Map.of("LEASEFS_NO_AOT", "1"), "bash", path, "version");
      assertThat(outcome.err()).as(path).isEmpty();
      assertThat(outcome.exitCode()).as(path).isZero();
    }
  }

  @Test
  void colonInThePathIsRefusedInOneLine() throws Exception {
    Path home = Files.move(temporary.resolve("lease fs"), temporary.resolve("a:b"));
    Outcome outcome = run(Map.of(), home.resolve("bin/leasefs").toString(), "version");
    assertThat(outcome.exitCode()).isEqualTo(2);
    assertThat(outcome.err()).startsWith("leasefs: the path " + home + " has a colon");
  }

  @Test
  void cachesThatCannotBeMadeAreToldOnceAndDoneWithout() throws Exception {
    Path timeout = Files.createDirectories(temporary.resolve("path")).resolve("timeout");
    Files.writeString(timeout, "#!/bin/sh\nexit 1\n", UTF_8); // every rehearsal ends at once
    assertThat(timeout.toFile().setExecutable(true)).isTrue();
    String path = timeout.getParent() + ":" + System.getenv("PATH");
    Outcome first = run(Map.of("PATH", path), script.toString(), "version");
    assertThat(first.exitCode()).isZero();
    assertThat(first.out()).startsWith("leasefs ");
    assertThat(first.err()).contains("could not all be made").doesNotContain("unbound");
    Path link = Files.createSymbolicLink(temporary.resolve("link"), temporary.resolve("lease fs"));
    for (String spelling :
        List.of(
            script.toString(), link + "/./bin/leasefs", script.getParent() + "/../bin/leasefs")) {
      Outcome again = run(Map.of("PATH", path), spelling, "version");
      assertThat(again.exitCode()).as(spelling).isZero();
      assertThat(again.err()).as(spelling).isEmpty();
    }
  }

  @Test
  void cachesAreCreatedWithoutMachineCode() throws Exception {
    Path timeout = Files.createDirectories(temporary.resolve("path")).resolve("timeout");
    Files.writeString(timeout, "#!/bin/sh\necho \"$@\" >&2\n", UTF_8);
    assertThat(timeout.toFile().setExecutable(true)).isTrue();
    run(
        Map.of("PATH", timeout.getParent() + ":" + System.getenv("PATH")),
        script.toString(),
        "version");
    assertThat(temporary.resolve("lease fs/lib/aot/service.log"))
        .content()
        .contains("-XX:-AOTAdapterCaching", "-XX:-AOTStubCaching", "-Dsun.net.inetaddr.ttl=1");
  }

  @Test
  void argumentsAreUtf8WhateverTheLocale() throws Exception {
    for (String locale : List.of("C", "xx_XX.UTF-8")) {
      Outcome outcome =
          run(Map.of("LEASEFS_NO_AOT", "1", "LC_ALL", locale), script.toString(), "lös");
      assertThat(outcome.exitCode()).isEqualTo(2);
      assertThat(outcome.err()).as(locale).contains("lös");
    }
  }

  @Test
  void tlsLibrariesDoNotLogToStandardError() throws Exception {
    String certs = temporary.resolve("certs").toString();
    Map<String, String> environment =
        Map.of(
            "LEASEFS_NO_AOT", "1",
            "LEASEFS_TLS_CERT", certs + "/etl.crt",
            "LEASEFS_TLS_KEY", certs + "/etl.key",
            "LEASEFS_TLS_CA", certs + "/ca.crt");
    run(environment, script.toString(), "certs", "init", "--dir", certs);
    run(environment, script.toString(), "certs", "issue", "etl", "--dir", certs);
    try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      String master = "127.0.0.1:" + silent.getLocalPort();
      Outcome outcome =
          run(environment, script.toString(), "-m", master, "--timeout", "1s", "whoami");
      assertThat(outcome.exitCode()).as(outcome.err()).isEqualTo(6);
      assertThat(outcome.err()).doesNotContain("io.netty");
    }
  }

  @Test
  void exitCodeOfTheVerbPassesThrough() throws Exception {
    Outcome outcome = run(Map.of("LEASEFS_NO_AOT", "1"), script.toString(), "no-such-verb");
    assertThat(outcome.exitCode()).isEqualTo(2);
    assertThat(outcome.out()).isEmpty();
    assertThat(outcome.err()).contains("no-such-verb");
  }

  @Test
  void wrongJavaHomeIsOneClearLineAndAHint() throws Exception {
    Outcome outcome =
        run(Map.of("LEASEFS_JAVA_HOME", temporary.toString()), script.toString(), "version");
    assertThat(outcome.exitCode()).isEqualTo(2);
    assertThat(outcome.err())
        .startsWith(
            "leasefs: LEASEFS_JAVA_HOME="
                + temporary
                + " is not a JDK 25\nhint: unset it and install JDK 25");
  }

  @Test
  void javaHomeOfAnotherVersionIsPassedOver() throws Exception {
    Path other = Files.createDirectories(temporary.resolve("jdk-21"));
    Files.createDirectories(other.resolve("bin"));
    Files.writeString(other.resolve("release"), "JAVA_VERSION=\"21.0.2\"\n", UTF_8);
    Path java = Files.writeString(other.resolve("bin/java"), "#!/bin/sh\necho wrong\n", UTF_8);
    assertThat(java.toFile().setExecutable(true)).isTrue();
    Outcome outcome =
        run(
            Map.of("JAVA_HOME", other.toString(), "LEASEFS_NO_AOT", "1"),
            script.toString(),
            "version");
    assertThat(outcome.out()).contains("(Java 25");
  }

  private Outcome run(Map<String, String> environment, String... command) throws Exception {
    Path out = temporary.resolve("out");
    Path err = temporary.resolve("err");
    ProcessBuilder builder =
        new ProcessBuilder(command).redirectOutput(out.toFile()).redirectError(err.toFile());
    builder.environment().remove("LEASEFS_JAVA_HOME");
    // where this test's own JDK is, the script finds it, too
    builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
    builder.environment().putAll(environment);
    Process process = builder.start();
    assertThat(process.waitFor(180, TimeUnit.SECONDS)).isTrue();
    return new Outcome(
        process.exitValue(), Files.readString(out, UTF_8), Files.readString(err, UTF_8));
  }
}
