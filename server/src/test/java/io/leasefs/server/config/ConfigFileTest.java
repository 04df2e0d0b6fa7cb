package io.leasefs.server.config;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.assertj.core.api.Assertions.entry;

import io.leasefs.common.error.LeaseFsException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ConfigFileTest {
  @TempDir Path folder;

  @ParameterizedTest
  @ValueSource(strings = {"no", "010", "0x1F", "1.10", "1e3", "12:30", "2027-01-02", "a#b", "a'b"})
  void valueStaysText(String value) throws IOException {
    assertThat(ConfigEditor.settings(file("rack: " + value))).containsExactly(entry("rack", value));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "[::1]:9800",
        "[[::1]:9800, b:9800]",
        "\n  - [::1]:9800",
        "[*.example.org]",
        "&r1",
        "&a r1",
        "&a [r1]",
        "!r1",
        "! r1",
        "{}",
        "{r1}",
        "[[::1]: 9800]",
        "|",
        ">",
        "@r1",
        "a: b",
        "a\n  b",
        "\"C:\\new\"",
        "\u00A0r1",
        "r1\u3000"
      })
  void valueThatYamlReadsDifferentlyMustBeQuoted(String value) throws IOException {
    Path file = file("name: a\nrack: " + value + "\n");
    LeaseFsException e = refused(file);
    assertThat(e).hasMessageStartingWith(file + (value.startsWith("\n") ? ":3: " : ":2: "));
    assertThat(e.getMessage()).hasLineCount(1);
    assertThat(e.hint()).contains("quote");
  }

  @Test
  void whatEarlierReleasesOfInitWroteIsRead() throws IOException {
    Path file =
        file(
            """
            peers: 1=[fd00::1]:9803,2=b:9803
            listen: '[::]:9800'
            master: a:9800,[fd00::1]:9800
            admin.hosts: *.example.org, b # copied
            admin-hosts: *
            trusted-proxies: ::1,fd00::
            data: /disk[1]/{a}&b!
            """);
    assertThat(ConfigEditor.settings(file).values())
        .containsExactly(
            "1=[fd00::1]:9803,2=b:9803",
            "[::]:9800",
            "a:9800,[fd00::1]:9800",
            "*.example.org, b",
            "*",
            "::1,fd00::",
            "/disk[1]/{a}&b!");
  }

  @Test
  void documentMarkersMayStandAnywhere() throws IOException {
    assertThat(ConfigEditor.settings(file("---\na: 1\n---\nb: 2\n---\n")))
        .containsOnlyKeys("a", "b");
    assertThat(ConfigEditor.settings(file("# nothing\n"))).isEmpty();
  }

  @Test
  void badCharactersAreRefusedWithTheirLine() throws IOException {
    Path file = Files.writeString(file(""), "a: 1\r\n\r\né: 2\r\n", ISO_8859_1);
    assertThat(refused(file)).hasMessage(file + ":3: is not UTF-8 text");
    assertThat(refused(file("a: 1\nb: \0\n"))).hasMessageStartingWith(file + ":2: invalid YAML");
    assertThat(refused(file("a:\n\tb: 1\n"))).hasMessageContainingAll(file + ":2: ", "TAB");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"[::1]:1,b:2", "*.a", "*it's", "a #b", "null", "$HOME", "", " a", "::", "é😀"})
  void writtenValueIsReadBack(String value) throws IOException {
    assertThat(ConfigEditor.settings(file(ConfigEditor.line("a", value))))
        .containsExactly(entry("a", value));
  }

  @ParameterizedTest
  @ValueSource(strings = {"", " a", " 'a # b'", " [a,\n     b]"})
  void editsKeepTheOtherLinesAndComments(String old) throws IOException {
    String text = "# 😀\n  id:   1\n  master:%s  # all\n\n  scrub:\n      rate: 0\n";
    Path file = file(text.formatted(old));
    assertThat(ConfigEditor.with(file, "master", List.of("c:1", "d:2")))
        .isEqualTo(text.formatted(" c:1,d:2"));
    assertThat(ConfigEditor.with(file, "scrub.rate", List.of("1")))
        .isEqualTo(text.formatted(old).replace("rate: 0", "rate: 1"));
    assertThat(ConfigEditor.with(file, "rack", List.of("r1")))
        .isEqualTo(text.formatted(old) + "  rack: r1\n");
    assertThat(ConfigEditor.without(file, "id"))
        .isEqualTo(text.formatted(old).replace("  id:   1\n", ""));
  }

  private static LeaseFsException refused(Path file) {
    return catchThrowableOfType(LeaseFsException.class, () -> ConfigFile.read(file.toString()));
  }

  private Path file(String content) throws IOException {
    return Files.writeString(folder.resolve("leasefs.conf"), content);
  }
}
