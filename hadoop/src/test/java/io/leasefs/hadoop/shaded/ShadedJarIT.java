package io.leasefs.hadoop.shaded;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** The contents of the shaded jar. */
class ShadedJarIT {
  static final int JAVA_8_CLASS_VERSION = 52;
  private static final int JAVA_17_CLASS_VERSION = 61;

  @AutoClose private final ZipFile jar;
  private final List<String> files;

  ShadedJarIT() throws IOException {
    jar = new ZipFile(Installation.SHADED_JAR.toFile());
    files = jar.stream().filter(entry -> !entry.isDirectory()).map(ZipEntry::getName).toList();
  }

  @Test
  void nothingCanConflictWithAnotherJar() {
    assertThat(files)
        .filteredOn(name -> !name.matches("io/leasefs/(hadoop|shaded)/.*"))
        .filteredOn(name -> !name.matches("META-INF/(services/|native/(lib)?)io.leasefs.shaded.*"))
        .filteredOn(name -> !name.startsWith("META-INF/license/"))
        .containsExactlyInAnyOrder(
            "META-INF/MANIFEST.MF",
            "META-INF/LICENSE",
            "META-INF/NOTICE",
            "META-INF/services/org.apache.hadoop.fs.FileSystem");
  }

  @Test
  void everyClassLoadsOnJava17() {
    assertThat(files)
        .filteredOn(name -> name.endsWith(".class"))
        .isNotEmpty()
        .allSatisfy(name ->
            assertThat((int) ByteBuffer.wrap(read(name)).getShort(6))
                .isLessThanOrEqualTo(JAVA_17_CLASS_VERSION));
  }

  @Test
  void hadoopsServiceProviderLoadsOnJava8() {
    String provider = new String(read("META-INF/services/org.apache.hadoop.fs.FileSystem"), UTF_8);
    byte[] code = read(provider.strip().replace('.', '/') + ".class");
    assertThat((int) ByteBuffer.wrap(code).getShort(6)).isEqualTo(JAVA_8_CLASS_VERSION);
  }

  @Test
  void serviceFilesNameRelocatedClasses() {
    assertThat(files)
        .filteredOn(name -> name.startsWith("META-INF/services/"))
        .flatExtracting(name -> new String(read(name), UTF_8).lines().toList())
        .filteredOn(line -> !line.isBlank() && !line.startsWith("#"))
        .isNotEmpty()
        .allMatch(provider -> files.contains(provider.replace('.', '/') + ".class"));
  }

  /** Netty silently falls back to slower Java code when a native library has the wrong name. */
  @Test
  @EnabledOnOs(value = OS.LINUX, architectures = "amd64")
  void nativeLibrariesLoad() throws Exception {
    URL[] path = {Installation.SHADED_JAR.toUri().toURL()};
    try (var loader = new URLClassLoader(path, ClassLoader.getPlatformClassLoader())) {
      for (String name : List.of("channel.epoll.Epoll", "handler.ssl.OpenSsl")) {
        Class<?> library = loader.loadClass("io.leasefs.shaded.io.netty." + name);
        assertThat(library.getMethod("unavailabilityCause").invoke(null)).as(name).isNull();
      }
    }
  }

  private byte[] read(String name) {
    try (var in = jar.getInputStream(jar.getEntry(name))) {
      return in.readAllBytes();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
