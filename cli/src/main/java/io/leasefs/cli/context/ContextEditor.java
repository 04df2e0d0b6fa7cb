package io.leasefs.cli.context;

import io.leasefs.common.error.LeaseFsException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.snakeyaml.engine.v2.api.Dump;
import org.snakeyaml.engine.v2.api.DumpSettings;
import org.snakeyaml.engine.v2.common.FlowStyle;
import org.snakeyaml.engine.v2.exceptions.Mark;
import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.NodeTuple;
import org.snakeyaml.engine.v2.nodes.ScalarNode;
import org.snakeyaml.engine.v2.nodes.SequenceNode;

/** Changes the text of config.yaml in place, so that the user's comments and layout survive. */
final class ContextEditor {
  private static final String CONTEXTS = "contexts";

  private final ContextParser parser;
  private final StringBuilder text;

  private ContextEditor(ContextParser parser, String text) {
    this.parser = parser;
    this.text = new StringBuilder(text.isEmpty() || text.endsWith("\n") ? text : text + "\n");
  }

  /**
   * The text that describes {@code wanted}. A file that cannot be edited by line, because it uses
   * flow mappings or anchors, is written afresh below its comment lines.
   */
  static String edit(ContextParser parser, String original, ContextFile wanted) {
    String unix = original.replace("\r\n", "\n");
    String edited =
        new ContextEditor(parser, unix)
            .apply(wanted)
            .or(() -> new ContextEditor(parser, comments(unix)).apply(wanted))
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
  private Optional<String> apply(ContextFile wanted) {
    try {
      ContextFile old = parser.parse(text.toString());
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
      ContextFile result = parser.parse(text.toString());
      boolean correct =
          result.current().equals(wanted.current())
              && result.previous().equals(wanted.previous())
              && result.contexts().equals(wanted.contexts())
              && result.settings().keySet().containsAll(wanted.settings().keySet());
      return correct ? Optional.of(text.toString()) : Optional.empty();
    } catch (LeaseFsException e) {
      return Optional.empty();
    }
  }

  private void set(String key, Optional<String> value) {
    Optional<NodeTuple> existing = top(key);
    if (value.isEmpty()) {
      existing.ifPresent(this::remove);
    } else if (existing.isEmpty()) {
      text.append(dump(key, value.get()));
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
      text.append(CONTEXTS).append(":\n").append(block.indent(2));
    } else if (all.getValueNode() instanceof MappingNode others && !others.getValue().isEmpty()) {
      text.insert(
          nextLine(end(all)), block.indent(others.getStartMark().orElseThrow().getColumn()));
    } else {
      text.insert(nextLine(end(all)), block.indent(2));
      replace(all, CONTEXTS + ":");
    }
  }

  private void replace(NodeTuple entry, String replacement) {
    text.replace(index(entry.getKeyNode().getStartMark()), end(entry), replacement);
  }

  private void remove(NodeTuple entry) {
    text.delete(
        text.lastIndexOf("\n", index(entry.getKeyNode().getStartMark())) + 1, nextLine(end(entry)));
  }

  /** Where the last value of an entry ends; the end mark of a block lies after later comments. */
  private int end(NodeTuple entry) {
    int end =
        switch (entry.getValueNode()) {
          case MappingNode map when map.getFlowStyle() == FlowStyle.BLOCK ->
              end(map.getValue().getLast());
          case SequenceNode list when list.getFlowStyle() == FlowStyle.BLOCK ->
              index(list.getValue().getLast().getEndMark());
          case Node other -> index(other.getEndMark());
        };
    return Math.max(
        end, index(entry.getKeyNode().getEndMark())); // An alias has its anchor's marks.
  }

  private int nextLine(int end) {
    int newline = text.indexOf("\n", end - 1);
    return newline < 0 ? text.length() : newline + 1;
  }

  private int index(Optional<Mark> mark) {
    return text.offsetByCodePoints(0, mark.orElseThrow().getIndex());
  }

  private Optional<NodeTuple> top(String key) {
    return entry(parser.compose(text.toString()), key);
  }

  private static Optional<NodeTuple> entry(@Nullable Node node, String key) {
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
