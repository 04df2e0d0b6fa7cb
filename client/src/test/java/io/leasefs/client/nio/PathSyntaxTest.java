package io.leasefs.client.nio;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.URI;
import java.nio.file.ClosedFileSystemException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystemAlreadyExistsException;
import java.nio.file.FileSystemNotFoundException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Random;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import java.util.regex.PatternSyntaxException;
import java.util.stream.StreamSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares paths and globs with those of the JDK on Unix. Nothing here contacts a cluster. */
@DisabledOnOs(OS.WINDOWS)
class PathSyntaxTest {
  private static final FileSystem UNIX = FileSystems.getDefault();
  private final LeaseFsProvider provider = new LeaseFsProvider();
  private final FileSystem leaseFs =
      provider.newFileSystem(URI.create("leasefs://127.0.0.1:1/"), Map.of());

  @AfterEach
  void close() throws IOException {
    leaseFs.close();
  }

  @Test
  void pathOperationsAgreeWithUnixPaths() {
    Map<String, BiFunction<Path, Path, Object>> operations = new LinkedHashMap<>();
    operations.put("toString", (a, b) -> a);
    operations.put("getRoot", (a, b) -> a.getRoot());
    operations.put("getParent", (a, b) -> a.getParent());
    operations.put("getFileName", (a, b) -> a.getFileName());
    operations.put("iterator", (a, b) -> StreamSupport.stream(a.spliterator(), false).toList());
    operations.put("getName", (a, b) -> a.getName(b.getNameCount() - 1));
    operations.put("subpath", (a, b) -> a.subpath(1, b.getNameCount()));
    operations.put("normalize", (a, b) -> a.normalize());
    operations.put("startsWith", Path::startsWith);
    operations.put("endsWith", Path::endsWith);
    operations.put("resolve", Path::resolve);
    operations.put("resolveSibling", Path::resolveSibling);
    operations.put("relativize", Path::relativize);
    operations.put("equals", Path::equals);
    operations.put("compareTo", (a, b) -> Integer.signum(a.compareTo(b)));
    operations.put("getPath", (a, b) -> a.getFileSystem().getPath(a.toString(), "", b.toString()));
    Random random = new Random(1);
    for (int i = 0; i < 2000; i++) {
      String a = draw(random, 5, "/", "/", "a", "b/", "../", "./", "..");
      String b = draw(random, 4, "/", "/", "a", "b/", "../", "./", "..");
      operations.forEach((name, operation) ->
          assertThat(outcome(() -> operation.apply(leaseFs.getPath(a), leaseFs.getPath(b))))
              .as("%s of '%s' and '%s'", name, a, b)
              .isEqualTo(outcome(() -> operation.apply(UNIX.getPath(a), UNIX.getPath(b)))));
    }
  }

  @Test
  void globsAgreeWithThoseOfTheJdk() {
    Random random = new Random(2);
    int matches = 0;
    for (int i = 0; i < 3000; i++) {
      String glob =
          "glob:"
              + draw(
                  random, 4, "a", "b", ".", "/", "*", "**", "?", "{", "}", ",", "{a,b*}", "[a-c]",
                  "[!a]", "[*?.]", "[-b]", "[a-]", "\\*", "+", "(", "$");
      for (int j = 0; j < 10; j++) {
        String path = draw(random, 3, "a", "b", "c", ".", "/", "*", "-", "+", ",");
        String expected = outcome(() -> UNIX.getPathMatcher(glob).matches(UNIX.getPath(path)));
        assertThat(outcome(() -> leaseFs.getPathMatcher(glob).matches(leaseFs.getPath(path))))
            .as("%s on '%s'", glob, path)
            .isEqualTo(expected);
        matches += expected.equals("true") ? 1 : 0;
      }
    }
    assertThat(matches).isGreaterThan(1000);
  }

  @ParameterizedTest
  @ValueSource(strings = {"[a", "[]", "[b-a]", "[a/]", "a\\", "{a,{b}}", "{a"})
  void malformedGlobIsRefused(String glob) {
    assertThatThrownBy(() -> leaseFs.getPathMatcher("glob:" + glob))
        .isInstanceOf(PatternSyntaxException.class);
  }

  @ParameterizedTest
  @ValueSource(strings = {"/", "/a b", "/100%", "/%41", "/a?b#c", "/été/😀", "/a:b;c+d", "/[x]\n"})
  void pathSurvivesItsUri(String text) {
    Path path = leaseFs.getPath(text);
    assertThat((Object) provider.getPath(URI.create(path.toUri().toString()))).isEqualTo(path);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "leasefs://127.0.0.1:1,127.0.0.1:2/a",
        "leasefs://[::1]:1/a",
        "leasefs://localhost:1/a"
      })
  void uriKeepsItsMasters(String uri) throws IOException {
    Path path = provider.getPath(URI.create(uri));
    path.getFileSystem().close();
    assertThat(path.toUri()).hasToString(uri);
  }

  @Test
  void authorityHasOneFileSystemUntilItIsClosed() throws IOException {
    URI uri = URI.create("leasefs://127.0.0.1:1/a");
    assertThat(provider.getFileSystem(uri)).isSameAs(leaseFs);
    assertThatThrownBy(() -> provider.newFileSystem(uri, Map.of()))
        .isInstanceOf(FileSystemAlreadyExistsException.class);

    leaseFs.close();

    assertThatThrownBy(() -> Files.size(leaseFs.getPath("/a")))
        .isInstanceOf(ClosedFileSystemException.class);
    assertThatThrownBy(() -> provider.getFileSystem(uri))
        .isInstanceOf(FileSystemNotFoundException.class);
    try (FileSystem again = provider.getPath(uri).getFileSystem()) {
      assertThat(again.isOpen()).isTrue();
    }
  }

  private static String draw(Random random, int maxParts, String... parts) {
    StringBuilder text = new StringBuilder();
    for (int left = random.nextInt(maxParts + 1); left > 0; left--) {
      text.append(parts[random.nextInt(parts.length)]);
    }
    return text.toString();
  }

  private static String outcome(Supplier<Object> operation) {
    try {
      return String.valueOf(operation.get());
    } catch (IllegalArgumentException refused) {
      return refused.getClass().getName();
    }
  }
}
