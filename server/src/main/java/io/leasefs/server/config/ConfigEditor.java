package io.leasefs.server.config;

import com.google.common.base.Splitter;
import io.leasefs.common.config.TextFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Reads a server's configuration file, and changes its top-level settings. */
public final class ConfigEditor {
  private ConfigEditor() {}

  /** All settings by their dotted names, in the order of the file. */
  public static Map<String, String> settings(Path file) {
    Map<String, String> settings = new LinkedHashMap<>();
    ConfigFile.read(file.toString()).forEach(entry -> settings.put(entry.name(), entry.value()));
    return settings;
  }

  /** The items of a setting; empty if the file lacks it. */
  public static List<String> items(Path file, String name) {
    return ConfigFile.read(file.toString()).stream()
        .filter(entry -> entry.name().equals(name))
        .flatMap(
            entry -> Splitter.on(',').trimResults().omitEmptyStrings().splitToStream(entry.value()))
        .toList();
  }

  /** The text of the file with this setting replaced or added. The other lines are kept. */
  public static String with(Path file, String name, List<String> items) throws IOException {
    List<String> lines = new ArrayList<>(TextFiles.read(file).lines().toList());
    String indent =
        lines.stream()
            .filter(line -> !isIgnored(line))
            .findFirst()
            .map(line -> line.substring(0, line.indexOf(line.strip())))
            .orElse("");
    String setting = indent + line(name, String.join(",", items));
    Pattern old = Pattern.compile(Pattern.quote(indent + name) + "\\s*:.*?(\\s+#.*)?");
    for (int i = 0; i < lines.size(); i++) {
      Matcher found = old.matcher(lines.get(i));
      if (found.matches()) {
        lines.set(i, found.group(1) == null ? setting : setting + found.group(1));
        int end = i + 1;
        while (end < lines.size() && (isItem(lines.get(end)) || isIgnored(lines.get(end)))) {
          end++;
        }
        lines.subList(i + 1, end).removeIf(ConfigEditor::isItem);
        return String.join("\n", lines) + "\n";
      }
    }
    lines.add(setting);
    return String.join("\n", lines) + "\n";
  }

  /** The text of the file without the line of this top-level setting. */
  public static String without(Path file, String name) throws IOException {
    Pattern setting = Pattern.compile("\\s*" + Pattern.quote(name) + "\\s*:.*");
    return TextFiles.read(file)
        .lines()
        .filter(setting.asMatchPredicate().negate())
        .collect(Collectors.joining("\n", "", "\n"));
  }

  /** Formats a setting. An IPv6 address is quoted, because it would look like a list. */
  public static String line(String name, String value) {
    return name + ": " + (value.startsWith("[") ? "'" + value + "'" : value);
  }

  private static boolean isItem(String line) {
    return line.strip().startsWith("- ");
  }

  private static boolean isIgnored(String line) {
    return line.isBlank() || line.strip().startsWith("#") || line.strip().equals("---");
  }
}
