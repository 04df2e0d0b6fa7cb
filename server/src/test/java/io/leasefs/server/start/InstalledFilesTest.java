package io.leasefs.server.start;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class InstalledFilesTest {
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
