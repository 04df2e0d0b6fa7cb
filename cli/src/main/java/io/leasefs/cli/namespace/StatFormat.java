package io.leasefs.cli.namespace;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.cli.output.FileRows;
import io.leasefs.common.model.FileStatus;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Expands the format of {@code stat}: keys in braces or, if it has none, GNU's % directives. */
final class StatFormat {
  private static final Pattern KEY = Pattern.compile("\\{(\\w+)}");
  private static final Pattern DIRECTIVE = Pattern.compile("(?s)%[-#+'.\\d]*.");

  /** The JSON form has these keys only for some entries. */
  private static final Set<String> OPTIONAL =
      Set.of(
          "entries",
          "chunks",
          "linkTarget",
          "xattrs",
          "acl",
          "versionId",
          "retentionMode",
          "retainUntil",
          "legalHold",
          "versioning",
          "objectLock",
          "defaultMode",
          "defaultRetentionMillis");

  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm:ss.SSSSSSSSS Z", Locale.ROOT)
          .withZone(ZoneOffset.UTC);

  private StatFormat() {}

  static String expand(String format, FileStatus status) {
    if (KEY.matcher(format).find()) {
      Map<String, Object> object = FileRows.json(status);
      return KEY.matcher(format).replaceAll(key -> Matcher.quoteReplacement(value(key, object)));
    }
    return DIRECTIVE
        .matcher(format)
        .replaceAll(found -> Matcher.quoteReplacement(directive(found.group(), status)));
  }

  private static String value(MatchResult key, Map<String, Object> object) {
    if (!object.containsKey(key.group(1)) && !OPTIONAL.contains(key.group(1))) {
      throw invalid(
          "--format: unknown key " + key.group(),
          "the keys are " + String.join(", ", object.keySet()));
    }
    return String.valueOf(object.get(key.group(1)));
  }

  private static String directive(String text, FileStatus status) {
    return switch (text) {
      case "%%" -> "%";
      case "%n" -> status.path().text();
      case "%s" -> Long.toString(status.lengthBytes());
      case "%a" -> Integer.toOctalString(status.mode());
      case "%A" -> FileRows.mode(status);
      case "%F" -> type(status);
      case "%U" -> FileStatus.displayName(status.owner());
      case "%G" -> FileStatus.displayName(status.group());
      case "%h" -> Integer.toString(status.details().links());
      case "%i" -> Long.toString(status.id().value());
      case "%Y" -> Long.toString(Math.floorDiv(status.modifiedMillis(), 1000));
      case "%W" -> Long.toString(Math.floorDiv(status.createdMillis(), 1000));
      case "%Z" -> Long.toString(Math.floorDiv(status.details().changedMillis(), 1000));
      case "%z" -> TIME.format(Instant.ofEpochMilli(status.details().changedMillis()));
      case "%y" -> TIME.format(status.modifiedTime());
      case "%w" -> TIME.format(Instant.ofEpochMilli(status.createdMillis()));
      default ->
          throw invalid(
              "--format: " + text + " is not supported",
              "use %n, %s, %a, %A, %F, %U, %G, %h, %i, %y, %Y, %w, %W, %z, %Z or %%");
    };
  }

  private static String type(FileStatus status) {
    if (FileRows.isRegular(status)) {
      return status.lengthBytes() == 0 ? "regular empty file" : "regular file";
    }
    return status.folder() ? "directory" : "symbolic link";
  }
}
