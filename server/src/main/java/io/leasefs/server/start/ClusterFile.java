package io.leasefs.server.start;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.server.config.ConfigKey;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A file outside a server's data disk that shows that the server has had data. It distinguishes a
 * first start from a start with a lost, moved or unmounted directory. Only its existence counts.
 * Thread-safe.
 */
public final class ClusterFile {
  public static final ConfigKey<Path> KEY =
      ConfigKey.path(
              "cluster-file",
              "file outside the data disk; once created, it keeps this server from starting as a new one")
          .optional();

  private static final Logger logger = LoggerFactory.getLogger(ClusterFile.class);
  private static final String TEXT =
      "This server has data. Delete this file to let it start without.\n";

  private final Optional<Path> file;
  private final AtomicBoolean created = new AtomicBoolean();

  /** Without a path, nothing is recorded or refused. */
  public ClusterFile(Optional<Path> file) {
    this.file = file.map(Path::toAbsolutePath);
  }

  /** Why this server should have data. A file that cannot be examined counts as present. */
  public Optional<String> evidence() {
    return file.filter(path -> !Files.notExists(path))
        .map(path -> path + " shows that this server has had data");
  }

  /** Creates the file at the first call. A failure is only logged, since the data is intact. */
  public void create() {
    if (file.isEmpty() || created.getAndSet(true) || Files.exists(file.get())) {
      return;
    }
    try {
      Files.createDirectories(file.get().resolveSibling(".").normalize());
      DurableFile.replace(file.get(), TEXT.getBytes(StandardCharsets.UTF_8));
    } catch (IOException e) {
      logger.error(
          "cluster-file cannot be written file={} reason=\"{}\"", file.get(), e.toString());
    }
  }

  /** Refuses to start a chunkserver anew on the system's disk. A new data disk is accepted. */
  public void requireDataDisks(List<Path> directories) throws IOException {
    Optional<String> evidence = evidence();
    if (evidence.isEmpty() || !directories.stream().allMatch(DataDirectory::isUnused)) {
      return;
    }
    List<Object> system = List.of(device(Path.of("/")), device(file.orElseThrow()));
    for (Path directory : directories) {
      if (system.contains(device(directory.toAbsolutePath()))) {
        throw invalid(
            directory + " is empty and on the system's disk, but " + evidence.get(),
            "mount the data disk, or correct the setting 'data'; to start without the data, delete that file");
      }
    }
  }

  /** The file system that holds an absolute path, or would hold it. */
  private static Object device(Path path) throws IOException {
    Path parent = path.getParent();
    return parent == null || Files.exists(path)
        ? Files.getAttribute(path, "unix:dev")
        : device(parent);
  }
}
