package io.leasefs.tools.torture;

import static io.leasefs.tools.torture.CheckedDirectory.MIB;

import io.leasefs.server.events.EventLines;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;

/** Adds up the logs that a running process has in a mini-cluster's directory. */
final class LogSizes extends SimpleFileVisitor<Path> {
  private final Path disk;
  private final Map<Resource, Double> sizes;

  private LogSizes(Path disk, Map<Resource, Double> sizes) {
    this.disk = disk;
    this.sizes = sizes;
  }

  /** Returns the MiB of each kind of log that the process has. */
  static Map<Resource, Double> of(Path cluster, String name) throws IOException {
    Map<Resource, Double> sizes = new EnumMap<>(Resource.class);
    sizes.put(Resource.OUTPUT, (double) Files.size(cluster.resolve("log/" + name + ".log")) / MIB);
    try (DirectoryStream<Path> disks = Files.newDirectoryStream(cluster, name + "{,-disk*}")) {
      for (Path disk : disks) {
        Files.walkFileTree(disk, new LogSizes(disk, sizes));
      }
    }
    return sizes;
  }

  @Override
  public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
    kindOf(disk.relativize(file).toString())
        .ifPresent(kind -> sizes.merge(kind, (double) attributes.size() / MIB, Double::sum));
    return FileVisitResult.CONTINUE;
  }

  @Override
  public FileVisitResult visitFileFailed(Path file, IOException failure) throws IOException {
    if (failure instanceof NoSuchFileException) {
      return FileVisitResult.CONTINUE; // The server has just deleted it.
    }
    throw failure;
  }

  private static Optional<Resource> kindOf(String path) {
    if (path.startsWith("log/")) {
      return Optional.of(Resource.RAFT_LOG);
    }
    if (path.equals(EventLines.FILE)) {
      return Optional.of(Resource.EVENTS);
    }
    if (path.startsWith("audit.jsonl")) {
      return Optional.of(Resource.AUDIT);
    }
    return path.endsWith(".journal") ? Optional.of(Resource.JOURNALS) : Optional.empty();
  }
}
