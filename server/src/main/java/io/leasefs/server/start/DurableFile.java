package io.leasefs.server.start;

import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;

/**
 * Atomically replaces small files: after a crash, a file has either its old or its new content.
 * Blocks on the disk; one writer per file.
 */
public final class DurableFile {
  private DurableFile() {}

  /** Writes a temporary file, fsyncs it, renames it over the target and fsyncs the directory. */
  public static void replace(Path target, byte[] content) throws IOException {
    Path directory = target.toAbsolutePath().getParent();
    if (directory == null) {
      throw new IOException(target + " has no parent directory");
    }
    Path sibling = directory.resolve(target.getFileName() + ".new");
    try (FileChannel file =
        FileChannel.open(
            sibling,
            StandardOpenOption.CREATE,
            StandardOpenOption.TRUNCATE_EXISTING,
            StandardOpenOption.WRITE)) {
      Channels.newOutputStream(file).write(content);
      file.force(/* metaData= */ true);
    }
    Files.move(
        sibling, target, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
    // Makes the new name durable.
    try (FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ)) {
      channel.force(/* metaData= */ true);
    }
  }
}
