package io.leasefs.cli.command;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.cli.context.ContextFile;
import io.leasefs.cli.output.OutputFormat;
import io.leasefs.cli.output.Quantities;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsConfig;
import io.leasefs.client.Program;
import io.leasefs.client.edge.RemoteNetwork;
import io.leasefs.client.meta.Patience;
import io.leasefs.common.config.Credentials;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ServerAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The settings of one run: flag, then variable, then config.yaml, then default; each with its
 * source.
 */
public final class Settings {
  static final String MASTER = "master";
  static final String CONTEXT = "context";
  static final String TIMEOUT = "timeout";
  static final String DEADLINE = "deadline";
  static final String OUTPUT = "output";
  private static final String RACK = "rack";
  private static final String TLS_CERT = "tls-cert";
  private static final String TLS_KEY = "tls-key";
  private static final String TLS_CA = "tls-ca";

  /** All, in the order that {@code config view} prints. */
  public static final List<String> KEYS =
      List.of(MASTER, CONTEXT, TIMEOUT, DEADLINE, OUTPUT, TLS_CERT, TLS_KEY, TLS_CA, RACK);

  private static final Map<String, String> DEFAULTS =
      Map.of(TIMEOUT, "30s", DEADLINE, "0", OUTPUT, "table", CONTEXT, "", MASTER, "", RACK, "");

  /** Outlasts a reboot of the only master. Programs rarely recover from a failed write. */
  private static final Duration MOUNT_TIMEOUT = Duration.ofMinutes(5);

  private final String command;
  private final GlobalOptions options;
  private final Map<String, String> environment;
  private final Path directory;
  private final Consumer<String> warnings;
  private @Nullable ContextFile snapshot;
  private boolean fileIgnored;

  Settings(
      String command,
      GlobalOptions options,
      Map<String, String> environment,
      Path directory,
      Consumer<String> warnings) {
    this.command = command;
    this.directory = directory;
    this.warnings = warnings;
    this.options = options;
    this.environment = environment;
  }

  /** The settings of a saved cluster, without the flags and variables that describe another. */
  public Settings ofContext(String name) {
    GlobalOptions chosen = new GlobalOptions();
    chosen.context = name;
    chosen.timeout = options.timeout;
    Map<String, String> variables = new HashMap<>(environment);
    for (String key : List.of(MASTER, TLS_CERT, TLS_KEY, TLS_CA, RACK)) {
      variables.remove(variableOf(key));
    }
    return new Settings(command, chosen, variables, directory, warnings);
  }

  private static String variableOf(String key) {
    return "LEASEFS_" + key.toUpperCase(Locale.ROOT).replace('-', '_');
  }

  /** A value and where it came from. */
  public record Sourced(String text, String source) {}

  public Sourced value(String key) {
    String flag = flag(key);
    if (flag != null) {
      return new Sourced(flag, "flag");
    }
    String variable = variableOf(key);
    String set = environment.get(variable);
    if (set != null && !set.isEmpty()) {
      return new Sourced(set, variable);
    }
    if (key.equals(CONTEXT)) {
      ContextFile file = snapshot();
      if (file.inUse().isPresent()) {
        return new Sourced(file.inUse().get(), file.path().toString());
      }
    }
    if (key.equals(MASTER)) {
      Sourced name = value(CONTEXT);
      if (!name.text().isEmpty()) {
        return new Sourced(
            String.join(",", context(name.text()).masters()), "context " + name.text());
      }
    }
    if (key.startsWith("tls-")) {
      return contextCredential(key);
    }
    if (fileSuppliesDefaults()) {
      ContextFile.Setting setting = snapshot().settings().get(key);
      if (setting != null) {
        return new Sourced(setting.text(), snapshot().path() + ":" + setting.line());
      }
    }
    return new Sourced(Objects.requireNonNull(DEFAULTS.get(key)), "default");
  }

  /**
   * A command that is given its master does not need the file, so an invalid one is only a warning.
   * On a server's host, LEASEFS_CONFIG may name the server's own configuration.
   */
  private boolean fileSuppliesDefaults() {
    if (fileIgnored || !Files.isReadable(ContextFile.locate(environment))) {
      return false;
    }
    try {
      return !snapshot().settings().isEmpty();
    } catch (LeaseFsException e) {
      if (flag(MASTER) == null && environment.getOrDefault("LEASEFS_MASTER", "").isEmpty()) {
        throw e;
      }
      fileIgnored = true;
      warnings.accept("ignoring the configuration file: " + e.getMessage());
      return false;
    }
  }

  private ContextFile.Context context(String name) {
    ContextFile file = snapshot();
    ContextFile.Context context = file.contexts().get(name);
    if (context == null) {
      throw invalid(
          "no context named '" + name + "' in " + file.path(),
          "see them with 'leasefs context ls'; a mini-cluster removes its context when it stops");
    }
    return context;
  }

  /** The expected cluster id, which is known only if the masters come from a context. */
  private Optional<String> cluster() {
    return byContext() ? context(value(CONTEXT).text()).cluster() : Optional.empty();
  }

  /**
   * Other masters than a context's get its credentials only if --context names it. With those
   * masters, a context that does not exist is no error.
   */
  private Sourced contextCredential(String key) {
    String name = byContext() || options.context != null ? value(CONTEXT).text() : "";
    ContextFile.Context context = name.isEmpty() ? null : snapshot().contexts().get(name);
    Credentials files = context == null ? null : context.credentials().orElse(null);
    if (files == null) {
      return new Sourced("", "default");
    }
    Path file =
        switch (key) {
          case TLS_CERT -> files.cert();
          case TLS_KEY -> files.key();
          default -> files.ca();
        };
    Path resolved =
        file.startsWith("~")
            ? Path.of(environment.getOrDefault("HOME", "."), file.toString().substring(1))
            : snapshot().path().resolveSibling(file);
    return new Sourced(resolved.toString(), "context " + name);
  }

  /** The credentials that flags give, with absolute paths. */
  public Optional<Credentials> credentialFlags() {
    return Credentials.of(file(options.tlsCert), file(options.tlsKey), file(options.tlsCa));
  }

  private Optional<Path> file(@Nullable String text) {
    return text == null || text.isEmpty()
        ? Optional.empty()
        : Optional.of(directory.resolve(text).toAbsolutePath());
  }

  /** The masters and credentials, with the library's defaults for the rest. */
  public LeaseFsConfig clientConfig() {
    LeaseFsConfig plain =
        LeaseFsConfig.of(masters()).withProgram(new Program("leasefs " + command, ""));
    if (!value(RACK).text().isBlank()) {
      plain = read(RACK, plain::withRack);
    }
    Optional<Credentials> files =
        Credentials.of(
            file(value(TLS_CERT).text()), file(value(TLS_KEY).text()), file(value(TLS_CA).text()));
    return files.isPresent() ? plain.withCredentials(files.get()) : plain;
  }

  private boolean byContext() {
    return value(MASTER).source().startsWith("context ");
  }

  /** A hint for when the masters of a context do not answer; empty if no context supplied them. */
  Optional<String> contextHint() {
    if (!byContext()) {
      return Optional.empty();
    }
    String name = value(CONTEXT).text();
    ContextFile file = snapshot();
    String folder = context(name).folder();
    return Optional.of(
        "the address comes from context '"
            + name
            + "' ("
            + (folder.isEmpty() ? file.path() : folder)
            + "); if that cluster is only slow, pass a longer --timeout; if it is gone, run "
            + (file.contexts().size() > 1 ? "'leasefs context use NAME' or " : "")
            + "'leasefs context rm "
            + name
            + "'");
  }

  private @Nullable String flag(String key) {
    return switch (key) {
      case MASTER -> options.masters.isEmpty() ? null : String.join(",", options.masters);
      case CONTEXT -> options.context;
      case TLS_CERT -> options.tlsCert;
      case TLS_KEY -> options.tlsKey;
      case TLS_CA -> options.tlsCa;
      case RACK -> null;
      case TIMEOUT -> options.timeout;
      case DEADLINE -> options.deadline;
      case OUTPUT -> options.output == null ? null : options.output.name();
      default -> throw new IllegalArgumentException(key);
    };
  }

  private ContextFile snapshot() {
    if (snapshot == null) {
      snapshot = contexts();
    }
    return snapshot;
  }

  /** Reads the context file again. */
  public ContextFile contexts() {
    return ContextFile.read(ContextFile.locate(environment));
  }

  /** The directory of the mini-cluster that the context in use names, if it does. */
  public Optional<String> miniFolder() {
    String name = value(CONTEXT).text();
    return Optional.ofNullable(contexts().contexts().get(name))
        .map(ContextFile.Context::folder)
        .filter(f -> !f.isEmpty());
  }

  long timeoutNanos() {
    return read(TIMEOUT, Quantities::parseDuration);
  }

  long deadlineNanos() {
    return read(DEADLINE, Quantities::parseDuration);
  }

  OutputFormat output() {
    return read(OUTPUT, Settings::format);
  }

  private static OutputFormat format(String text) {
    List<String> names = new ArrayList<>();
    for (OutputFormat format : OutputFormat.values()) {
      if (format.name().equalsIgnoreCase(text)) {
        return format;
      }
      names.add(format.name().toLowerCase(Locale.ROOT));
    }
    throw invalid("no such format: '" + text + "'", "one of: " + String.join(", ", names));
  }

  /** Parses a setting. The error for an invalid value names its source. */
  private <T> T read(String key, Function<String, T> reader) {
    Sourced value = value(key);
    try {
      return reader.apply(value.text());
    } catch (LeaseFsException e) {
      String source = value.source().equals("flag") ? "--" + key : value.source();
      throw e.saying(source + ": " + e.getMessage());
    }
  }

  /** Addresses of the masters. */
  public List<ServerAddress> masters() {
    String text = value(MASTER).text();
    Path path = ContextFile.locate(environment);
    if (!environment.getOrDefault("LEASEFS_CONFIG", "").isEmpty() && Files.notExists(path)) {
      String missing = "LEASEFS_CONFIG names " + path + ", which does not exist";
      if (text.isEmpty()) {
        throw invalid(
            "no cluster is configured: " + missing,
            "correct the path, create the file with 'leasefs mini' or 'leasefs context add', or pass -m HOST:PORT");
      }
      warnings.accept(missing);
    }
    if (text.isEmpty()) {
      ContextFile file = snapshot();
      if (!file.contexts().isEmpty()) {
        throw invalid(
            "no context is in use, and there are several: "
                + String.join(", ", file.contexts().keySet()),
            "choose one: 'leasefs context use " + file.contexts().keySet().iterator().next() + "'");
      }
      throw invalid(
          "no cluster is configured",
          "start a cluster with 'leasefs mini', run 'leasefs context add NAME HOST:PORT',"
              + " or pass -m HOST:PORT");
    }
    return read(
        MASTER,
        all ->
            List.of(all.split(",")).stream().map(String::trim).map(ServerAddress::parse).toList());
  }

  LeaseFs connect(UnaryOperator<LeaseFsConfig> adjust, Consumer<String> note, boolean staleOk) {
    LeaseFsConfig config = adjust.apply(commandConfig());
    return staleOk
        ? LeaseFs.connect(
            config,
            new RemoteNetwork(
                config.timeout().toNanos(), /* staleLookups= */ true, config.credentials()))
        : LeaseFs.connect(config, masterWait(note));
  }

  /** The client's configuration with the timeout and the expected cluster. */
  public LeaseFsConfig commandConfig() {
    long timeout = timeoutNanos();
    LeaseFsConfig config =
        clientConfig()
            .withTimeout(timeout == 0 ? Duration.ofDays(365) : Duration.ofNanos(timeout))
            .withShortLived(true);
    return cluster().map(config::withClusterId).orElse(config);
  }

  /** Like {@link #commandConfig}, with a longer timeout unless the user has chosen one. */
  public LeaseFsConfig mountConfig() {
    LeaseFsConfig config = commandConfig();
    return value(TIMEOUT).source().equals("default") ? config.withTimeout(MOUNT_TIMEOUT) : config;
  }

  /** Gives notice of a wait for a master, and fails if no host name can be resolved. */
  public Patience masterWait(Consumer<String> note) {
    return new MasterWait(masters(), contextHint().orElse(null), note);
  }
}
