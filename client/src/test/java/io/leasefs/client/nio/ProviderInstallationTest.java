package io.leasefs.client.nio;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.FileSystemNotFoundException;
import java.nio.file.Path;
import java.nio.file.spi.FileSystemProvider;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

class ProviderInstallationTest {
  /** Uses the installed providers, but not this one. */
  static final class OtherProgram {
    public static void main(String[] arguments) {
      for (FileSystemProvider provider : FileSystemProvider.installedProviders()) {
        try {
          provider.newFileSystem(Path.of("missing.zip"), Map.of()).close();
        } catch (IOException
            | UnsupportedOperationException
            | FileSystemNotFoundException expected) {
          System.out.println("scheme " + provider.getScheme());
        }
      }
    }
  }

  @Test
  void programThatDoesNotUseTheSchemeLoadsOnlyTheProvider() throws Exception {
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    Process process =
        new ProcessBuilder(
                java,
                "-verbose:class",
                "-cp",
                System.getProperty("java.class.path"),
                OtherProgram.class.getName())
            .redirectErrorStream(true)
            .start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);

    assertThat(process.waitFor()).isZero();
    assertThat(output).contains("scheme leasefs", "scheme jar");
    assertThat(
            Pattern.compile("] ((?:io|com|org)\\.\\S+) source:")
                .matcher(output)
                .results()
                .map(line -> line.group(1)))
        .containsExactly(OtherProgram.class.getName(), LeaseFsProvider.class.getName());
  }
}
