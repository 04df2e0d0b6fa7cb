package io.leasefs.server.start;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ServiceConfigurationError;
import java.util.ServiceLoader;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class InstalledFilesTest {
  public static final class Plugin {}

  @Test
  void servicesOutliveTheirJar(@TempDir Path directory) throws Exception {
    Path jar = directory.resolve("plugin-1.jar");
    try (var out = new JarOutputStream(Files.newOutputStream(jar), new Manifest())) {
      out.putNextEntry(new JarEntry("META-INF/services/" + Plugin.class.getName()));
      out.write(Plugin.class.getName().getBytes(StandardCharsets.UTF_8));
    }
    try (var loader =
        new URLClassLoader(new URL[] {jar.toUri().toURL()}, Plugin.class.getClassLoader())) {
      InstalledFiles.holdJars(loader);
      Files.delete(jar);
      assertThatThrownBy(() -> ServiceLoader.load(Plugin.class, loader).findFirst())
          .isInstanceOf(ServiceConfigurationError.class);
      assertThat(ServiceLoader.load(Plugin.class, new OpenJarLoader(loader))).hasSize(1);
    }
  }

  @Test
  void resourcesOutliveTheirJar(@TempDir Path directory) throws Exception {
    Path jar = directory.resolve("console-1.jar");
    try (var out = new JarOutputStream(Files.newOutputStream(jar), new Manifest())) {
      out.putNextEntry(new JarEntry("page"));
      out.write('x');
    }
    try (var loader = new URLClassLoader(new URL[] {jar.toUri().toURL()}, null)) {
      InstalledFiles.holdJars(loader);
      Files.delete(jar);
      assertThat(loader.getResourceAsStream("page")).hasContent("x");
    }
  }
}
