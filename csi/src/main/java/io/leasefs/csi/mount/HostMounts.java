package io.leasefs.csi.mount;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/** The LeaseFS mounts of this machine. Thread-safe. Only sessions wait for the cluster. */
public interface HostMounts {
  /** A FUSE session that this process serves. */
  interface FuseMount {
    boolean isServed();

    /** Whether it has been evicted or has met another cluster, so that its changes fail. */
    boolean isUnusable();

    /** Sends the buffered changes, and fails if any were lost. */
    void flush();

    /** Frees the mount point. Its bind mounts keep working. */
    void unmount();

    /** Unmounts and flushes. Its bind mounts stay, and fail every call. */
    void close();
  }

  FuseMount open(String directory, Path mountPoint, MountFlags flags) throws IOException;

  /** Identifies the session, live or dead, that is mounted at a path. */
  Optional<String> deviceAt(Path path);

  /**
   * Mounts the source at the target in place of any earlier one. It has its flags from the start.
   * Between the two mounts, every access to the target fails.
   */
  void bind(Path source, Path target, MountFlags flags) throws IOException;

  /** Removes the LeaseFS mounts at a path, even if they are in use. */
  void detach(Path path);
}
