package io.leasefs.server.config;

import static com.google.common.base.Preconditions.checkArgument;

import io.leasefs.common.config.DataSize;
import io.leasefs.common.config.DurationText;
import io.leasefs.common.config.LocalPaths;
import io.leasefs.common.model.ServerAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Defines a setting: its name in the file ({@code lease.ttl}), its parser and its default. The flag
 * ({@code --lease-ttl}) and the environment variable ({@code LEASEFS_LEASE_TTL}) are derived from
 * the name. Immutable.
 *
 * @param <T> type of the value
 */
public final class ConfigKey<T> {
  private static final Pattern NAME = Pattern.compile("[a-z][a-z0-9]*(?:[.-][a-z0-9]+)*");
  private static final Pattern NOT_A_PATH =
      Pattern.compile("[,$*\\[{]|[\\s;:][.~]*/|^(?i:null|nil|none|false|off|no)$");

  /** Whether the setting must be given. */
  enum Presence {
    DEFAULTED,
    REQUIRED,
    OPTIONAL
  }

  private final String name;
  private final String meaning;
  private final Function<String, T> parser;
  private final Presence presence;
  private final @Nullable String defaultText;
  private final boolean isSwitch;

  private ConfigKey(
      String name,
      String meaning,
      Function<String, T> parser,
      Presence presence,
      @Nullable String defaultText,
      boolean isSwitch) {
    checkArgument(NAME.matcher(name).matches(), "not a name for a setting: %s", name);
    this.name = name;
    this.meaning = meaning;
    this.parser = parser;
    this.presence = presence;
    this.defaultText = defaultText;
    this.isSwitch = isSwitch;
  }

  /**
   * A required setting with a custom parser.
   *
   * @param parser throws IllegalArgumentException or LeaseFsException, whose message says what was
   *     expected
   */
  public static <T> ConfigKey<T> of(String name, String meaning, Function<String, T> parser) {
    return new ConfigKey<>(name, meaning, parser, Presence.REQUIRED, null, /* isSwitch= */ false);
  }

  /** A required non-empty string. */
  public static ConfigKey<String> text(String name, String meaning) {
    return of(name, meaning, ConfigKey::nonEmpty);
  }

  /** A required integer within inclusive bounds. */
  public static ConfigKey<Long> number(String name, String meaning, long min, long max) {
    return of(name, meaning, text -> wholeNumber(text, min, max));
  }

  /** A switch, off unless set: {@code --name} alone, or true/false. */
  public static ConfigKey<Boolean> onOff(String name, String meaning) {
    return new ConfigKey<>(
        name, meaning, ConfigKey::trueOrFalse, Presence.DEFAULTED, "false", /* isSwitch= */ true);
  }

  /** A required {@link DataSize}. */
  public static ConfigKey<DataSize> size(String name, String meaning) {
    return of(name, meaning, DataSize::parse);
  }

  /** A required duration, as {@link DurationText} reads it. */
  public static ConfigKey<Duration> duration(String name, String meaning) {
    return of(name, meaning, DurationText::parse);
  }

  /** A required duration for which data is kept; see {@link DurationText#requireUnit}. */
  public static ConfigKey<Duration> retention(String name, String meaning) {
    return of(name, meaning, text -> DurationText.parse(DurationText.requireUnit(text)));
  }

  /** A required {@link ServerAddress}. */
  public static ConfigKey<ServerAddress> address(String name, String meaning) {
    return of(name, meaning, ServerAddress::parse);
  }

  /** One or more required {@link ServerAddress}, separated by commas. */
  public static ConfigKey<List<ServerAddress>> addresses(String name, String meaning) {
    return of(name, meaning, ConfigKey::addressList);
  }

  /** A required local path; see {@link #parsePath}. */
  public static ConfigKey<Path> path(String name, String meaning) {
    return of(name, meaning, ConfigKey::parsePath);
  }

  /** Like {@link #path}, for code that may not use the file system itself. */
  public static ConfigKey<String> pathText(String name, String meaning) {
    return of(name, meaning, text -> parsePath(text).toString());
  }

  /**
   * Like {@link LocalPaths#parse}, but refuses what is more likely a list, a variable, a pattern, a
   * URL or a word for nothing. Only the part of the path that does not exist yet is judged.
   */
  public static Path parsePath(String text) {
    Path path = LocalPaths.parse(nonEmpty(text));
    if (NOT_A_PATH.matcher(path.toString()).find()) {
      Path existing = path;
      while (existing != null && Files.notExists(existing)) {
        existing = existing.getParent();
      }
      String missing =
          path.toString().substring(existing == null ? 0 : existing.toString().length());
      checkArgument(
          !NOT_A_PATH.matcher(missing).find(),
          "'%s' is not one plain path; if that is really its name, create it first",
          text);
    }
    return path;
  }

  /**
   * The same setting with a default.
   *
   * @throws IllegalArgumentException if the default itself cannot be parsed
   */
  public ConfigKey<T> withDefault(String text) {
    var _ = parser.apply(text);
    return new ConfigKey<>(name, meaning, parser, Presence.DEFAULTED, text, isSwitch);
  }

  /** The same setting, which may stay unset. */
  public ConfigKey<T> optional() {
    return new ConfigKey<>(name, meaning, parser, Presence.OPTIONAL, null, isSwitch);
  }

  /** Name in a file, such as {@code lease.ttl}. */
  public String name() {
    return name;
  }

  /** One line for a help page. */
  public String meaning() {
    return meaning;
  }

  /** Flag on the command line, such as {@code --lease-ttl}. */
  public String flag() {
    return "--" + name.replace('.', '-');
  }

  /** Environment variable, such as {@code LEASEFS_LEASE_TTL}. */
  public String variable() {
    return "LEASEFS_" + name.replace('.', '_').replace('-', '_').toUpperCase(Locale.ROOT);
  }

  /** The default value, before parsing. */
  public Optional<String> defaultText() {
    return Optional.ofNullable(defaultText);
  }

  Presence presence() {
    return presence;
  }

  /** Whether the flag may stand alone, without a value. */
  boolean isSwitch() {
    return isSwitch;
  }

  /** Throws IllegalArgumentException or LeaseFsException with what was expected instead. */
  T parse(String text) {
    return parser.apply(text);
  }

  @Override
  public String toString() {
    return name;
  }

  private static List<ServerAddress> addressList(String text) {
    return Stream.of(text.split(",", -1)).map(part -> ServerAddress.parse(part.strip())).toList();
  }

  private static String nonEmpty(String text) {
    checkArgument(!text.isBlank(), "it is empty");
    checkArgument(text.chars().noneMatch(c -> c < ' '), "it contains a control character");
    return text;
  }

  private static Boolean trueOrFalse(String text) {
    return switch (text.strip().toLowerCase(Locale.ROOT)) {
      case "true", "yes", "on" -> true;
      case "false", "no", "off" -> false;
      default -> throw new IllegalArgumentException("'" + text + "' is neither true nor false");
    };
  }

  private static Long wholeNumber(String text, long min, long max) {
    try {
      long number = Long.parseLong(text.strip());
      if (number >= min && number <= max) {
        return number;
      }
    } catch (NumberFormatException e) {
      // Reported below, like a number that is out of range.
    }
    throw new IllegalArgumentException(
        "'" + text + "' is not a whole number from " + min + " to " + max);
  }
}
