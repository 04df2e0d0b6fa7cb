package io.leasefs.common.config;

import static com.google.common.base.Preconditions.checkArgument;

import java.nio.file.Files;
import java.nio.file.Path;

/** Parses local paths that no shell has expanded, such as those in a configuration file. */
public final class LocalPaths {
  private LocalPaths() {}

  /**
   * Replaces a leading {@code ~} by the user's home directory. A path that exists as written is
   * kept, so a server whose data is in a directory named {@code ~} still finds it.
   *
   * @throws IllegalArgumentException for {@code ~user}, or if the user has no home directory
   */
  public static Path parse(String text) {
    Path literal = Path.of(text);
    if (!text.startsWith("~") || Files.exists(literal)) {
      return literal;
    }
    Path expanded = Path.of(System.getProperty("user.home"), text.substring(1));
    checkArgument(
        literal.startsWith("~") && expanded.isAbsolute(),
        "'%s' cannot be expanded; write the full path",
        text);
    return expanded;
  }
}
