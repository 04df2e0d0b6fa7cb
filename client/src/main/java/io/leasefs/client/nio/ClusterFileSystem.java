package io.leasefs.client.nio;

import static com.google.common.base.Preconditions.checkArgument;

import io.leasefs.client.CreateOptions;
import io.leasefs.client.InternalAccess;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.blocking.IoExceptions;
import io.leasefs.common.error.LeaseFsException;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.ClosedFileSystemException;
import java.nio.file.FileStore;
import java.nio.file.FileSystem;
import java.nio.file.Path;
import java.nio.file.PathMatcher;
import java.nio.file.WatchService;
import java.nio.file.attribute.UserPrincipalLookupService;
import java.nio.file.spi.FileSystemProvider;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Pattern;

/** One cluster as a {@link FileSystem}. It owns a client, which it closes. */
final class ClusterFileSystem extends FileSystem {
  private final LeaseFsProvider provider;
  private final String authority;
  private final LeaseFs client;
  private final CreateOptions newFiles;
  private final boolean usesTrash;
  private final FileStore store = new ClusterFileStore(this);
  private final Set<Closeable> openFiles = ConcurrentHashMap.newKeySet();
  private final AtomicBoolean closing = new AtomicBoolean();
  private volatile boolean open = true;

  private ClusterFileSystem(LeaseFsProvider provider, String authority, Settings settings) {
    this.provider = provider;
    this.authority = authority;
    this.newFiles = settings.newFiles();
    this.usesTrash = settings.usesTrash();
    this.client = LeaseFs.connect(settings.client());
    InternalAccess.namespace(client).setSkipTrash(!usesTrash);
  }

  static FileSystem open(LeaseFsProvider provider, String authority, Map<String, ?> given) {
    try {
      return new ClusterFileSystem(
          provider,
          authority,
          new Settings(authority, given, System.getProperties(), System.getenv()));
    } catch (LeaseFsException invalid) {
      throw new IllegalArgumentException(IoExceptions.describe(invalid), invalid);
    }
  }

  LeaseFs client() {
    checkOpen();
    return client;
  }

  void checkOpen() {
    if (!open) {
      throw new ClosedFileSystemException();
    }
  }

  String authority() {
    return authority;
  }

  CreateOptions newFiles() {
    return newFiles;
  }

  boolean usesTrash() {
    return usesTrash;
  }

  FileStore store() {
    return store;
  }

  /** Closes a channel, stream or watch service with this file system, unless it is unregistered. */
  <T extends Closeable> T register(T file) {
    openFiles.add(file);
    return file;
  }

  void unregister(Closeable file) {
    openFiles.remove(file);
  }

  @Override
  public FileSystemProvider provider() {
    return provider;
  }

  @Override
  public void close() throws IOException {
    if (closing.getAndSet(true)) {
      return;
    }
    provider.remove(authority);
    List<Closeable> steps = new ArrayList<>(openFiles);
    steps.add(this::disconnect);
    Failures.closeAll(steps);
  }

  private void disconnect() throws IOException {
    open = false;
    Failures.run(getPath("/"), client::close);
  }

  @Override
  public boolean isOpen() {
    return open;
  }

  @Override
  public boolean isReadOnly() {
    return false;
  }

  @Override
  public String getSeparator() {
    return "/";
  }

  @Override
  public Iterable<Path> getRootDirectories() {
    return List.of(getPath("/"));
  }

  @Override
  public Iterable<FileStore> getFileStores() {
    return List.of(store);
  }

  @Override
  public Set<String> supportedFileAttributeViews() {
    return AttributeViews.NAMES;
  }

  @Override
  public ClusterPath getPath(String first, String... more) {
    StringBuilder text = new StringBuilder(first);
    for (String part : more) {
      text.append(text.isEmpty() ? "" : "/").append(part);
    }
    return ClusterPath.parse(this, text.toString());
  }

  @Override
  public PathMatcher getPathMatcher(String syntaxAndPattern) {
    int colon = syntaxAndPattern.indexOf(':');
    checkArgument(colon > 0, "%s: expected glob:PATTERN or regex:PATTERN", syntaxAndPattern);
    String syntax = syntaxAndPattern.substring(0, colon);
    String text = syntaxAndPattern.substring(colon + 1);
    Pattern pattern =
        switch (syntax.toLowerCase(Locale.ROOT)) {
          case "glob" -> Glob.compile(text);
          case "regex" -> Pattern.compile(text);
          default ->
              throw new UnsupportedOperationException(
                  "unknown syntax '" + syntax + "'; use glob or regex");
        };
    return path -> pattern.matcher(path.toString()).matches();
  }

  @Override
  public UserPrincipalLookupService getUserPrincipalLookupService() {
    return Principals.LOOKUP;
  }

  @Override
  public WatchService newWatchService() {
    checkOpen();
    return register(new ClusterWatchService(this));
  }

  @Override
  public String toString() {
    return LeaseFsProvider.SCHEME + "://" + authority + "/";
  }
}
