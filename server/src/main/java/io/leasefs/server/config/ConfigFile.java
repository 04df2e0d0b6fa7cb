package io.leasefs.server.config;

import static io.leasefs.common.error.LeaseFsException.invalid;
import static java.util.stream.Collectors.joining;

import io.leasefs.common.config.LocalPaths;
import io.leasefs.common.config.TextFiles;
import io.leasefs.common.config.YamlText;
import io.leasefs.common.error.LeaseFsException;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.NodeTuple;
import org.snakeyaml.engine.v2.nodes.ScalarNode;
import org.snakeyaml.engine.v2.nodes.SequenceNode;

/**
 * A server's configuration file, as dotted names and text values.
 *
 * <p>The file is a YAML mapping, flat ({@code lease.ttl: 10s}) or nested. A list becomes its items
 * joined by commas. A value is what stands in the file, so anything that YAML would drop or change,
 * such as an anchor, a tag, an escape or a line break, is refused.
 */
final class ConfigFile {
  static final Pattern NULL_OR_VARIABLE = Pattern.compile("^(?i:null|~)$|\\$[A-Za-z_{(]");

  /**
   * Until release 0.7, {@code init} copied settings to a new host without their quotes. YAML takes
   * {@code *.example.org} for an alias, and {@code fd00::} for a key.
   */
  private static final Pattern UNQUOTED_BY_INIT =
      Pattern.compile("(?m)^([a-z.-]+: )(\\*[^#'\n]*?|[\\w/:][^#'\n]*:)(?=[ \t]+#|[ \t]*$)");

  /** One setting; {@code where} is {@code file:line}. */
  record Entry(String name, String value, String where, NodeTuple nodes) {}

  private final YamlText yaml;
  private final List<Entry> entries = new ArrayList<>();

  private ConfigFile(YamlText yaml) {
    this.yaml = yaml;
  }

  static ConfigFile read(String file) {
    String text = content(file).lines().map(line -> line + "\n").collect(joining());
    YamlText yaml = YamlText.parse(file, UNQUOTED_BY_INIT.matcher(text).replaceAll("$1'$2'"));
    ConfigFile config = new ConfigFile(yaml);
    for (Node document : yaml.documents()) {
      if (document instanceof MappingNode mapping) {
        config.add("", mapping);
      } else if (!(document instanceof ScalarNode scalar && scalar.getValue().isEmpty())) {
        throw yaml.error(
            document,
            "is not 'name: value'",
            "write one setting per line, such as 'lease.ttl: 10s', with ordinary spaces");
      }
    }
    return config;
  }

  /** The settings in the order of the file. */
  List<Entry> entries() {
    return entries;
  }

  /** The file, in which every line ends with a line feed. */
  YamlText yaml() {
    return yaml;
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

  private void add(String prefix, MappingNode mapping) {
    checkPlainCollection(mapping);
    for (NodeTuple entry : mapping.getValue()) {
      String name = prefix + text(entry.getKeyNode());
      if (entry.getValueNode() instanceof MappingNode nested) {
        add(name + ".", nested);
      } else {
        entries.add(
            new Entry(name, value(entry.getValueNode()), yaml.where(entry.getKeyNode()), entry));
      }
    }
  }

  private String value(Node node) {
    if (node instanceof SequenceNode list) {
      checkPlainCollection(list);
      return list.getValue().stream().map(this::text).collect(joining(","));
    }
    return text(node);
  }

  /** Refuses an anchor, a tag and braces. */
  private void checkPlainCollection(Node node) {
    if ("&!{".indexOf(yaml.text().charAt(yaml.start(node))) >= 0) {
      throw notLiteral(node);
    }
  }

  private String text(Node node) {
    String value = yaml.scalar(node);
    String written = yaml.text().substring(yaml.start(node), yaml.end(node));
    if (written.equals('"' + value + '"') || written.equals("'" + value.replace("'", "''") + "'")) {
      return value;
    }
    if (!written.equals(value) || !value.equals(value.strip())) {
      throw notLiteral(node);
    }
    if (NULL_OR_VARIABLE.matcher(value).find()) {
      throw yaml.error(
          node,
          "'" + value + "' is not understood: the file has no nulls and no variables",
          "write the value itself, or leave the line out; to mean exactly this text, quote it");
    }
    return value;
  }

  private LeaseFsException notLiteral(Node node) {
    return yaml.error(
        node,
        "the value has an anchor, a tag, braces, an escape or a special space, or continues on"
            + " the next line",
        "write it on one line and quote it, as in 'text'; check the next line's indentation");
  }
}
