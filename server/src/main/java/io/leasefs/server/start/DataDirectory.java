package io.leasefs.server.start;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.common.config.PrivateDirectories;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FeatureLevel;
import io.leasefs.server.disk.LocalDisk;
import io.leasefs.server.disk.MountTable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A server's data directory, locked for the life of the process and marked with its owner's
 * identity. This class manages the files {@code VERSION} and {@code lock}; all others belong to the
 * server. Thread-safe.
 */
public final class DataDirectory implements AutoCloseable {
  private static final Logger logger = LoggerFactory.getLogger(DataDirectory.class);

  static final String VERSION = "VERSION";
  static final String LOCK = "lock";

  /** Entries that an unused directory may have: from an interrupted first start, or from ext4. */
  private static final Set<String> NOT_DATA = Set.of(LOCK, VERSION + ".new", "lost+found");

  private final Path path;
  private final FileChannel lockFile;
  private DirectoryIdentity identity;

  private DataDirectory(Path path, FileChannel lockFile, DirectoryIdentity identity) {
    this.path = path;
    this.lockFile = lockFile;
    this.identity = identity;
  }

  /**
   * Creates the directory if necessary, locks it, checks that it belongs to this server, and closes
   * it to other accounts. An older format is raised to that of {@link FeatureLevel#OLDEST}.
   *
   * @param role {@code master} or {@code chunkserver}
   * @param server the server's name within its role
   * @param cluster the cluster id that the operator configured, if any
   * @throws LeaseFsException if the directory is in use, belongs to another server or cluster, has
   *     a newer format, is corrupt, is not a LeaseFS directory, or cannot be written
   */
  public static DataDirectory open(
      Path path, String role, String server, Optional<String> cluster) {
    checkName("server", server);
    cluster.ifPresent(id -> checkName("cluster", id));
    try {
      if (isUnused(path)) {
        requireMounted(path);
      }
      createDirectory(path);
      FileChannel lockFile = lock(path);
      try {
        DirectoryIdentity identity = identify(path, role, server, cluster);
        narrow(path);
        return new DataDirectory(path, lockFile, identity);
      } catch (IOException | RuntimeException e) {
        lockFile.close();
        throw e;
      }
    } catch (IOException e) {
      throw new LeaseFsException(
          ErrorCode.INVALID_ARGUMENT,
          path + ": the data directory cannot be used: " + e,
          "check that it can be written by user " + System.getProperty("user.name"),
          LocalDisk.named("open", path, e));
    }
  }

  /** Whether the directory is missing or no server has marked it as its own. */
  public static boolean isUnused(Path path) {
    return Files.notExists(path.resolve(VERSION));
  }

  /** Generates a cluster id of 32 random hexadecimal digits. */
  public static String newClusterId() {
    return UUID.randomUUID().toString().replace("-", "");
  }

  public Path path() {
    return path;
  }

  /** The cluster that this directory belongs to, once it has joined one. */
  public synchronized Optional<String> cluster() {
    return identity.cluster();
  }

  /**
   * Durably and permanently marks the directory as belonging to a cluster. Does nothing if it is
   * already marked with this cluster.
   *
   * @throws LeaseFsException if it belongs to another cluster
   */
  public synchronized void joinCluster(String cluster) throws IOException {
    checkName("cluster", cluster);
    Optional<String> joined = identity.cluster();
    if (joined.isPresent()) {
      checkSameCluster(path, joined.get(), cluster);
      return;
    }
    DirectoryIdentity updated =
        new DirectoryIdentity(
            identity.format(), identity.role(), identity.server(), Optional.of(cluster));
    DurableFile.replace(path.resolve(VERSION), updated.toBytes());
    identity = updated;
  }

  /** Durably raises the format to that of a feature level. It never falls. */
  public synchronized void raiseFormat(FeatureLevel level) throws IOException {
    DirectoryIdentity raised = identity.raisedTo(level);
    if (!raised.equals(identity)) {
      DurableFile.replace(path.resolve(VERSION), raised.toBytes());
      identity = raised;
      logger.info(
          "directory format raised path={} format={} featureLevel={}",
          path,
          raised.format(),
          level);
    }
  }

  /** Unlocks the directory. */
  @Override
  public void close() throws IOException {
    lockFile.close();
  }

  private static void requireMounted(Path path) throws IOException {
    Optional<Path> mountPoint = MountTable.read().missingMount(path);
    if (mountPoint.isPresent()) {
      throw new LeaseFsException(
          ErrorCode.INVALID_ARGUMENT,
          path + ": the disk at " + mountPoint.get() + " is not mounted",
          "mount it, or remove it from /etc/fstab",
          new NoSuchFileException(path.toString()));
    }
  }

  private static void createDirectory(Path path) throws IOException {
    try {
      Files.createDirectories(path);
    } catch (FileAlreadyExistsException e) {
      if (Files.notExists(path)) {
        throw new LeaseFsException(
            ErrorCode.INVALID_ARGUMENT,
            e.getFile() + " is a symbolic link to something that does not exist",
            "mount the disk that it points to, or correct the link",
            e);
      }
      throw new LeaseFsException(
          ErrorCode.INVALID_ARGUMENT,
          path + ": the data directory is a file",
          "set --data to the path of a directory",
          e);
    }
  }

  private static void narrow(Path path) {
    try {
      PrivateDirectories.narrow(path);
    } catch (IOException e) {
      throw new LeaseFsException(
          ErrorCode.INVALID_ARGUMENT,
          path + ": the data directory cannot be closed to other accounts: " + e,
          "make user " + System.getProperty("user.name") + " its owner, or run 'chmod o=' on it",
          LocalDisk.named("chmod", path, e));
    }
  }

  private static FileChannel lock(Path path) throws IOException {
    FileChannel channel =
        FileChannel.open(
            path.resolve(LOCK),
            StandardOpenOption.CREATE,
            StandardOpenOption.READ,
            StandardOpenOption.WRITE);
    try {
      // The open channel holds the lock. The kernel releases it however the process ends.
      FileLock lock = channel.tryLock();
      if (lock != null) {
        writePid(channel);
        return channel;
      }
    } catch (OverlappingFileLockException e) {
      // held by another server in this process; reported in the same way
    }
    ByteBuffer owner = ByteBuffer.allocate(20);
    channel.read(owner, 0);
    channel.close();
    String pid = new String(owner.array(), 0, owner.position(), StandardCharsets.UTF_8).strip();
    throw invalid(
        path + ": the data directory is in use" + (pid.isEmpty() ? "" : " by process " + pid),
        "stop that server, or give this one its own directory with --data");
  }

  /** Writes the pid for another server's "in use" error. A failure must not prevent the startup. */
  private static void writePid(FileChannel lockFile) {
    String owner = ProcessHandle.current().pid() + "\n";
    try {
      lockFile.truncate(0);
      lockFile.write(ByteBuffer.wrap(owner.getBytes(StandardCharsets.UTF_8)));
    } catch (IOException e) {
      logger.warn("pid cannot be written to the lock file reason=\"{}\"", e.toString());
    }
  }

  private static DirectoryIdentity identify(
      Path path, String role, String server, Optional<String> cluster) throws IOException {
    Path file = path.resolve(VERSION);
    if (!Files.exists(file)) {
      try (Stream<Path> entries = Files.list(path)) {
        Optional<Path> foreign =
            entries.filter(entry -> !NOT_DATA.contains(entry.getFileName().toString())).findFirst();
        if (foreign.isPresent()) {
          throw invalid(
              path
                  + ": the directory has no file VERSION, but holds "
                  + foreign.get().getFileName(),
              "set --data to an empty or new directory");
        }
      }
      DirectoryIdentity fresh =
          new DirectoryIdentity(
              DirectoryIdentity.formatAt(FeatureLevel.OLDEST, role), role, server, cluster);
      DurableFile.replace(file, fresh.toBytes());
      return fresh;
    }
    DirectoryIdentity found = DirectoryIdentity.fromBytes(Files.readAllBytes(file), file);
    if (!found.role().equals(role) || !found.server().equals(server)) {
      throw invalid(
          path
              + ": the directory belongs to "
              + found.role()
              + " "
              + found.server()
              + ", not to "
              + role
              + " "
              + server,
          "give this server its own directory with --data, or start it under its old name");
    }
    if (cluster.isPresent() && found.cluster().isPresent()) {
      checkSameCluster(path, found.cluster().get(), cluster.get());
    }
    DirectoryIdentity now =
        new DirectoryIdentity(found.format(), role, server, found.cluster().or(() -> cluster))
            .raisedTo(FeatureLevel.OLDEST);
    if (!now.equals(found)) {
      DurableFile.replace(file, now.toBytes());
    }
    return now;
  }

  private static void checkSameCluster(Path path, String found, String wanted) {
    if (!found.equals(wanted)) {
      throw new LeaseFsException(
          ErrorCode.WRONG_CLUSTER,
          path + ": the directory belongs to cluster " + found + ", not to " + wanted,
          "connect it to its own cluster, or set --data to another directory");
    }
  }

  private static void checkName(String what, String name) {
    if (!DirectoryIdentity.isName(name)) {
      throw invalid(
          "'" + name + "' cannot name a " + what,
          "use 1 to 63 letters, digits, dots, dashes and underscores, the first a letter or digit");
    }
  }
}
