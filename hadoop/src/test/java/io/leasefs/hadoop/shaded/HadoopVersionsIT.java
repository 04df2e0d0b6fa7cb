package io.leasefs.hadoop.shaded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.leasefs.testkit.MiniCluster;
import io.leasefs.testkit.MiniConfig;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the shaded jar on the oldest supported Hadoop, on 3.4.0 and on the newest. */
@Tag("slow")
class HadoopVersionsIT {
  private static final String NEWEST = "3.5.0";
  private static final Path NEWEST_JARS = Path.of("target/hadoop-client").toAbsolutePath();
  private static final Path CHECK = Path.of("src/versions/java/VersionCheck.java").toAbsolutePath();

  /** Hadoop 3.3 and 3.4.0 call {@code Subject.getSubject}, which fails from Java 23. */
  private static final int LAST_JAVA_OF_OLDER_HADOOP = 22;

  private static MiniCluster cluster;

  @TempDir Path directory;

  @BeforeAll
  static void startCluster(@TempDir Path data) throws IOException {
    cluster =
        MiniCluster.start(
            MiniConfig.in(data.resolve("cluster"), 3, List.of(), List.of())
                .withJvmFlags("-XX:TieredStopAtLevel=1"));
  }

  @AfterAll
  static void stopCluster() throws Exception {
    cluster.close();
  }

  @ParameterizedTest(name = "Hadoop {0}, {1} first")
  @CsvSource({
    "3.3.4, FileSystem, absent, absent",
    "3.3.4, FileContext, absent, absent",
    "3.4.0, FileSystem, 234, true",
    NEWEST + ", FileSystem, 234, true"
  })
  void theConnectorAndOtherSchemesWork(
      String version, String firstApi, String vectored, String recoverable) throws Exception {
    assumeTrue(
        version.equals(NEWEST) || Installation.javaVersion() <= LAST_JAVA_OF_OLDER_HADOOP,
        "set -Dclient.test.jdk to a JDK 17");
    try (Installation hadoop = install(version, Installation.SHADED_JAR)) {
      hadoop.connectTo(cluster);
      hadoop.set("fs.AbstractFileSystem.leasefs.impl", "io.leasefs.hadoop.LeaseAbstractFileSystem");
      hadoop.set("fs.trash.interval", 60);
      assertThat(hadoop.java(List.of(CHECK.toString()), firstApi).output().lines())
          .contains(
              "version: " + version,
              "local: true",
              "discovered: io.leasefs.hadoop.LeaseFileSystem",
              "listed: 8",
              "checksum: COMPOSITE-CRC32C",
              "read: 01234567",
              "counted: 8",
              "vectored: " + vectored,
              "LeaseFileSystem: leasefs 8",
              "LeaseFileSystemLoader: leasefs 8",
              "recoverable: " + recoverable,
              "trash within the interval: 1",
              "trash after the interval: 0");
    }
  }

  /** The exceptions are reached only on a Hadoop that has vectored reads or lease recovery. */
  @ParameterizedTest(name = "Hadoop {0}")
  @ValueSource(strings = {"3.3.4", "3.4.0"})
  void hadoopHasEverythingThatTheConnectorRefersTo(String version) throws IOException {
    List<String> missing =
        References.missing(Installation.SHADED_JAR, api(version), library("slf4j-api"));
    if (version.equals("3.3.4")) {
      assertThat(missing)
          .containsExactlyInAnyOrder(
              "HadoopInputStream: org/apache/hadoop/fs/FileRange",
              "VectoredReads: org/apache/hadoop/fs/FileRange",
              "LeaseRecovery: org/apache/hadoop/fs/LeaseRecoverable");
    } else {
      assertThat(missing).isEmpty();
    }
  }

  @Test
  void onAnOlderJavaOnlyLeaseFsFails() throws Exception {
    try (Installation hadoop = install(NEWEST, classesThatThisJavaRejects())) {
      var list = hadoop.fs("-ls", "leasefs://test/", directory.toUri());
      assertThat(list.awaitExit(1)).contains("ls: leasefs:// needs Java 17 or later");
      assertThat(Files.readString(list.out())).contains("core-site.xml");
    }
  }

  /** Copies the connector, and marks each class that Java 8 would reject as too new for any JVM. */
  private Path classesThatThisJavaRejects() throws IOException {
    Path classes = directory.resolve("classes");
    try (ZipFile jar = new ZipFile(Installation.SHADED_JAR.toFile())) {
      for (ZipEntry entry : Collections.list(jar.entries())) {
        String name = entry.getName();
        if (name.matches("io/leasefs/hadoop/.+|META-INF/services/org.apache.hadoop.+")) {
          ByteBuffer bytes = ByteBuffer.wrap(jar.getInputStream(entry).readAllBytes());
          if (name.endsWith(".class") && bytes.getShort(6) > ShadedJarIT.JAVA_8_CLASS_VERSION) {
            bytes.putShort(6, Short.MAX_VALUE);
          }
          Files.createDirectories(classes.resolve(name).getParent());
          Files.write(classes.resolve(name), bytes.array());
        }
      }
    }
    return classes;
  }

  private Installation install(String version, Path connector) throws IOException {
    return new Installation(
        directory,
        api(version),
        api(version).resolveSibling("hadoop-client-runtime.jar"),
        library("commons-logging"),
        library("slf4j-api"),
        connector);
  }

  private static Path api(String version) {
    Path jars =
        version.equals(NEWEST) ? NEWEST_JARS : NEWEST_JARS.resolveSibling("hadoop-" + version);
    return jars.resolve("hadoop-client-api.jar");
  }

  private static Path library(String name) {
    return NEWEST_JARS.resolve(name + ".jar");
  }
}
