package io.leasefs.server.config;

import static com.google.common.base.Preconditions.checkArgument;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The validated settings of a process, each with its source. Immutable. */
public final class Config {
  /**
   * A setting before parsing.
   *
   * @param name as in a file
   * @param text as it was written; empty if an optional setting is not set
   * @param source such as {@code --lease-ttl}, {@code LEASEFS_LEASE_TTL}, {@code
   *     /etc/leasefs.conf:7}, {@code default} or {@code unset}
   */
  public record Setting(String name, String text, String source) {}

  record Value(Setting setting, @Nullable Object parsed) {}

  private final Map<String, Value> values;

  /** Takes the settings by name, in the order in which they are to be shown. */
  Config(Map<String, Value> values) {
    this.values = values;
  }

  /**
   * The value of a setting that is required or has a default.
   *
   * @throws IllegalArgumentException for a key that was not read here, or an optional one that is
   *     not set
   */
  public <T> T get(ConfigKey<T> key) {
    return find(key)
        .orElseThrow(
            () -> new IllegalArgumentException("optional setting is not set: " + key.name()));
  }

  /**
   * The value of a setting, if it is set or has a default.
   *
   * @throws IllegalArgumentException for a key that was not read here
   */
  public <T> Optional<T> find(ConfigKey<T> key) {
    @SuppressWarnings("unchecked") // produced by this key's parser
    T parsed = (T) value(key).parsed;
    return Optional.ofNullable(parsed);
  }

  /** A setting with its source. */
  public Setting setting(ConfigKey<?> key) {
    return value(key).setting;
  }

  /** All settings in the order of their keys. */
  public List<Setting> settings() {
    return values.values().stream().map(Value::setting).toList();
  }

  private Value value(ConfigKey<?> key) {
    Value value = values.get(key.name());
    checkArgument(value != null, "setting was not read here: %s", key.name());
    return value;
  }
}
