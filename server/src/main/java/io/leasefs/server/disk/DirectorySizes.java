package io.leasefs.server.disk;

import io.leasefs.proto.v1.DiskExtentProto;
import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;
import java.util.stream.Stream;

/** Tells how much space the files below a directory take. Names are relative. Every call blocks. */
public final class DirectorySizes {
  /** The length of a file, and the size of its blocks, which is smaller if it has holes. */
  public record Size(long lengthBytes, long allocatedBytes) {}

  private final Path root;

  public DirectorySizes(Path root) {
    this.root = root;
  }

  /** Identifies the file system across machines. */
  public String fileSystem() throws IOException {
    return MountTable.fileSystemId(root);
  }

  /** What all programs store in the file system. */
  public long fileSystemUsedBytes() throws IOException {
    FileStore store = Files.getFileStore(root);
    return store.getTotalSpace() - store.getUnallocatedSpace();
  }

  /** The names in a directory; none if it does not exist. */
  public NavigableSet<String> list(String folder) throws IOException {
    try (Stream<Path> entries = Files.list(root.resolve(folder))) {
      return new TreeSet<>(entries.map(entry -> entry.getFileName().toString()).toList());
    } catch (NoSuchFileException e) {
      return new TreeSet<>();
    }
  }

  /** Up to {@code limit} ranges of the file system that this file shares with others. */
  public List<DiskExtentProto> sharedExtents(String folder, String name, int limit) {
    return Reflinks.sharedExtents(root.resolve(folder).resolve(name), limit);
  }

  /** Empty if the file has been deleted. */
  public Optional<Size> size(String folder, String name) throws IOException {
    Path file = root.resolve(folder).resolve(name);
    try {
      return Optional.of(new Size(Files.size(file), SystemCalls.allocatedBytes(file)));
    } catch (IOException e) {
      if (Files.notExists(file)) {
        return Optional.empty();
      }
      throw e;
    }
  }
}
