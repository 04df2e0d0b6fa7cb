package io.leasefs.cli.context;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.common.config.Credentials;
import io.leasefs.common.config.TextFiles;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.api.lowlevel.Compose;
import org.snakeyaml.engine.v2.exceptions.Mark;
import org.snakeyaml.engine.v2.exceptions.MarkedYamlEngineException;
import org.snakeyaml.engine.v2.exceptions.ReaderException;
import org.snakeyaml.engine.v2.exceptions.YamlEngineException;
import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.NodeTuple;
import org.snakeyaml.engine.v2.nodes.ScalarNode;
import org.snakeyaml.engine.v2.nodes.SequenceNode;

/** Parses config.yaml. Scalars are taken as typed, and every error names its line. */
final class ContextParser {
  private static final List<String> SETTINGS = List.of("timeout", "deadline", "output", "rack");
  private static final List<String> TOP_KEYS =
      List.of("current", "previous", "contexts", "timeout", "deadline", "output", "rack");
  private static final List<String> CONTEXT_KEYS =
      List.of("masters", "cluster", "folder", "tls-cert", "tls-key", "tls-ca");

  /** Text copied from a web page may have one in the indentation or after a colon or dash. */
  private static final Pattern NON_BREAKING_SPACE =
      Pattern.compile("(?m)^ *(-|[\\w.-]+:)? *\u00A0");

  private final Path path;

  ContextParser(Path path) {
    this.path = path;
  }

  /** The text of the file without a byte order mark; empty if there is no file. */
  String readText() {
    try {
      return TextFiles.read(path);
    } catch (TextFiles.MalformedTextException e) {
      throw error(e.line(), "the text is not UTF-8", "save the file as UTF-8");
    } catch (NoSuchFileException e) {
      return "";
    } catch (IOException e) {
      String why = e instanceof AccessDeniedException ? "permission denied" : e.getMessage();
      throw new LeaseFsException(
          ErrorCode.INVALID_ARGUMENT,
          path + ": cannot read the configuration: " + why,
          "fix the file, or set LEASEFS_CONFIG to another one",
          e);
    }
  }

  ContextFile parse(String text) {
    Matcher misplaced = NON_BREAKING_SPACE.matcher(text);
    if (misplaced.find()) {
      throw error(
          lineAt(text, misplaced.end()),
          "a non-breaking space (U+00A0) is used as a space",
          "replace it with an ordinary space");
    }
    Map<String, Node> top = mapping(compose(text), TOP_KEYS);
    Map<String, ContextFile.Context> contexts = new TreeMap<>();
    mapping(top.get("contexts"), List.of())
        .forEach((name, node) -> contexts.put(name, context(name, node)));
    Map<String, ContextFile.Setting> settings = new TreeMap<>();
    top.forEach((key, node) -> {
      if (SETTINGS.contains(key)) {
        scalar(node)
            .ifPresent(value -> settings.put(key, new ContextFile.Setting(value, line(node))));
      }
    });
    return new ContextFile(
        path, scalar(top.get("current")), scalar(top.get("previous")), contexts, settings);
  }

  @Nullable Node compose(String text) {
    if (text.isEmpty()) {
      return null;
    }
    try {
      return new Compose(LoadSettings.builder().build()).composeString(text).orElse(null);
    } catch (MarkedYamlEngineException e) {
      int line = e.getProblemMark().map(Mark::getLine).orElse(0);
      if (text.lines().skip(line).limit(1).anyMatch(found -> found.matches(" *\t.*"))) {
        throw error(line + 1, "a tab is used for indentation", "indent with spaces");
      }
      throw error(
          line + 1,
          "invalid YAML: " + e.getProblem(),
          "write 'key: value', and quote IPv6 addresses: \"[::1]:9800\"");
    } catch (YamlEngineException e) {
      int line =
          e instanceof ReaderException bad
              ? lineAt(text, Math.max(0, text.indexOf(bad.getCodePoint())))
              : 1;
      throw error(line, "invalid YAML: " + e.getMessage(), "fix or remove the file");
    }
  }

  private ContextFile.Context context(String name, Node node) {
    Map<String, Node> keys = mapping(node, CONTEXT_KEYS);
    Node given = keys.get("masters");
    List<String> masters = new ArrayList<>();
    if (given instanceof SequenceNode list) {
      list.getValue().forEach(master -> scalar(master).ifPresent(masters::add));
    } else {
      scalar(given).ifPresent(masters::add);
    }
    if (masters.isEmpty()) {
      throw error(line(node), "context '" + name + "' has no masters", "add 'masters: HOST:PORT'");
    }
    return new ContextFile.Context(
        masters,
        scalar(keys.get("folder")).orElse(""),
        scalar(keys.get("cluster")),
        credentials(name, node, keys));
  }

  private Optional<Credentials> credentials(String name, Node node, Map<String, Node> keys) {
    List<Path> files = new ArrayList<>();
    for (String key : List.of("tls-cert", "tls-key", "tls-ca")) {
      String file = scalar(keys.get(key)).orElse("");
      if (!file.isEmpty() && !file.contains("\0")) {
        files.add(Path.of(file));
      }
    }
    return switch (files.size()) {
      case 0 -> Optional.empty();
      case 3 -> Optional.of(new Credentials(files.get(0), files.get(1), files.get(2)));
      default ->
          throw error(
              line(node),
              "context '" + name + "' has incomplete credentials",
              "set all of tls-cert, tls-key and tls-ca");
    };
  }

  /** The entries of a mapping; any key is allowed if {@code known} is empty. */
  private Map<String, Node> mapping(@Nullable Node node, List<String> known) {
    Map<String, Node> entries = new LinkedHashMap<>();
    if (node == null || isNull(node)) {
      return entries;
    }
    if (!(node instanceof MappingNode mapping)) {
      throw error(line(node), "expected 'key: value'", "see 'leasefs config --help'");
    }
    for (NodeTuple entry : mapping.getValue()) {
      String key = scalar(entry.getKeyNode()).orElse("null");
      int line = line(entry.getKeyNode());
      if (!known.isEmpty() && !known.contains(key)) {
        throw error(line, "unknown key '" + key + "'", "valid here: " + String.join(", ", known));
      }
      if (entries.put(key, entry.getValueNode()) != null) {
        throw error(line, "duplicate key '" + key + "'", "remove one of the two");
      }
    }
    return entries;
  }

  private Optional<String> scalar(@Nullable Node node) {
    if (node == null || isNull(node)) {
      return Optional.empty();
    }
    if (node instanceof ScalarNode scalar) {
      return Optional.of(scalar.getValue());
    }
    throw error(line(node), "expected a single value", "quote it if it contains brackets or ': '");
  }

  private static boolean isNull(Node node) {
    return node instanceof ScalarNode scalar
        && scalar.isPlain()
        && List.of("", "null").contains(scalar.getValue());
  }

  private static int line(Node node) {
    return node.getStartMark().orElseThrow().getLine() + 1;
  }

  private static int lineAt(String text, int index) {
    return 1 + (int) text.chars().limit(index).filter(c -> c == '\n').count();
  }

  private LeaseFsException error(int line, String message, String hint) {
    return invalid(path + ":" + line + ": " + message, hint);
  }
}
