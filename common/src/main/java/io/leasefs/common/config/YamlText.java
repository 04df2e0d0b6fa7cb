package io.leasefs.common.config;

import com.google.common.base.CharMatcher;
import com.google.common.collect.Iterables;
import io.leasefs.common.error.LeaseFsException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.api.lowlevel.Compose;
import org.snakeyaml.engine.v2.common.FlowStyle;
import org.snakeyaml.engine.v2.exceptions.Mark;
import org.snakeyaml.engine.v2.exceptions.MarkedYamlEngineException;
import org.snakeyaml.engine.v2.exceptions.ReaderException;
import org.snakeyaml.engine.v2.exceptions.ScannerException;
import org.snakeyaml.engine.v2.exceptions.YamlEngineException;
import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.NodeTuple;
import org.snakeyaml.engine.v2.nodes.ScalarNode;
import org.snakeyaml.engine.v2.nodes.SequenceNode;

/**
 * The nodes of a YAML file, with their places in its text. Scalars stay text, so {@code no} and
 * {@code 010} are not converted. The places let errors name a line, and let edits keep the user's
 * comments and layout.
 *
 * @param file names the file in errors
 * @param documents the root node of each document
 */
public record YamlText(String file, String text, List<Node> documents) {
  /** Fails with INVALID_ARGUMENT, naming the line. */
  public static YamlText parse(String file, String text) {
    // A list or a mapping as a key is refused by scalar(), because the library names no line.
    LoadSettings settings = LoadSettings.builder().setAllowNonScalarKeys(true).build();
    List<Node> documents = new ArrayList<>();
    try {
      new Compose(settings).composeAllFromString(text).forEach(documents::add);
    } catch (MarkedYamlEngineException e) {
      // The scanner notices an open quote or a missing colon only on a later line.
      Optional<Mark> token = e instanceof ScannerException ? e.getContextMark() : Optional.empty();
      int line = token.or(e::getProblemMark).map(Mark::getLine).orElse(0) + 1;
      throw LeaseFsException.invalid(
          file + ":" + line + ": invalid YAML: " + e.getProblem(),
          "check this line and the one above: write one 'name: value' per line, with ordinary"
              + " spaces, and quote a value with special characters, as in '[::1]:9800'");
    } catch (YamlEngineException e) {
      int index = e instanceof ReaderException bad ? text.indexOf(bad.getCodePoint()) : 0;
      throw LeaseFsException.invalid(
          file + ":" + TextFiles.lineAt(text, index) + ": invalid YAML: " + e.getMessage(),
          "save the file as UTF-8 text without control characters");
    } catch (StackOverflowError e) { // The library has no limit for the depth.
      throw LeaseFsException.invalid(
          file + ": invalid YAML: its lists or mappings are nested too deeply",
          "write one 'name: value' per line");
    }
    return new YamlText(file, text, List.copyOf(documents));
  }

  /** The text of a key or value. Fails unless it is a scalar. */
  public String scalar(Node node) {
    if (!(node instanceof ScalarNode scalar)) {
      throw error(node, "expected a single value", "quote it if it contains brackets or ': '");
    }
    String value = scalar.getValue();
    if (scalar.isPlain() && CharMatcher.whitespace().indexIn(value) == 0) {
      throw error(
          node,
          "'" + value + "' begins with a special space, such as a non-breaking space",
          "replace it with an ordinary space, or quote the value");
    }
    return value;
  }

  /** An INVALID_ARGUMENT error at the line of a node. */
  public LeaseFsException error(Node node, String message, String hint) {
    return LeaseFsException.invalid(where(node) + ": " + message, hint);
  }

  /** {@code file:line}. */
  public String where(Node node) {
    return file + ":" + line(node);
  }

  /** The line on which a node begins, counted from 1. */
  public static int line(Node node) {
    return node.getStartMark().orElseThrow().getLine() + 1;
  }

  /** The number of characters before a node on its line. */
  public static int column(Node node) {
    return node.getStartMark().orElseThrow().getColumn();
  }

  /** The index of a node's first character, which may belong to an anchor or a tag. */
  public int start(Node node) {
    return index(node.getStartMark());
  }

  /** The index after a node's last value. The library ends a block only after later comments. */
  public int end(Node node) {
    if (node instanceof MappingNode map && map.getFlowStyle() == FlowStyle.BLOCK) {
      return end(Iterables.getLast(map.getValue()));
    }
    if (node instanceof SequenceNode list && list.getFlowStyle() == FlowStyle.BLOCK) {
      return index(Iterables.getLast(list.getValue()).getEndMark());
    }
    return index(node.getEndMark());
  }

  /** The index after an entry's last value, or after its key if the value is an alias. */
  public int end(NodeTuple entry) {
    return Math.max(end(entry.getValueNode()), end(entry.getKeyNode()));
  }

  /** The index of the line on which a node begins. */
  public int lineStart(Node node) {
    return text.lastIndexOf('\n', start(node) - 1) + 1;
  }

  /** The index of the line that follows text which ends at {@code end}. */
  public int nextLine(int end) {
    int newline = text.indexOf('\n', end - 1);
    return newline < 0 ? text.length() : newline + 1;
  }

  /** The text with a range replaced. */
  public String replaced(int start, int end, String replacement) {
    return text.substring(0, start) + replacement + text.substring(end);
  }

  /** The text without the lines of an entry. */
  public String without(NodeTuple entry) {
    return replaced(lineStart(entry.getKeyNode()), nextLine(end(entry)), "");
  }

  private int index(Optional<Mark> mark) {
    return text.offsetByCodePoints(0, mark.orElseThrow().getIndex());
  }
}
