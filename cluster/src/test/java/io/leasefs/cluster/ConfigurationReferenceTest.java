package io.leasefs.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.chunkserver.ChunkServerMain;
import io.leasefs.server.config.ConfigKey;
import io.leasefs.server.config.ConfigReader;
import io.leasefs.server.start.ServerKeys;
import io.leasefs.server.start.ServerProcess;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.platform.commons.support.ReflectionSupport;

/**
 * Keeps docs/reference/configuration.md and conf/ in step with the servers' settings; {@code
 * -Ddocs.update=true} rewrites the page's tables.
 */
class ConfigurationReferenceTest {
  private static final Path PAGE = Path.of("../docs/reference/configuration.md");
  private static final String MARKER =
      "<!-- The rest is generated: run ConfigurationReferenceTest with -Ddocs.update=true. -->\n";

  private final List<ConfigKey<?>> master;
  private final List<ConfigKey<?>> chunkServer;

  @TempDir Path temporary;

  ConfigurationReferenceTest() throws ReflectiveOperationException {
    master = keys(Class.forName("io.leasefs.master.MasterConfig"));
    chunkServer = keys(ChunkServerMain.class);
  }

  @Test
  void referenceIsCurrent() throws Exception {
    String page = Files.readString(PAGE);
    assertThat(page).contains(MARKER);
    String expected =
        page.substring(0, page.indexOf(MARKER))
            + MARKER
            + table("Master", master)
            + table("Chunkserver", chunkServer);
    if (Boolean.getBoolean("docs.update")) {
      Files.writeString(PAGE, expected);
    }
    assertThat(PAGE)
        .as("regenerate it by running this test with -Ddocs.update=true")
        .hasContent(expected);
  }

  @Test
  void exampleOnThePageIsValid() throws Exception {
    String example = Files.readString(PAGE).split("```(yaml)?\n", 3)[1];
    assertThat(dataDirectory(chunkServer, example)).hasToString("/var/lib/leasefs/cs1");
  }

  @Test
  void templatesAreValidWhenUncommented() throws Exception {
    assertThat(dataDirectory(master, uncommented("master.conf")))
        .hasToString("/var/lib/leasefs/master");
    assertThat(dataDirectory(chunkServer, uncommented("chunkserver.conf")))
        .hasToString("/var/lib/leasefs/cs1");
  }

  private static String uncommented(String name) throws Exception {
    return Files.readString(Path.of("../conf", name)).replaceAll("(?m)^# ([a-z.-]+: )", "$1");
  }

  private Path dataDirectory(List<ConfigKey<?>> keys, String settings) throws Exception {
    Path file = Files.writeString(temporary.resolve("server.conf"), settings);
    return new ConfigReader(keys)
        .read(List.of("--config", file.toString()), Map.of())
        .get(ServerKeys.DATA);
  }

  private static String table(String title, List<ConfigKey<?>> keys) throws Exception {
    StringBuilder table = new StringBuilder("\n## " + title + "\n\n");
    table.append("| Setting | Default | Meaning |\n|---|---|---|\n");
    Method presence = ConfigKey.class.getDeclaredMethod("presence");
    for (ConfigKey<?> key : keys) {
      boolean required =
          ReflectionSupport.invokeMethod(presence, key).toString().equals("REQUIRED");
      String fallback =
          key.defaultText().map(text -> "`" + text + "`").orElse(required ? "required" : "none");
      table.append(
          "| `%s` | %s | %s |\n"
              .formatted(key.name(), fallback, key.meaning().replaceAll("[*|<]", "\\\\$0")));
    }
    return table.toString();
  }

  /** The keys that a server passes to its reader. They are not public API. */
  @SuppressWarnings("unchecked")
  private static List<ConfigKey<?>> keys(Class<?> owner) throws ReflectiveOperationException {
    Object own = ReflectionSupport.invokeMethod(owner.getDeclaredMethod("keys"), null);
    Method withCommonKeys = ServerProcess.class.getDeclaredMethod("withCommonKeys", List.class);
    return (List<ConfigKey<?>>) ReflectionSupport.invokeMethod(withCommonKeys, null, own);
  }
}
