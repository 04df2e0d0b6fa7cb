package io.leasefs.hadoop;

import io.leasefs.client.CreateOptions;
import io.leasefs.client.LeaseFsConfig;
import io.leasefs.client.blocking.IoExceptions;
import io.leasefs.common.config.Credentials;
import io.leasefs.common.config.DataSize;
import io.leasefs.common.config.DurationText;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.Durability;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.hadoop.conf.Configuration;

/**
 * The connector's settings for one cluster. {@code fs.leasefs.HOST.KEY}, where HOST is the host in
 * the URI, takes precedence over {@code fs.leasefs.KEY}.
 */
final class Settings {
  static final int DEFAULT_PORT = 9800;
  private static final String PREFIX = "fs.leasefs.";

  private final URI uri;
  private final Configuration conf;

  Settings(URI uri, Configuration conf) throws IOException {
    if (uri.getHost() == null) {
      throw new IOException(
          uri
              + ": no valid host; use leasefs://HOST:PORT/ or, for several masters or a host with an"
              + " underscore, leasefs://NAME/ and set fs.leasefs.NAME.masters");
    }
    this.uri = uri;
    this.conf = conf;
  }

  LeaseFsConfig client() throws IOException {
    LeaseFsConfig config = masters();
    config = apply(config, "cluster-id", LeaseFsConfig::withClusterId);
    config = apply(config, "rack", LeaseFsConfig::withRack);
    config = apply(config, "timeout", (base, text) -> base.withTimeout(DurationText.parse(text)));
    config =
        apply(
            config,
            "write-window",
            (base, text) -> base.withWriteWindowBytes(DataSize.parse(text).bytes()));
    config =
        apply(
            config,
            "read-ahead-parts",
            (base, text) -> base.withReadAheadParts(Integer.parseInt(text)));
    return withCredentials(config);
  }

  /** The options of new files, apart from those that Hadoop passes with each call. */
  CreateOptions newFiles() throws IOException {
    return apply(
        CreateOptions.DEFAULT,
        "durability",
        (base, text) -> base.withDurability(Durability.parse(text)));
  }

  /** There is no general key for the masters: it would send every URI to the same cluster. */
  private LeaseFsConfig masters() throws IOException {
    Optional<LeaseFsConfig> listed = parse(clusterKey("masters"), LeaseFsConfig::of);
    int port = uri.getPort() < 0 ? DEFAULT_PORT : uri.getPort();
    return Failures.call(
        () -> listed.orElseGet(() -> LeaseFsConfig.of(uri.getHost() + ":" + port)));
  }

  private LeaseFsConfig withCredentials(LeaseFsConfig config) throws IOException {
    if (Stream.of("tls.cert", "tls.key", "tls.ca")
        .allMatch(name -> conf.getTrimmed(key(name), "").isEmpty())) {
      return config;
    }
    return config.withCredentials(
        new Credentials(pemFile("tls.cert"), pemFile("tls.key"), pemFile("tls.ca")));
  }

  private Path pemFile(String name) throws IOException {
    return parse(key(name), text -> Path.of(text))
        .orElseThrow(() ->
            new IOException(
                key(name) + " is not set; secure mode needs tls.cert, tls.key and tls.ca"));
  }

  private <T> T apply(T base, String name, BiFunction<T, String, T> change) throws IOException {
    return parse(key(name), text -> change.apply(base, text)).orElse(base);
  }

  private <T> Optional<T> parse(String key, Function<String, T> parser) throws IOException {
    String text = conf.getTrimmed(key, "");
    try {
      return text.isEmpty() ? Optional.empty() : Optional.of(parser.apply(text));
    } catch (LeaseFsException invalid) {
      throw new IOException(key + "=" + text + ": " + IoExceptions.describe(invalid), invalid);
    } catch (NumberFormatException invalid) {
      throw new IOException(key + "=" + text + ": use a whole number", invalid);
    } catch (IllegalArgumentException invalid) {
      throw new IOException(key + "=" + text + ": " + invalid.getMessage(), invalid);
    }
  }

  private String key(String name) {
    return conf.get(clusterKey(name)) == null ? PREFIX + name : clusterKey(name);
  }

  private String clusterKey(String name) {
    return PREFIX + uri.getHost() + "." + name;
  }
}
