package io.leasefs.server.start;

import static io.leasefs.common.error.LeaseFsException.invalid;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a server from starting on its {@link DataDirectory} while another program reads it. It
 * writes nothing, so the directory may be read-only.
 */
public final class StoppedDirectory implements AutoCloseable {
  private final @Nullable FileChannel lockFile;

  private StoppedDirectory(@Nullable FileChannel lockFile) {
    this.lockFile = lockFile;
  }

  /**
   * Throws if the directory is in use, has a newer format, or belongs to no server of this role.
   */
  public static StoppedDirectory lock(Path path, String role) throws IOException {
    Path version = path.resolve(DataDirectory.VERSION);
    if (!Files.isDirectory(path.toRealPath())
        || DataDirectory.isUnused(path)
        || !DirectoryIdentity.fromBytes(Files.readAllBytes(version), version).role().equals(role)) {
      throw invalid(
          path + ": is not the data directory of a " + role,
          "name the directory in the " + role + "'s setting 'data', which has the file VERSION");
    }
    FileChannel lockFile;
    try {
      lockFile = FileChannel.open(path.resolve(DataDirectory.LOCK));
    } catch (NoSuchFileException e) {
      return new StoppedDirectory(null); // a copy; a running server would have created the file
    }
    try {
      if (!tryLockShared(lockFile)) {
        throw invalid(path + ": the data directory is in use", "stop its " + role + " first");
      }
      return new StoppedDirectory(lockFile);
    } catch (IOException | RuntimeException e) {
      lockFile.close();
      throw e;
    }
  }

  private static boolean tryLockShared(FileChannel file) throws IOException {
    try {
      return file.tryLock(0, Long.MAX_VALUE, /* shared= */ true) != null;
    } catch (OverlappingFileLockException e) {
      return false; // held by a server in this process
    }
  }

  @Override
  public void close() throws IOException {
    if (lockFile != null) {
      lockFile.close();
    }
  }
}
