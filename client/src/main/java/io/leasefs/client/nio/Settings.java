package io.leasefs.client.nio;

import io.leasefs.client.CreateOptions;
import io.leasefs.client.LeaseFsConfig;
import io.leasefs.client.blocking.IoExceptions;
import io.leasefs.common.config.Credentials;
import io.leasefs.common.config.DurationText;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.Durability;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The settings of one file system. A key is looked up in the map given to {@code newFileSystem},
 * then as the system properties {@code leasefs.AUTHORITY.KEY} and {@code leasefs.KEY}, then in the
 * environment. Invalid values cause an {@link IllegalArgumentException}.
 */
final class Settings {
  private static final int DEFAULT_PORT = 9800;
  private static final String CONFIG = "config";
  private static final String MASTERS = "masters";
  private static final List<String> KEYS =
      List.of(
          MASTERS,
          "tls.cert",
          "tls.key",
          "tls.ca",
          "cluster-id",
          "timeout",
          "rack",
          "replication",
          "durability",
          "trash",
          CONFIG);
  private static final Map<String, String> VARIABLES =
      Map.of(
          "tls.cert", "LEASEFS_TLS_CERT",
          "tls.key", "LEASEFS_TLS_KEY",
          "tls.ca", "LEASEFS_TLS_CA",
          "timeout", "LEASEFS_TIMEOUT");

  private final String authority;
  private final Map<String, ?> given;
  private final Properties properties;
  private final Map<String, String> environment;

  /** A value, with the name under which the user has set it. */
  private record Value(String name, String text) {
    <T> T parse(Function<String, T> parser) {
      try {
        return parser.apply(text);
      } catch (LeaseFsException invalid) {
        throw new IllegalArgumentException(name + ": " + IoExceptions.describe(invalid), invalid);
      } catch (IllegalArgumentException invalid) {
        throw new IllegalArgumentException(
            name + "=" + text + ": " + invalid.getMessage(), invalid);
      }
    }
  }

  Settings(
      String authority,
      Map<String, ?> given,
      Properties properties,
      Map<String, String> environment) {
    for (String key : given.keySet()) {
      if (!KEYS.contains(key)) {
        throw new IllegalArgumentException(
            "unknown setting '" + key + "'; the settings are " + String.join(", ", KEYS));
      }
    }
    this.authority = authority;
    this.given = given;
    this.properties = properties;
    this.environment = environment;
  }

  LeaseFsConfig client() {
    if (given.containsKey(CONFIG)) {
      return givenConfig();
    }
    LeaseFsConfig config = masters();
    config = apply(config, "cluster-id", LeaseFsConfig::withClusterId);
    config = apply(config, "rack", LeaseFsConfig::withRack);
    config = apply(config, "timeout", (base, text) -> base.withTimeout(DurationText.parse(text)));
    if (Stream.of("tls.cert", "tls.key", "tls.ca").allMatch(key -> find(key).isEmpty())) {
      return config;
    }
    return config.withCredentials(
        new Credentials(pemFile("tls.cert"), pemFile("tls.key"), pemFile("tls.ca")));
  }

  CreateOptions newFiles() {
    CreateOptions options = CreateOptions.DEFAULT;
    options =
        apply(options, "replication", (base, text) -> base.withReplication(replication(text)));
    return apply(
        options,
        "durability",
        (base, text) -> base.withDurability(Durability.parse(text.toLowerCase(Locale.ROOT))));
  }

  /** Whether deleted and replaced files go to the trash. */
  boolean usesTrash() {
    return apply(true, "trash", (base, text) -> trueOrFalse(text));
  }

  private LeaseFsConfig givenConfig() {
    if (!(given.get(CONFIG) instanceof LeaseFsConfig config)) {
      throw new IllegalArgumentException("config: the value must be a LeaseFsConfig");
    }
    for (String key : KEYS.subList(0, KEYS.indexOf("replication"))) {
      if (given.containsKey(key)) {
        throw new IllegalArgumentException(
            key + ": cannot be combined with config; set it in the LeaseFsConfig");
      }
    }
    return config;
  }

  /**
   * {@code leasefs.masters} applies only without an authority, or every URI would name one cluster.
   */
  private LeaseFsConfig masters() {
    Optional<Value> listed = findForCluster(MASTERS);
    if (!authority.isEmpty()) {
      return listed.orElseGet(this::mastersInAuthority).parse(LeaseFsConfig::of);
    }
    return listed
        .or(() -> property(MASTERS))
        .or(() -> variable("LEASEFS_MASTER"))
        .orElseThrow(() ->
            new IllegalArgumentException(
                "the URI names no master; use leasefs://HOST:PORT/path, or set LEASEFS_MASTER"))
        .parse(LeaseFsConfig::of);
  }

  private Value mastersInAuthority() {
    String addresses =
        Stream.of(authority.split(",", -1))
            .map(host ->
                host.lastIndexOf(':') > host.lastIndexOf(']') ? host : host + ":" + DEFAULT_PORT)
            .collect(Collectors.joining(","));
    return new Value("leasefs://" + authority + "/", addresses);
  }

  private Path pemFile(String key) {
    return find(key)
        .orElseThrow(() ->
            new IllegalArgumentException(
                key + " is not set; secure mode needs tls.cert, tls.key and tls.ca"))
        .parse(text -> Path.of(text));
  }

  private <T> T apply(T base, String key, BiFunction<T, String, T> change) {
    return find(key).map(value -> value.parse(text -> change.apply(base, text))).orElse(base);
  }

  private Optional<Value> find(String key) {
    return findForCluster(key)
        .or(() -> property(key))
        .or(() -> Optional.ofNullable(VARIABLES.get(key)).flatMap(this::variable))
        .filter(value -> !value.text().isEmpty());
  }

  private Optional<Value> findForCluster(String key) {
    Object value = given.get(key);
    return value(key, value instanceof Duration duration ? DurationText.print(duration) : value)
        .or(() -> property(authority + "." + key));
  }

  private Optional<Value> property(String key) {
    return value("leasefs." + key, properties.getProperty("leasefs." + key));
  }

  private Optional<Value> variable(String name) {
    return value(name, environment.get(name)).filter(value -> !value.text().isEmpty());
  }

  private static Optional<Value> value(String name, @Nullable Object value) {
    return Optional.ofNullable(value).map(set -> new Value(name, set.toString().strip()));
  }

  private static int replication(String text) {
    if (!text.matches("[1-9][0-9]?")) {
      throw new IllegalArgumentException("use a number of replicas, such as 3");
    }
    return Integer.parseInt(text);
  }

  private static boolean trueOrFalse(String text) {
    return switch (text) {
      case "true" -> true;
      case "false" -> false;
      default -> throw new IllegalArgumentException("use true or false");
    };
  }
}
