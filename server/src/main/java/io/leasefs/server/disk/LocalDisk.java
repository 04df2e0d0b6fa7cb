package io.leasefs.server.disk;

import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import io.leasefs.common.edge.Disk;
import io.leasefs.common.edge.DiskFile;
import io.leasefs.common.edge.DiskFullException;
import io.leasefs.common.edge.TransientDiskException;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * A {@link Disk} backed by a directory of the local file system.
 *
 * <p>Thread-safe, but a thread must not be interrupted during a call: java.nio then closes the
 * channel for all its users. Every error names the file and the operation. A lack of resources is a
 * {@link TransientDiskException}, except during an fsync, where pages that could not be written are
 * lost. After a failed fsync, all later ones on the same open file fail too, because the kernel
 * reports a lost page only once (PostgreSQL's "fsyncgate").
 */
public final class LocalDisk implements Disk {
  private static final Set<StandardOpenOption> OPEN =
      Set.of(StandardOpenOption.READ, StandardOpenOption.WRITE);
  private static final Set<StandardOpenOption> CREATE =
      Set.of(StandardOpenOption.READ, StandardOpenOption.WRITE, StandardOpenOption.CREATE);

  private final Path root;
  private final Map<String, Object> rootInode;
  private final boolean directWrites;
  private final DataFileSystems fileSystems;
  private final Prefetcher prefetcher = new Prefetcher();

  /** Creates the root directory if it is missing. */
  public LocalDisk(Path root) throws IOException {
    this(root, /* directWrites= */ false);
  }

  /** With {@code directWrites}, {@link DiskFile#writeUncached} uses direct I/O. */
  public LocalDisk(Path root, boolean directWrites) throws IOException {
    this.directWrites = directWrites;
    this.root = Files.createDirectories(root).toRealPath();
    this.rootInode = inode(this.root);
    this.fileSystems = new DataFileSystems(this.root);
  }

  /** Closes the descriptors that would keep the disk from being unmounted. */
  public void release() {
    fileSystems.close();
  }

  @Override
  public DiskFile open(String name, boolean create) throws IOException {
    Path path = path(name);
    try {
      FileChannel channel = FileChannel.open(path, create ? CREATE : OPEN);
      return new LocalFile(path, channel, directWrites ? new DirectWriter(root, path) : null);
    } catch (IOException e) {
      throw named("open", path, e);
    }
  }

  @Override
  public boolean exists(String name) throws IOException {
    Path path = path(name);
    try {
      // Files.exists would report every error as a missing file.
      return path.getFileSystem().provider().readAttributesIfExists(path, BasicFileAttributes.class)
          != null;
    } catch (IOException e) {
      if (Errno.ENOTDIR.caused(e)) {
        return false;
      }
      throw named("stat", path, e);
    }
  }

  @Override
  public void delete(String name) throws IOException {
    Path path = path(name);
    try {
      Files.deleteIfExists(path);
    } catch (IOException e) {
      throw named("delete", path, e);
    }
  }

  @Override
  public void rename(String from, String to) throws IOException {
    Path source = path(from);
    try {
      Files.move(
          source, path(to), StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
    } catch (IOException e) {
      throw named("rename to " + to, source, e);
    }
  }

  @Override
  public boolean reflink(String from, String to) {
    return Reflinks.tryClone(path(from), path(to));
  }

  @Override
  public boolean hasSharedBlocks(String name) {
    return !Reflinks.sharedExtents(path(name), 1).isEmpty();
  }

  @Override
  public void createFolder(String name) throws IOException {
    Path path = path(name);
    try {
      Files.createDirectories(path);
    } catch (IOException e) {
      throw named("create directory", path, e);
    }
  }

  @Override
  public List<String> list(String directory) throws IOException {
    Path path = path(directory);
    List<String> names = new ArrayList<>();
    try (DirectoryStream<Path> entries = Files.newDirectoryStream(path)) {
      for (Path entry : entries) {
        names.add(String.valueOf(entry.getFileName()));
      }
    } catch (NoSuchFileException | NotDirectoryException e) {
      return List.of();
    } catch (DirectoryIteratorException e) {
      throw named("list", path, requireNonNull(e.getCause()));
    } catch (IOException e) {
      throw named("list", path, e);
    }
    Collections.sort(names);
    return Collections.unmodifiableList(names);
  }

  @Override
  public void forceFolder(String directory) throws IOException {
    Path path = path(directory);
    // On Linux, a directory is fsynced through a channel that is opened for reading.
    FileChannel channel;
    try {
      channel = FileChannel.open(path, StandardOpenOption.READ);
    } catch (IOException e) {
      throw named("open", path, e);
    }
    try (channel) {
      channel.force(/* metaData= */ true);
    } catch (IOException e) {
      throw notForced("fsync directory", path, e);
    }
  }

  @Override
  public void forceAll() throws IOException {
    try {
      fileSystems.sync();
    } catch (IOException e) {
      throw notForced("force all", root, e);
    }
  }

  @Override
  public boolean forceAllReportsErrors() {
    return fileSystems.syncReportsErrors();
  }

  @Override
  public void prefetch(String name, long position, long count) {
    prefetcher.prefetch(path(name), position, count);
  }

  @Override
  public long completedRequests() {
    return fileSystems.completedRequests();
  }

  @Override
  public void probe(String name) throws IOException {
    prefetcher.evict(path(name));
    Disk.super.probe(name);
  }

  @Override
  public boolean isReplaced() throws IOException {
    return !inode(root).equals(rootInode);
  }

  private static Map<String, Object> inode(Path directory) throws IOException {
    return Files.readAttributes(directory, "unix:dev,ino");
  }

  @Override
  public long freeBytes() throws IOException {
    return fileSystems.fullest().getUsableSpace();
  }

  @Override
  public long totalBytes() throws IOException {
    return fileSystems.fullest().getTotalSpace();
  }

  private Path path(String name) {
    Path path = root.resolve(name).normalize();
    if (!path.startsWith(root)) {
      throw new IllegalArgumentException("outside the disk's directory: " + name);
    }
    return path;
  }

  /**
   * Wraps an fsync failure. It is never reported as a full disk, which would imply no data loss.
   */
  static IOException notForced(String operation, Path path, IOException cause) {
    return new IOException(operation + " " + path + ": " + cause.getMessage(), cause);
  }

  /** Names the operation and the file, and classifies the error as transient or not. */
  public static IOException named(String operation, Path path, IOException cause) {
    String message = operation + " " + path + ": " + reason(cause);
    IOException failure;
    if (Errno.isDiskFull(cause)) {
      failure = new DiskFullException(message);
    } else if (Errno.isLimitReached(cause) || cause instanceof AccessDeniedException) {
      failure = new TransientDiskException(message);
    } else {
      failure = new IOException(message);
    }
    failure.initCause(cause);
    return failure;
  }

  private static String reason(IOException cause) {
    return switch (cause) {
      case AccessDeniedException _ -> "Permission denied";
      case NoSuchFileException _ -> "No such file or directory";
      case FileSystemException e -> requireNonNullElse(e.getReason(), e.toString());
      default -> requireNonNullElse(cause.getMessage(), cause.toString());
    };
  }
}
