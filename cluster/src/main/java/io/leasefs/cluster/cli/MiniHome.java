package io.leasefs.cluster.cli;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.common.config.PrivateDirectories;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Where {@code leasefs mini} keeps a cluster by default. A later start finds the cluster there
 * whatever its options are, so it must not leave out stored servers or turn TLS off.
 */
record MiniHome(Path directory) {
  /** Creates the directory of the cluster with this name, which must not be running. */
  static MiniHome open(Map<String, String> environment, String name) throws IOException {
    if (name.contains("/") || name.startsWith(".")) {
      throw invalid("--name: '" + name + "' cannot name a directory", "use a name such as lab");
    }
    Path base = Path.of(environment.getOrDefault("XDG_DATA_HOME", ""));
    if (!base.isAbsolute()) {
      base =
          Path.of(
              environment.getOrDefault("HOME", System.getProperty("user.home")), ".local/share");
    }
    Path directory = PrivateDirectories.create(base.resolve("leasefs").resolve(name));
    if (MiniProcess.find(directory).isPresent()) {
      throw new LeaseFsException(
          ErrorCode.ALREADY_EXISTS,
          "a mini-cluster is already running in " + directory,
          "to start another, pass --name NAME or --temporary");
    }
    return new MiniHome(directory);
  }

  boolean isSecure() {
    return Files.exists(directory.resolve("certs"));
  }

  int chunkServers(@Nullable Integer asked, int byDefault) {
    return count("--nodes", "cs", asked, byDefault);
  }

  int masters(@Nullable Integer asked, int byDefault) {
    return count("--masters", "master", asked, byDefault);
  }

  private int count(String option, String prefix, @Nullable Integer asked, int byDefault) {
    int stored = 1;
    while (Files.exists(directory.resolve(prefix + (stored + 1)))) {
      stored++;
    }
    if (asked != null && asked > 0 && asked < stored) {
      throw invalid(
          "%s %d: the cluster in %s has data on %d".formatted(option, asked, directory, stored),
          "leave out " + option + ", or start another cluster with --name NAME or --temporary");
    }
    return asked == null ? Math.max(stored, byDefault) : asked;
  }
}
