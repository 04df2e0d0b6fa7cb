package io.leasefs.cli.context;

import static io.leasefs.common.error.LeaseFsException.invalid;

import com.google.common.collect.Iterables;
import io.leasefs.common.config.Credentials;
import io.leasefs.common.config.TextFiles;
import io.leasefs.common.config.YamlText;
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
import org.jspecify.annotations.Nullable;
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

  private final Path path;
  private final YamlText yaml;

  ContextParser(Path path, String text) {
    this.path = path;
    this.yaml = YamlText.parse(path.toString(), text);
  }

  /** The text of the file without a byte order mark; empty if there is no file. */
  static String readText(Path path) {
    try {
      return TextFiles.read(path);
    } catch (TextFiles.MalformedTextException e) {
      throw invalid(path + ":" + e.line() + ": the text is not UTF-8", "save the file as UTF-8");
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

  ContextFile parse() {
    List<Node> documents = yaml.documents();
    if (documents.size() > 1) {
      throw yaml.error(documents.get(1), "a second document begins", "remove the '---' before it");
    }
    Map<String, Node> top = mapping(Iterables.getFirst(documents, null), TOP_KEYS);
    Map<String, ContextFile.Context> contexts = new TreeMap<>();
    mapping(top.get("contexts"), List.of())
        .forEach((name, node) -> contexts.put(name, context(name, node)));
    Map<String, ContextFile.Setting> settings = new TreeMap<>();
    top.forEach((key, node) -> {
      if (SETTINGS.contains(key)) {
        scalar(node)
            .ifPresent(
                value -> settings.put(key, new ContextFile.Setting(value, YamlText.line(node))));
      }
    });
    return new ContextFile(
        path, scalar(top.get("current")), scalar(top.get("previous")), contexts, settings);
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
      throw yaml.error(node, "context '" + name + "' has no masters", "add 'masters: HOST:PORT'");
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
          throw yaml.error(
              node,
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
      throw yaml.error(
          node,
          "expected 'key: value'",
          "put an ordinary space after the colon; see 'leasefs config --help'");
    }
    for (NodeTuple entry : mapping.getValue()) {
      String key = scalar(entry.getKeyNode()).orElse("null");
      if (!known.isEmpty() && !known.contains(key)) {
        throw yaml.error(
            entry.getKeyNode(),
            "unknown key '" + key + "'",
            "valid here: " + String.join(", ", known));
      }
      if (entries.put(key, entry.getValueNode()) != null) {
        throw yaml.error(
            entry.getKeyNode(), "duplicate key '" + key + "'", "remove one of the two");
      }
    }
    return entries;
  }

  private Optional<String> scalar(@Nullable Node node) {
    return node == null || isNull(node) ? Optional.empty() : Optional.of(yaml.scalar(node));
  }

  private static boolean isNull(Node node) {
    return node instanceof ScalarNode scalar
        && scalar.isPlain()
        && List.of("", "null").contains(scalar.getValue());
  }
}
