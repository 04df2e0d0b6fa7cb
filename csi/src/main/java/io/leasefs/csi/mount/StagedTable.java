package io.leasefs.csi.mount;

import com.google.gson.Gson;
import io.leasefs.common.config.PrivateDirectories;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.csi.volume.VolumeLayout;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The staged volumes of a node, in one file each. Callers serialize the changes of one volume. */
public final class StagedTable implements Closeable {
  private static final Logger LOG = LoggerFactory.getLogger(StagedTable.class);
  private static final Gson GSON = new Gson();

  private final Path directory;
  private final FileChannel lock;
  private final Map<String, StagedVolume> volumes = new ConcurrentHashMap<>();

  private StagedTable(Path directory, FileChannel lock) {
    this.directory = directory;
    this.lock = lock;
  }

  /** Fails if another process uses the directory. */
  public static StagedTable open(Path directory) throws IOException {
    PrivateDirectories.create(directory);
    FileChannel lock =
        FileChannel.open(
            directory.resolve("lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
    try {
      if (lock.tryLock() == null) {
        throw LeaseFsException.at(
            directory.toString(), ErrorCode.ALREADY_EXISTS, "another mounter uses it");
      }
      StagedTable table = new StagedTable(directory, lock);
      try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, "*.json")) {
        files.forEach(table::load);
      }
      return table;
    } catch (IOException | RuntimeException failure) {
      lock.close();
      throw failure;
    }
  }

  /** One damaged file must not keep the other volumes from being mounted. */
  private void load(Path file) {
    try {
      StagedVolume volume = GSON.getAdapter(StagedVolume.class).fromJson(Files.readString(file));
      volumes.put(volume.id(), volume);
    } catch (IOException | RuntimeException damaged) {
      LOG.error("ignoring unreadable state file={} error={}", file, damaged.toString());
    }
  }

  Optional<StagedVolume> find(String id) {
    return Optional.ofNullable(volumes.get(id));
  }

  List<StagedVolume> all() {
    return List.copyOf(volumes.values());
  }

  /**
   * A power failure may undo this. It also ends the mounts, which the kubelet then asks for again.
   */
  void put(StagedVolume volume) throws IOException {
    Path file = file(volume.id());
    Path temporary = Path.of(file + ".new");
    Files.writeString(temporary, GSON.toJson(volume));
    Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
    volumes.put(volume.id(), volume);
  }

  void remove(String id) throws IOException {
    Files.deleteIfExists(file(id));
    volumes.remove(id);
  }

  private Path file(String id) {
    return directory.resolve(VolumeLayout.digest(id) + ".json");
  }

  @Override
  public void close() throws IOException {
    lock.close();
  }
}
