package io.leasefs.testkit;

import com.google.common.primitives.Ints;
import io.leasefs.common.model.ServerAddress;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/** The ports that a mini-cluster last used, one file for each in its subdirectory {@code ports}. */
public final class SavedPorts {
  private static final int MAX_PORT = 65_535;

  private final Path directory;

  public SavedPorts(Path clusterDirectory) {
    this.directory = clusterDirectory.resolve("ports");
  }

  /** Returns the listener's last address if that is free, and otherwise a new one. */
  public ServerAddress choose(String listener) {
    Path file = directory.resolve(listener);
    try {
      Integer port =
          Files.exists(file)
              ? Ints.tryParse(Files.readString(file, StandardCharsets.ISO_8859_1).strip())
              : null;
      return port != null && port > 0 && port <= MAX_PORT && FreePorts.isFree(port)
          ? new ServerAddress("127.0.0.1", port)
          : FreePorts.next();
    } catch (IOException e) {
      throw new UncheckedIOException("no port for " + listener, e);
    }
  }

  /** Call it once the listener serves, so that a refused second start changes nothing. */
  public void save(String listener, ServerAddress address) {
    try {
      Files.writeString(
          Files.createDirectories(directory).resolve(listener), address.port() + "\n");
    } catch (IOException e) {
      throw new UncheckedIOException("cannot save the port of " + listener, e);
    }
  }
}
