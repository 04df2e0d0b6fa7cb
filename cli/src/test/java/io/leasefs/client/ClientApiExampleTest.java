package io.leasefs.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.cli.MemoryServers;
import io.leasefs.client.fake.MemoryCluster;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** Compiles and runs the program in docs/using/client-api.md. */
@Isolated("captures System.out")
class ClientApiExampleTest {
  private static String firstBlock(String language) throws IOException {
    String page = Files.readString(Path.of("../docs/using/client-api.md"));
    return page.split("```" + language + "\n", 2)[1].split("```", 2)[0];
  }

  @Test
  void examplePrintsTheDocumentedOutputEachTime(@TempDir Path directory) throws Exception {
    Path source = Files.writeString(directory.resolve("Example.java"), firstBlock("java"));
    assertThat(
            ToolProvider.getSystemJavaCompiler()
                .run(null, null, null, "-proc:none", source.toString()))
        .isZero();
    ByteArrayOutputStream printed = new ByteArrayOutputStream();
    PrintStream original = System.out;
    try (MemoryServers servers = new MemoryServers(new MemoryCluster(1 << 20));
        URLClassLoader loader =
            new URLClassLoader(
                new URL[] {directory.toUri().toURL()}, getClass().getClassLoader())) {
      System.setOut(new PrintStream(printed, true, StandardCharsets.UTF_8));
      Object arguments = new String[] {servers.master().toString()};
      for (int run = 0; run < 2; run++) {
        loader.loadClass("Example").getMethod("main", String[].class).invoke(null, arguments);
      }
    } finally {
      System.setOut(original);
    }
    assertThat(printed.toString(StandardCharsets.UTF_8)).isEqualTo(firstBlock("text").repeat(2));
  }
}
