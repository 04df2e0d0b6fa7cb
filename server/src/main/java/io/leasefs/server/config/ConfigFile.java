package io.leasefs.server.config;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.common.config.LocalPaths;
import io.leasefs.common.config.TextFiles;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Parses a server's configuration file into dotted names and text values.
 *
 * <p>The syntax is that of YAML mappings, flat ({@code lease.ttl: 10s}) or nested. A list, in block
 * or bracket form, becomes its items joined by commas. A YAML library is not used because released
 * files may contain values that YAML rejects, such as an unquoted {@code [::1]:9800}.
 */
final class ConfigFile {
  private static final Pattern SETTING = Pattern.compile("([^:]+?)\\s*:(?:\\s+(.*))?");

  /** Text copied from a web page may have one in the indentation or after a colon or dash. */
  private static final Pattern NON_BREAKING_SPACE = Pattern.compile("(-|[\\w.-]+:)? *\u00A0");

  private static final Pattern NULL_OR_VARIABLE = Pattern.compile("^(?i:null|~)$|\\$[A-Za-z_{(]");

  /** One setting; {@code where} is {@code file:line}. */
  record Entry(String name, String value, String where) {}

  private record Line(int indent, String text, String where) {}

  private final Deque<Line> lines = new ArrayDeque<>();
  private final List<Entry> entries = new ArrayList<>();

  private ConfigFile() {}

  static List<Entry> read(String file) {
    ConfigFile parser = new ConfigFile();
    int number = 0;
    for (String line : content(file).lines().toList()) {
      number++;
      String text = line.strip();
      if (NON_BREAKING_SPACE.matcher(text).lookingAt()) {
        throw invalid(
            file + ":" + number + ": a non-breaking space (U+00A0) is used as a space",
            "replace it with an ordinary space");
      }
      if (!text.isEmpty() && !text.startsWith("#") && !text.equals("---")) {
        parser.lines.add(new Line(line.indexOf(text), text, file + ":" + number));
      }
    }
    if (!parser.lines.isEmpty()) {
      parser.mapping("", -1);
    }
    return parser.entries;
  }

  private static String content(String file) {
    try {
      return TextFiles.read(LocalPaths.parse(file));
    } catch (TextFiles.MalformedTextException e) {
      throw invalid(file + ":" + e.line() + ": is not UTF-8 text", "save it as UTF-8");
    } catch (IOException | IllegalArgumentException e) {
      String why =
          switch (e) {
            case NoSuchFileException _ -> "no such file";
            case AccessDeniedException _ -> "permission denied";
            default -> e.getMessage();
          };
      throw invalid(
          file + ": cannot be read: " + why,
          "check the path and its permissions, or leave out --config and LEASEFS_CONFIG");
    }
  }

  private void mapping(String prefix, int parentIndent) {
    int indent = nextIndent();
    while (nextIndent() > parentIndent) {
      Line line = lines.remove();
      Matcher setting = SETTING.matcher(line.text);
      if (line.indent != indent || !setting.matches()) {
        throw invalid(
            line.where + ": is not 'name: value', or is indented wrongly",
            "write one setting per line, such as 'lease.ttl: 10s'");
      }
      String name = prefix + setting.group(1);
      String value = setting.group(2) == null ? "" : value(setting.group(2), line.where);
      if (value.isEmpty() && nextIsItem(indent)) {
        entries.add(new Entry(name, blockList(indent), line.where));
      } else if (value.isEmpty() && nextIndent() > indent) {
        mapping(name + ".", indent);
      } else {
        entries.add(new Entry(name, value, line.where));
      }
    }
  }

  private int nextIndent() {
    return lines.isEmpty() ? -1 : lines.element().indent;
  }

  private boolean nextIsItem(int indent) {
    return nextIndent() >= indent && lines.element().text.startsWith("- ");
  }

  private String blockList(int indent) {
    List<String> items = new ArrayList<>();
    while (nextIsItem(indent)) {
      Line item = lines.remove();
      items.add(unquote(item.text.substring(2).strip(), item.where));
    }
    return String.join(",", items);
  }

  private static String value(String text, String where) {
    String value = unquote(text, where);
    if (!text.startsWith("[") || !value.endsWith("]")) {
      return value;
    }
    List<String> items = new ArrayList<>();
    for (String item : value.substring(1, value.length() - 1).split(",", -1)) {
      items.add(unquote(item.strip(), where));
    }
    return String.join(",", items);
  }

  /** Removes the quotes and any trailing comment. */
  private static String unquote(String value, String where) {
    if (value.startsWith("\"") || value.startsWith("'")) {
      int end = value.indexOf(value.charAt(0), 1);
      String rest = end < 0 ? "" : value.substring(end + 1).strip();
      boolean escaped = value.charAt(0) == '"' && value.contains("\\");
      if (end < 0 || escaped || !(rest.isEmpty() || rest.startsWith("#"))) {
        throw invalid(
            where + ": the quotes are unbalanced or contain a backslash",
            "write \"text\" or 'text' without the same quote or a backslash inside");
      }
      return value.substring(1, end);
    }
    int comment = value.startsWith("#") ? 0 : value.replace('\t', ' ').indexOf(" #");
    String plain = comment < 0 ? value : value.substring(0, comment).strip();
    if (NULL_OR_VARIABLE.matcher(plain).find()) {
      throw invalid(
          where + ": '" + plain + "' is not understood: the file has no nulls and no variables",
          "write the value itself, or leave the line out; to mean exactly this text, quote it");
    }
    return plain;
  }
}
