package io.leasefs.cluster.cli;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;

/** Records which process runs a mini-cluster, in the file {@code mini.pid} of its directory. */
final class MiniProcess {
  private static final String FILE = "mini.pid";

  private MiniProcess() {}

  /** Claims the directory until the channel is closed or this process ends. */
  static FileChannel register(Path directory) throws IOException {
    Path file = Files.writeString(directory.resolve(FILE), ProcessHandle.current().pid() + "\n");
    FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE);
    try {
      var _ = channel.lock();
      return channel;
    } catch (IOException e) {
      channel.close();
      throw e;
    }
  }

  /** The process, if it still holds the lock; a stale id may belong to an unrelated process. */
  static Optional<ProcessHandle> find(Path directory) throws IOException {
    Path file = directory.resolve(FILE);
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE);
        FileLock free = channel.tryLock()) {
      return free != null
          ? Optional.empty()
          : ProcessHandle.of(Long.parseLong(Files.readString(file).strip()));
    } catch (NoSuchFileException e) {
      return Optional.empty();
    }
  }
}
