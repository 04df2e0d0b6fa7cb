package io.leasefs.cli.context;

import io.leasefs.common.config.YamlText;
import io.leasefs.common.error.LeaseFsException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.snakeyaml.engine.v2.api.Dump;
import org.snakeyaml.engine.v2.api.DumpSettings;
import org.snakeyaml.engine.v2.common.FlowStyle;
import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.NodeTuple;
import org.snakeyaml.engine.v2.nodes.ScalarNode;

/** Changes the text of config.yaml in place, so that the user's comments and layout survive. */
final class ContextEditor {
  private static final String CONTEXTS = "contexts";

  private final ContextFile wanted;
  private YamlText yaml;

  private ContextEditor(ContextFile wanted, String text) {
    this.wanted = wanted;
    this.yaml =
        YamlText.parse(
            wanted.path().toString(), text.isEmpty() || text.endsWith("\n") ? text : text + "\n");
  }

  /**
   * The text that describes {@code wanted}. A file that cannot be edited by line, because it uses
   * flow mappings or anchors, is written afresh below its comment lines.
   */
  static String edit(String original, ContextFile wanted) {
    String unix = original.replace("\r\n", "\n");
    String edited =
        new ContextEditor(wanted, unix)
            .apply()
            .or(() -> new ContextEditor(wanted, comments(unix)).apply())
            .orElseThrow();
    return original.contains("\r\n") ? edited.replace("\n", "\r\n") : edited;
  }

  private static String comments(String text) {
    return text.lines()
        .map(String::strip)
        .filter(line -> line.startsWith("#"))
        .collect(Collectors.joining("\n"));
  }

  /** The edited text, if it parses to what is wanted. */
  private Optional<String> apply() {
    try {
      ContextFile old = parse();
      set("current", wanted.current());
      set("previous", wanted.previous());
      wanted.settings().forEach((key, setting) -> set(key, Optional.of(setting.text())));
      old.contexts()
          .forEach((name, context) -> {
            if (!context.equals(wanted.contexts().get(name))) {
              top(CONTEXTS).flatMap(all -> entry(all.getValueNode(), name)).ifPresent(this::remove);
            }
          });
      wanted
          .contexts()
          .forEach((name, context) -> {
            if (!context.equals(old.contexts().get(name))) {
              add(name, context);
            }
          });
      ContextFile result = parse();
      boolean correct =
          result.current().equals(wanted.current())
              && result.previous().equals(wanted.previous())
              && result.contexts().equals(wanted.contexts())
              && result.settings().keySet().containsAll(wanted.settings().keySet());
      return correct ? Optional.of(yaml.text()) : Optional.empty();
    } catch (LeaseFsException e) {
      return Optional.empty();
    }
  }

  private void set(String key, Optional<String> value) {
    Optional<NodeTuple> existing = top(key);
    if (value.isEmpty()) {
      existing.ifPresent(this::remove);
    } else if (existing.isEmpty()) {
      change(yaml.text() + dump(key, value.get()));
    } else if (!is(existing.get().getValueNode(), value.get())) {
      replace(existing.get(), dump(key, value.get()).stripTrailing());
    }
  }

  private void add(String name, ContextFile.Context context) {
    Map<String, Object> fields = new LinkedHashMap<>();
    fields.put("masters", context.masters());
    if (!context.folder().isEmpty()) {
      fields.put("folder", context.folder());
    }
    context.cluster().ifPresent(id -> fields.put("cluster", id));
    context
        .credentials()
        .ifPresent(files -> {
          fields.put("tls-cert", files.cert().toString());
          fields.put("tls-key", files.key().toString());
          fields.put("tls-ca", files.ca().toString());
        });
    String block = dump(name, fields);
    NodeTuple all = top(CONTEXTS).orElse(null);
    if (all == null) {
      change(yaml.text() + CONTEXTS + ":\n" + block.indent(2));
    } else if (all.getValueNode() instanceof MappingNode others && !others.getValue().isEmpty()) {
      insertAfter(all, block.indent(YamlText.column(others)));
    } else {
      replace(all, CONTEXTS + ":");
      insertAfter(top(CONTEXTS).orElseThrow(), block.indent(2));
    }
  }

  private void insertAfter(NodeTuple entry, String lines) {
    int index = yaml.nextLine(yaml.end(entry));
    change(yaml.replaced(index, index, lines));
  }

  private void replace(NodeTuple entry, String replacement) {
    change(yaml.replaced(yaml.start(entry.getKeyNode()), yaml.end(entry), replacement));
  }

  private void remove(NodeTuple entry) {
    change(yaml.without(entry));
  }

  private void change(String text) {
    yaml = YamlText.parse(yaml.file(), text);
  }

  private ContextFile parse() {
    return new ContextParser(wanted.path(), yaml.text()).parse();
  }

  private Optional<NodeTuple> top(String key) {
    return yaml.documents().stream().findFirst().flatMap(root -> entry(root, key));
  }

  private static Optional<NodeTuple> entry(Node node, String key) {
    return node instanceof MappingNode mapping
        ? mapping.getValue().stream().filter(entry -> is(entry.getKeyNode(), key)).findFirst()
        : Optional.empty();
  }

  private static boolean is(Node node, String value) {
    return node instanceof ScalarNode scalar && scalar.getValue().equals(value);
  }

  private static String dump(String key, Object value) {
    return new Dump(
            DumpSettings.builder()
                .setDefaultFlowStyle(FlowStyle.BLOCK)
                .setSplitLines(false)
                .build())
        .dumpToString(Map.of(key, value));
  }
}
