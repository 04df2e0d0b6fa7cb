package io.leasefs.client.nio;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.URI;
import java.nio.channels.FileChannel;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.AccessMode;
import java.nio.file.CopyOption;
import java.nio.file.DirectoryStream;
import java.nio.file.FileStore;
import java.nio.file.FileSystem;
import java.nio.file.FileSystemAlreadyExistsException;
import java.nio.file.FileSystemNotFoundException;
import java.nio.file.LinkOption;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.FileAttributeView;
import java.nio.file.spi.FileSystemProvider;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Provides {@code leasefs://HOST:PORT/path} to {@link java.nio.file.Files}. The JDK finds it on the
 * class path.
 *
 * <p>There is one file system, with one client, for each URI authority. {@link Path#of(URI)} opens
 * it on first use, and {@link java.nio.file.FileSystems#newFileSystem(URI, Map)} opens it with
 * settings. Thread-safe.
 */
public final class LeaseFsProvider extends FileSystemProvider {
  // The JDK instantiates every installed provider, also in programs that never use its scheme.
  // Loading and constructing this class must therefore not load the rest of the library.

  static final String SCHEME = "leasefs";

  private final Map<String, FileSystem> fileSystems = new HashMap<>();

  /** Called by the JDK's service loader. */
  public LeaseFsProvider() {}

  @Override
  public String getScheme() {
    return SCHEME;
  }

  /**
   * Opens a file system. The URI's path is ignored, and the cluster is first contacted by the first
   * operation.
   *
   * @throws IllegalArgumentException if the URI or a setting is invalid
   */
  @Override
  public synchronized FileSystem newFileSystem(URI uri, Map<String, ?> settings) {
    String authority = authority(uri);
    if (fileSystems.containsKey(authority)) {
      throw new FileSystemAlreadyExistsException(SCHEME + "://" + authority + "/ is already open");
    }
    return open(authority, settings);
  }

  @Override
  public synchronized FileSystem getFileSystem(URI uri) {
    String authority = authority(uri);
    FileSystem open = fileSystems.get(authority);
    if (open == null) {
      throw new FileSystemNotFoundException(SCHEME + "://" + authority + "/ is not open");
    }
    return open;
  }

  /** Returns the URI's path, and opens its file system if necessary. */
  @Override
  public synchronized Path getPath(URI uri) {
    String authority = authority(uri);
    FileSystem open = fileSystems.get(authority);
    return (open == null ? open(authority, Map.of()) : open).getPath("/" + uri.getPath());
  }

  private FileSystem open(String authority, Map<String, ?> settings) {
    FileSystem opened = ClusterFileSystem.open(this, authority, settings);
    fileSystems.put(authority, opened);
    return opened;
  }

  synchronized void remove(String authority) {
    fileSystems.remove(authority);
  }

  private static String authority(URI uri) {
    if (!SCHEME.equalsIgnoreCase(uri.getScheme()) || uri.isOpaque()) {
      throw new IllegalArgumentException(uri + ": expected leasefs://HOST:PORT/path");
    }
    if (uri.getRawQuery() != null || uri.getRawFragment() != null) {
      throw new IllegalArgumentException(uri + ": write '?' as %3F and '#' as %23 in a path");
    }
    return uri.getAuthority() == null ? "" : uri.getAuthority().toLowerCase(Locale.ROOT);
  }

  @Override
  public InputStream newInputStream(Path path, OpenOption... options) throws IOException {
    return FileOpener.inputStream(ClusterPath.of(path), options);
  }

  @Override
  public OutputStream newOutputStream(Path path, OpenOption... options) throws IOException {
    return FileOpener.outputStream(ClusterPath.of(path), options);
  }

  @Override
  public SeekableByteChannel newByteChannel(
      Path path, Set<? extends OpenOption> options, FileAttribute<?>... attributes)
      throws IOException {
    return newFileChannel(path, options, attributes);
  }

  @Override
  public FileChannel newFileChannel(
      Path path, Set<? extends OpenOption> options, FileAttribute<?>... attributes)
      throws IOException {
    return FileOpener.channel(ClusterPath.of(path), options, attributes);
  }

  @Override
  public DirectoryStream<Path> newDirectoryStream(
      Path directory, DirectoryStream.Filter<? super Path> filter) throws IOException {
    return ClusterDirectoryStream.open(ClusterPath.of(directory), filter);
  }

  @Override
  public void createDirectory(Path directory, FileAttribute<?>... attributes) throws IOException {
    Entries.createDirectory(ClusterPath.of(directory), attributes);
  }

  @Override
  public void createSymbolicLink(Path link, Path target, FileAttribute<?>... attributes)
      throws IOException {
    Entries.createLink(ClusterPath.of(link), ClusterPath.of(target), attributes);
  }

  @Override
  public void createLink(Path link, Path existing) throws IOException {
    Entries.createHardLink(ClusterPath.of(link), ClusterPath.of(existing));
  }

  @Override
  public Path readSymbolicLink(Path link) throws IOException {
    return Entries.readLink(ClusterPath.of(link));
  }

  @Override
  public void delete(Path path) throws IOException {
    Entries.delete(ClusterPath.of(path));
  }

  @Override
  public void copy(Path source, Path target, CopyOption... options) throws IOException {
    Transfer.copy(ClusterPath.of(source), ClusterPath.of(target), options);
  }

  @Override
  public void move(Path source, Path target, CopyOption... options) throws IOException {
    Transfer.move(ClusterPath.of(source), ClusterPath.of(target), options);
  }

  @Override
  public boolean isSameFile(Path path, Path other) throws IOException {
    return Entries.isSameFile(ClusterPath.of(path), other);
  }

  @Override
  public boolean isHidden(Path path) {
    Path name = ClusterPath.of(path).getFileName();
    return name != null && name.toString().startsWith(".");
  }

  @Override
  public FileStore getFileStore(Path path) throws IOException {
    checkAccess(path);
    return ClusterPath.of(path).getFileSystem().store();
  }

  @Override
  public void checkAccess(Path path, AccessMode... modes) throws IOException {
    Entries.checkAccess(ClusterPath.of(path), modes);
  }

  @Override
  public <V extends FileAttributeView> @Nullable V getFileAttributeView(
      Path path, Class<V> type, LinkOption... options) {
    return AttributeViews.view(ClusterPath.of(path), type, options);
  }

  @Override
  public <A extends BasicFileAttributes> A readAttributes(
      Path path, Class<A> type, LinkOption... options) throws IOException {
    return AttributeViews.read(ClusterPath.of(path), type, options);
  }

  @Override
  public Map<String, Object> readAttributes(Path path, String attributes, LinkOption... options)
      throws IOException {
    return AttributeViews.read(ClusterPath.of(path), attributes, options);
  }

  @Override
  public void setAttribute(Path path, String attribute, Object value, LinkOption... options)
      throws IOException {
    AttributeViews.set(ClusterPath.of(path), attribute, value, options);
  }
}
