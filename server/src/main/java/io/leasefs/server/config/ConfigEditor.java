package io.leasefs.server.config;

import com.google.common.base.Splitter;
import io.leasefs.common.config.YamlText;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.snakeyaml.engine.v2.api.Dump;
import org.snakeyaml.engine.v2.api.DumpSettings;
import org.snakeyaml.engine.v2.common.FlowStyle;
import org.snakeyaml.engine.v2.common.ScalarStyle;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.NodeTuple;
import org.snakeyaml.engine.v2.nodes.SequenceNode;
import org.snakeyaml.engine.v2.schema.FailsafeSchema;

/**
 * Reads and changes the settings in a server's configuration file. The other lines stay as they
 * are, because {@code leasefs-setup} compares them with those on the host.
 */
public final class ConfigEditor {
  private ConfigEditor() {}

  /** All settings by their dotted names, in the order of the file. */
  public static Map<String, String> settings(Path file) {
    Map<String, String> settings = new LinkedHashMap<>();
    read(file).entries().forEach(entry -> settings.put(entry.name(), entry.value()));
    return settings;
  }

  /** The items of a setting; empty if the file lacks it. */
  public static List<String> items(Path file, String name) {
    String value = settings(file).getOrDefault(name, "");
    return Splitter.on(',').trimResults().omitEmptyStrings().splitToList(value);
  }

  /** The text of the file with this setting replaced or added. */
  public static String with(Path file, String name, List<String> items) {
    ConfigFile config = read(file);
    YamlText yaml = config.yaml();
    String value = String.join(",", items);
    NodeTuple entry = find(config, name).orElse(null);
    if (entry == null) {
      int indent = config.entries().isEmpty() ? 0 : YamlText.column(yaml.documents().getLast());
      return yaml.text() + line(name, value).indent(indent);
    }
    StringBuilder text = new StringBuilder(yaml.text());
    int afterColon = text.indexOf(":", yaml.end(entry.getKeyNode())) + 1;
    if (entry.getValueNode() instanceof SequenceNode list
        && list.getFlowStyle() == FlowStyle.BLOCK) {
      // The comments after the name and between the items stay.
      for (Node item : list.getValue().reversed()) {
        text.delete(yaml.lineStart(item), yaml.nextLine(yaml.end(item)));
      }
    } else {
      text.delete(afterColon, yaml.end(entry));
    }
    return text.insert(afterColon, " " + scalar(value)).toString();
  }

  /** The text of the file without this setting. */
  public static String without(Path file, String name) {
    ConfigFile config = read(file);
    return find(config, name).map(config.yaml()::without).orElse(config.yaml().text());
  }

  /** Formats a setting, with quotes if its value needs them. */
  public static String line(String name, String value) {
    return name + ": " + scalar(value);
  }

  private static String scalar(String value) {
    boolean needsQuotes = ConfigFile.NULL_OR_VARIABLE.matcher(value).find();
    DumpSettings settings =
        DumpSettings.builder()
            .setSchema(new FailsafeSchema()) // Numbers and switches get no quotes.
            .setDefaultScalarStyle(needsQuotes ? ScalarStyle.SINGLE_QUOTED : ScalarStyle.PLAIN)
            .setSplitLines(false)
            .build();
    return new Dump(settings).dumpToString(value).strip();
  }

  private static ConfigFile read(Path file) {
    return ConfigFile.read(file.toString());
  }

  private static Optional<NodeTuple> find(ConfigFile config, String name) {
    return config.entries().stream()
        .filter(entry -> entry.name().equals(name))
        .map(ConfigFile.Entry::nodes)
        .findFirst();
  }
}
