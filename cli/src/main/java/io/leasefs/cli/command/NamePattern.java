package io.leasefs.cli.command;

import io.leasefs.common.error.LeaseFsException;
import java.nio.file.FileSystems;
import java.nio.file.Path;
import java.nio.file.PathMatcher;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;

/** A shell pattern of *, ?, [a-z], [!a-z] and {a,b}. Only ** matches across a '/'. */
public final class NamePattern {
  private static final Pattern SPECIAL = Pattern.compile("[*?]|\\[.+]|\\{.*,.*}");
  private static final Pattern CARET = Pattern.compile("(?<!\\\\)\\[\\^");
  private static final Pattern NAMED_CLASS = Pattern.compile("\\[:[a-z]+:]");

  private final PathMatcher matcher;

  /** Throws INVALID_ARGUMENT if the pattern is malformed. */
  public NamePattern(String pattern) {
    if (NAMED_CLASS.matcher(pattern).find()) {
      throw invalid(pattern, "named classes are not supported");
    }
    try {
      matcher =
          FileSystems.getDefault()
              .getPathMatcher("glob:" + CARET.matcher(pattern).replaceAll("[!"));
    } catch (PatternSyntaxException e) {
      throw invalid(pattern, e.getDescription());
    }
  }

  public static boolean looksLikePattern(String text) {
    return SPECIAL.matcher(text).find();
  }

  public boolean matches(String text) {
    return matcher.matches(Path.of(text));
  }

  private static LeaseFsException invalid(String pattern, String reason) {
    return LeaseFsException.invalid(
        "'" + pattern + "' is not a valid pattern: " + reason,
        "use *, ?, [a-z] and {a,b}, with \\ before a literal one");
  }
}
