package io.leasefs.server.config;

import static com.google.common.base.Preconditions.checkArgument;
import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.common.error.LeaseFsException;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Reads the settings of a process. Flags take precedence, then {@code LEASEFS_*} variables, then a
 * {@link ConfigFile}, then defaults.
 *
 * <p>An unknown flag or an unknown name in the file is an error. An unknown variable is ignored,
 * because several programs share one environment.
 */
public final class ConfigReader {
  /** Names the configuration file. It is not a setting, so it cannot appear in the file. */
  public static final String FILE_FLAG = "--config";

  public static final String FILE_VARIABLE = "LEASEFS_CONFIG";

  private record Found(String text, String source) {
    Config.Value as(ConfigKey<?> key, @Nullable Object parsed) {
      return new Config.Value(new Config.Setting(key.name(), text, source), parsed);
    }
  }

  private final Map<String, ConfigKey<?>> byName = new LinkedHashMap<>();
  private final Map<String, ConfigKey<?>> byFlag = new LinkedHashMap<>();

  /**
   * @throws IllegalArgumentException if two keys share a name, a flag or a variable
   */
  public ConfigReader(List<ConfigKey<?>> keys) {
    Set<String> variables = new HashSet<>();
    for (ConfigKey<?> key : keys) {
      checkArgument(byName.put(key.name(), key) == null, "two keys are named %s", key.name());
      checkArgument(byFlag.put(key.flag(), key) == null, "two keys have flag %s", key.flag());
      checkArgument(variables.add(key.variable()), "two keys have variable %s", key.variable());
    }
    checkArgument(!byFlag.containsKey(FILE_FLAG), "%s names the file", FILE_FLAG);
  }

  /**
   * Reads and validates all settings.
   *
   * @param arguments {@code --flag value}, {@code --flag=value}, or {@code --flag} of a switch;
   *     {@code --config FILE} names the file, else the variable LEASEFS_CONFIG, else there is none
   * @param environment all variables of the process
   * @throws LeaseFsException (INVALID_ARGUMENT) with a message that says what is wrong and where,
   *     and a hint
   */
  public Config read(List<String> arguments, Map<String, String> environment) {
    Map<String, Found> flags = readFlags(arguments);
    Found fileFlag = flags.remove(FILE_FLAG);
    String file = fileFlag != null ? fileFlag.text : environment.get(FILE_VARIABLE);
    Map<String, Found> fromFile = file == null ? Map.of() : readFile(file);

    Map<String, Config.Value> values = new LinkedHashMap<>();
    for (ConfigKey<?> key : byName.values()) {
      Found found = flags.get(key.name());
      if (found == null && environment.containsKey(key.variable())) {
        found = new Found(environment.getOrDefault(key.variable(), ""), key.variable());
      }
      if (found == null) {
        found = fromFile.get(key.name());
      }
      if (found == null) {
        found = key.defaultText().map(text -> new Found(text, "default")).orElse(null);
      }
      if (found != null) {
        values.put(key.name(), found.as(key, parse(key, found)));
      } else if (key.presence() == ConfigKey.Presence.OPTIONAL) {
        values.put(key.name(), new Found("", "unset").as(key, null));
      } else {
        throw invalid(
            key.flag() + " is missing (" + key.meaning() + ")",
            "pass "
                + key.flag()
                + ", set "
                + key.variable()
                + ", or put '"
                + key.name()
                + ": ...' into a file given by "
                + FILE_FLAG);
      }
    }
    return new Config(values);
  }

  private static Object parse(ConfigKey<?> key, Found found) {
    try {
      return key.parse(found.text);
    } catch (IllegalArgumentException | LeaseFsException e) {
      throw invalid(
          found.source + ": " + key.name() + ": " + e.getMessage(),
          key.name() + " is: " + key.meaning());
    }
  }

  private Map<String, Found> readFlags(List<String> arguments) {
    Map<String, Found> flags = new LinkedHashMap<>();
    for (int i = 0; i < arguments.size(); i++) {
      String argument = arguments.get(i);
      int equals = argument.indexOf('=');
      String flag = equals < 0 ? argument : argument.substring(0, equals);
      ConfigKey<?> key = byFlag.get(flag);
      if (key == null && !flag.equals(FILE_FLAG)) {
        throw invalid("unknown argument '" + argument + "'", hintFor(flag, byFlag.keySet()));
      }
      String text;
      if (equals >= 0) {
        text = argument.substring(equals + 1);
      } else if (key != null && key.isSwitch()) {
        text = "true";
      } else {
        i++;
        if (i == arguments.size()) {
          throw invalid(flag + " needs a value", "write " + flag + " VALUE");
        }
        text = arguments.get(i);
      }
      String name = key == null ? FILE_FLAG : key.name();
      if (flags.put(name, new Found(text, flag)) != null) {
        throw invalid(flag + " is given twice", "leave one of them out");
      }
    }
    return flags;
  }

  private Map<String, Found> readFile(String file) {
    Map<String, Found> found = new LinkedHashMap<>();
    for (ConfigFile.Entry entry : ConfigFile.read(file).entries()) {
      String name = entry.name();
      if (!byName.containsKey(name)) {
        throw invalid(
            entry.where() + ": unknown setting '" + name + "'", hintFor(name, byName.keySet()));
      }
      Found earlier = found.put(name, new Found(entry.value(), entry.where()));
      if (earlier != null) {
        throw invalid(
            entry.where() + ": '" + name + "' is set already at " + earlier.source,
            "leave one of them out");
      }
    }
    return found;
  }

  /** Suggests the most similar known name, or lists all names if none is similar. */
  private static String hintFor(String word, Set<String> known) {
    Optional<String> nearest = Optional.empty();
    int best = 4;
    for (String candidate : known) {
      int distance = distance(word.toLowerCase(Locale.ROOT), candidate);
      if (distance < best) {
        best = distance;
        nearest = Optional.of(candidate);
      }
    }
    return nearest
        .map(candidate -> "did you mean " + candidate + "?")
        .orElseGet(() -> "known here: " + String.join(" ", known));
  }

  /** The Levenshtein distance. */
  private static int distance(String a, String b) {
    int[] row = new int[b.length() + 1];
    for (int j = 0; j <= b.length(); j++) {
      row[j] = j;
    }
    for (int i = 1; i <= a.length(); i++) {
      int diagonal = row[0];
      row[0] = i;
      for (int j = 1; j <= b.length(); j++) {
        int replace = diagonal + (a.charAt(i - 1) == b.charAt(j - 1) ? 0 : 1);
        diagonal = row[j];
        row[j] = Math.min(replace, 1 + Math.min(row[j], row[j - 1]));
      }
    }
    return row[b.length()];
  }
}
