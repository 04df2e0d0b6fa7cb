package io.leasefs.server.disk;

import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The file systems that hold a data directory: its own, and those to which its subdirectories are
 * linked or on which they are mounted. They are opened once, so that flushes and space reports need
 * no free file descriptor.
 */
final class DataFileSystems {
  private record FileSystem(FileSystemSync sync, FileStore store, BlockDevice device) {}

  private final Map<Long, FileSystem> byDevice = new LinkedHashMap<>();

  /** The file systems of the subdirectories, which hold the data. The root has only small files. */
  private final List<FileStore> dataStores = new ArrayList<>();

  /** Throws if a link has no target, because a missing subdirectory would be mistaken for empty. */
  DataFileSystems(Path root) throws IOException {
    FileStore own = open(root);
    try (Stream<Path> entries = Files.list(root)) {
      for (Path entry : entries.sorted().toList()) {
        if (Files.isSymbolicLink(entry) && Files.notExists(entry)) {
          throw new FileSystemException(
              entry.toString(), null, "the symbolic link has no target; mount its disk");
        }
        if (Files.isDirectory(entry) && !entry.endsWith("lost+found")) {
          FileStore store = open(entry);
          if (!dataStores.contains(store)) {
            dataStores.add(store);
          }
        }
      }
    }
    if (dataStores.isEmpty()) {
      dataStores.add(own);
    }
  }

  private FileStore open(Path directory) throws IOException {
    long device = (Long) Files.getAttribute(directory, "unix:dev");
    FileSystem known = byDevice.get(device);
    if (known == null) {
      FileStore store = Files.getFileStore(directory);
      known =
          new FileSystem(
              new FileSystemSync(directory),
              store,
              BlockDevice.find(Path.of("/sys"), device, store.name()));
      byDevice.put(device, known);
    }
    return known.store;
  }

  /** Makes everything written to any of them durable. */
  void sync() throws IOException {
    for (FileSystem fileSystem : byDevice.values()) {
      fileSystem.sync.sync();
    }
  }

  /** Whether {@link #sync} is known to report lost writes on all of them. */
  boolean syncReportsErrors() {
    String kernel = System.getProperty("os.version", "");
    return byDevice.values().stream()
        .allMatch(fileSystem -> FileSystemSync.reportsErrors(kernel, fileSystem.store.type()));
  }

  long completedRequests() {
    return byDevice.values().stream().mapToLong(one -> one.device.completedRequests()).sum();
  }

  /** The data file system with the least free space. */
  FileStore fullest() throws IOException {
    FileStore fullest = dataStores.getFirst();
    for (FileStore store : dataStores.subList(1, dataStores.size())) {
      if (store.getUsableSpace() < fullest.getUsableSpace()) {
        fullest = store;
      }
    }
    return fullest;
  }

  void close() {
    byDevice.values().forEach(fileSystem -> fileSystem.sync.close());
  }
}
